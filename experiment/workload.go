package experiment

import (
	"context"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/experiment/internal/failover"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/journal"
	"github.com/stalemate-io/stalemate/internal/serverlog"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/clock"
	"github.com/stalemate-io/stalemate/workloads"
)

// work is one workload on one running system, in the phases of an experiment.
type work interface {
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

// workload is a kind of work.
type workload struct {
	name, text string
	settings   func(*Experiment) []systems.Setting
	check      func(*plan) error
	// file creates the file in which the events are recorded.
	file func(*runs.Run) (*os.File, error)
	// begin creates the work.
	begin func(context.Context, *recording) (work, error)
}

// recording is a run whose history has begun.
type recording struct {
	*plan
	leftover *journal.File[leftover] // see announce
	running  systems.Running
	run      *runs.Run
	rec      *histories.Recorder
	logs     *serverlog.Follower
	start    atomic.Pointer[clock.Moment] // of the load; nil until then
	// keepsBeginning is set if the history is completed from what the nodes leave: see BeginningFile.
	keepsBeginning bool

	failovers    *failover.Watch
	spares       spares
	elections    nemesis.Elections
	notRestarted []runs.NotRestarted
	died         error // how those ended
	stalled      bool  // the schedule ended with nemesis.ErrNotRecovered
}

// workloadList lists the workloads. It is a function because they refer to code
// that refers to it.
func workloadList() []workload {
	return []workload{
		keyed(registerWorkload, "write and read registers", checkRegisters, beginRegisters),
		keyed("cas", "compare-and-set registers", checkRegisters, beginRegisters),
		keyed("set", "add to sets and read them", checkRegisters, beginRegisters),
		keyed("counter", "add to counters and read them", checkRegisters, beginRegisters),
		keyed("queue", "enqueue and dequeue elements", checkRegisters, beginRegisters),
		keyed("list-append", "append to lists and read them in transactions", checkKeys, beginTransactions),
		keyed("coordination", "use ephemeral nodes, watches and an election", checkKeys, beginCoordination),
		{"log", "send messages to logs, poll them", logSettings, checkLogs, (*runs.Run).CreateHistory, beginLogs},
		{"leadership", "move leaders, ask who leads", brokerSettings, checkBrokers, createClients, beginLeadership},
		{"data", "produce, fetch", brokerSettings, checkBrokers, (*runs.Run).CreateHistory, beginData},
		{"mixed", "leadership and data, each on half of the partitions", brokerSettings, checkBrokers, createClients, beginMixed},
	}
}

// keyed returns a workload of clients that write keys and read them.
func keyed(name, text string, check func(*plan) error, begin func(context.Context, *recording) (work, error)) workload {
	return workload{name, text, keySettings, check, (*runs.Run).CreateHistory, begin}
}

func workloadNamed(name string) *workload {
	for _, w := range workloadList() {
		if w.name == name {
			return &w
		}
	}
	panic(fmt.Sprintf("a system has the workload %q, which there is not", name))
}

func workloadTexts(names []string) (texts []string) {
	for _, name := range names {
		texts = append(texts, name+" ("+workloadNamed(name).text+")")
	}
	return texts
}
