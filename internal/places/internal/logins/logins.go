// Package logins tells the user where the settings of their containers have a login. It never shows one.
package logins

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// Settings are the environment and the command of a container.
type Settings struct {
	Container string
	// Variables have the form NAME=value. The value is empty if it comes from elsewhere, such as a Secret.
	Variables []string
	Command   []string
}

var (
	// passwordVariable matches the name of a variable with a password, and notForClients the name of a
	// variable with which no client logs in.
	passwordVariable = regexp.MustCompile(`(PASSWORDS?|PASSWD|_PASS|_AUTH|_TOKEN|JAAS_CONFIG)(_FILE)?$`)
	notForClients    = regexp.MustCompile(`^ALLOW_|ENABLE|CLUSTER_TOKEN|CERT|CLIENT_AUTH|STORE|_KEY_|REPLICATION|REPMGR|CONTROLLER|JMX`)
	userVariable     = regexp.MustCompile(`_USER(NAME|S)?$`)
	// passwordOption matches an option of a server that has a password, or names a file with them.
	passwordOption = regexp.MustCompile(`(?:^|\s)(--requirepass|--pass|--auth|-Djava\.security\.auth\.login\.config)(?:[\s=]|$)`)
)

// Explain adds a line to a systems.DeniedError, about the first of the containers that has a password.
// It returns all other errors as they are.
func Explain(err error, containers []Settings) error {
	if _, denied := errors.AsType[*systems.DeniedError](err); !denied {
		return err
	}
	for _, c := range containers {
		if found := c.credentialSources(); found != nil {
			return fmt.Errorf("%w\nthe container %s has a login in %s", err, c.Container, strings.Join(found, ", "))
		}
	}
	return err
}

// credentialSources names the settings that have a password, and then the settings with a user. It is nil without a password.
func (s Settings) credentialSources() []string {
	var passwords, users []string
	for _, variable := range slices.Sorted(slices.Values(s.Variables)) {
		name, value, _ := strings.Cut(variable, "=")
		option := passwordOption.FindStringSubmatch(value)
		switch {
		case option != nil:
			passwords = append(passwords, option[1]+" of "+name)
		case notForClients.MatchString(name):
		case passwordVariable.MatchString(name):
			passwords = append(passwords, name)
		case userVariable.MatchString(name):
			users = append(users, name)
		}
	}
	if option := passwordOption.FindStringSubmatch(strings.Join(s.Command, " ")); option != nil {
		passwords = append(passwords, option[1]+" of its command")
	}
	if passwords == nil {
		return nil
	}
	return append(passwords, users...)
}
