// Package troubles has the ways in which Kafka's brokers can come to disagree with its controller.
//
// A trouble is more than its faults: they must hit at a certain moment. A controller that is killed while
// it has nothing to tell the brokers tests nothing. So each trouble has a schedule that aims at its moment, and
// a search that confirms the moment from the history afterwards. The search does not trust the schedule.
// It also serves the simulator, whose faults are drawn by package toys.
package troubles

import "slices"

// Trouble describes one of them.
type Trouble struct {
	Name string
	// WithZooKeeper and WithKRaft say in a sentence each what it does to the two designs.
	WithZooKeeper, WithKRaft string
	// Moment is a clause that says what must happen in a run.
	Moment string
	// Guard is Kafka's protection against it, which it switches off in the model push. It is empty if there is none.
	Guard string

	round         []step // see Schedule
	needsFailover bool
	// needsSeparateRoles says why KRaft's controllers must not be brokers too, or is empty.
	needsSeparateRoles string
	// findMoment looks for the moment at one fault. It returns what happened, or "".
	findMoment func(*timeline, Fault) string
	// findEffect, if not nil, looks for what only the moment can have caused, in case find has missed it.
	findEffect func(*timeline) string
}

// The names of the troubles.
const (
	WriteThenCrash   = "write-then-crash"
	LostPush         = "lost-push"
	ReorderedPush    = "reordered-push"
	FailoverSkew     = "failover-skew"
	ZombieController = "zombie-controller"
	CutOffLeader     = "cut-off-leader"
)

var all = []Trouble{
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
		Name:          CutOffLeader,
		WithZooKeeper: "The controller is cut off from all nodes but not from clients, and answers them from memory while its successor makes changes.",
		WithKRaft:     "In KRaft a node that is cut off falls behind too: one log removes divergence, not lag.",
		Moment:        "a successor commits a change while the old controller is cut off",
		round:         cutOffLeader, needsFailover: true, findMoment: (*timeline).findReplacementWhileCutOff,
	},
}

// All lists the troubles that can be played in every place.
func All() []Trouble { return slices.Clone(all) }

// Names lists their names.
func Names() (names []string) {
	for _, t := range all {
		names = append(names, t.Name)
	}
	return names
}

// Named returns one of them.
func Named(name string) (_ Trouble, ok bool) {
	i := slices.IndexFunc(all, func(t Trouble) bool { return t.Name == name })
	if i < 0 {
		return Trouble{}, false
	}
	return all[i], true
}
