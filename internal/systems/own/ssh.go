package own

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/places/ssh"
)

// SSH returns the hosts that are the file's nodes, as ssh takes them, or nil.
func (s *System) SSH() []string { return slices.Clone(s.ssh) }

// UseSSH makes other hosts the nodes of such a file.
func (s *System) UseSSH(destinations []string) { s.useSSH(destinations, s.line["ssh"]) }

func (f *file) useSSH(destinations []string, line int) {
	f.ssh = destinations
	f.nodes = nil
	for _, name := range (ssh.Choice{Destinations: destinations}).Names() {
		f.nodes = append(f.nodes, node{name: name, line: line})
	}
}

func (f *file) readSSH(n *yaml.Node) error {
	var items, destinations []string
	if err := f.words(n, "a host as ssh takes it", &items); err != nil {
		return err
	}
	for _, item := range items { // zk1,zk2,zk3 is the form of the flag
		destinations = append(destinations, strings.Split(strings.ReplaceAll(item, " ", ""), ",")...)
	}
	if err := (ssh.Choice{Destinations: destinations}).Check(); err != nil {
		return f.fail(n.Line, "ssh: %v", err)
	}
	f.useSSH(destinations, n.Line)
	return nil
}

// checkSSH returns an error if the keys about hosts do not fit the others.
func (f *file) checkSSH() error {
	if f.ssh == nil {
		if line := f.line["start-command"]; line > 0 {
			return f.fail(line, "start-command has no effect without ssh")
		}
		return nil
	}
	if key := f.firstKey("processes", "addresses", "compose", "services", "containers", "pods", "setup"); key != "" {
		return f.fail(f.line[key], "%s cannot be used with ssh, whose hosts are nodes that run already", key)
	}
	if key := f.firstKey(applicationKeys...); key != "" {
		return f.fail(f.line[key], "%s is for the election of an application, which cannot be tested through ssh", key)
	}
	return nil
}
