package inprocess

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"maps"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/afero"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memnet"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/keyops"
	"github.com/stalemate-io/stalemate/internal/driving/rolelines"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/hunt"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Cluster describes the system under test. S is whatever a running node is to you, such as a client. It needs Do,
// and Programs or Start.
//
// With Leads or Patterns in place of Do, the nodes are the instances of an application, and the controllers are its store. Two
// instances that lead at once are then a finding, unless the old one has the lower term. So Leads has to return the
// fencing token that the application's resources check, or 0.
type Cluster[S any] struct {
	// Start starts a node, and returns without waiting for the others. It is called again after each crash.
	// ctx is over when the node has crashed. Without the seeded runtime, all its goroutines must then end.
	//
	// At a node that runs one of the Programs, Start only makes a client. It is called after each start of the
	// program, and again until it succeeds. Without it, S must be string, and is the node's name.
	Start func(ctx context.Context, node *Node) (S, error)
	// Do does one operation at a node, and returns what was read. It must not repeat a write. Any error
	// means that the outcome is unknown, unless it wraps [ErrRefused] or [ErrConflict].
	Do func(ctx context.Context, s S, op Op) (string, error)
	// Leads reports whether a node takes itself for the leader, and in which term. Without it, the leader is
	// the one node that accepts writes. So it is needed if followers pass writes on. Two nodes that lead
	// in the same term are a finding, unless that is 0.
	Leads func(s S) (term uint64, leads bool)
	// Invariant returns a function that checks the nodes, and whose error is a finding. Each trial gets a new
	// one, which can keep state in its closure. That is called every 10 ms of virtual time, when all goroutines
	// wait. It gets the running nodes by their names, except nodes that are paused or wait for their disks.
	// It may lock one node at a time.
	// If that node is killed while the function waits for its lock, a new function takes over, without the old state.
	Invariant func() func(nodes map[string]S) error
	// RemoveMember and AddMember ask s to change the members of the cluster. With both, a hunt has the faults remove
	// and replace. They are tried at one node after another until one returns nil, which it must also do if the
	// change has been made before. After AddMember, the node starts with an empty disk: see [Node.Joined].
	RemoveMember, AddMember func(ctx context.Context, s S, node string) error
	// Label names a message in reports and logs. It gets one packet, or what one call has written to a connection.
	// Without it, or if it returns "", text is shown as text. It is called after the run, and must not wait.
	// Begin with the kind of the message, as in "vote, term 3", since the report groups messages by their first words.
	Label func(data []byte) string

	// Nodes are the names of the nodes that serve clients. The default is n1, n2 and n3.
	Nodes []string
	// Controllers are further nodes that serve no clients, and choose the leader among the others.
	Controllers []string
	// Workload is register, cas, set, counter, queue or list-append. The default is register. See [Op].
	Workload string
	// Reads names the ways to read, each with the level that it promises. The default is one that is
	// linearizable, named get.
	Reads map[string]stalemate.Level
	// Faults lists the faults that a hunt chooses from, separated by commas. The default is all that a
	// cluster should survive. With signs, the list changes that default: "-pause,+clock-slow 1.05x".
	// Faults of clocks and terminate are used only if you name them. "-power-loss" leaves out torn writes too.
	Faults string
	// Ignore has known symptoms, so that a hunt goes on past them. Each is the text after "found:", or some
	// words of it. Numbers do not count.
	Ignore []string
	// Settings fixes values that a hunt would otherwise vary. It takes flags of stalemate run, such as "keys" and "rate",
	// and these settings of the machine. The defaults hold wherever a hunt does not choose a value, as in [Cluster.Run].
	//
	//	latency              5ms       the longest time that a message usually takes
	//	sync-time            1ms       the longest time that a sync usually takes
	//	calm-after           0s        how long after the start or a fault those two fall to 1 ms; 0s is never
	//	late, late-by        0, 1s     the share of messages that are late during faults, and by how much at most
	//	loss, duplicates     0, 0      the shares of packets that are lost, and that arrive twice, during faults
	//	preempt              0         the share of locks, sends and selects that hold up a goroutine during faults
	//	preempt-for          100ms     for how long at most they hold it up
	//	quick-handshakes     false     whether a handshake takes almost no time, even on a slow link
	//	ports                false     whether Node.Listener and Node.Dial have TCP addresses in place of names
	//	date                 tomorrow  the day on which the clock starts, such as 2030-01-31
	//	invariant-every      10ms      the time between two checks of the Invariant
	//	leads-every          0s        the time between two calls of Leads at a node, if longer than 100 ms
	//	first-start          none      a crash in a node's first start: "power-loss n2 3" hits n2 before its third sync
	//	fail-on-first-start  false     whether it is a finding if the cluster does not come up after such a crash
	//
	// first-start also takes kill and folder-power-loss, and "none" keeps a hunt from such crashes. If you set first-start
	// or replay a schedule, fail-on-first-start is true by default.
	Settings map[string]string

	// Programs are what the nodes run, each node in a process of its own. The other functions are then clients on
	// the node's machine. A node without a program runs only Start, and shares a process with the others of its kind.
	Programs []Program

	// StartInOrder starts each node only when the one before it listens and is ready, as nodes need that join a
	// cluster. Controllers come first. Otherwise all start at once.
	StartInOrder bool
	// Ready is called at each node and controller until it returns nil, for up to a minute of virtual time. That is
	// after Setup, or with StartInOrder before the next node starts. It is not called after a restart, since clients
	// should meet a node that is not ready.
	Ready func(ctx context.Context, s S) error
	// Setup is called once at the first node, when all nodes listen and the programs with [Program.Once] have run. It is
	// for the requests with which an operator forms the cluster.
	Setup func(ctx context.Context, s S) error

	// Patterns show the roles in an election by what the instances print. They can take the place of Leads.
	Patterns Patterns
}

