package troubles

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/systems"
)

// step is one of a schedule. Its time counts from the beginning of a round.
type step struct {
	at, length time.Duration
	fault      string
	awaits     nemesis.State // instead of a fault
}

// loseQuorum stands for the fault that keeps the controller from committing. It is all that differs between the
// two designs: one commits to ZooKeeper, and the other to a majority of the controllers.
const loseQuorum = "lose-quorum"

const ms = time.Millisecond

// One round of each trouble. A schedule's clock stands while it awaits a state, and faults stay in force.
var (
	// A commit and its push may be less than a millisecond apart, which no kill could hit. So the updates are lost first.
	writeThenCrash = []step{
		{length: 1500 * ms, fault: nemesis.DropAllUpdates},
		{at: 500 * ms, awaits: nemesis.Written},
		{at: 1000 * ms, length: 2000 * ms, fault: "kill-leader"},
		{at: 1000 * ms, awaits: nemesis.FailedOver},
	}
	lostPush      = repeatThreeTimes(nemesis.DropUpdates)
	reorderedPush = repeatThreeTimes(nemesis.ReorderUpdates)
	// The old controller comes back as soon as it is replaced, since it gives up its change once the successor has
	// changed the same partition. A cut in the middle of a change might only lose the answer to a write that is committed.
	failoverSkew = []step{
		{awaits: nemesis.Written},
		{length: 100 * ms, fault: loseQuorum},
		{awaits: nemesis.Elected},
	}
	// A controller repeats a lost push until it learns that it was replaced. So its pushes get through first.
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
)

// repeatThreeTimes repeats a fault whose effect is brief: the next change of a partition repairs it, often before a client has asked.
func repeatThreeTimes(fault string) (round []step) {
	for i := range time.Duration(3) {
		round = append(round, step{at: i * 2000 * ms, length: 1500 * ms, fault: fault})
	}
	return round
}

const (
	// maxRounds is how often a schedule aims at its moment.
	maxRounds = 5
	// quietTime is how long the cluster is left alone before a round, and after it.
	quietTime = time.Second
)

// Schedule returns the faults of the trouble as nemesis.ParseScript reads them, or why a cluster cannot have the trouble.
// patience is how long the cluster may take to replace its controller.
//
// It has as many rounds as fit into a run of some length, and at least one. Each ends with a recovery, at which a
// run leaves out the rest if the moment has come.
func (t Trouble) Schedule(shape systems.Shape, failoverTimeout, length time.Duration) (string, error) {
	if err := t.validateCluster(shape); err != nil {
		return "", err
	}
	var period time.Duration
	for _, s := range t.round {
		period = max(period, quietTime+s.at+s.length+quietTime)
	}
	var text strings.Builder
	write := func(from time.Duration, s step) {
		switch {
		case s.awaits != "":
			s.fault = s.awaits.Await()
			s.length = failoverTimeout
		case s.fault == loseQuorum && shape.Updates.By == systems.ByPush:
			s.fault = "lose-store-leader"
		case s.fault == loseQuorum:
			s.fault = "lose-controllers-leader"
		}
		fmt.Fprintf(&text, "at %v for %v %s\n", from+s.at, s.length, s.fault)
	}
	write(quietTime, step{awaits: nemesis.Written}) // a JVM that has just started may take seconds for its first
	for round := range min(maxRounds, max(1, (length-2*quietTime)/period)) {
		from := quietTime + round*period
		for _, s := range t.round {
			write(from+quietTime, s)
		}
		write(from+period, step{awaits: nemesis.Recovered})
	}
	return text.String(), nil
}

func (t Trouble) validateCluster(shape systems.Shape) error {
	isKRaft := shape.Updates.By == systems.ByFetch
	minControllers := 2
	if isKRaft {
		minControllers = 3 // two of which are a majority
	}
	switch roles := shape.Roles; {
	case shape.Updates.By == "":
		return errors.New("it needs a controller and brokers, which only Kafka and its models have")
	case shape.Nodes == 1:
		return errors.New("the cluster is a single broker, which has no other broker to disagree with and cannot have a stale leader")
	case t.needsFailover && roles.Controllers < minControllers:
		return fmt.Errorf("the controller can be replaced only if at least %d nodes can be the controller, and the cluster has %d", minControllers, roles.Controllers)
	case isKRaft && t.needsSeparateRoles != "" && roles.Controllers+roles.Brokers > shape.Nodes:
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
