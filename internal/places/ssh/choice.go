package ssh

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Choice names some hosts.
type Choice struct {
	// Destinations are as for ssh: zk1, admin@10.0.0.1 or ssh://admin@zk1:2222.
	Destinations []string
	// StartCommand is a shell command that starts the server of a host, if that is no unit of systemd. It may be empty.
	StartCommand string
}

// destination matches the host and the port in the forms of Choice.Destinations.
var destination = regexp.MustCompile(`^(?:(?:\w[^\s:/]*@)?(\w[\w.-]*)|ssh://(?:\w[^\s:/]*@)?(\w[\w.-]*)(?::(\d+))?)$`)

// Names returns the name of each host in a run, such as zk1 for admin@zk1. It is empty for an invalid destination.
func (c Choice) Names() (names []string) {
	for _, d := range c.Destinations {
		name := ""
		if parts := destination.FindStringSubmatch(d); parts != nil {
			name = strings.TrimSuffix(parts[1]+parts[2]+"-"+parts[3], "-")
		}
		names = append(names, name)
	}
	return names
}

// Check returns an error unless the destinations are valid and differ.
func (c Choice) Check() error {
	names := c.Names()
	if len(names) == 0 {
		return errors.New("expected hosts such as zk1,zk2,zk3, found none")
	}
	for i, name := range names {
		if name == "" {
			// A URL may have a password.
			return fmt.Errorf("host %d of %d: expected a form such as zk1, admin@zk1 or ssh://admin@zk1:2222; give an IPv6 address a name in the configuration of ssh", i+1, len(names))
		}
		if slices.Contains(names[:i], name) {
			return fmt.Errorf("%s is named twice", name)
		}
	}
	return nil
}
