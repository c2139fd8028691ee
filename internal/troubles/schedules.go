package troubles

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/systems"
)

// Both designs get the same schedules. They differ only in where a controller commits, so LOSE-QUORUM stands for
// the fault that cuts it off from ZooKeeper, or from the other controllers. PATIENCE is the limit of a wait.
const (
	// A commit and its push are less than a millisecond apart, which no kill could hit. So the updates are lost first.
	writeThenCrash = `
at 2s for 1.5s drop-all-updates
at 2.5s for 5s await write
at 3s for 2s kill-leader
at 3s for PATIENCE await failover
`
	// The next change of a partition repairs what a broker has missed, often before a client has asked. So this
	// trouble and the next get three rounds.
	lostPush = `
at 2s for 1s drop-updates
at 4s for 1s drop-updates
at 6s for 1s drop-updates
`
	reorderedPush = `
at 2s for 1.5s reorder-updates
at 4s for 1.5s reorder-updates
at 6s for 1.5s reorder-updates
`
	// The old controller comes back as soon as it is replaced. It gives up its change once the successor has
	// changed the same partition.
	failoverSkew = `
at 2s for 100ms LOSE-QUORUM
at 2s for PATIENCE await election
at 4s for PATIENCE await recovery
`
	// The controller repeats a lost push until it learns that it was replaced. Its pushes get through before that.
	zombieController = `
at 2s for 2.5s drop-updates
at 2.5s for 5s await write
at 3s for 3.5s LOSE-QUORUM
at 3s for PATIENCE await failover
`
	cutOffLeader = `
at 2s for 2s isolate-leader
at 2s for PATIENCE await failover
`
)

// Schedule returns the faults of the trouble as nemesis.ParseScript reads them, or why a cluster cannot have the trouble.
// patience is how long the cluster may take to replace its controller.
func (t Trouble) Schedule(shape systems.Shape, patience time.Duration) (string, error) {
	if err := t.possible(shape); err != nil {
		return "", err
	}
	loseQuorum := "lose-store-leader"
	if shape.Updates.By == systems.ByFetch {
		loseQuorum = "lose-controllers-leader"
	}
	return strings.NewReplacer("LOSE-QUORUM", loseQuorum, "PATIENCE", patience.String()).Replace(strings.TrimSpace(t.schedule)), nil
}

func (t Trouble) possible(shape systems.Shape) error {
	isKRaft := shape.Updates.By == systems.ByFetch
	leastControllers := 2
	if isKRaft {
		leastControllers = 3 // two of which are a majority
	}
	switch roles := shape.Roles; {
	case shape.Updates.By == "":
		return errors.New("it needs a controller and brokers, which only Kafka and its models have")
	case t.needsFailover && roles.Controllers < leastControllers:
		return fmt.Errorf("the controller can be replaced only if at least %d nodes can be the controller, and the cluster has %d", leastControllers, roles.Controllers)
	case isKRaft && t.needsSeparateRoles != "" && roles.Controllers+roles.Brokers > shape.Nodes:
		return fmt.Errorf("the controllers are brokers too, so %s; give each node one role in process.roles", t.needsSeparateRoles)
	}
	return nil
}