// Node is what a node has in place of a machine. All of it stops working when the node crashes. Under the
// seeded runtime, a node may also use package net, and its standard output and error go to its log.
type Node struct {
	// Name is also the node's address. Peers are the names of all other nodes.
	Name  string
	Peers []string
	// Listener accepts the connections to the node. Dial connects to a node by its name, with any port or none.
	// With gRPC, use a target such as "passthrough:///n2", so that it passes the name on to Dial.
	Listener net.Listener
	Dial     func(ctx context.Context, network, address string) (net.Conn, error)
	// Packets sends messages of any size to an [Addr]. They may be lost, arrive twice, and overtake each other.
	Packets net.PacketConn
	// Files are the node's disk, which outlasts a crash. A power loss drops what was not synced.
	Files afero.Fs
	// Dir is a real directory on that disk, for package os and for libraries such as bbolt. It has other files
	// than Files. Faults reach it only under the seeded runtime. What a node writes by a relative path then goes here too.
	Dir string
	// Log writes to the node's log, which reports show beside the history.
	Log *log.Logger
	// Joined is set at each start after [Cluster.AddMember] has added the node. It must not found a new cluster then.
	Joined bool
	// Forming is set at a start before the load begins. It is for flags that a manual gives only at first, such
	// as -bootstrap or -join. A node can have two such starts, since a hunt may crash the first.
	Forming bool
}

// Addr is the address of the node with a name, for [Node.Packets].
type Addr = memnet.Addr

// Op is an operation of a client. Values are text: a number such as 7, or JSON for several.
//
//	workload     F        Value                              Do returns
//	register     write    7
//	             read                                        7, or "" if the key does not exist
//	cas          cas      7, if the key has Expected         ErrConflict if it has not
//	set          add      7
//	             read                                        [3,7]
//	counter      add      1
//	             read                                        the sum
//	queue        enqueue  7
//	             dequeue                                     7, or "" if the queue is empty
//	list-append  txn      [["append","a",7],["r","b",null]]  [["append","a",7],["r","b",[3,5]]]
//
// The workload cas also writes and reads. A txn has its keys in its steps.
type Op struct {
	F, Key, Value, Expected string
	// Path names the way to read: see [Cluster.Reads]. It is empty for a write.
	Path string
}

