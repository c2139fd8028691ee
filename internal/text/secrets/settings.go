// Package secrets keeps secrets out of what is stored and printed.
//
// No rule can recognize every secret. So stalemate does not copy the commands and headers of a user's file at all,
// and names their lines instead. This package is for the rest:
//
//   - A Mask hides the parts of such texts that other programs repeat, and the values of environment variables that
//     they name as ${NAME}.
//   - Hide hides the credentials of URLs and the values after names such as password, wherever these come from.
//   - Conceal is for settings, which a run must store so that it can be repeated. A reference such as ${REQUIREPASS}
//     takes the place of a value whose key names a secret. The stored command works again once that variable is set.
package secrets

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
)

// secretNames end the keys of secrets.
var secretNames = func() []string {
	names := strings.Fields("pass password passwd passphrase _pwd secret token credential credentials cookie signature masterauth primaryauth superdigest")
	for _, kind := range strings.Fields("api access secret private master keystore") {
		names = append(names, kind+"key", kind+".key", kind+"_key", kind+"-key")
	}
	return names
}()

// secretWords is a regular expression for secretNames.
var secretWords = "(?:" + strings.ReplaceAll(strings.Join(secretNames, "|"), ".", `\.`) + ")"

var (
	reference = regexp.MustCompile(`\$\{([A-Za-z_]\w*)\}`)
	secretKey = regexp.MustCompile(`(?i)(?:` + secretWords + `|(?:jaas|oauthbearer)\.config|user\.info|\.key\.pem)\s*$`)
	// notSecret matches words that only end like a key of a secret.
	notSecret = regexp.MustCompile(`(?i)(?:by|com|over|sur|under)pass\s*$`)
	notInName = regexp.MustCompile(`\W`)
)

// IsSecretKey reports whether the name of a setting says that its value is a secret.
func IsSecretKey(key string) bool { return secretKey.MatchString(key) && !notSecret.MatchString(key) }

// concealed has the secrets that this process has given names, keyed by name. A hunt passes its settings to its
// trials in their stored form, and needs the values back.
var concealed sync.Map

func lookUp(name string) (string, bool) {
	if value, ok := concealed.Load(name); ok {
		return value.(string), true
	}
	return os.LookupEnv(name)
}

// referenceTo returns a reference that stands for a value, and is named after its key.
func referenceTo(key, value string) string {
	stem := strings.TrimLeft(notInName.ReplaceAllString(strings.ToUpper(strings.TrimSpace(key)), "_"), "_0123456789")
	if !secretKey.MatchString(key) { // or Redis's key user would become ${USER}
		stem += "_SECRET"
	}
	for n := 1; ; n++ {
		name := stem
		if n > 1 {
			name = fmt.Sprint(stem, "_", n)
		}
		if given, isSet := os.LookupEnv(name); isSet && given != value {
			continue
		}
		if known, _ := concealed.LoadOrStore(name, value); known == value {
			return "${" + name + "}"
		}
	}
}

// Conceal returns lines of key=value as they may be stored.
func Conceal(settings string) string {
	lines := strings.Split(settings, "\n")
	for i, line := range lines {
		key, value, _ := strings.Cut(line, "=")
		isLiteral := value != "" && !HasReference(value)
		if hasWrittenSecret(line) || (IsSecretKey(key) && isLiteral) {
			lines[i] = key + "=" + referenceTo(key, Expand(value))
		}
	}
	return strings.Join(lines, "\n")
}

func hasWrittenSecret(text string) bool { return namedSecrets(text) != nil || HideInURLs(text) != text }

// flagPrefix matches what may precede a key=value in one argument, as in --set=key=value and -Xkey=value.
var flagPrefix = regexp.MustCompile(`^(?:--[\w-]+=|-\w=?)?`)

// ConcealArguments is like Conceal for a command line. The value of a flag such as --password is hidden too:
// stalemate has no such flag, but a mistyped line or a user's Go program may.
func ConcealArguments(args []string) (all []string) {
	for i, arg := range args {
		if i > 0 && isSecretFlag(args[i-1]) && !flagName.MatchString(arg) {
			all = append(all, Hidden)
		} else {
			all = append(all, concealArgument(arg))
		}
	}
	return all
}

func concealArgument(arg string) string {
	if flag, _, isJoined := strings.Cut(arg, "="); isJoined && isSecretFlag(flag) {
		return flag + "=" + Hidden
	}
	prefix := flagPrefix.FindString(arg)
	value := arg[len(prefix):]
	if key, _, isSetting := strings.Cut(value, "="); isSetting && !strings.Contains(key, ":") {
		return prefix + Conceal(value)
	}
	return prefix + HideInURLs(value)
}

// IsWrittenInCommand reports whether a shell command has a literal value under a name such as password, or in a URL.
func IsWrittenInCommand(command string) bool {
	previous := ""
	for _, word := range shellWords(command) {
		name, value, isPair := strings.Cut(word, "=")
		if !isPair && isSecretFlag(previous) {
			name = previous
			value = word
		}
		isLiteral := value != "" && !strings.ContainsAny(value[:1], "$-")
		if (isLiteral && IsSecretKey(name)) || HideInURLs(word) != word {
			return true
		}
		previous = word
	}
	return false
}

func isSecretFlag(word string) bool { return flagName.MatchString(word) && IsSecretKey(word) }

// HasReference reports whether a text has some ${NAME}.
func HasReference(text string) bool { return reference.MatchString(text) }

// isReference reports whether a text is one ${NAME}.
func isReference(text string) bool { return text != "" && reference.FindString(text) == text }

// Expand replaces each ${NAME} with its value. One without a value stays, since it may be meant for the server.
func Expand(text string) string {
	return reference.ReplaceAllStringFunc(text, func(ref string) string {
		if value, ok := lookUp(strings.Trim(ref, "${}")); ok {
			return value
		}
		return ref
	})
}

// CheckSet returns an error if a key=value refers to a secret that the environment lacks.
func CheckSet(setting string) error {
	key, value, _ := strings.Cut(setting, "=")
	for _, ref := range reference.FindAllStringSubmatch(value, -1) {
		_, isSet := lookUp(ref[1])
		isWholeValue := ref[0] == value
		standsForSecret := IsSecretKey(key) || hasWrittenSecret(strings.ReplaceAll(setting, ref[0], "x"))
		if !isSet && (isWholeValue || standsForSecret) {
			return fmt.Errorf("the environment has no variable %s", ref[1])
		}
	}
	return nil
}
