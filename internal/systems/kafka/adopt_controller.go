package kafka

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// This file finds the active controller of a ZooKeeper-based cluster in the user's containers. It
// queries the brokers, since ZooKeeper may need a login of its own, or run outside the containers.
//
// A broker names the last controller that it has heard from, so a deposed controller that is cut
// off goes on naming itself. Each broker's response is therefore only a vote. If a majority of the
// brokers vote for one controller, that decides.
//
// A cluster of two brokers has no majority once one of them is cut off. So if exactly half of the
// brokers agree, their votes are compared with the previous search. For example, in three
// successive searches:
//
//	1. b1 names b1, b2 names b1     the controller is b1
//	2. b1 names b1, b2 names b2     the controller is b2
//	3. b1 names b1, b2 is silent    no result
//
// In search 2, b2 has changed its vote. A broker never goes back to an older controller, so b2's
// new vote is for a successor. In search 3, b1 has not changed its vote, so b1 may simply not have
// heard of that successor yet.

// noController is the vote of a broker that is silent, or has not heard from any controller yet.
const noController int32 = -1

// controllerVotes maps the id of each broker that has answered to the controller that it names.
type controllerVotes map[int32]int32

// knownController is the result of a successful search for the controller.
type knownController struct {
	id int32
	// namedBy is the set of brokers that have named this controller since it was found.
	namedBy map[int32]bool
}

// Leader returns the container of the active controller of a cluster with ZooKeeper.
func (a *adopted) Leader(ctx context.Context) (string, error) {
	// Load the previous result before querying. The new votes are then more recent than the votes
	// in known, even if another call runs at the same time.
	known := a.lastController.Load()
	found := a.queryController(ctx, known)
	if found == nil || a.containers[found.id] == "" {
		return "", errors.New("no majority of the brokers names a controller")
	}
	a.lastController.CompareAndSwap(known, found)
	return a.containers[found.id], nil
}

// queryController queries all brokers, which are the keys of a.at, in parallel. It returns as soon
// as their answers identify a controller, or nil if they do not. known is the result of the
// previous search, or nil.
func (a *adopted) queryController(ctx context.Context, known *knownController) *knownController {
	ctx, cancel := context.WithTimeout(ctx, a.access.scaleTimeout(watchTimeout))
	defer cancel()
	type vote struct{ broker, controller int32 }
	answers := make(chan vote, len(a.at))
	stop := background.StartEach(ctx, slices.Collect(maps.Keys(a.at)), func(ctx context.Context, id protocol.ID) {
		b := a.broker(id)
		defer b.Close()
		answer := vote{broker: id.Number(), controller: noController}
		if r, err := b.clusterMetadata(ctx); err == nil {
			answer.controller = r.ControllerID
		}
		answers <- answer
	})
	defer stop()
	votes := controllerVotes{}
	for range len(a.at) {
		answer := <-answers
		votes[answer.broker] = answer.controller
		if found := votes.decideController(known, len(a.at)); found != nil {
			return found
		}
	}
	return nil
}

// decideController returns the controller that the votes so far identify, or nil if they are not
// enough. known is the result of the previous search, or nil.
func (votes controllerVotes) decideController(known *knownController, clusterSize int) *knownController {
	voters := map[int32]map[int32]bool{} // by the controller that they name
	for broker, id := range votes {
		if id == noController {
			continue
		}
		if voters[id] == nil {
			voters[id] = map[int32]bool{}
		}
		voters[id][broker] = true
	}
	// A majority decides. So does half of the brokers, if all of them have changed their vote from
	// the known controller to the same successor.
	for id, namedBy := range voters {
		isMajority := 2*len(namedBy) > clusterSize
		isHalf := 2*len(namedBy) == clusterSize
		if isMajority || (isHalf && known.isReplacedBy(id, namedBy)) {
			return known.withVotes(id, namedBy)
		}
	}
	// Half of the brokers can also confirm the known controller, but only once all have answered or
	// timed out, because the other half may still report a successor.
	if known == nil || len(votes) != clusterSize {
		return nil
	}
	stillNamedBy := voters[known.id]
	isHalf := 2*len(stillNamedBy) == clusterSize
	if isHalf && known.isConfirmedBy(stillNamedBy) {
		return known.withVotes(known.id, stillNamedBy)
	}
	return nil
}

// isReplacedBy reports whether the controller id must be newer than the known controller k. brokers
// are the brokers that now name id. If all of them named k before, they have since heard from id,
// so id is newer. k may be nil.
func (k *knownController) isReplacedBy(id int32, brokers map[int32]bool) bool {
	if k == nil || id == k.id {
		return false
	}
	for broker := range brokers {
		if !k.namedBy[broker] {
			return false
		}
	}
	return true
}

// isConfirmedBy reports whether k is still the controller, given that half of the brokers still
// name it. That is enough, except in a cluster of two if the only vote is the controller's own.
// Suppose that b1 names itself, and b2 is silent:
//
//   - If b2 has named b1 before, b2 may since have lost contact and taken over. The result is
//     false.
//   - If b1 was found by its own vote alone, nothing has changed since then. The result is true.
func (k *knownController) isConfirmedBy(brokers map[int32]bool) bool {
	isOnlyItself := func(some map[int32]bool) bool { return len(some) == 1 && some[k.id] }
	return !isOnlyItself(brokers) || isOnlyItself(k.namedBy)
}

// withVotes returns the new state after the brokers in namedBy have named the controller id.
// Earlier votes are kept if the controller is the same. k may be nil.
func (k *knownController) withVotes(id int32, namedBy map[int32]bool) *knownController {
	next := &knownController{id: id, namedBy: maps.Clone(namedBy)}
	if k != nil && k.id == id {
		maps.Copy(next.namedBy, k.namedBy)
	}
	return next
}
