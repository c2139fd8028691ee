package own

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/keyops"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// System is the system of an experiment file.
type System struct{ file }

var _ systems.System = (*System)(nil)

// Read reads an experiment file. Check reports what is missing in it.
func Read(path string) (*System, error) {
	f, err := readFile(path)
	if err != nil {
		return nil, err
	}
	s := &System{*f}
	s.findReplicas()
	return s, nil
}

// Nodes lists the names of the nodes.
func (s *System) Nodes() []string { return s.names() }

// Connect makes the system use nodes that are running already. addresses are those of the nodes
// in the order of the file; none if the file itself has them.
func (s *System) Connect(addresses []string) error {
	if len(addresses) == 0 && s.foreign {
		return nil
	}
	if s.pods != nil {
		return s.fail(s.line["pods"], "expected nodes with names, such as those of addresses; pods are found only by run and hunt")
	}
	if names := s.names(); len(addresses) != len(names) {
		return fmt.Errorf("expected --addr with the host:port of %s, in this order; found %d addresses", strings.Join(names, ", "), len(addresses))
	}
	if err := systems.Foreign(addresses).Check(); err != nil {
		return err
	}
	s.foreign, s.compose, s.containers = true, composeProject{}, false
	s.ssh = nil
	for _, key := range []string{"processes", "compose", "services", "containers", "ssh"} {
		delete(s.line, key)
	}
	for i := range s.nodes {
		s.nodes[i].address = addresses[i]
	}
	return nil
}

// RunsPrograms reports whether clients are programs, which may take a while to start.
func (s *System) RunsPrograms() bool { return s.runsPrograms() }

func (f *file) runsPrograms() bool { return f.http == nil && f.client != redisClient }

// Given lists what the file sets that is not about the system.
func (s *System) Given() []Given { return s.given }

// Describe returns the system's description.
func (s *System) Describe() systems.Description {
	place := systems.Processes
	switch {
	case s.foreign || s.pods != nil || s.ssh != nil:
		place = systems.Connected
	case s.usesUsersHosts():
		place = systems.Containers
	}
	var workloads []systems.Workload
	for _, w := range keyops.Workloads() {
		followed := s.isSharded() && w.Model != "list-append" // whose keys come and go
		workloads = append(workloads, systems.Workload{
			Name: w.Name, Model: w.Model, Paths: s.reads, Writers: s.writes, KeyLeaders: followed,
			LeaderOnly: histories.LeaderOnly{Paths: s.leaderOnly, Writes: s.leaderWrites},
		})
	}
	leader, keyLeader := s.failoverFaults(place)
	d := systems.Description{
		Name:  s.name,
		About: "Run the experiment that " + s.path + " describes",
		Long: `Flags override the settings in the file. Like a Makefile, the file contains
commands that are executed, so only run files that you trust.`,
		Places:      []systems.Place{place},
		Workloads:   workloads,
		Failover:    leader,
		KeyFailover: keyLeader,
		Usual: systems.Usual{
			Clients: 1, Load: 30 * time.Second, Settle: 30 * time.Second, Faults: systems.DefaultFaults, AnySeed: true,
			FaultFor: 4 * time.Second, Healthy: 2 * time.Second,
		},
	}
	if s.isElection() {
		s.describeElection(&d)
	}
	return d
}

// Settings lists the limit of a start, and the settings of a store that the run starts. All else is in the file.
func (s *System) Settings() []systems.Setting {
	return append(s.store.storeSettings(), systems.Setting{
		Name: "start-within", Group: systems.GroupCluster, To: &s.startWithin, Unsaid: true,
		Usage: "how long a node may take at first to listen, to be ready or elected, and to take a write (default: " + startTime.String() + ")",
	})
}

// Bear does nothing: how long the nodes tolerate silence is up to their commands.
func (s *System) Bear(time.Duration) {}

// Check returns what is missing in the file, and which names in it are unknown.
func (s *System) Check(systems.Place) error {
	switch {
	case len(s.nodes) == 0 && s.pods == nil:
		return s.fail(s.line["processes"], "expected processes, the nodes with their commands, such as\n  processes:\n    n1: ./server --port ${port}")
	case s.startWithin < 0:
		return fmt.Errorf("--start-within %v: expected a positive duration", s.startWithin)
	case s.isElection():
	case s.client == "" && s.http == nil:
		return s.fail(s.line["client"], "expected client, the command of a client, such as\n  client: python3 client.py ${address}")
	case len(s.reads) == 0:
		return s.fail(s.line["reads"], "expected reads, the ways to read and what each promises, such as\n  reads: {get: linearizable}")
	}
	if err := cmp.Or(s.checkApplication(), s.checkPlace(), s.checkPorts()); err != nil {
		return err
	}
	if s.pods != nil && s.foundPods == nil { // the rest needs their names
		return nil
	}
	names := s.names()
	if err := s.checkFaults(); err != nil {
		return err
	}
	for _, w := range s.writes {
		if !slices.Contains(names, w) {
			return s.fail(s.line["writes"], "no node %q: expected %s, or only the word leader", w, systems.Either(names))
		}
	}
	if err := cmp.Or(s.checkRoles(), s.checkRole(), s.checkLeaderOnly()); err != nil {
		return err
	}
	nowhere := func(string) string { return "" }
	for _, n := range s.nodes {
		if _, err := fill(n.command, s.nodeValues(n.name, "", nowhere, func(string, int) int { return 0 })); err != nil {
			return s.fail(n.line, "command of %s: %v", n.name, err)
		}
	}
	for _, c := range [][2]string{{"client", s.client}, {"leader", s.leader}, {"ready", s.ready}} {
		if _, err := fill(c[1], s.clientValues("", "", nowhere, "")); err != nil {
			return s.fail(s.line[c[0]], "%v", err)
		}
	}
	if _, err := fill(s.keyLeader, s.keyValues("", "", nowhere, "")); err != nil {
		return s.fail(s.line["key-leader"], "%v", err)
	}
	if _, err := fill(s.setup, s.setupValues(nowhere, nil)); err != nil {
		return s.fail(s.line["setup"], "%v", err)
	}
	if s.setup != "" && s.line["addresses"]+s.line["containers"] > 0 {
		return s.fail(s.line["setup"], "setup is for nodes that stalemate starts, and those of addresses or containers are running already")
	}
	return nil
}

