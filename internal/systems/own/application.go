package own

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/rolelines"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// application is what a file says about instances that use a store. Any other node of such a file is a service,
// which is started, and gets neither faults nor clients.
type application struct {
	// instances is nil if all nodes outside the store are instances. For pods it has their words until UsePods.
	instances []string
	// command starts each instance that has no command under the key processes.
	command  string
	store    store
	patterns rolelines.Patterns
	// logFile, unless it is empty, has the lines of an instance in place of its output.
	logFile     string
	hasTerminal bool
}

// applicationKeys are the keys which show that a file describes an application.
var applicationKeys = []string{"instances", "command", "store", "leads", "resigns", "works"}

// maxInstances limits a number of instances.
const maxInstances = 32

func (f *file) isApplication() bool { return f.firstKey(applicationKeys...) != "" }

// isElection reports whether the nodes get no clients, and only show their roles.
func (f *file) isElection() bool {
	return (f.isApplication() || f.role != nil) && f.firstKey("client", "reads") == ""
}

// IsElection reports whether the file tests the election of an application, for which it needs no client.
func (s *System) IsElection() bool { return s.isElection() }

// firstKey returns the first of some keys that the file has, or "".
func (f *file) firstKey(keys ...string) string {
	return xslices.Find(keys, func(key string) bool { return f.line[key] > 0 })
}

// readInstances reads their names, or their number.
func (f *file) readInstances(n *yaml.Node) error {
	count, err := strconv.Atoi(n.Value)
	switch {
	case n.Kind == yaml.MappingNode:
		return f.fail(n.Line, "expected the number of instances, or their names; their commands go under command or processes")
	case err != nil:
		return f.words(n, "the number of instances, or their names", &f.instances)
	case count < 2 || count > maxInstances:
		return f.fail(n.Line, "expected 2 to %d instances, found %d", maxInstances, count)
	}
	for i := range count {
		f.instances = append(f.instances, fmt.Sprint("a", i+1))
	}
	return nil
}

// completeApplication adds the nodes that only instances and store name. It needs all keys of the file.
func (f *file) completeApplication() error {
	if f.command != "" && (f.usesUsersHosts() || f.foreign) {
		return f.fail(f.line["command"], "command is for instances that stalemate starts as processes")
	}
	if f.command != "" && f.instances == nil {
		return f.fail(f.line["command"], "expected the instances that run this command, such as\n  instances: 3")
	}
	if err := f.completeStore(); err != nil {
		return err
	}
	for i, name := range f.instances {
		if slices.Contains(f.instances[:i], name) || slices.Contains(f.store.serverNames(), name) {
			return f.fail(f.line["instances"], "%s is named twice among the instances and the servers of their store", name)
		}
	}
	return cmp.Or(f.addNodes("instances", f.instances, f.command), f.addNodes("store", f.store.nodes, ""))
}

// addNodes adds the nodes that a key names, unless the file has them.
func (f *file) addNodes(key string, names []string, command string) error {
	for _, name := range names {
		switch {
		case slices.Contains(f.names(), name) || slices.Contains(f.pods, name):
		case f.pods != nil:
			f.pods = append(f.pods, name)
		case !f.usesUsersHosts() && command == "":
			return f.fail(f.line[key], "%s: nothing says how to start %s; expected command, or an entry under processes", key, name)
		default:
			if err := f.nodeName(&yaml.Node{Kind: yaml.ScalarNode, Value: name, Line: f.line[key]}); err != nil {
				return err
			}
			f.nodes = append(f.nodes, node{name: name, command: command, line: cmp.Or(f.line["command"], f.line[key])})
		}
	}
	return nil
}

// checkApplication returns what is wrong with the keys of an application or an election.
func (f *file) checkApplication() error {
	if key := f.firstKey("roles", "serves"); key != "" && f.isApplication() {
		return f.fail(f.line[key], "%s cannot be used with instances and store, which say what each node is", key)
	}
	pattern := f.firstKey("leads", "resigns", "works")
	ofClients := f.firstKey("leader", "writes", "key-leader", "leader-only", "serves", "roles")
	switch {
	case !f.isElection() && pattern != "":
		return f.fail(f.line[pattern], "%s is for a file without client and reads; beside a client, use role", pattern)
	case !f.isElection():
	case ofClients != "":
		return f.fail(f.line[ofClients], "%s has no effect without client and reads", ofClients)
	case f.role != nil && f.firstKey("leads", "resigns") != "":
		return f.fail(f.line["role"], "expected role, or leads and resigns; found both")
	case f.role == nil && f.patterns.Leads == "":
		return f.fail(f.line[pattern], "expected role, or patterns for what an instance prints, such as\n  leads: became leader\n  resigns: lost leadership")
	case f.role != nil && (f.role.byClient() || f.role.namesKey):
		return f.fail(f.line["role"], "role: without a client, expected a command or a request, and no ${key}")
	case f.foreign && pattern != "":
		return f.fail(f.line[pattern], "%s needs the output of the instances, which nodes at addresses do not give; use role", pattern)
	case len(f.memberNodes()) < 2 && f.compose.unresolved != nil:
		return f.fail(f.line["instances"], "the replicas of its service cannot be counted: %v", f.compose.unresolved)
	case len(f.memberNodes()) < 2 && (f.pods == nil || f.foundPods != nil):
		return f.fail(f.line["instances"], "expected at least two instances, found %d", len(f.memberNodes()))
	}
	return cmp.Or(f.checkLineSource(), f.checkStore())
}

// needsPort reports whether anything connects to the instances.
func (f *file) needsPort() bool {
	hasAddress := func(command string) bool { return uses(command, "address") || uses(command, clientPortName) }
	return !f.isElection() || hasAddress(f.ready) || (f.role != nil && (f.role.request != "" || hasAddress(f.role.command)))
}

// maxTakeover leaves room for a session of a minute, the default of Curator and of etcd's package concurrency.
const maxTakeover = 80 * time.Second

// describeElection replaces what a description says about clients.
func (s *System) describeElection(d *systems.Description) {
	d.Workloads = []systems.Workload{{Name: systems.ElectionWorkload}}
	d.Usual.Takeover = maxTakeover
	d.Usual.Settle = maxTakeover
	if s.foreign {
		return
	}
	shape := s.Shape(d.Places[0])
	var faults []string
	if shape.Links != systems.Unbreakable {
		faults = append(faults, "isolate-leader")
	}
	faults = append(faults, "pause-leader", "kill-leader")
	if shape.StoreLeaderless {
		faults = append(faults, "kill-store")
	} else if shape.Roles.Stores > 0 {
		faults = append(faults, "kill-store-leader")
	}
	d.Usual.Faults = strings.Join(faults, ",")
}
