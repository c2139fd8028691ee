package systems

import (
	"context"
	"errors"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// A system knows how to start its nodes and how to talk to them, and nothing of faults or checks. So a new system gets
// all faults of processes and networks without any code for them.
// What only some systems can do is optional: see abilities.go.

// Place is where the nodes of a system run, in the words of run.json.
type Place string

// The places.
const (
	Simulator  Place = "sim"     // in virtual time, in this program
	Processes  Place = "local"   // processes on this machine
	Containers Place = "docker"  // containers of the Docker engine that the environment names
	Connected  Place = "connect" // run by somebody else: can be used, but not broken
	InProcess  Place = "test"    // in virtual time, in the process of a Go test: see package inprocess
)

// LogsAtOnce reports whether a line that a node prints can be read before the node has done much more.
func (p Place) LogsAtOnce() bool { return p == Processes || p == InProcess }

// System is a system under test with its settings: everything that experiments, and
// the code that displays them, know about it. No other code distinguishes systems by
// name, apart from the commands that are about particular ones, such as demo and watch kafka. What
// only some systems can do is in abilities.go.
type System interface {
	Describe() Description
	// Abilities returns what the system can do before it runs, beyond these methods.
	Abilities() SystemAbilities
	// Settings lists the settings of the system.
	Settings() []Setting
	// Bear makes the nodes consider each other dead after this much silence, so that
	// systems can be compared.
	Bear(silence time.Duration)
	// Check returns what is wrong with the settings for a place. It looks at nothing
	// else.
	Check(Place) error
	// Find returns what the system needs for nodes with some hardware, and the place lacks;
	// ErrToFetch if Start gets it.
	Find(context.Context, Place, Hardware) error
	// Shape describes what can be broken in a cluster with these settings.
	Shape(Place) Shape
	// Start starts the system, or connects to it, and returns once it serves. Its nodes
	// keep their data in dir. If Start fails, nothing is left running.
	Start(ctx context.Context, p Place, dir string, needs Needs) (Running, error)
}

// Needs is what a run asks of the nodes that a system starts. The zero value asks for nothing.
type Needs struct {
	// Hardware is what the faults of the run need.
	Hardware Hardware
	// Hide, if not nil, is applied to what containers and pods print before it reaches a file.
	Hide secrets.Hider
	// FinalDir, if not empty, gets the nodes' files when the nodes have ended, since their own folder may be a
	// temporary one. Journals of what has to be undone must be there from the start.
	FinalDir string
	// Identity, if not nil, remembers the ports and ids of the cluster. If it has some already, the cluster gets them.
	Identity *Identity
	// Stopped makes Start return once the nodes are installed, without running or initializing any. The caller gives
	// them the data of an earlier cluster with the same Identity, and starts them with Cluster.Start.
	Stopped bool
}

// ErrToFetch reports something large that a system downloads when it is started.
var ErrToFetch = errors.New("not here yet; it is fetched when needed")

// Running is a running system. Its abilities include what its workloads need, such as
// ClusterAbilities.Registers.
type Running interface {
	Cluster
	// Versions returns the versions of what the system runs from.
	Versions() map[string]string
}

// Description is the part of a system that does not depend on where it runs.
type Description struct {
	Name string // on the command line, in run.json, in policies
	// About says in one line what is run, Long everything that its users should know, and
	// Example shows commands.
	About, Long, Example string
	// Places are where it can run, Workloads what clients can do to it; the first of each
	// is the default.
	Places    []Place
	Workloads []Workload
	Usual     Usual
	// Faults says, by name, what the faults do that only this system has.
	Faults map[string]string
	// Choices are what a hunt varies.
	Choices []Choice
	// Failover is about the leader of the cluster, and KeyFailover about the leader of a key or partition.
	// Each is empty if clients never read at such a leader.
	Failover, KeyFailover Failover
	// Guarantees names the assumptions about leaders that the design of the system makes true. See histories.Guarantees.
	Guarantees []string
	// MetadataStore is where the system commits who leads each partition, if a run reads the changes from there.
	MetadataStore string
}

// Failover says what a leader does once it is deposed. Each field may be empty.
type Failover struct {
	// Why says in one sentence why a leader that is cut off or paused goes on answering with old data.
	Why string
	// Bound is a sentence that names the setting which bounds the overlap: the time from the successor's
	// first write to the old leader's last answer. If none does, it names what decides when that begins.
	Bound string
	// Fault tests stale-leader reads with the default workload. It is a name for --faults.
	Fault string
}

// Choice is a setting of a system or an experiment, and the values that the trials of a hunt draw
// from. A value that is listed twice is drawn twice as often, and "" leaves the setting as it is. No
// value may weaken what the system promises. Changing a system's choices changes the trials of a seed.
type Choice struct {
	Setting string
	Values  []string
}

// OneOf returns a Choice.
func OneOf(setting string, values ...string) Choice { return Choice{setting, values} }

// Workload is what clients do to a system, and what it promises them.
type Workload struct {
	Name  string
	Model string // of the data, in the words of package checker
	// Paths are the ways to read, in the order in which tables show them.
	Paths []Path
	// Places are where it can run; nil means all of the system's places.
	Places []Place
	// Writers are the nodes through which clients write; nil means all. WritePath is the
	// path on which transactions that write do their reads, if it is one of Paths.
	Writers   []string
	WritePath string
	// Together says what to do if read paths contradict each other although each of them
	// may keep its promise. Each Path has its own advice.
	Together string
	// Choices are what a hunt varies besides those of the system, if it or its user names this workload.
	Choices []Choice
	// Unsynced are the nodes that acknowledge writes before they sync them, and rely on each other's
	// copies. A trial of a hunt cuts the power of only one of them.
	Unsynced []string
	// KeyLeaders is set if each key has a leader of its own, which the run can follow: see
	// DataAbilities.LogLeaders and Topic.Leaders.
	KeyLeaders bool
	// LeaderOnly is what only leaders serve. Clients must record the node that served it.
	// See also ClusterAbilities.LeaderOnly.
	LeaderOnly histories.LeaderOnly
	// NeedsOwnClients is set if only the clients that wrote the data can check it, so that no other run can go on with it.
	NeedsOwnClients bool
	// Takeover takes the place of Usual.Takeover, if these clients are served again only later.
	Takeover time.Duration
	// Extends names a workload whose clients this one has too. If this one is the default, the runs
	// of both are kept in one folder.
	Extends string
}

// DefaultFaults stands in place of a list of faults. A run then partitions the leader if it has started the cluster
// itself, and if that is possible. Otherwise it injects no fault.
const DefaultFaults = "default"

// Usual is the default experiment on a system. Zero fields are left to the workload.
type Usual struct {
	Clients             int
	Load, Settle, Think time.Duration
	// For clients that work on keys: how long they wait for an answer, the number of
	// keys, and the number of operations per second.
	Timeout time.Duration
	Keys    int
	Rate    float64
	Faults  string // as in nemesis.Parse, or DefaultFaults
	// FaultFor is how long a fault lasts: longer than the silence that the nodes
	// tolerate. Healthy is how long the system is left alone before and after each fault.
	FaultFor, Healthy time.Duration
	// AnySeed makes each experiment draw its own seed.
	AnySeed bool
	// Takeover is how long it takes to replace a leader, if that is much longer than FaultFor.
	Takeover time.Duration
	// Session is the silence after which a node is given up, if that depends on the settings. A fault
	// outlasts it, if the run is long enough for that.
	Session time.Duration
}

// WriteTimeout returns how long a system with these defaults may take until it accepts writes again.
func (u Usual) WriteTimeout() time.Duration { return 2 * (max(u.FaultFor, u.Takeover) + u.Healthy) }
