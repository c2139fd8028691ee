package verify

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// ErrNodeLooksStuck refuses the claim that no node has diverged.
var ErrNodeLooksStuck = errors.New("a node's last read has long been stale, and nothing shows that it caught up")

// NoStuckNode confirms that no node ends its reads of a key after it has been stale for longLag with no fault in force. A
// former leader may do so on a path that only leaders serve, if clients went on to another node. recorded is the history as
// it was recorded.
func (r *Replay) NoStuckNode(recorded *histories.History) error {
	type keyOnPath struct {
		key  int32
		path int16
	}
	faults := recorded.FaultSpans()
	isLeaderOnly := sync.OnceValue(func() []bool { return r.pathsOfLeaders(recorded) })
	isReadLater := map[keyOnPath]bool{} // whichever the node
	for i, next := range r.readsWithNext {
		if next != none {
			continue
		}
		read := &r.h.Operations[i]
		onPath := keyOnPath{key: read.Key, path: read.Path}
		hasSuccessor := isReadLater[onPath]
		isReadLater[onPath] = true
		missed := r.missedBy(i)
		if missed == none || timeBetween(&r.h.Operations[missed], read) < longLag {
			continue
		}
		if hasSuccessor && isLeaderOnly()[read.Path] {
			continue
		}
		if longestTimeWithoutFault(faults, r.h.Operations[missed].Return, read.Call) >= longLag {
			return fmt.Errorf("%w: the read of event %d", ErrNodeLooksStuck, read.Invoked)
		}
	}
	return nil
}

// pathsOfLeaders marks the paths that the history declares to be served only by leaders, and those on which every read was
// answered by a node that leads at some time, and never as a follower.
func (r *Replay) pathsOfLeaders(recorded *histories.History) []bool {
	hasLed := map[string]bool{}
	for _, led := range LeadershipsOf(recorded).All {
		for _, term := range led.Terms {
			hasLed[term.Node] = term.Node != ""
		}
	}
	isOfLeaders := slices.Repeat([]bool{true}, len(r.h.Paths))
	for i := range r.h.Operations {
		op := &r.h.Operations[i]
		if !r.objects.isRead(op) || op.Outcome != histories.Happened {
			continue
		}
		if !hasLed[r.h.Nodes[op.Node]] || recorded.RoleAnswerOf(op).Role == histories.FollowerRole {
			isOfLeaders[op.Path] = false
		}
	}
	declared := recorded.LeaderOnly().Paths
	for path, name := range r.h.Paths {
		isOfLeaders[path] = isOfLeaders[path] || slices.Contains(declared, name)
	}
	return isOfLeaders
}

// longestTimeWithoutFault looks at the time between from and to. The faults are in the order in which they began.
func longestTimeWithoutFault(faults []histories.FaultSpan, from, to int64) time.Duration {
	longest := int64(0)
	for i := range faults {
		longest = max(longest, min(faults[i].From, to)-from)
		from = max(from, min(faults[i].To, to))
	}
	return time.Duration(max(longest, to-from))
}
