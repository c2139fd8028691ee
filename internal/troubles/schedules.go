package troubles

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// This file has the fault schedule of each trouble, which is a failure scenario for Kafka.
//
// A trouble is tested only if its faults hit at the right moment. For example, write-then-crash
// must kill the controller after it has committed a change, but before it has pushed (sent) the
// change to the brokers. One attempt may miss that moment, so a schedule repeats the same round of
// faults several times.

// step is one line of a schedule. It either injects a fault for some length of time, or waits until
// the cluster is in a state. at counts from the start of the round.
type step struct {
	at, length time.Duration
	fault      string
	awaits     nemesis.State // instead of a fault
	// expectsTimeout marks a wait for a state that a healthy cluster never reaches.
	expectsTimeout bool
	// ifReplaceable marks a step that is left out if the cluster cannot replace its controller.
	ifReplaceable bool
}

// loseQuorum is a placeholder for the fault that keeps the controller from committing changes.
// Schedule replaces it by a fault that cuts the controller off from ZooKeeper or, in KRaft, from
// the other controllers. Apart from this fault, both designs get the same schedules.
const loseQuorum = "lose-quorum"

const ms = time.Millisecond

// One round of each trouble. While a schedule waits for a state, its clock stops and its faults
// stay in force. The states are:
//
//	Written     a client's write has succeeded
//	Elected     another node has become the controller
//	FailedOver  another node has become the controller, and has acknowledged a write
//	Recovered   all faults have healed, and a write has succeeded since
//
// In the names of faults, "leader" means the controller.
var (
	// A commit and its push may be less than a millisecond apart, and no kill could be timed that
	// well. So the pushes are dropped first, and the controller is killed afterwards.
	writeThenCrash = []step{
		{length: 1500 * ms, fault: nemesis.DropAllUpdates},
		{at: 500 * ms, awaits: nemesis.Written},
		{at: 1000 * ms, length: 2000 * ms, fault: "kill-leader"},
		{at: 1000 * ms, awaits: nemesis.FailedOver},
	}
	lostPush      = repeatThreeTimes(nemesis.DropUpdates)
	reorderedPush = repeatThreeTimes(nemesis.ReorderUpdates)
	// The old controller must be replaced in the middle of a change, and then finish that change.
	//
	// The round first waits for a write to complete, so that the fault blocks the next change from
	// its start. If the fault began during a change, that change might already be committed, and
	// only its response would be lost. The fault ends right after the election, because the old
	// controller gives up its change once the successor has changed the same partition.
	failoverSkew = []step{
		{awaits: nemesis.Written},
		{length: 100 * ms, fault: loseQuorum},
		{awaits: nemesis.Elected},
	}
	// The old controller must deliver an outdated push after it was replaced. It repeats a lost
	// push only until it learns of its successor, which it does on regaining its quorum. So the
	// pushes get through again at 2.5 s, well before the quorum returns at 4.5 s.
	zombieController = []step{
		{length: 2500 * ms, fault: nemesis.DropUpdates},
		{at: 500 * ms, awaits: nemesis.Written},
		{at: 1000 * ms, length: 3500 * ms, fault: loseQuorum},
		{at: 1000 * ms, awaits: nemesis.FailedOver},
	}
	cutOffLeader = []step{
		{length: 2000 * ms, fault: "isolate-leader"},
		{awaits: nemesis.FailedOver},
	}
	// examples/schedules/kafka-ci.txt has the same round as a file, for users who want to change it.
	// After isolate-key-leader, FailedOver refers to the partitions that the broker led.
	cutOffLastReplica = []step{
		// The successor of a partition's leader becomes the only replica in sync.
		{length: 2000 * ms, fault: "isolate-key-leader"},
		{awaits: nemesis.FailedOver},
		// The successor now leads the most partitions, so it is hit next. Then the first leader comes back.
		{at: 1500 * ms, length: 2000 * ms, fault: "isolate-key-leader"},
		{at: 2500 * ms, awaits: nemesis.FailedOver, expectsTimeout: true},
		// Last, the controller is replaced, which tests whether every broker learns what it has missed.
		{at: 4000 * ms, awaits: nemesis.Recovered, ifReplaceable: true},
		{at: 8000 * ms, length: 1000 * ms, fault: "isolate-leader", ifReplaceable: true},
		{at: 8000 * ms, awaits: nemesis.Elected, ifReplaceable: true},
	}
)

// repeatThreeTimes returns a round that injects a fault three times. It is for faults whose effect
// is easy to miss: the next change of the partition repairs it, often before any client has read.
func repeatThreeTimes(fault string) (round []step) {
	for i := range time.Duration(3) {
		round = append(round, step{at: i * 2000 * ms, length: 1500 * ms, fault: fault})
	}
	return round
}

const (
	// maxRounds limits how often a schedule tries to produce the moment.
	maxRounds = 5
	// quietTime is how long the cluster is left alone before and after each round.
	quietTime = time.Second
	// minExpectedTimeout is the least time that a step with expectsTimeout waits.
	minExpectedTimeout = 25 * time.Second
)

