package systems

import (
	"context"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/foldercopy"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// An ability is something that only some systems can do. A system with one workload and no other ability
// can already be killed, paused and partitioned. This file has a struct of abilities for each kind of value:
//
//	SystemAbilities   of a System, which need not be running
//	ClusterAbilities  of its running Cluster
//	DataAbilities     of the Keys or Logs that clients work on
//	LinkAbilities     of the Links between the nodes
//	HostAbilities     of a Site: the containers or pods in which a system is found
//	MachineAbilities  of the Machine of one node
//
// Each such value has a method that returns its struct, in which a function is nil if the ability is missing.
// So a caller tests for an ability before it uses it:
//
//	if isReady := cluster.Abilities().IsReady; isReady != nil {
//		ready = isReady(ctx, node)
//	}
//
// A type that embeds another inherits its abilities, which then call the methods of the embedded value.
// So a type that overrides one of these methods has to return its own struct.
//
// Three terms recur below. A place is where the nodes run, such as local processes or containers: see Place. An epoch
// is the number of a leader's time in office, like Raft's term. A path is one way to read, such as from the leader or
// from a replica.

// SystemAbilities lists what a System can do beyond its required methods. The faults that only it has
// are in nemesis.OwnFaultsOf.
type SystemAbilities struct {
	// Adoption lets clients use nodes in the user's containers or pods, so that these can be given faults. The
	// settings are the same as for the place Connected, without addresses. --compose, --containers and --pods need it.
	Adoption func() Adoption
	// Marks says how the system's servers are recognised in a Compose file, so that other services need not be started.
	Marks func() Marks
	// Lacks returns an error if the nodes cannot be given one kind of Hardware, such as Disks, in a place. It looks
	// only at the settings. The faults of disks and clocks need both Lacks and ClusterAbilities.Machine.
	Lacks func(Place, Hardware) error

	// Software lists the programs that the nodes need, which stalemate doctor looks for and can get.
	Software func() []Software
	// Releases says how to run any released version of the servers. --server-version needs it.
	Releases func() Releases
	// ImageToPull returns the image that a run in containers would pull first, about which stalemate doctor warns.
	// It returns "" if there is none, or if that cannot be found out.
	ImageToPull func(context.Context) string
	// SharesMachine reports whether two clusters can run on one machine at once. If it is nil, they can.
	SharesMachine func() bool
	// Sweep removes the data that killed runs have left outside their folders, and returns a description of each part.
	Sweep func() (removed []string)

	// Signs returns patterns for events in the logs of the servers, such as a snapshot. A schedule can wait for these.
	Signs func() Signs
	// Phrases says how the servers log a change of leader. Reports then quote these lines, and stalemate logs
	// folds the repeated lines that stalemate's own polling causes.
	Phrases func() Phrases
	// HasCommandFaults reports whether some faults are commands of the user. Such faults do not heal by themselves
	// when this program ends.
	HasCommandFaults func() bool
	// Secrets returns the secrets that nodes may print or write, besides those in the system's settings.
	Secrets func() secrets.Mask
	// Left returns the changes of leaders that nodes have left behind in the folder dir. It is like
	// ClusterAbilities.Committed for nodes that no longer run, even if they were killed.
	Left func(ctx context.Context, dir string, began clock.Moment) ([]protocol.Change, error)
}

// SystemAbilitiesOf returns the abilities of a system, which may be nil.
func SystemAbilitiesOf(s System) SystemAbilities {
	if s == nil {
		return SystemAbilities{}
	}
	return s.Abilities()
}

// ClusterAbilities lists what a Cluster can do beyond its required methods. Each parameter called run is the name
// of a run, which no other run on the system has.
type ClusterAbilities struct {
	// What clients can do. A system needs Registers, Lists, Logs or Topic.

	// Registers returns the keys of a run that hold one value each, or a set, a counter or a queue.
	// model says which, and is the model of the system's workload.
	Registers func(run, model string) Registers
	// RegisterLog returns the system's own record of the registers, after the system has been closed. It returns nil
	// if that record cannot be read.
	RegisterLog func(run string) (*histories.Log, error)
	// Lists returns the keys of a run on which clients do transactions. Each holds a list, which is empty at first.
	//
	// A client receives operations whose F is "txn", and whose Value.AsTransaction has the steps. Each step
	// appends an integer to the list of a key, or reads a whole list. The client does them in order in one
	// transaction, and commits. Its Outcome has the same steps with what each read, as a histories.Transaction.
	// The outcome is a Fail if the transaction certainly did not commit, and an Info if that is unknown.
	// Clients that were opened for a path only read; others always append something. Prepare has nothing to do.
	Lists func(run string) Keys
	// Logs returns count logs of messages, such as Kafka's partitions. A system with a fixed number of
	// logs returns all of them instead.
	Logs func(ctx context.Context, run string, count int) (Logs, error)

	// What systems like Kafka can do, whose topics have partitions with leaders. The workloads "leadership" and
	// "data" need Topic, Client and Committed.

	// Topic returns the topic that clients work on, and the nodes to which they send requests. A cluster that somebody
	// else runs may create a topic for the run, with the given number of partitions. moved says whether clients will
	// reassign the leaders of partitions.
	Topic func(ctx context.Context, run string, partitions int, moved bool) (Topic, error)
	// Client returns the client with the given name. Clients are named x1, x2 and so on.
	Client func(protocol.ID) protocol.Caller
	// Committed ends the nodes and returns the changes of leaders that they committed, in the system's own
	// order, with times by clock.Now. began is when the clients started their work.
	Committed func(ctx context.Context, began clock.Moment) ([]protocol.Change, error)
	// CaughtUp returns nil if every broker knows all that was committed before the call, and otherwise an
	// error that says what one of them lacks. Without CaughtUp, nodes that agree may all be behind.
	CaughtUp func(context.Context) error
	// TopicRemarks is like DataAbilities.Remarks for the topic. It is also called before the clients start.
	TopicRemarks func() []string
	// InheritedSettings returns the values that the user's cluster gives to settings which no flag has set, by the name of their flag.
	InheritedSettings func() map[string]string
	// DifferenceFromDefaults says how the run's data is kept otherwise than the user's, or returns "". The result begins with it.
	DifferenceFromDefaults func() string
	// RemoveTopic removes what Topic has created in a cluster that outlives the run.
	RemoveTopic func(context.Context) error
	// TopicAdmin changes topics while clients work, as operators do. It may be called once the topic of the
	// clients exists, and always returns the same value.
	TopicAdmin func() TopicAdmin

	// Who leads, and when. A run uses the first of Leadership, Claim, Reign and Cluster.Leader that the cluster has.

	// Leadership is for a cluster that can both name its leader and ask each node for its own role, or in
	// which the settings decide which of these two questions is possible. Unlike Claim, it needs no epochs.
	Leadership func() Leadership
	// Claim reports whether a node believes that it is the leader, and in which epoch. This shows for how long a
	// deposed leader keeps its role. It returns errors.ErrUnsupported for a node that can never lead.
	Claim func(ctx context.Context, node string) (epoch int64, leads bool, err error)
	// Reign names the leader together with its epoch.
	Reign func(context.Context) (leader string, epoch int64, err error)
	// RoleSigns is for the ElectionWorkload, whose nodes are the instances of an application. It returns the evidence of
	// an instance's role that has appeared since the last call, in order. The last sign gives the present role, if that
	// is known. RoleSigns is called repeatedly, but never concurrently for the same instance.
	RoleSigns func(ctx context.Context, node string) []RoleSign
	// DoubtfulSigns says why the RoleSigns so far show neither a pass nor a failure, and what to change.
	// It returns "" if there is no such problem.
	DoubtfulSigns func() string
	// LeaderOnly returns what only leaders serve, besides Workload.LeaderOnly. An answer on such a path proves
	// that its node acted as leader. It is called when the clients have ended.
	LeaderOnly func() histories.LeaderOnly
	// LongestReign is for a cluster whose answers may go on naming a leader that has been replaced. For a node
	// that has just been named as leader of a key, it returns an upper bound on how long ago that node took over. The key
	// is as in the history, or Nil for the leader of the whole cluster. Without LongestReign, a run trusts the
	// answers: it assumes that a leader had no successor yet when it was last named.
	LongestReign func(key histories.Value, node string) time.Duration
	// NoteFaults is told whether any fault is in force, before one begins and after one has ended.
	NoteFaults func(inForce bool)
	// Elects reports whether the cluster replaces a failed leader by itself. Without it, a cluster of several
	// nodes is assumed to do so.
	Elects func() bool
	// Tick returns the interval at which the leader checks whether it still has a majority, or 0. The first interval
	// begins at its election. A leader that is cut off just after a check keeps its role longest.
	Tick func(context.Context) time.Duration
	// Elected returns when the present leader was elected, or the zero time if that is not known. A run uses it to find
	// the ticks of a leader whose election it has not seen.
	Elected func(context.Context) time.Time
	// WriteBlocksReads reports whether the leader may answer no read while a write is pending. A run then keeps its
	// writes away from the old leader in most failovers, since they would hide its stale reads.
	WriteBlocksReads func() bool

	// Which nodes there are.

	// NodesOf lists the nodes that have a role, always in the same order. Faults can then aim at a role, as kill-broker
	// does. The role Store is for servers in which the other nodes keep their state, such as Kafka's ZooKeeper. These
	// are the Dependencies, and the methods of Cluster must accept their names too.
	NodesOf func(NodeRole) []string
	// StoreLeader is like Cluster.Leader for the nodes with the role Store.
	StoreLeader func(context.Context) (string, error)
	// BrokerLeads reports whether one broker leads all keys, and Cluster.Leader returns it rather than a controller.
	BrokerLeads func() bool
	// Aliases maps each other name by which clients know a node to that node.
	Aliases func() map[string]string
	// Dependencies lists the servers that the nodes depend on, such as those of a coordination service, by
	// the names that they have in Links. The faults lose-store and lose-peers need it.
	Dependencies func() []string
	// StoreName returns the name that reports use for all the Dependencies, such as ZooKeeper, or "".
	StoreName func() string
	// ClientAddr returns the host:port at which clients reach a node, as in Hosts.
	ClientAddr func(node string) string

	// What can be done to a node.

	// Terminate sends a node SIGTERM and waits until it has exited, as in Hosts. The faults terminate and
	// rolling-restart need it: see Shape.Terminable.
	Terminate func(ctx context.Context, node string) error
	// Machine returns the disk and the clock of a node, as in Hosts. The faults of disks and clocks need it.
	Machine func(node string) Machine
	// IsReady reports whether a node has rejoined after a fault. The next fault waits for that.
	IsReady func(ctx context.Context, node string) bool
	// InSync is for nodes that serve again before they have caught up. It returns nil if a node is an up-to-date
	// replica of all that it holds, and otherwise what it lacks. A rolling restart waits for that.
	InSync func(ctx context.Context, node string) error
	// RemoveMember takes a node out of the cluster's configuration. The node may then end by itself. The faults
	// remove and replace need it: see Shape.Reconfigurable.
	RemoveMember func(ctx context.Context, node string) error
	// AddMember makes a node a member again, and returns once it serves. A node that does not run comes
	// back without its data.
	AddMember func(ctx context.Context, node string) error
	// Upgrade shuts a node down. From its next start on, it runs a second version of its program. The faults
	// upgrade and rolling-upgrade need it: see Shape.Upgradable.
	Upgrade func(ctx context.Context, node string) error
	// Delete and Comeback are as in HostAbilities, for a cluster whose nodes may be pods: see Shape.Pods.
	// Kubernetes restarts a pod by itself, so Cluster.Start only waits for that.
	Delete   func(ctx context.Context, node string) error
	Comeback func(node string) Comeback

	// How a controller's decisions reach the other nodes.

	// Pushed lists the nodes to which one node pushes its decisions. It is empty if no push can be held back.
	Pushed func() []string
	// HoldPush delays the next push to a node by d, and lets what is sent after it overtake it. A d of zero cancels
	// the delay, if the push has not been sent yet. The fault late-push needs it.
	HoldPush func(to string, d time.Duration) error
	// PushHeld reports whether the latest HoldPush for a node has caught a push. The answer is valid only
	// until that HoldPush is canceled.
	PushHeld func(to string) bool
	// Updates says how brokers get the updates of a controller.
	Updates func() Updates
	// UpdatePattern describes the requests by which a broker gets these updates.
	UpdatePattern func(controller, broker string) Pattern

	// Warnings, logs, and the data that a run leaves behind.

	// ListWarnings returns each mistake found so far in the description of the cluster, with its remedy.
	ListWarnings func() []string
	// LogFile returns the path of a node's output. Without it, that is server.log in the node's folder.
	LogFile func(node string) string
	// DataOf names the data of a run for people, such as "the bucket stalemate-1".
	DataOf func(run string) string
	// RemoveData removes the data of any run, even of one that was killed, and reports whether there was any.
	// stalemate clean needs it.
	RemoveData func(ctx context.Context, run string) (found bool, err error)
}

// ClusterWithAbilities is a running system whose abilities can be changed. That lets a place add its own: for
// example, pods can be deleted whichever system runs in them.
type ClusterWithAbilities struct {
	Running
	Can ClusterAbilities
}

// WithAbilities returns a running system together with the abilities that it has by itself.
func WithAbilities(r Running) ClusterWithAbilities {
	return ClusterWithAbilities{Running: r, Can: r.Abilities()}
}

// Abilities returns c.Can.
func (c ClusterWithAbilities) Abilities() ClusterAbilities { return c.Can }

// DataAbilities lists the optional abilities of what the clients of a run work on: Keys or Logs.
type DataAbilities struct {
	// OpenAt is for keys whose clients may leave their node to follow the leader. It is like Keys.Open for a
	// client that stays at its node, even if the node refuses its requests.
	OpenAt func(ctx context.Context, node, path string) (Client, error)
	// Accepts reports whether a node accepts writes now, without changing a key of the workload. That may show a new
	// leader sooner than the cluster names it. It is called often during an election, also before the last call has returned.
	Accepts func(ctx context.Context, node string) bool

	// KeyLeadership and LogLeadership are like ClusterAbilities.Leadership for registers and for logs. A run
	// prefers them to KeyLeaders and LogLeaders.
	KeyLeadership func(keys []string) Leadership
	LogLeadership func() Leadership
	// KeyLeaders returns the leader of each key, empty if it has none. Faults can then aim at them, as
	// kill-key-leader does. It returns errors.ErrUnsupported if keys have no leaders of their own.
	KeyLeaders func(ctx context.Context, keys []string) ([]string, error)
	// LogLeaders is like KeyLeaders for all logs.
	LogLeaders func(context.Context) ([]string, error)
	// LongestReign is as in ClusterAbilities.
	LongestReign func(key histories.Value, node string) time.Duration

	// Resume is for registers that remember what Registers.Create has done. It tells them that an earlier run has created these keys.
	Resume func(keys []string)
	// Forget is for registers that record every write in the system, to be compared later with what clients saw. It
	// makes each register keep only its latest value, so that the record does not grow if clients never stop. It is
	// called before Registers.Create.
	Forget func()
	// Growth is for registers that need more space with every write, even if they keep no record. It says in a
	// sentence what grows at the given rate of writes, and what limits it.
	Growth func(writesPerSecond float64) string
	// Remarks returns a sentence for each fact so far that users have to know about a run, and that its history does not show.
	Remarks func() []string
	// Remove removes what was created for the run, in a system that outlives it. For Keys, it is Keys.Remove.
	Remove func(context.Context) error
	// Forwards reports whether a node may forward the reads of a path to another node. Such a read is attributed to
	// no node, unless its Outcome names one.
	Forwards func(path string) bool
	// DoubtfulAnswers describes the answers that looked like errors and were taken for values, or returns "".
	DoubtfulAnswers func() string
}

// LinkAbilities lists what Links can do beyond its required methods. The place provides these, not the system.
type LinkAbilities struct {
	// Together calls change, and returns its error. All that change does to the links takes effect at the same
	// moment, when change returns.
	Together func(change func() error) error
	// WatchBypass is for links that nodes may be able to avoid, such as proxies on a machine that they share. It looks
	// for traffic that goes around some links that are cut, until stop is called. stop describes that traffic in a
	// sentence, or returns "" if there was none.
	WatchBypass func(cut []Link) (stop func() string)
	// Held returns how often a link has held something back, which shows whether a fault met any traffic.
	Held func(from, to string) int64

	// Reset resets the TCP connections between two nodes at both ends, and returns their number. New ones pass.
	Reset func(a, b string) (int, error)
	// Hold keeps back the next data that the node from sends on each of its connections to the node to. Then it resets
	// the sender's end of the connection, while the receiver's end stays open. held returns the number of connections
	// with such data, and release delivers the data.
	Hold func(from, to string) (held func() int, release func(), err error)
	// HoldMessage is like Hold, but waits for messages that match p. It keeps a few of them, and delivers them
	// d after the first was sent. After cancel, it catches no more.
	HoldMessage func(from, to string, p Pattern, d time.Duration) (held func() int, cancel func(), err error)
	// CatchMessages drops or holds back single messages until release is called. caught returns their number so far.
	CatchMessages func(from, to string, c Catch) (caught func() int, release func(), err error)
}

// LinkAbilitiesOf returns the abilities of some links, which may be nil.
func LinkAbilitiesOf(l Links) LinkAbilities {
	if l == nil {
		return LinkAbilities{}
	}
	return l.LinkAbilities()
}

// HostAbilities lists the optional abilities of the containers or pods in which a system is found: a Site.
type HostAbilities struct {
	// Spread is for a site in which one address may lead to several containers, as a Service's address does. It
	// returns an address for each of them, and any other address as it is.
	Spread func(address string) []string
	// Delete deletes the pod of a node, and returns once it has ended.
	Delete func(ctx context.Context, node string) error
	// Comeback describes how the pod of a node would come back. It is zero for a node that is no pod.
	Comeback func(node string) Comeback
	// Proxy returns the host:port of a SOCKS5 proxy, through which programs reach the nodes by the names
	// that these advertise.
	Proxy func() (string, error)
	// Created is true if the hosts were created for this run.
	Created bool
}

// MachineAbilities lists what a Machine can do beyond its required methods. The place provides these, not the system.
type MachineAbilities struct {
	// AwaitTear waits for the sync of a write that a power loss could tear, so that only a part of it reaches the
	// disk. That sync is blocked until release is called.
	AwaitTear func(context.Context) (release func(), err error)
	// LosePower is like Machine.DropUnsynced for several kinds of power loss, and reports what was lost.
	LosePower func(context.Context, PowerCut) (histories.DiskLoss, error)
	// AwaitFileOp waits for the first operation that matches, and stops the disk there until release is
	// called. A sync is held before it takes effect. Any other operation takes effect, and the later ones are
	// held. matches also gets the node's previous operation, and must not block.
	AwaitFileOp func(ctx context.Context, matches func(op, previous FileOp) bool) (release func(), err error)
	// ObserveFileOps tells an observer of each operation, until end is called.
	ObserveFileOps func(FileOpObserver) (end func())
	// CopyDisk returns what a crash would leave of the node's data. The disk must have the fault Off meanwhile.
	CopyDisk func(context.Context) (DiskCopy, error)
	// RestoreDisk gives a node that has never run the files of a DiskCopy, in place of all its data.
	RestoreDisk func(files foldercopy.Folder, from Installation) error
}

// MachineAbilitiesOf returns the abilities of a machine, which may be nil.
func MachineAbilitiesOf(m Machine) MachineAbilities {
	if m == nil {
		return MachineAbilities{}
	}
	return m.MachineAbilities()
}
