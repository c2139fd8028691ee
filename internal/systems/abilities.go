package systems

import (
	"context"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// An ability is something that only some systems can do. This file has a struct of abilities for each
// kind of value: a system, its cluster, the data that clients work on, the links, the hosts and a machine.
// A function is nil if the ability is missing.
//
// The structs are filled in adapters.go, from the optional interfaces that a value implements. The
// comment beside a field names the interface, which documents the function. Code that needs other
// abilities than a value has copies its struct and sets the fields.

// SystemAbilities lists what a System can do beyond its required methods. The faults that only it has
// are in nemesis.OwnFaultsOf.
type SystemAbilities struct {
	Adoption func() Adoption             // Adopting
	Marks    func() Marks                // Marked
	Lacks    func(Place, Hardware) error // Equipped

	Software      func() []Software            // Installing
	Releases      func() Releases              // Versioned
	ImageToPull   func(context.Context) string // Pulling
	SharesMachine func() bool                  // Exclusive
	Sweep         func() (removed []string)    // Sweeping

	Signs   func() Signs   // Logging
	Phrases func() Phrases // Phrasing
	// HasCommandFaults reports whether commands of the user break things that do not heal when this program ends.
	HasCommandFaults func() bool
	// Masker returns a function that hides the secrets which nodes may print.
	Masker func() func(text string) string
	// WritesSecrets reports whether the files of running nodes may have secrets even if the system's settings have none.
	WritesSecrets func() bool
	Left          func(ctx context.Context, dir string, began clock.Moment) ([]protocol.Change, error) // Leaving
}

// ClusterAbilities lists what a Cluster can do beyond its required methods.
type ClusterAbilities struct {
	// What clients can do.

	Registers   func(run, model string) Registers                                                // Registering
	RegisterLog func(run string) (*histories.Log, error)                                         // Registering
	Lists       func(run string) Keys                                                            // Transacting
	Logs        func(ctx context.Context, run string, count int) (Logs, error)                   // Messaging
	Topic       func(ctx context.Context, run string, partitions int, moved bool) (Topic, error) // Brokers
	Client      func(protocol.ID) protocol.Caller                                                // Brokers
	Committed   func(ctx context.Context, began clock.Moment) ([]protocol.Change, error)         // Brokers
	CaughtUp    func(context.Context) error                                                      // CatchingUp

	// Who leads, and when.

	Leadership    func() Leadership                                                           // Governed
	RoleSigns     func(ctx context.Context, node string) []RoleSign                           // Contending
	DoubtfulSigns func() string                                                               // SignDoubting
	LeaderOnly    func() histories.LeaderOnly                                                 // Restricted
	Claim         func(ctx context.Context, node string) (epoch int64, leads bool, err error) // Claiming
	Reign         func(context.Context) (leader string, epoch int64, err error)               // Reigning
	LongestReign  func(key histories.Value, node string) time.Duration                        // Dating
	NoteFaults    func(inForce bool)                                                          // Dating
	Elects        func() bool                                                                 // Electing
	Tick          func(context.Context) time.Duration                                         // Ticking
	NodesOf       func(NodeRole) []string                                                     // Specialized
	StoreLeader   func(context.Context) (string, error)                                       // Specialized
	BrokerLeads   func() bool                                                                 // Unsharded
	Aliases       func() map[string]string                                                    // Aliased

	WriteBlocksReads func() bool // Blocking

	// What can be broken.

	Dependencies func() []string                              // Dependent
	StoreName    func() string                                // StoreNaming
	IsReady      func(ctx context.Context, node string) bool  // Recovering
	Pushed       func() []string                              // Pushing
	HoldPush     func(to string, d time.Duration) error       // Pushing
	PushHeld     func(to string) bool                         // PushCounting
	RemoveMember func(ctx context.Context, node string) error // Reconfiguring
	AddMember    func(ctx context.Context, node string) error // Reconfiguring
	Upgrade      func(ctx context.Context, node string) error // Upgrading
	Delete       func(ctx context.Context, node string) error // Supervised
	Comeback     func(node string) Comeback                   // Supervised
	Machine      func(node string) Machine                    // Machines

	// How brokers learn who leads.
	Updates       func() Updates                          // Updating
	UpdatePattern func(controller, broker string) Pattern // Updating

	// What operators do.
	TopicAdmin func() TopicAdmin // Administered

	// What the nodes say, and what they leave.

	ClientAddr   func(node string) string                                      // Hosts
	ListWarnings func() []string                                               // Warner
	LogFile      func(node string) string                                      // Logged
	DataOf       func(run string) string                                       // Tidy
	RemoveData   func(ctx context.Context, run string) (found bool, err error) // Tidy

	// What an operator does.

	Terminate func(ctx context.Context, node string) error // Terminating
	InSync    func(ctx context.Context, node string) error // Resyncing
}

// ClusterWithAbilities is a running system whose abilities are given, rather than found among its methods.
// That lets a place add its own: for example, pods can be deleted whichever system runs in them.
type ClusterWithAbilities struct {
	Running
	Can ClusterAbilities
}

// WithAbilities returns a running system together with the abilities that it has.
func WithAbilities(r Running) ClusterWithAbilities {
	if given, ok := r.(ClusterWithAbilities); ok {
		return given
	}
	return ClusterWithAbilities{r, AbilitiesOf(r)}
}

// DataAbilities lists the optional abilities of what the clients of a run work on: Keys, Logs or Brokers.
type DataAbilities struct {
	OpenAt        func(ctx context.Context, node, path string) (Client, error) // Routed
	Accepts       func(ctx context.Context, node string) bool                  // Probing
	KeyLeadership func(keys []string) Leadership                               // GovernedKeys
	LogLeadership func() Leadership                                            // GovernedLogs
	KeyLeaders    func(ctx context.Context, keys []string) ([]string, error)   // Sharded
	LogLeaders    func(context.Context) ([]string, error)                      // Led
	LongestReign  func(key histories.Value, node string) time.Duration         // Dating
	Forget        func()                                                       // Recorded
	Growth        func(writesPerSecond float64) string                         // Growing
	Remarks       func() []string                                              // Remarking
	Remove        func(context.Context) error                                  // Removable
	// Forwards reports whether another node than the one that is asked may answer reads of a path. Such a read counts for
	// no node, unless its Outcome names one.
	Forwards func(path string) bool
	// DoubtfulAnswers describes the answers that looked like errors and were taken for values, or returns "".
	DoubtfulAnswers func() string
}

// LinkAbilities lists what Links can do beyond its required methods.
type LinkAbilities struct {
	CutOnly     bool                                                                                          // CutOnly
	Together    func(change func() error) error                                                               // Simultaneous
	WatchBypass func(cut []Link) (stop func() string)                                                         // Bypassable
	Reset       func(a, b string) (int, error)                                                                // Connections
	Hold        func(from, to string) (held func() int, release func(), err error)                            // Connections
	HoldMessage func(from, to string, p Pattern, d time.Duration) (held func() int, cancel func(), err error) // Intercepting
	Held        func(from, to string) int64                                                                   // Counting

	CatchMessages func(from, to string, c Catch) (caught func() int, release func(), err error) // Catching
}

// HostAbilities lists the optional abilities of the containers or pods in which a system is found: a Site.
type HostAbilities struct {
	Spread   func(address string) []string                // Spreading
	Delete   func(ctx context.Context, node string) error // Supervised
	Comeback func(node string) Comeback                   // Supervised
	// Proxy returns the host:port of a SOCKS5 proxy, through which programs reach the nodes by the names
	// that these advertise.
	Proxy func() (string, error)
	// Created is true if the hosts were created for this run.
	Created bool
}

// MachineAbilities lists what a Machine can do beyond its required methods.
type MachineAbilities struct {
	AwaitTear func(context.Context) (release func(), err error)           // Powered
	LosePower func(context.Context, PowerCut) (histories.DiskLoss, error) // Powered

	AwaitFileOp func(context.Context, func(op, previous FileOp) bool) (release func(), err error) // FileOpWatcher
}
