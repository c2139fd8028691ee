package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/bom"
)

// A setting can take a part of its value from a config provider, as in password="${file:/etc/secrets:password}". This file
// has the three providers that come with Kafka.

// configVariable matches ${provider:key} and ${provider:path:key}.
var configVariable = regexp.MustCompile(`\$\{([^}]*?):(?:([^}]*?):)?([^}]*?)\}`)

// usedSetting matches the settings that this program reads. The others may use any provider.
var usedSetting = regexp.MustCompile(`^(security|sasl|ssl|https|bootstrap)\.`)

// resolveVariables replaces the variables of the providers in config.providers. Like Kafka, it takes any other ${…} as text.
func (s clientSettings) resolveVariables() (err error) {
	providers := strings.Fields(strings.ReplaceAll(s["config.providers"], ",", " "))
	for _, name := range slices.Sorted(maps.Keys(s)) {
		if !usedSetting.MatchString(name) {
			continue
		}
		s[name] = configVariable.ReplaceAllStringFunc(s[name], func(variable string) string {
			parts := configVariable.FindStringSubmatch(variable)
			provider := parts[1]
			if !slices.Contains(providers, provider) {
				return variable
			}
			value, failure := s.provide(provider, parts[2], parts[3])
			if failure != nil {
				err = cmp.Or(err, fmt.Errorf("%s: %s: %w", name, variable, failure))
			}
			return value
		})
	}
	return err
}

func (s clientSettings) provide(provider, path, key string) (string, error) {
	prefix := "config.providers." + provider + "."
	switch s[prefix+"class"] {
	case "org.apache.kafka.common.config.provider.EnvVarConfigProvider", "io.strimzi.kafka.EnvVarConfigProvider":
		allowed, err := regexp.Compile("^(?:" + cmp.Or(s[prefix+"param.allowlist.pattern"], ".*") + ")$")
		if err != nil || !allowed.MatchString(key) {
			return "", fmt.Errorf("%sparam.allowlist.pattern does not allow this variable", prefix)
		}
		value, isSet := os.LookupEnv(key)
		if !isSet {
			return "", errors.New("this environment variable is not set")
		}
		return value, nil
	case "org.apache.kafka.common.config.provider.DirectoryConfigProvider":
		text, err := s.readAllowedFile(prefix, filepath.Join(path, key))
		return string(text), err
	case "org.apache.kafka.common.config.provider.FileConfigProvider":
		text, err := s.readAllowedFile(prefix, path)
		if err != nil {
			return "", err
		}
		values := clientSettings{}
		// Kafka reads this file as UTF-8, unlike the file that refers to it.
		if err := values.parseProperties(bom.Decode(text)); err != nil {
			return "", err
		}
		value, isSet := values[key]
		if !isSet {
			return "", errors.New("the file lacks this key")
		}
		return value, nil
	}
	return "", fmt.Errorf("%sclass is not supported: expected Kafka's FileConfigProvider, DirectoryConfigProvider or EnvVarConfigProvider", prefix)
}

// readAllowedFile reads a file for the provider whose settings begin with prefix.
func (s clientSettings) readAllowedFile(prefix, file string) ([]byte, error) {
	setting := prefix + "param.allowed.paths"
	isAllowed := s[setting] == ""
	for allowed := range strings.SplitSeq(s[setting], ",") {
		below, err := filepath.Rel(strings.TrimSpace(allowed), file)
		isAllowed = isAllowed || (err == nil && filepath.IsLocal(below))
	}
	if !isAllowed {
		return nil, fmt.Errorf("%s does not allow this path", setting)
	}
	return os.ReadFile(file)
}
