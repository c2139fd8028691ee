package systems

import (
	"context"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// This file has the optional interfaces, and at its end the adapters that turn them into the structs of
// abilities.go. No other file asserts one of these interfaces. They are in five numbered groups. A system
// with one workload and no other ability can already be killed, paused and partitioned.
//
// A method with a wrong signature would turn an ability off in silence, so each system asserts its own in
// its file abilities.go:
//
//	var _ systems.Claiming = (*cluster)(nil)
//
// The tests in internal/conformance fail if such a line is missing, or if a description promises
// something for which the system has no ability.
//
// Four more interfaces need types from packages that import this one, and are declared there:
// nemesis.Faulting, tree.System of the workload coordination, and two that only the toys implement.

// 1. Workloads: what clients can do. A system needs one of the first four, which belong to its Running.
// The others belong to what the first four return.

// Registering is a running system that has registers: keys that hold one value each, or
// a set, a counter or a queue.
type Registering interface {
	Running
	// Registers returns the registers of one run, whose name no other run on the system
	// has. model says what they are, and is the model of the system's workload.
	Registers(run, model string) Registers
	// Log returns what the closed system itself recorded about them; nil if that cannot
	// be read.
	Log(run string) (*histories.Log, error)
}

// Transacting is a running system that does transactions on lists. Every key holds a list,
// which is empty until a transaction appends to it.
//
// A client receives operations whose F is "txn". Value has the steps
// (histories.Value.AsTransaction): each appends an integer to the list of a key, or reads a
// whole list. The client does them in order in one transaction, and commits. The Outcome
// has the same steps, with what each read (histories.Transaction):
//
//	steps, _ := op.Value.AsTransaction()
//	for i, s := range steps {
//		if s.Changes() {
//			… append s.Value to the list of s.Key
//		} else {
//			steps[i].Value = … the list of s.Key, a histories.List
//		}
//	}
//	… commit
//	return systems.Outcome{Type: histories.OK, Value: histories.Transaction(steps...)}
//
// The outcome is a Fail if the transaction certainly did not commit, and an Info if that is
// unknown, such as after a commit without an answer. Clients that were opened for a path
// only read; others always append something. Prepare has nothing to do.
type Transacting interface {
	Running
	// Lists returns the lists of one run, whose name no other run on the system has.
	Lists(run string) Keys
}

// Messaging is a running system that has logs of messages, such as Kafka's partitions.
type Messaging interface {
	Running
	// Logs returns the logs of one run, whose name no other run on the system has. count is the number
	// of logs to return; a system with a fixed number of logs returns all of them instead.
	Logs(ctx context.Context, run string, count int) (Logs, error)
}

// Brokers is a running system whose partitions have leaders, as the workloads
// leadership and data need.
type Brokers interface {
	Running
	// Topic returns the topic to ask about, and the nodes to ask. A cluster that somebody else
	// runs may create one for the run, whose name no other run has, with that many partitions.
	// It then also has Remove, as Keys do. moved says whether clients will move leaders.
	Topic(ctx context.Context, run string, partitions int, moved bool) (Topic, error)
	// Client returns a client, whose names are x1, x2 and so on.
	Client(protocol.ID) protocol.Caller
	// Committed ends the nodes and returns the changes of leaders that they committed, in
	// the system's own order, with times by clock.Now. began is when the clients began.
	Committed(ctx context.Context, began clock.Moment) ([]protocol.Change, error)
}

// Recorded is Registers that record every write in the system, to be compared later with what
// clients saw.
type Recorded interface {
	Registers
	// Forget makes them keep only the latest value of each, for clients that never stop. It is
	// called before Create.
	Forget()
}

// Growing is Registers that need more space with every write, even if they keep no record.
type Growing interface {
	// Growth says in a sentence what grows at this rate, and what limits it.
	Growth(writesPerSecond float64) string
}

// Routed is Keys whose clients may leave their node to follow the leader.
type Routed interface {
	// OpenAt is like Keys.Open for a client that stays at its node, even if that refuses it.
	OpenAt(ctx context.Context, node, path string) (Client, error)
}

// Probing is Keys that notice a new leader sooner than their cluster names it.
type Probing interface {
	// Accepts reports whether a node accepts writes now, without changing a key of the workload.
	// It is called often during an election, also before the last call has returned.
	Accepts(ctx context.Context, node string) bool
}

// CatchingUp is Brokers that can compare what their nodes know with what was committed. Nodes that
// agree with each other may otherwise all be behind.
type CatchingUp interface {
	// CaughtUp returns nil if every broker knows all that was committed before the call, and
	// otherwise what one of them lacks.
	CaughtUp(context.Context) error
}

// Remarking is keys, logs or brokers with something that users have to know about a run, and that
// its history does not show.
type Remarking interface {
	// Remarks returns a sentence for each such fact so far. Brokers are also asked before the load.
	Remarks() []string
}

// 2. Leaders: who leads when, which a test of stale-leader reads has to know. A run uses the first of
// Governed, Claiming, Reigning and Cluster.Leader that the cluster has.

// Contending is a Cluster with the ElectionWorkload.
type Contending interface {
	// RoleSigns returns what an instance has shown since the last call, in order. The last sign is its present role,
	// if that is known. It is called again and again, but only once at a time for each instance.
	RoleSigns(ctx context.Context, node string) []RoleSign
}

// SignDoubting is a Contending cluster that notices if its signs are wrong.
type SignDoubting interface {
	// DoubtfulSigns says why the signs so far show neither a pass nor a failure, and what to change. It may return "".
	DoubtfulSigns() string
}

// Governed is a Cluster that can both name its leader and ask each node for its own role, or in which
// the settings decide what can be asked.
// Like Claiming, it shows for how long a deposed leader keeps its role, but it needs no epochs.
type Governed interface {
	Leadership() Leadership
}

// GovernedKeys is like Governed for Registers. A run prefers it to Sharded.
type GovernedKeys interface {
	KeyLeadership(keys []string) Leadership
}

// GovernedLogs is like Governed for Logs. A run prefers it to Led.
type GovernedLogs interface {
	LogLeadership() Leadership
}

// Restricted is a Cluster that finds out what only its leaders serve, besides Workload.LeaderOnly.
// An answer on such a path proves that its node acted as leader.
type Restricted interface {
	// LeaderOnly is called when the clients have ended.
	LeaderOnly() histories.LeaderOnly
}

// Claiming is a Cluster in which each node can be asked whether it leads. This shows for how
// long a deposed leader keeps its role.
type Claiming interface {
	// Claim reports whether a node takes itself for the leader, and in which epoch. It returns
	// errors.ErrUnsupported for a node that can never lead.
	Claim(ctx context.Context, node string) (epoch int64, leads bool, err error)
}

// Reigning is a Cluster that can name its leader together with the leader's epoch.
type Reigning interface {
	Reign(ctx context.Context) (leader string, epoch int64, err error)
}

// Dating is a Cluster, Sharded or Led whose answers may go on naming a leader that has been replaced.
// Any other is taken at its word: a leader had no successor when it was last named.
type Dating interface {
	// LongestReign returns for how long a node that has just been named can have led a key at most. The
	// key is as in the history, and Nil for the cluster.
	LongestReign(key histories.Value, node string) time.Duration
	// NoteFaults is told whether any fault is in force, before one begins and after one has ended.
	NoteFaults(inForce bool)
}

// Electing is a Cluster that says whether it replaces a failed leader by itself. Any other
// cluster of several nodes is assumed to do so.
type Electing interface {
	Elects() bool
}

// Ticking is a Cluster whose leader checks only now and then whether it still has a majority. If it is
// cut off just after such a check, it keeps its role longest.
type Ticking interface {
	// Tick returns the time between two checks, which count from its election; 0 if it has none.
	Tick(context.Context) time.Duration
}

// Blocking is a Cluster whose leader may answer no read while a write is pending. A run then keeps its writes
// away from the old leader in most failovers, since they would hide its stale reads.
type Blocking interface {
	// WriteBlocksReads reports whether the running version behaves like that.
	WriteBlocksReads() bool
}

// Led is Logs whose leaders can be found out. Faults can then aim at them, as kill-key-leader does.
type Led interface {
	Logs
	// Leaders returns the leader of each log, empty if it has none.
	Leaders(ctx context.Context) ([]string, error)
}

// Sharded is Registers whose leaders can be found out. Faults can then aim at them, as kill-key-leader does.
type Sharded interface {
	// LeadersOf returns the leader of each key, empty if it has none. It returns errors.ErrUnsupported if
	// keys have no leaders of their own.
	LeadersOf(ctx context.Context, keys []string) ([]string, error)
}

// Specialized is a Cluster whose nodes have roles. Faults can then aim at a role, as kill-broker does.
type Specialized interface {
	// NodesOf lists the nodes that have a role, always in the same order. The nodes with the role Store are the
	// Dependencies, and the methods of Cluster must then accept their names too.
	NodesOf(NodeRole) []string
	// StoreLeader is like Cluster.Leader for the nodes of Store.
	StoreLeader(context.Context) (string, error)
}

// Unsharded is a Specialized cluster in which one broker may lead all keys.
type Unsharded interface {
	// BrokerLeads reports whether Cluster.Leader returns that broker, rather than a controller.
	BrokerLeads() bool
}

// Aliased is a Cluster whose clients know its nodes by other names.
type Aliased interface {
	// Aliases maps each name that clients know to its node.
	Aliases() map[string]string
}

// 3. Faults: what can be broken besides what every Cluster offers. The abilities of Links and of a Machine
// come with the place, so a system does not implement them.

// StoreNaming is a Dependent cluster whose servers have one name in reports, such as ZooKeeper.
type StoreNaming interface {
	// StoreName returns that name, or "".
	StoreName() string
}

// Recovering is a Cluster that can tell whether a node has rejoined after a fault. The next fault waits for that.
type Recovering interface {
	IsReady(ctx context.Context, node string) bool
}

// Resyncing is a Cluster whose nodes serve again before they have caught up. A rolling restart waits for that.
type Resyncing interface {
	// InSync returns nil if a node is an up-to-date replica of all that it holds, and otherwise what it lacks.
	InSync(ctx context.Context, node string) error
}

// Terminating is a Cluster, or Hosts, whose nodes can be shut down in order: see Shape.Terminable.
// The faults terminate and rolling-restart need this interface.
type Terminating interface {
	// Terminate sends a node SIGTERM, and returns once it has exited. No exit status counts as a crash. A node
	// that still runs after its grace period is killed, and the error is then a *ShutdownTimeoutError.
	Terminate(ctx context.Context, node string) error
}

// Dependent is a Cluster whose nodes depend on servers that are not among its nodes,
// such as the servers of a coordination service. The faults lose-store and lose-peers need this interface.
type Dependent interface {
	Cluster
	// Dependencies lists the servers by the names that they have in Links.
	Dependencies() []string
}

// Pushing is a Cluster in which one node pushes its decisions to the others, and in
// which one such push can be held back. The fault late-push needs this interface.
type Pushing interface {
	Cluster
	// Pushed lists the nodes that receive pushes; none if nothing can be held back.
	Pushed() []string
	// HoldPush delays the next push to a node by d, and lets what is sent after it
	// overtake it. Zero cancels that, if the push has not been sent yet.
	HoldPush(to string, d time.Duration) error
}

// PushCounting is a Pushing that shows whether there was a push to hold back.
type PushCounting interface {
	// PushHeld reports that for the latest HoldPush of a node, until it is canceled.
	PushHeld(to string) bool
}

// Reconfiguring is a Cluster whose members can change: see Shape.Reconfigurable.
// The faults remove and replace need this interface.
type Reconfiguring interface {
	// RemoveMember takes a node out of the cluster's configuration. The node may then end by
	// itself.
	RemoveMember(ctx context.Context, node string) error
	// AddMember makes it a member again, and returns once it serves. A node that does not run
	// comes back without its data.
	AddMember(ctx context.Context, node string) error
}

// Upgrading is a Cluster that has a second version of its program: see Shape.Upgradable.
// The faults upgrade and rolling-upgrade need this interface.
type Upgrading interface {
	// Upgrade shuts a node down. From its next start on, it runs the second version.
	Upgrade(ctx context.Context, node string) error
}

// Supervised is a Cluster whose nodes may be pods, which Kubernetes restarts: see Shape.Pods. Start then
// only waits for that.
type Supervised interface {
	// Delete deletes the pod of a node, and returns once it has ended.
	Delete(ctx context.Context, node string) error
	// Comeback is zero for a node that is no pod.
	Comeback(node string) Comeback
}

// Equipped is a System whose clusters are Machines. The faults of disks and clocks need both interfaces.
type Equipped interface {
	// Lacks returns why one member of the set cannot be had in a place, or nil if it can.
	// It looks only at the settings.
	Lacks(Place, Hardware) error
}

// Machines is a Cluster whose nodes each have a disk and a clock of their own. The nodes must
// have been started with them: see places.WithHardware.
type Machines interface {
	// Machine returns nil for a node that has none.
	Machine(node string) Machine
}

// Powered is a Machine that has several kinds of power loss, and reports what they do.
type Powered interface {
	// AwaitTear waits for the sync of a write that can be torn. That sync waits until release
	// is called.
	AwaitTear(context.Context) (release func(), err error)
	// LosePower is like Machine.DropUnsynced.
	LosePower(context.Context, PowerCut) (histories.DiskLoss, error)
}

// CutOnly is Links that can be cut and healed, but not delayed.
type CutOnly interface {
	Links
	CutOnly()
}

// Simultaneous is Links of which several can change at one moment.
type Simultaneous interface {
	// Together calls change, and returns its error. What change does to the links takes effect at
	// once when it returns.
	Together(change func() error) error
}

// Bypassable is Links that nodes may be able to avoid, such as proxies on a machine that they share.
type Bypassable interface {
	// WatchBypass looks for traffic that goes around some links that are cut, until stop is called.
	// stop describes that traffic in a sentence, or returns "" if there was none.
	WatchBypass(cut []Link) (stop func() string)
}

// Connections is Links that can break the TCP connections on them, and let new ones pass.
type Connections interface {
	// Reset resets the connections between two nodes at both ends, and returns their number.
	Reset(a, b string) (int, error)
	// Hold keeps back what from sends next on each of its connections with to. Then it resets the
	// end that belongs to from, while the other stays open. held returns on how many connections
	// something is kept, and release delivers it.
	Hold(from, to string) (held func() int, release func(), err error)
}

// Intercepting is Links that can hold back single messages.
type Intercepting interface {
	// HoldMessage is like Connections.Hold, but waits for messages that have a pattern. It keeps a
	// few, which arrive d after the first was sent. After cancel, it catches no more.
	HoldMessage(from, to string, p Pattern, d time.Duration) (held func() int, cancel func(), err error)
}

// Counting is Links that show whether a fault met any traffic.
type Counting interface {
	// Held returns how often a link has held something back.
	Held(from, to string) int64
}

// 4. Other people's clusters: finding one in containers, and leaving no data in it.

// Adopting is a System whose clients can use nodes in containers that the user has, so that these
// can be given faults. Its settings are the same as for the place Connected, without addresses.
// The flags --compose, --containers and --pods need this interface.
type Adopting interface {
	Adoption() Adoption
}

// Marked is an Adopting system whose servers can be recognised in a Compose file, so that other
// services need not be started.
type Marked interface {
	Marks() Marks
}

// Spreading is a Site in which one address may lead to several containers, as a Service's address does.
type Spreading interface {
	// Spread returns an address for each of them. It returns any other address as it is.
	Spread(address string) []string
}

// Warner is a Cluster that notices mistakes in how it was described.
type Warner interface {
	// Warnings returns each mistake so far, with its remedy.
	Warnings() []string
}

// Tidy is a running system from which the data of any run can be removed, even if the run was killed.
// The name of a run is the one that its keys or logs were given. stalemate clean needs this interface.
type Tidy interface {
	// DataOf names the data of a run for people, such as "the bucket stalemate-1".
	DataOf(run string) string
	// RemoveData removes that, and reports whether there was any.
	RemoveData(ctx context.Context, run string) (found bool, err error)
}

// Removable is keys, logs or brokers that can remove what they have created, for systems that outlive
// the run. Keys always are.
type Removable interface {
	Remove(context.Context) error
}

// 5. Servers: their software, their logs and their files.

// Installing is a System whose software stalemate doctor finds and gets.
type Installing interface {
	Software() []Software
}

// Versioned is a System of which any release can be run, with --server-version.
type Versioned interface {
	Releases() Releases
}

// Pulling is a System about whose image stalemate doctor warns.
type Pulling interface {
	// ImageToPull returns the image that a run in containers would pull first; "" if there is none, or
	// if that cannot be found out.
	ImageToPull(context.Context) string
}

// Exclusive is a System of which two clusters may not be able to run on one machine at once.
type Exclusive interface {
	// SharesMachine reports whether they can.
	SharesMachine() bool
}

// Logging is a System that knows the logs of its servers.
// A schedule can then wait for an event in them, such as a snapshot.
type Logging interface {
	Signs() Signs
}

// Phrasing is a System that knows how its servers log a change of leader.
// Reports then quote these lines, and stalemate logs folds the lines that our own polling causes.
type Phrasing interface {
	Phrases() Phrases
}

// Logged is a Cluster that knows where its nodes write their output. Any other is assumed to use
// server.log in each node's folder. That includes all that are Registering, whose Log is another.
type Logged interface {
	// Log returns the path of a node's output.
	Log(node string) string
}

// Leaving is a System whose nodes leave in their folders what they committed, even if
// they were killed.
type Leaving interface {
	System
	// Left does the same as Brokers.Committed for nodes that used dir and no longer run.
	Left(ctx context.Context, dir string, began clock.Moment) ([]protocol.Change, error)
}

// Sweeping is a System whose nodes keep data outside the folder of their run.
type Sweeping interface {
	// Sweep removes the data of runs that were killed, and names each part for people.
	Sweep() (removed []string)
}

// SystemAbilitiesOf returns the abilities of a system.
func SystemAbilitiesOf(s System) (can SystemAbilities) {
	if has, ok := s.(Adopting); ok {
		can.Adoption = has.Adoption
	}
	if has, ok := s.(Marked); ok {
		can.Marks = has.Marks
	}
	if has, ok := s.(Equipped); ok {
		can.Lacks = has.Lacks
	}
	if has, ok := s.(Installing); ok {
		can.Software = has.Software
	}
	if has, ok := s.(Versioned); ok {
		can.Releases = has.Releases
	}
	if has, ok := s.(Pulling); ok {
		can.ImageToPull = has.ImageToPull
	}
	if has, ok := s.(Exclusive); ok {
		can.SharesMachine = has.SharesMachine
	}
	if has, ok := s.(Sweeping); ok {
		can.Sweep = has.Sweep
	}
	if has, ok := s.(Logging); ok {
		can.Signs = has.Signs
	}
	if has, ok := s.(Phrasing); ok {
		can.Phrases = has.Phrases
	}
	if has, ok := s.(interface{ Masker() func(string) string }); ok {
		can.Masker = has.Masker
	}
	if has, ok := s.(interface{ WritesSecrets() bool }); ok {
		can.WritesSecrets = has.WritesSecrets
	}
	if has, ok := s.(interface{ HasCommandFaults() bool }); ok {
		can.HasCommandFaults = has.HasCommandFaults
	}
	if has, ok := s.(Leaving); ok {
		can.Left = has.Left
	}
	return can
}

// AbilitiesOf returns the abilities of a cluster.
func AbilitiesOf(c Cluster) (can ClusterAbilities) {
	if given, ok := c.(ClusterWithAbilities); ok {
		return given.Can
	}
	can.addWorkloads(c)
	can.addLeaders(c)
	can.addFaults(c)
	if has, ok := c.(Hosts); ok {
		can.ClientAddr = has.ClientAddr
	}
	if has, ok := c.(Warner); ok {
		can.ListWarnings = has.Warnings
	}
	if has, ok := c.(Logged); ok {
		can.LogFile = has.Log
	}
	if has, ok := c.(Tidy); ok {
		can.DataOf = has.DataOf
		can.RemoveData = has.RemoveData
	}
	return can
}

func (can *ClusterAbilities) addWorkloads(c Cluster) {
	if has, ok := c.(Registering); ok {
		can.Registers = has.Registers
		can.RegisterLog = has.Log
	}
	if has, ok := c.(Transacting); ok {
		can.Lists = has.Lists
	}
	if has, ok := c.(Messaging); ok {
		can.Logs = has.Logs
	}
	if has, ok := c.(Brokers); ok {
		can.Topic = has.Topic
		can.Client = has.Client
		can.Committed = has.Committed
	}
	if has, ok := c.(CatchingUp); ok {
		can.CaughtUp = has.CaughtUp
	}
}

func (can *ClusterAbilities) addLeaders(c Cluster) {
	if has, ok := c.(Contending); ok {
		can.RoleSigns = has.RoleSigns
	}
	if has, ok := c.(SignDoubting); ok {
		can.DoubtfulSigns = has.DoubtfulSigns
	}
	if has, ok := c.(Governed); ok {
		can.Leadership = has.Leadership
	}
	if has, ok := c.(Restricted); ok {
		can.LeaderOnly = has.LeaderOnly
	}
	if has, ok := c.(Claiming); ok {
		can.Claim = has.Claim
	}
	if has, ok := c.(Reigning); ok {
		can.Reign = has.Reign
	}
	if has, ok := c.(Dating); ok {
		can.LongestReign = has.LongestReign
		can.NoteFaults = has.NoteFaults
	}
	if has, ok := c.(Electing); ok {
		can.Elects = has.Elects
	}
	if has, ok := c.(Ticking); ok {
		can.Tick = has.Tick
	}
	if has, ok := c.(Blocking); ok {
		can.WriteBlocksReads = has.WriteBlocksReads
	}
	if has, ok := c.(Specialized); ok {
		can.NodesOf = has.NodesOf
		can.StoreLeader = has.StoreLeader
	}
	if has, ok := c.(Unsharded); ok {
		can.BrokerLeads = has.BrokerLeads
	}
	if has, ok := c.(Aliased); ok {
		can.Aliases = has.Aliases
	}
}

func (can *ClusterAbilities) addFaults(c Cluster) {
	if has, ok := c.(StoreNaming); ok {
		can.StoreName = has.StoreName
	}
	if has, ok := c.(Recovering); ok {
		can.IsReady = has.IsReady
	}
	if has, ok := c.(Terminating); ok {
		can.Terminate = has.Terminate
	}
	if has, ok := c.(Resyncing); ok {
		can.InSync = has.InSync
	}
	if has, ok := c.(Dependent); ok {
		can.Dependencies = has.Dependencies
	}
	if has, ok := c.(Pushing); ok {
		can.Pushed = has.Pushed
		can.HoldPush = has.HoldPush
	}
	if has, ok := c.(PushCounting); ok {
		can.PushHeld = has.PushHeld
	}
	if has, ok := c.(Administered); ok {
		can.TopicAdmin = has.TopicAdmin
	}
	if has, ok := c.(Updating); ok {
		can.Updates = has.Updates
		can.UpdatePattern = has.UpdatePattern
	}
	if has, ok := c.(Reconfiguring); ok {
		can.RemoveMember = has.RemoveMember
		can.AddMember = has.AddMember
	}
	if has, ok := c.(Upgrading); ok {
		can.Upgrade = has.Upgrade
	}
	if has, ok := c.(Supervised); ok {
		can.Delete = has.Delete
		can.Comeback = has.Comeback
	}
	if has, ok := c.(Machines); ok {
		can.Machine = has.Machine
	}
}

// DataAbilitiesOf returns the abilities of Keys, Logs or Brokers. data may be nil.
func DataAbilitiesOf(data interface{ Nodes() []string }) (can DataAbilities) {
	if has, ok := data.(Routed); ok {
		can.OpenAt = has.OpenAt
	}
	if has, ok := data.(Probing); ok {
		can.Accepts = has.Accepts
	}
	if has, ok := data.(GovernedKeys); ok {
		can.KeyLeadership = has.KeyLeadership
	}
	if has, ok := data.(GovernedLogs); ok {
		can.LogLeadership = has.LogLeadership
	}
	if has, ok := data.(Sharded); ok {
		can.KeyLeaders = has.LeadersOf
	}
	if has, ok := data.(Led); ok {
		can.LogLeaders = has.Leaders
	}
	if has, ok := data.(Dating); ok {
		can.LongestReign = has.LongestReign
	}
	if has, ok := data.(Recorded); ok {
		can.Forget = has.Forget
	}
	if has, ok := data.(Growing); ok {
		can.Growth = has.Growth
	}
	if has, ok := data.(Remarking); ok {
		can.Remarks = has.Remarks
	}
	if has, ok := data.(Removable); ok {
		can.Remove = has.Remove
	}
	if has, ok := data.(interface{ Forwards(path string) bool }); ok {
		can.Forwards = has.Forwards
	}
	if has, ok := data.(interface{ DoubtfulAnswers() string }); ok {
		can.DoubtfulAnswers = has.DoubtfulAnswers
	}
	return can
}

// LinkAbilitiesOf returns the abilities of some links, which may be nil.
func LinkAbilitiesOf(l Links) (can LinkAbilities) {
	if wrapper, ok := l.(interface{ Unwrap() Links }); ok {
		l = wrapper.Unwrap()
	}
	_, can.CutOnly = l.(CutOnly)
	if has, ok := l.(Simultaneous); ok {
		can.Together = has.Together
	}
	if has, ok := l.(Bypassable); ok {
		can.WatchBypass = has.WatchBypass
	}
	if has, ok := l.(Connections); ok {
		can.Reset = has.Reset
		can.Hold = has.Hold
	}
	if has, ok := l.(Intercepting); ok {
		can.HoldMessage = has.HoldMessage
	}
	if has, ok := l.(Catching); ok {
		can.CatchMessages = has.CatchMessages
	}
	if has, ok := l.(Counting); ok {
		can.Held = has.Held
	}
	return can
}

// HostAbilitiesOf returns the abilities of containers or pods.
func HostAbilitiesOf(site Site) (can HostAbilities) {
	if has, ok := site.(Spreading); ok {
		can.Spread = has.Spread
	}
	if has, ok := site.(Supervised); ok {
		can.Delete = has.Delete
		can.Comeback = has.Comeback
	}
	if has, ok := site.(interface{ Proxy() (string, error) }); ok {
		can.Proxy = has.Proxy
	}
	if has, ok := site.(interface{ Created() bool }); ok {
		can.Created = has.Created()
	}
	return can
}

// MachineAbilitiesOf returns the abilities of a machine.
func MachineAbilitiesOf(m Machine) (can MachineAbilities) {
	if has, ok := m.(Powered); ok {
		can.AwaitTear = has.AwaitTear
		can.LosePower = has.LosePower
	}
	if has, ok := m.(FileOpWatcher); ok {
		can.AwaitFileOp = has.AwaitFileOp
	}
	return can
}

// MachineOf returns the machine of a node in a Cluster or in Hosts, or nil.
func MachineOf(c interface{ Nodes() []string }, node string) Machine {
	if given, ok := c.(ClusterWithAbilities); ok && given.Can.Machine != nil {
		return given.Can.Machine(node)
	}
	if has, ok := c.(Machines); ok {
		return has.Machine(node)
	}
	return nil
}
