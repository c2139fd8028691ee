package systems

import (
	"errors"
	"fmt"
	"iter"
	"path"
	"regexp"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// Overrides are settings in a server's own words, as lines of key=value. They take precedence
// over what the system would configure.
type Overrides string

// Setting returns the setting that adds to the overrides. what says which keys there are.
func (o *Overrides) Setting(what string) Setting {
	return Setting{Name: "set", To: o, Group: GroupCluster, Places: []Place{Processes, Containers}, Usage: "`key=value` for every server: " + what + "; repeatable; ${NAME} is an environment variable"}
}

var override = regexp.MustCompile(`^\w[\w.-]*=[^\r\x00]*$`)

func (o *Overrides) add(text string) error {
	for line := range strings.SplitSeq(text, "\n") {
		if !override.MatchString(line) {
			return errors.New("expected key=value, with a key that begins with a letter or digit")
		}
		if err := secrets.CheckSet(line); err != nil {
			return err
		}
	}
	*o = Overrides(strings.TrimPrefix(string(*o)+"\n"+text, "\n"))
	return nil
}

// All returns the keys and values in the order in which they were given. ${NAME} in a value stands for that
// environment variable.
func (o Overrides) All() iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for line := range strings.SplitSeq(string(o), "\n") {
			if key, value, ok := strings.Cut(line, "="); ok && !yield(key, secrets.Expand(value)) {
				return
			}
		}
	}
}

// Value returns the last value of a key, or "".
func (o Overrides) Value(key string) (last string) {
	for k, value := range o.All() {
		if k == key {
			last = strings.TrimSpace(value)
		}
	}
	return last
}

// Lines returns the overrides as the end of a configuration file, with a separator between each
// key and its value.
func (o Overrides) Lines(separator string) string {
	var b strings.Builder
	for key, value := range o.All() {
		b.WriteString(key + separator + value + "\n")
	}
	return b.String()
}

// Check refuses the keys that a run has to know. flags names the flag to use instead of a key, and
// fixed has patterns of keys that cannot be changed at all. Both are in lower case.
func (o Overrides) Check(flags map[string]string, fixed ...string) error {
	for key := range o.All() {
		if flag, ok := flags[strings.ToLower(key)]; ok {
			return fmt.Errorf("--set %s: use --%s, since the run depends on it", key, flag)
		}
		for _, pattern := range fixed {
			if matches, _ := path.Match(pattern, strings.ToLower(key)); matches {
				return fmt.Errorf("--set %s: stalemate chooses the names, roles, addresses and folders of servers itself", key)
			}
		}
	}
	return nil
}
