// Package virtual is the place of nodes that are Go code in this process, or programs that it starts. They run in a bubble,
// whose clock jumps whenever all goroutines wait. Their network is package memnet, and their disks are package
// memdisk. Under the seeded runtime, package kernel leads their system calls there.
// Package bubble provides the bubble, and survives what nodes do to it.
package virtual

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"github.com/spf13/afero"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/kernel"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memnet"
	"github.com/stalemate-io/stalemate/internal/driving/keyops"
	"github.com/stalemate-io/stalemate/internal/driving/rolelines"
	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// System is the user's code under test. It implements systems.System.
type System struct {
	// Nodes serve clients. If there are Controllers too, Nodes have the role broker.
	Nodes, Controllers []string
	Paths              []systems.Path
	// StartNode returns once the node runs. ctx is over when the node has to stop.
	StartNode func(context.Context, Machine) (Server, error)
	// Programs are started before that, on their nodes. StartNode then only makes a client.
	Programs []Program
	// StartsInOrder, HasReady and HasSetup say how the cluster is formed: see forming.go.
	StartsInOrder, HasReady, HasSetup bool
	// Claims is set if servers have Leads, or if there is a pattern for that.
	Claims bool
	// Patterns are for the instances of an election.
	Patterns rolelines.Patterns
	// IsElection is set if they have no Do. Nodes are then the instances of an application, and Controllers its store.
	IsElection bool
	// Reconfigurable is set if they have AddMember and RemoveMember.
	Reconfigurable bool
	// NewInvariant returns one with no state yet, or is nil.
	NewInvariant func() Invariant
	// Seeded is set if the nodes run under the seeded runtime.
	Seeded bool
	// Label names a message, or is nil.
	Label func(data []byte) string
	Facts Facts
}

// Machine is what one start of a node may use.
type Machine struct {
	Name    string
	Sockets *memnet.Sockets
	Files   afero.Fs
	Dir     string
	Output  io.Writer
	// Joined is set once the node has been removed and added again.
	Joined bool
	// Forming is set until the load begins.
	Forming bool
}

// Server is a node that runs.
type Server struct {
	Do                      func(context.Context, systems.Op) systems.Outcome
	Leads                   func() (term uint64, leads bool)
	AddMember, RemoveMember func(ctx context.Context, node string) error
	Ready, Setup            func(context.Context) error
	// Value is what the user's function has returned.
	Value any
}

// Facts are what earlier runs have shown of a store.
type Facts struct {
	// Surveyed is set once LeaderOnly is known. That has the read paths which only the leader serves, and ""
	// for writes.
	Surveyed   bool
	LeaderOnly []string
	// VagueFollowers is set if the preflight has seen followers answer a write with an error that leaves its outcome unknown.
	VagueFollowers bool
	// LocksDisk is set if a node holds a mutex while it uses its disk: see memdisk.Options.Freeze.
	LocksDisk bool
	// ClosedInput is set if the nodes serve only once their standard input has ended.
	ClosedInput bool
}

// Name is the name that every in-process store has in run.json and in policies.
const Name = "in-process"

// Describe offers each workload on keys. The workload on logs needs more than one function can give.
func (s *System) Describe() systems.Description {
	d := systems.Description{
		Name: Name, Places: []systems.Place{systems.InProcess},
		Usual: systems.Usual{
			Clients: 1, Keys: 5, Rate: 100, Load: time.Minute, Settle: 30 * time.Second, Timeout: 5 * time.Second,
			Faults: "none", FaultFor: 4 * time.Second, Healthy: 2 * time.Second,
		},
		Failover: systems.Failover{Fault: "isolate-leader"},
	}
	if s.IsElection {
		d.Workloads = []systems.Workload{{Name: systems.ElectionWorkload}}
		return d
	}
	for _, w := range keyops.Workloads() {
		if load.Named(w.Name).Subject == load.Keys {
			d.Workloads = append(d.Workloads, systems.Workload{Name: w.Name, Model: w.Model, Paths: s.Paths})
		}
	}
	return d
}

func (*System) Settings() []systems.Setting                                 { return nil }
func (*System) Bear(time.Duration)                                          {}
func (*System) Check(systems.Place) error                                   { return nil }
func (*System) Find(context.Context, systems.Place, systems.Hardware) error { return nil }

// Abilities implements systems.System.
func (s *System) Abilities() systems.SystemAbilities {
	return systems.SystemAbilities{
		Lacks:   s.Lacks,
		Phrases: s.Phrases,
	}
}

func (*System) Start(context.Context, systems.Place, string, systems.Needs) (systems.Running, error) {
	return nil, errors.New("only its place can start a store in virtual time")
}

// Phrases implements systems.SystemAbilities.Phrases.
func (s *System) Phrases() systems.Phrases { return s.Patterns.Phrases() }

// Lacks implements systems.SystemAbilities.Lacks.
func (s *System) Lacks(_ systems.Place, h systems.Hardware) error {
	if h&systems.Clocks != 0 && !s.Seeded {
		return errors.New("without the seeded runtime, all nodes share one clock")
	}
	return nil
}

