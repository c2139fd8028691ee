// Package troubles defines the troubles: named failure scenarios in which Kafka's brokers can come
// to disagree with its controller. Users select one with --trouble. Each can be run on Kafka with
// ZooKeeper, where the controller pushes changes to the brokers, and on KRaft, where the brokers
// fetch them from a log.
//
// A trouble's faults must hit at a certain moment. For example, killing a controller that has
// nothing to tell the brokers tests nothing. So each trouble has a schedule that tries to produce
// the moment (schedules.go), and a search that afterwards confirms the moment from the history
// (moments.go). The search does not rely on the schedule, so it also works for the simulator, whose
// faults package toys generates.
//
// The trouble last-replica differs from the others. It is about messages and not about metadata,
// only real Kafka can have it, and it is the job that we recommend for CI.
package troubles

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/known"
)

// Trouble describes one scenario.
type Trouble struct {
	Name string
	// WithZooKeeper and WithKRaft each say in a sentence what happens in that design.
	WithZooKeeper, WithKRaft string
	// Moment is a clause that says what must happen for a run to have tested the trouble.
	Moment string
	// Guard names Kafka's protection against the trouble, or is empty if there is none. Our model
	// of Kafka with ZooKeeper, called push, can run with that protection switched off.
	Guard string

	// AimsAtOldLeader is true if the trouble is about stale reads at a replaced controller. Its moment then counts only if
	// a read could have caught that node.
	AimsAtOldLeader bool
	// ProducesMessages is true if the trouble's clients produce and fetch messages. Otherwise they
	// move the leaders of partitions.
	ProducesMessages bool
	// TopicSettings has other defaults for settings of the system, by the names of the settings. A
	// system that lacks one of them cannot have the trouble.
	TopicSettings map[string]string

	round []step // see Schedule
	// minWait is the least time that the schedule waits for a state, even in a cluster with short timeouts.
	minWait       time.Duration
	needsFailover bool
	// needsSeparateRoles is set if the trouble cannot happen when KRaft's controllers are also
	// brokers. It gives the reason, for the error message.
	needsSeparateRoles string
	// findMoment looks for the moment around one fault. It returns a description, or "" if it finds
	// none.
	findMoment func(*timeline, Fault) string
	// findEffect is an optional fallback. It looks for a consequence that only the moment can have
	// caused.
	findEffect func(*timeline) string
	// findMissed is optional. It returns a clause for each thing that the schedule waited for in vain.
	findMissed func(*timeline) []string
}

// The names of the troubles.
const (
	WriteThenCrash   = "write-then-crash"
	LostPush         = "lost-push"
	ReorderedPush    = "reordered-push"
	FailoverSkew     = "failover-skew"
	ZombieController = "zombie-controller"
	CutOffLeader     = "cut-off-leader"
	LastReplica      = "last-replica"
)

// ofMetadata has the troubles in which the copies of the metadata can come to disagree.
var ofMetadata = []Trouble{
	{
		Name:          WriteThenCrash,
		WithZooKeeper: "The controller writes a change to ZooKeeper and dies before it has pushed it, so brokers learn of it only if the successor pushes everything again.",
		WithKRaft:     "In KRaft the change is in the log, and each broker fetches it from the successor before any later one.",
		Moment:        "the controller dies after it has committed a change that no broker has",
		Guard:         "resend-on-failover",
		round:         writeThenCrash, needsFailover: true, findMoment: (*timeline).findCrashAfterWrite,
		needsSeparateRoles: "a change is committed only once other brokers have fetched it",
	},
	{
		Name:          LostPush,
		WithZooKeeper: "A push to one broker is lost, so that broker skips a change unless the controller repeats the push before it sends the next.",
		WithKRaft:     "In KRaft a broker whose fetch is lost asks again from the same offset, so it cannot skip a change.",
		Moment:        "a broker's update is lost, and it lacks a change that was committed",
		Guard:         "resend-until-answered",
		round:         lostPush, findMoment: (*timeline).findLostUpdate,
	},
	{
		Name:          ReorderedPush,
		WithZooKeeper: "A push arrives after newer ones and sets a broker back, since nothing protects the cache from which a broker answers clients.",
		WithKRaft:     "In KRaft a broker takes only the answer to its latest fetch, so a late one changes nothing.",
		Moment:        "a broker's update is held until the broker has a later change",
		round:         reorderedPush, findMoment: (*timeline).findOvertakenUpdate, findEffect: (*timeline).findCacheRegression,
	},
	{
		Name:          FailoverSkew,
		WithZooKeeper: "A controller is replaced during a change and may finish it after its successor has read ZooKeeper, so no broker gets that change unless the write is stopped.",
		WithKRaft:     "In KRaft a replaced controller finds no majority, so its change is never committed.",
		Moment:        "the controller is replaced while a change waits, and comes back in time to finish it",
		Guard:         "controller-epoch-check",
		round:         failoverSkew, needsFailover: true, findMoment: (*timeline).findReplacementDuringChange,
	},
	{
		Name:          ZombieController,
		WithZooKeeper: "A controller that was replaced still delivers its old pushes, which set a broker back unless the broker checks the controller's epoch.",
		WithKRaft:     "In KRaft an old controller cannot push anything, and a broker fetches only what follows its own offset.",
		Moment:        "a replaced controller can reach a broker again, which already has a change of the successor",
		Guard:         "controller-epoch-gate",
		round:         zombieController, needsFailover: true, findMoment: (*timeline).findZombieController,
		needsSeparateRoles: "a controller that is cut off from its quorum cannot reach those brokers either",
	},
	{
		Name:            CutOffLeader,
		WithZooKeeper:   "The controller is cut off from all nodes but not from clients, and answers them from memory while its successor makes changes.",
		WithKRaft:       "In KRaft a node that is cut off falls behind too: one log removes divergence, not lag.",
		Moment:          "a successor commits a change while the old controller is cut off",
		AimsAtOldLeader: true,
		round:           cutOffLeader, needsFailover: true, findMoment: (*timeline).findReplacementWhileCutOff,
	},
}

var lastReplica = Trouble{
	Name:             LastReplica,
	WithZooKeeper:    "The last in-sync replica of a partition is cut off while a replica that lacks messages comes back, so an unclean election would lose those messages.",
	WithKRaft:        "KRaft is no different.",
	Moment:           "the last in-sync replica of a partition is cut off while the former leader comes back",
	ProducesMessages: true,
	// With two replicas, one fault leaves a single replica in sync, which must go on taking writes.
	TopicSettings: map[string]string{known.ReplicationFactorFlag: "2", known.MinInSyncFlag: "1"},
	round:         cutOffLastReplica,
	minWait:       45 * time.Second, // the machines of CI are often busy
	findMoment:    (*timeline).findLastReplicaCutOff,
	findMissed:    (*timeline).findMissedFailovers,
}

// OfMetadata returns all troubles but last-replica. Each can run on real servers as well as in the
// simulator, so these are the ones with which the two designs are compared.
func OfMetadata() []Trouble { return slices.Clone(ofMetadata) }

// NamesOfMetadata returns the names of the troubles of OfMetadata.
func NamesOfMetadata() []string {
	return xslices.ConvertAll(ofMetadata, func(t Trouble) string { return t.Name })
}

// Named returns the trouble with the given name.
func Named(name string) (_ Trouble, ok bool) {
	for _, t := range append(OfMetadata(), lastReplica) {
		if t.Name == name {
			return t, true
		}
	}
	return Trouble{}, false
}