// checkPlace reports whether the file defines in exactly one way where the nodes are.
func (s *System) checkPlace() error {
	last := ""
	for _, key := range []string{"processes", "addresses", "services", "containers"} {
		if s.line[key] > 0 && last != "" {
			return s.fail(s.line[key], "expected %s or %s, found both", last, key)
		}
		if s.line[key] > 0 {
			last = key
		}
	}
	if s.inOrder && s.firstKey("processes", "command") == "" && !s.foreign {
		return s.fail(s.line["start"], "start is for processes; services start in the order of their depends_on")
	}
	if last == "" && s.compose.files != nil && s.instances != nil {
		last = "services"
	}
	if (last == "services") != (s.compose.files != nil) {
		return s.fail(max(s.line["services"], s.line["compose"]), "expected compose, the Compose file, and services, those of it that are nodes; found one of the two")
	}
	if s.usesUsersHosts() && s.needsPort() && portNumber(s.ports[0]) == 0 {
		return s.fail(max(s.line["compose"], s.line["containers"], s.line["pods"], s.line["ssh"]), "expected ports, the number of the port at which the services listen for clients")
	}
	return nil
}

// Find looks for a Docker engine if the nodes are containers, and tries a network
// namespace if they have their own addresses. Whether a command exists only shows when it runs.
func (s *System) Find(ctx context.Context, _ systems.Place, hardware systems.Hardware) error {
	if s.store.isStarted() {
		return s.store.system.Find(ctx, systems.Processes, hardware)
	}
	if s.ownAddresses() {
		return s.findNetwork()
	}
	if _, inDocker := s.Choice(); !inDocker {
		return nil
	}
	return docker.Find(ctx)
}

// Shape returns the shape of the cluster. Its links can be broken if a node is told
// how to reach another one.
func (s *System) Shape(systems.Place) systems.Shape {
	shape := systems.Shape{Nodes: len(s.memberNodes()), Foreign: s.foreign, Leaderless: s.leaderless(), Pods: s.pods != nil}
	if s.pods != nil && s.foundPods == nil {
		shape.Nodes = enoughNodes
	}
	shape.FixedLeader = !s.isSharded() && slices.Contains(s.memberNodes(), s.leader)
	shape.Election = s.isElection()
	s.addRoles(&shape)
	switch {
	case s.usesUsersHosts():
		shape.Links = systems.CutAndSlowed
	case s.ownAddresses() && len(s.nodes) > 1:
		shape.Links = systems.CutAndSlowed
	case s.namesPeer(s.setup) && !local.TellsDiallers:
		shape.WhyUnbreakable = "setup gives each node one address for all its peers, and only Linux shows which of them connects; put the addresses into the commands of the nodes, or use compose"
	case s.namesPeer(s.setup) || s.nodesNamePeers() || s.namesStore():
		shape.Proxied = true
		shape.Links = systems.CutAndSlowed
	case len(s.nodes) > 1:
		shape.WhyUnbreakable = fmt.Sprintf("the nodes in %s share 127.0.0.1. Give each its own address: in their commands, write ${ip} for the address to listen on, and ${%s.ip} for that of %[2]s. "+
			"Without Linux, use proxies: write 127.0.0.1:${%[2]s.%[3]s} for the address of %[2]s, and 127.0.0.1:${self.%[3]s} for the one that a node advertises",
			s.path, s.nodes[1].name, s.ports[len(s.ports)-1])
	default:
		shape.WhyUnbreakable = "a single node has none; add nodes, or use kill-node or pause-node"
	}
	return shape
}

// SharesMachine implements systems.SystemAbilities.SharesMachine. Nodes that take neither their address nor their folder
// from a run may have fixed ones.
func (s *System) SharesMachine() bool {
	fixed := func(n node) bool { return !uses(n.command, "dir") }
	return !s.foreign && !s.usesUsersHosts() && (s.ownAddresses() || s.nodesUse(s.ports[0])) && !slices.ContainsFunc(s.nodes, fixed)
}

func (f *file) nodesNamePeers() bool {
	return slices.ContainsFunc(f.nodes, func(n node) bool { return f.namesPeer(n.command) })
}

// namesPeer reports whether a command has the port of a proxy, such as ${n2.port}.
func (f *file) namesPeer(command string) bool {
	return slices.ContainsFunc(append(f.names(), "self"), func(node string) bool {
		return slices.ContainsFunc(f.ports, func(port string) bool { return uses(command, node+"."+port) })
	})
}

// leaderless reports whether the file gives no way to find the leader of the cluster.
func (f *file) leaderless() bool {
	return !f.isElection() && f.leader == "" && !f.asksClusterRoles() && (!f.leaderWrites || f.isSharded())
}

// names lists the names of the nodes.
func (f *file) names() []string {
	return xslices.ConvertAll(f.nodes, func(n node) string { return n.name })
}

// folder returns the folder of the file, in which its commands run.
func (f *file) folder() (string, error) { return filepath.Abs(filepath.Dir(f.path)) }
