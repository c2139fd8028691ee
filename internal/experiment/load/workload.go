// Package load puts the clients of a workload to work on a running system: it opens them, lets them
// work, waits for the system to settle, and has them read everything once more. The clients themselves
// are in package workloads and below it.
package load

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/internal/experiment/failover"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/journal"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/workloads"
)

// Work is one workload on one running system, in the phases of an experiment.
type Work interface {
	// Setup opens clients and creates what they work on.
	Setup(context.Context) error
	// Load lets clients work for length. If ctx is over before that, what they have
	// begun is abandoned.
	Load(ctx context.Context, length time.Duration) error
	// Settle returns once the healed system is ready for the final reads, or with an
	// error that says why it is not.
	Settle(context.Context) error
	// Final reads everything on every node once more.
	Final(ctx context.Context, settled bool) error
	Counts() workloads.Counts
	// Close ends the clients.
	Close() error
	// Committed adds to the run's folder what the system itself committed, which is
	// read once its nodes have ended. It returns the same as
	// leadership.OffsetsBehind.
	Committed(context.Context) (behind map[string]int64, err error)
}

// Subject is what the clients of a workload work on. It decides which settings the workload has.
type Subject int

// The subjects.
const (
	Keys Subject = iota
	Logs
	Partitions
	Roles // which needs no clients
)

// Kind is a kind of Work.
type Kind struct {
	Name, About string
	Subject     Subject

	check func(*Spec) error
	// file creates the file in which the events are recorded.
	file  func(*runs.Run) (*os.File, error)
	begin func(context.Context, *Env) (Work, error)
}

// Registers is the name of the workload of registers.
const Registers = "register"

const coordinationName = "coordination"

// allKinds lists the kinds of workloads. It is a function, since a variable would make an initialization cycle.
func allKinds() []Kind {
	history := (*runs.Run).CreateHistory
	return []Kind{
		{Registers, "write and read registers", Keys, checkRegisters, history, beginRegisters},
		{"cas", "compare-and-set registers", Keys, checkRegisters, history, beginRegisters},
		{"set", "add to sets and read them", Keys, checkRegisters, history, beginRegisters},
		{"counter", "add to counters and read them", Keys, checkRegisters, history, beginRegisters},
		{"queue", "enqueue and dequeue elements", Keys, checkRegisters, history, beginRegisters},
		{"list-append", "append to lists and read them in transactions", Keys, checkKeys, history, beginTransactions},
		{coordinationName, "use ephemeral nodes, watches and an election", Keys, checkKeys, history, beginCoordination},
		{"log", "send messages to logs, poll them", Logs, checkLogs, history, beginLogs},
		{"leadership", "move leaders, ask who leads", Partitions, checkBrokers, folder.CreateClients, beginLeadership},
		{"data", "produce, fetch", Partitions, checkBrokers, history, beginData},
		{"mixed", "leadership and data, each on half of the partitions", Partitions, checkMixed, folder.CreateClients, beginMixed},
		{systems.ElectionWorkload, "see which instances lead", Roles, checkElection, history, beginElection},
	}
}

// Named returns the kind of a workload that a system describes.
func Named(name string) Kind {
	for _, k := range allKinds() {
		if k.Name == name {
			return k
		}
	}
	panic(fmt.Sprintf("a system has the workload %q, which there is not", name))
}

// CreateFile creates the file of a run in which the events are recorded.
func (k Kind) CreateFile(run *runs.Run) (*os.File, error) { return k.file(run) }

// Env is a running system, and the run in which clients work on it.
type Env struct {
	Spec
	Cluster systems.ClusterWithAbilities
	// Connected is true if the cluster outlives the run. The run's data then has to be removed, and
	// what the nodes committed is not known.
	Connected bool
	// Hosts is not nil if the nodes are containers or pods of the user.
	Hosts *Hosts
	// NeedsSpares is true if a fault may make the leader change.
	NeedsSpares bool
	// Preflight, if not nil, checks before the load that the operations on keys work.
	Preflight func(context.Context, Data) error

	// ResumedKeys is the KeysName of an earlier run, if this one goes on with its data. See Resumer.
	ResumedKeys string
	// AwaitWrite returns when the next write is acknowledged, or ctx is over.
	AwaitWrite func(context.Context)

	Store    string
	Run      *runs.Run
	Recorder *histories.Recorder
	Say      func(format string, args ...any)

	// Spares is filled by the work.
	Spares Spares
	// WriteGate is set by the work if its writes must be kept away from an old leader. The run closes it.
	WriteGate *failover.WriteGate
	// Election is set by the work of an election. The run sets its Note, and has it follow the instances.
	Election *roles.Election

	leftover *journal.File[Leftover] // see recordKeysAsLeftover
	began    clock.Moment
	// keepsBeginning is set if the history is completed from what the nodes leave.
	keepsBeginning bool
}

// Begin creates the work.
func (e *Env) Begin(ctx context.Context) (Work, error) { return Named(e.Workload).begin(ctx, e) }

// StartClock notes the moment that is 0 s of the history.
func (e *Env) StartClock(now clock.Moment) error {
	e.began = now
	if !e.keepsBeginning {
		return nil
	}
	return folder.KeepBeginning(e.Run, now)
}