func (s *System) Shape(systems.Place) systems.Shape {
	shape := systems.Shape{Nodes: len(s.memberNames()), Links: systems.CutAndSlowed, Reconfigurable: s.Reconfigurable, Terminable: s.Seeded}
	shape.Leaderless = !s.Claims && s.Facts.Surveyed && !slices.Contains(s.Facts.LeaderOnly, "")
	if s.IsElection {
		shape.Election = true
		shape.Nodes = len(s.Nodes)
		shape.Servers = len(s.Controllers)
		shape.Roles.Stores = len(s.Controllers)
		shape.StoreLeaderless = true
	} else if len(s.Controllers) > 0 {
		shape.Roles = systems.RoleSizes{Controllers: len(s.Controllers), Brokers: len(s.Nodes)}
		shape.BrokerLeads = true
	}
	return shape
}

func (s *System) memberNames() []string { return slices.Concat(s.Nodes, s.Controllers) }

// Conditions say how the network and the disks behave while no fault breaks them.
type Conditions struct {
	// Messages are late or lost only while some fault is in force, so that the cluster can recover in between.
	memnet.Conditions
	// SyncTime is the longest time that a sync takes.
	SyncTime time.Duration
	// Preempt and PreemptFor configure seeded.Preemption while some fault is in force.
	Preempt    float64
	PreemptFor time.Duration
}

// IncarnationID names an incarnation: the life of a node from one start to the next crash or exit.
// Its goroutines carry it as the labels NodeLabel and NumberLabel of
// runtime/pprof. The number is unique in the process.
type IncarnationID struct {
	Node   string
	Number int64
}

// The labels.
const (
	NodeLabel   = "stalemate.node"
	NumberLabel = "stalemate.start"
)

// Supervisor is told what the process must have reported before a node can end it.
type Supervisor interface {
	// Began returns the output that the node is given, which passes its lines on to log.
	Began(s IncarnationID, log io.Writer) io.Writer
	// StandardOutput is like Began, for what the node prints under the seeded runtime.
	StandardOutput(log io.Writer) io.Writer
	// Exited ends the process, since a node has ended without a reason.
	Exited(Exit)
	// ProgramEnded is told the last words of each program that has ended by itself.
	ProgramEnded(s IncarnationID, lastWords string)
	// Violated is told what the nodes have done that must never happen.
	Violated(invariant string)
	// StackOfStart says where the function waits that starts a node.
	StackOfStart(IncarnationID) string
	// Crashed is called before the node is told to stop.
	Crashed(IncarnationID)
	// CrashedEarly is told of a crash that no history shows.
	CrashedEarly(node, story string)
	// HasLoadBegun reports whether the history has reached 0 s.
	HasLoadBegun() bool
	// MayFail is called by a goroutine that is about to get an injected error from its disk. If it returns
	// false, the node crashes instead.
	MayFail(IncarnationID) bool
	// DiskWaits counts the calls that wait for a disk.
	DiskWaits() *atomic.Int64
}

// Deployment implements place.Deployment. It must be started in a bubble.
type Deployment struct {
	System            *System
	Conditions        Conditions
	Seed              int64
	Supervisor        Supervisor
	Kernel            *kernel.Kernel
	InvariantInterval time.Duration
	// LeadsInterval is the time between two calls of Leads at a node, or 0 for the least.
	LeadsInterval time.Duration
	// EarlyCrash is the text of an earlyCrash, or "".
	EarlyCrash string
	// Dir is where the directories of the nodes are created.
	Dir string
	// DebuggedNode is the one whose program a debugger follows, or "".
	DebuggedNode string
	// Observer is passed to memnet.Network.Observe. It may be nil.
	Observer memnet.Observer
}

var _ place.Deployment = Deployment{}

func (p Deployment) Describe() plan.Site {
	site := plan.SiteOf(p.System, systems.InProcess)
	site.Where = "in virtual time"
	site.HandsOverLines = true
	site.RolesInterval = p.LeadsInterval
	site.HurriedInterval = p.LeadsInterval / 4
	return site
}

func (p Deployment) Check() error {
	c := p.Conditions
	if min(c.Latency, c.LateBy, c.SyncTime, c.CalmAfter, c.PreemptFor, p.LeadsInterval) < 0 {
		return errors.New("latency, late-by, sync-time, calm-after, preempt-for and leads-every: expected 0 or more")
	}
	for _, share := range []float64{c.Late, c.Loss, c.Duplicates, c.Preempt} {
		if !(share >= 0 && share <= 1) {
			return errors.New("late, loss, duplicates and preempt: expected a share from 0 to 1")
		}
	}
	if p.System.NewInvariant != nil && p.InvariantInterval < minRequestLatency {
		return fmt.Errorf("invariant-every: expected at least %v", minRequestLatency)
	}
	_, err := p.System.parseEarlyCrash(p.EarlyCrash)
	return err
}

func (Deployment) Schedule(run *plan.Plan) error           { return run.DrawFaults() }
func (Deployment) Find(context.Context, place.Needs) error { return nil }

func (p Deployment) Start(ctx context.Context, needs place.Needs) (*place.Cluster, error) {
	c, err := newCluster(p, needs)
	if err == nil {
		err = c.startAndSetUp(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	c.inspector = startInspector(c)
	return &place.Cluster{ClusterWithAbilities: systems.WithAbilities(c), Warnings: c.warnings}, nil
}