var (
	// ErrRefused says that an operation certainly did not happen and never will, as at a node that does not
	// lead. A write that a leader has appended to its log may still happen after that leader was deposed.
	ErrRefused = errors.New("refused")
	// ErrConflict says that a cas found another value, or that a transaction was aborted.
	ErrConflict = errors.New("conflict")
)

// validName matches what can be the name of a host and of a folder, and a word in a schedule.
var validName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_-]*$`)

// virtualStore returns the cluster as its place takes it.
func (c Cluster[S]) virtualStore() (virtual.System, error) {
	store := virtual.System{
		Nodes: c.Nodes, Controllers: c.Controllers, Label: c.Label,
		Claims: c.Leads != nil || c.Patterns.Leads != "", IsElection: c.Do == nil, Patterns: rolelines.Patterns(c.Patterns),
		StartsInOrder: c.StartInOrder, HasReady: c.Ready != nil, HasSetup: c.Setup != nil,
	}
	if err := c.checkPatterns(); err != nil {
		return store, err
	}
	if len(store.Nodes) == 0 {
		store.Nodes = []string{"n1", "n2", "n3"}
	}
	if (c.Start == nil && len(c.Programs) == 0) || (c.Do == nil && !store.Claims) {
		return store, errors.New("expected the functions Start and Do, or for an election Start and Leads; Programs can take the place of Start")
	}
	if (c.AddMember == nil) != (c.RemoveMember == nil) {
		return store, errors.New("expected both of the functions AddMember and RemoveMember, or neither")
	}
	store.Reconfigurable = c.AddMember != nil
	if c.Invariant != nil {
		store.NewInvariant = c.newInvariant
	}
	all := slices.Concat(store.Nodes, store.Controllers)
	for i, name := range all {
		if !validName.MatchString(name) || slices.Contains(all[:i], name) {
			return store, fmt.Errorf("the node %q: expected a name of its own, made of letters, digits, - and _", name)
		}
	}
	var err error
	if store.Paths, err = readPaths(c.Reads); err != nil {
		return store, err
	}
	if store.Programs, err = virtualPrograms(c.Programs, all); err != nil {
		return store, err
	}
	if c.Start == nil {
		if c.Start, err = startByName[S](&store); err != nil {
			return store, err
		}
	}
	store.StartNode = c.nodeStarter(all)
	return store, nil
}

func newNode(m virtual.Machine, all []string) *Node {
	return &Node{
		Name: m.Name, Peers: slices.DeleteFunc(slices.Clone(all), func(name string) bool { return name == m.Name }),
		Listener: m.Sockets.Listener(), Dial: m.Sockets.Dial, Packets: m.Sockets.PacketConn(),
		Files: m.Files, Dir: m.Dir, Log: log.New(m.Output, "", 0), Joined: m.Joined, Forming: m.Forming,
	}
}

// nodeStarter returns a virtual.System.StartNode.
func (c Cluster[S]) nodeStarter(all []string) func(context.Context, virtual.Machine) (virtual.Server, error) {
	words := keyops.Of(c.workloadModel())
	return func(ctx context.Context, m virtual.Machine) (virtual.Server, error) {
		s, err := c.Start(ctx, newNode(m, all))
		return virtual.Server{
			Do: func(ctx context.Context, op systems.Op) systems.Outcome {
				answer, err := c.Do(ctx, s, Op{F: op.F, Key: op.Key, Value: valueText(op.Value), Expected: valueText(op.Expected), Path: op.Path})
				return outcomeOf(words, op, answer, err)
			},
			Leads:        func() (uint64, bool) { return c.Leads(s) },
			AddMember:    func(ctx context.Context, node string) error { return c.AddMember(ctx, s, node) },
			RemoveMember: func(ctx context.Context, node string) error { return c.RemoveMember(ctx, s, node) },
			Ready:        func(ctx context.Context) error { return c.Ready(ctx, s) },
			Setup:        func(ctx context.Context) error { return c.Setup(ctx, s) },
			Value:        s,
		}, err
	}
}

func (c Cluster[S]) newInvariant() virtual.Invariant {
	check := c.Invariant()
	return func(servers map[string]*virtual.Server) error {
		nodes := make(map[string]S, len(servers))
		for name, server := range servers {
			nodes[name], _ = server.Value.(S) // which fails only for a nil interface
		}
		return check(nodes)
	}
}

// huntedFaults returns the list from which a hunt chooses.
func (c Cluster[S]) huntedFaults() string {
	list := cmp.Or(c.Settings["faults"], c.Faults)
	if c.AddMember != nil && hunt.KeepsUsualFaults(list) {
		return strings.TrimSuffix("+remove,+replace,"+list, ",")
	}
	return list
}

// workloadModel returns the name of the workload's model, or "" for a workload that the plan of a run will refuse.
func (c Cluster[S]) workloadModel() string {
	name := cmp.Or(c.Settings["workload"], c.Workload)
	return xslices.Find(keyops.Workloads(), func(w keyops.Workload) bool { return w.Name == name }).Model
}

// givenSettings returns the settings that the user has given.
func (c Cluster[S]) givenSettings() (flags []lab.Flag) {
	if c.Workload != "" {
		flags = []lab.Flag{{Name: "workload", Value: c.Workload}}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Settings)) {
		flags = append(flags, lab.Flag{Name: name, Value: c.Settings[name]})
	}
	return flags
}

// readPaths returns the read paths. All nodes must agree on the first before the load, so it has the strongest promise.
func readPaths(reads map[string]stalemate.Level) (all []systems.Path, err error) {
	if len(reads) == 0 {
		reads = map[string]stalemate.Level{"get": checker.Linearizable}
	}
	for _, name := range slices.Sorted(maps.Keys(reads)) {
		level, err := verdicts.ParseLevel(string(reads[name]))
		if err != nil {
			return nil, fmt.Errorf("the read path %q: %w", name, err)
		}
		if !validName.MatchString(name) || name == "all" {
			return nil, fmt.Errorf("the read path %q: expected a name of letters, digits, - and _, other than all", name)
		}
		all = append(all, systems.Path{Name: name, Promise: string(level)})
		if first := checker.Level(all[0].Promise); level.Implies(first) && !first.Implies(level) {
			all[0], all[len(all)-1] = all[len(all)-1], all[0]
		}
	}
	return all, nil
}

// valueText returns a value as an Op has it.
func valueText(v histories.Value) string {
	if n, ok := v.AsInt(); ok {
		return strconv.FormatInt(n, 10)
	}
	if v.IsNil() {
		return ""
	}
	return keyops.AsJSON(v)
}

// outcomeOf says what the result of Do means.
func outcomeOf(words keyops.Words, op systems.Op, answer string, err error) systems.Outcome {
	switch {
	case errors.Is(err, ErrConflict):
		return systems.Outcome{Type: histories.Fail, Err: err, Conflict: true}
	case errors.Is(err, ErrRefused):
		return systems.Outcome{Type: histories.Fail, Err: err}
	case err != nil:
		return systems.Outcome{Type: histories.Info, Err: err}
	case op.F != words.Read:
		return systems.Outcome{Type: histories.OK}
	}
	value := keyops.Number(answer)
	var list histories.Value
	if strings.HasPrefix(strings.TrimSpace(answer), "[") && json.Unmarshal([]byte(answer), &list) == nil {
		value = list
	}
	if op.F != "txn" {
		return systems.Outcome{Type: histories.OK, Value: words.Normal(value)}
	}
	if value, err = keyops.Answered(op.Value, value); err != nil {
		return systems.Outcome{Type: histories.Info, Err: err}
	}
	return systems.Outcome{Type: histories.OK, Value: value}
}
