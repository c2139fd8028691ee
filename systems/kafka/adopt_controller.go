package kafka

import (
	"context"
	"errors"
	"maps"
	"sync"
)

// This file finds the controller of a user's cluster with ZooKeeper. It asks the brokers, since ZooKeeper may need a
// login of its own, or run outside the containers.
//
// A broker names the last controller that it has heard from, so a deposed controller that is cut off goes on naming
// itself. A majority settles that. But one of two brokers is no majority, and its answer counts only by what it said before:
//
//	b1 says b1, b2 says b1   b1 is the controller
//	b1 says b1, b2 says b2   b2 has replaced b1, since a broker never goes back to an earlier controller
//	b1 says b1, b2 is silent b1 has never heard of b2, so its answer is no news

// noController stands for the answer of a broker that is silent, or has not heard from any controller yet.
const noController int32 = -1

// controllerVotes has the controller that each broker names, by the broker's id.
type controllerVotes map[int32]int32

// knownController is the latest controller that was found.
type knownController struct {
	id int32
	// namedBy are the brokers that have named it since then.
	namedBy map[int32]bool
}

// Leader names the controller of a cluster with ZooKeeper.
func (a *adopted) Leader(ctx context.Context) (string, error) {
	// All answers below are newer than those in known, even if another call runs at the same time.
	known := a.lastController.Load()
	found := a.queryController(ctx, known)
	if found == nil || a.containers[found.id] == "" {
		return "", errors.New("no majority of the brokers names a controller")
	}
	a.lastController.CompareAndSwap(known, found)
	return a.containers[found.id], nil
}

// queryController asks all brokers, and returns as soon as their answers show a controller. It returns nil if they do not.
func (a *adopted) queryController(ctx context.Context, known *knownController) *knownController {
	ctx, cancel := context.WithTimeout(ctx, a.access.scaleTimeout(watchTimeout))
	var asking sync.WaitGroup
	defer asking.Wait()
	defer cancel()
	type vote struct{ broker, controller int32 }
	answers := make(chan vote, len(a.at))
	for id := range a.at {
		asking.Go(func() {
			b := a.broker(id)
			defer b.Close()
			answer := vote{broker: id.Number(), controller: noController}
			if r, err := b.clusterMetadata(ctx); err == nil {
				answer.controller = r.ControllerID
			}
			answers <- answer
		})
	}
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

// decideController returns the controller that the votes so far show in a cluster of so many brokers, or nil. known is
// the one that was found before these brokers were asked, or nil.
func (votes controllerVotes) decideController(known *knownController, brokers int) *knownController {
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
	for id, namedBy := range voters {
		isMajority := 2*len(namedBy) > brokers
		isHalf := 2*len(namedBy) == brokers
		if isMajority || (isHalf && known.isReplacedBy(id, namedBy)) {
			return known.withVotes(id, namedBy)
		}
	}
	// The other half may still report a successor, so this has to wait for all answers.
	if known != nil && len(votes) == brokers && 2*len(voters[known.id]) == brokers && known.isConfirmedBy(voters[known.id]) {
		return known.withVotes(known.id, voters[known.id])
	}
	return nil
}

// isReplacedBy reports whether some brokers that name a controller have all named the known one before.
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

// isConfirmedBy reports whether it is enough that these brokers still name the controller. Its own word is not enough
// once another broker has followed it, since that one may have taken over in the meantime.
func (k *knownController) isConfirmedBy(brokers map[int32]bool) bool {
	isOnlyItself := func(some map[int32]bool) bool { return len(some) == 1 && some[k.id] }
	return !isOnlyItself(brokers) || isOnlyItself(k.namedBy)
}

// withVotes returns what is known once some brokers have named a controller.
func (k *knownController) withVotes(id int32, namedBy map[int32]bool) *knownController {
	next := &knownController{id: id, namedBy: maps.Clone(namedBy)}
	if k != nil && k.id == id {
		maps.Copy(next.namedBy, k.namedBy)
	}
	return next
}