// Timeouts says how slow a cluster is.
type Timeouts struct {
	// Failover is how long the cluster may take to replace its controller. It limits the waits of a schedule.
	Failover time.Duration
	// Takeover is how long the partitions of a silent broker usually take to get new leaders.
	Takeover time.Duration
}

// Schedule returns the trouble's faults as a script for nemesis.ParseScript. It returns an error if
// a cluster of this shape cannot have the trouble.
//
// The script has as many rounds as fit into a run of the given length, from one to maxRounds. Each
// round ends by waiting for the cluster to recover. If the faults have hit the right moment by
// then, the run skips the remaining rounds.
func (t Trouble) Schedule(shape systems.Shape, timeouts Timeouts, length time.Duration) (string, error) {
	if err := t.validateCluster(shape); err != nil {
		return "", err
	}
	steps := t.roundIn(shape)
	var roundLength time.Duration
	for _, s := range steps {
		roundLength = max(roundLength, quietTime+s.at+s.length+quietTime)
	}
	var text strings.Builder
	// writeStep adds a line for a step of the round that starts at from.
	writeStep := func(from time.Duration, s step) {
		switch {
		case s.expectsTimeout: // every healthy run pays for this wait, so it is only as long as needed
			s.fault = s.awaits.Await()
			s.length = max(minExpectedTimeout, timeouts.Takeover*3/2)
		case s.awaits != "":
			s.fault = s.awaits.Await()
			s.length = max(t.minWait, timeouts.Failover)
		case s.fault == loseQuorum && shape.Updates.By == systems.ByPush:
			s.fault = "lose-store-leader"
		case s.fault == loseQuorum:
			s.fault = "lose-controllers-leader"
		}
		fmt.Fprintf(&text, "at %v for %v %s\n", from+s.at, s.length, s.fault)
	}
	writeStep(quietTime, step{awaits: nemesis.Written})   // a JVM that has just started may take seconds for its first write
	roundsThatFit := (length - 2*quietTime) / roundLength // the run begins and ends with quietTime too
	for round := range min(maxRounds, max(1, roundsThatFit)) {
		from := quietTime + round*roundLength
		for _, s := range steps {
			writeStep(from+quietTime, s)
		}
		writeStep(from+roundLength, step{awaits: nemesis.Recovered})
	}
	return text.String(), nil
}

// roundIn returns the steps of one round in a cluster of this shape.
func (t Trouble) roundIn(shape systems.Shape) []step {
	if shape.Roles.Controllers >= minControllersForFailover(shape) {
		return t.round
	}
	return slices.DeleteFunc(slices.Clone(t.round), func(s step) bool { return s.ifReplaceable })
}

// RecoveriesPerRound returns how often each round of the schedule waits for the cluster to recover.
// The last of these waits ends the round.
func (t Trouble) RecoveriesPerRound(shape systems.Shape) int {
	return 1 + xslices.Count(t.roundIn(shape), func(s step) bool { return s.awaits == nemesis.Recovered })
}

// minControllersForFailover returns how many nodes must be able to be the controller, so that one can be replaced.
func minControllersForFailover(shape systems.Shape) int {
	if shape.Updates.By == systems.ByFetch {
		return 3 // so that the other two are still a majority of KRaft's quorum
	}
	return 2
}

// validateCluster returns an error that says why a cluster of this shape cannot have the trouble,
// or nil if it can.
func (t Trouble) validateCluster(shape systems.Shape) error {
	isKRaft := shape.Updates.By == systems.ByFetch // with ZooKeeper, updates are pushed instead
	hasCombinedRoles := shape.Roles.Controllers+shape.Roles.Brokers > shape.Nodes
	minControllers := minControllersForFailover(shape)
	// In combined mode, a fault at the leader of a partition may hit the controller too.
	needsFailover := t.needsFailover || (t.ProducesMessages && hasCombinedRoles)
	switch roles := shape.Roles; {
	case shape.Updates.By == "":
		return errors.New("it needs a controller and brokers, which only Kafka, push and kraft have")
	case shape.Nodes == 1:
		return errors.New("the cluster is a single broker, which has no other broker to disagree with and cannot have a stale leader")
	case t.ProducesMessages && roles.Brokers == 1:
		return errors.New("the cluster has a single broker, so no other can take over a partition")
	case needsFailover && roles.Controllers < minControllers:
		return fmt.Errorf("the controller can be replaced only if at least %d nodes can be the controller, and the cluster has %d", minControllers, roles.Controllers)
	case isKRaft && t.needsSeparateRoles != "" && hasCombinedRoles:
		return fmt.Errorf("the controllers are brokers too, so %s; the trouble needs one role for each node in process.roles", t.needsSeparateRoles)
	}
	return nil
}

// ImpossibleError says why a cluster cannot have a trouble, and which others it can have.
type ImpossibleError struct {
	Reason error
	// Shape describes the cluster that cannot have the trouble.
	Shape systems.Shape
	// Possible names the troubles that the cluster can have.
	Possible []string
}

func (e *ImpossibleError) Error() string { return e.Reason.Error() }
func (e *ImpossibleError) Unwrap() error { return e.Reason }
