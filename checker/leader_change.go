package checker

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/histories"
)

// LeaderChange is one change of leader, and how hard the old leader was asked for stale reads.
// Its times are milliseconds since the start of the run, and absent if the history has none.
type LeaderChange struct {
	Old string `json:"old"`
	New string `json:"new"`
	// Key is the key or log whose leader changed. It is empty for the leader of the cluster.
	Key string `json:"key,omitempty"`
	// AtMS is when New had taken over at the latest.
	AtMS *float64 `json:"at_ms,omitempty"`
	// FirstWriteEvent is the position at which the first write under New was acknowledged, and
	// FirstWriteMS its time. They are absent if there was none.
	FirstWriteEvent *int     `json:"first_write_event,omitempty"`
	FirstWriteMS    *float64 `json:"first_write_ms,omitempty"`
	// Reads counts the reads that were sent to Old after that write, while it may still have taken
	// itself for the leader. Answered counts those of them that returned a result.
	Reads    int `json:"reads"`
	Answered int `json:"answered"`
}

// OldLeaderReads returns the sums of Reads and Answered over all changes of leader.
func (t *Tested) OldLeaderReads() (reads, answered int) {
	for _, c := range t.LeaderChanges {
		reads += c.Reads
		answered += c.Answered
	}
	return reads, answered
}

// moment is about how long nodes take to feel that a fault has begun or ended.
const moment = int64(100 * time.Millisecond)

// A change is a reign that ended, and what clients did around its end.
type change struct {
	*reign
	// firstWrite is the first that was acknowledged under the successor, or nil.
	firstWrite *histories.Operation
	// asked counts the reads at the old leader after that write, by path.
	asked map[int16]readCounts
}

type readCounts struct{ reads, answered int }

// findChanges returns the changes of leader in order.
func findChanges(s *scopes, all []*reign, faults []fault) []change {
	ended := slices.DeleteFunc(slices.Clone(all), func(r *reign) bool { return r.successor == nil })
	if len(ended) == 0 {
		return nil
	}
	slices.SortFunc(ended, func(a, b *reign) int { return cmp.Compare(a.successor.Began.Position, b.successor.Began.Position) })
	changes := make([]change, len(ended))
	acks := acknowledgements(s.h)
	next := map[histories.Value]*reign{} // the reign of the successor, if that ended too
	for i, r := range slices.Backward(ended) {
		c := change{reign: r, firstWrite: r.firstWriteAfter(s, acks, next[r.Key])}
		if c.firstWrite != nil {
			c.asked = r.readsAfter(s, faults, c.firstWrite)
		}
		next[r.Key] = r
		changes[i] = c
	}
	return changes
}

// leaderChanges returns the changes of leader in order, or nil if the history names no leader.
func leaderChanges(s *scopes, all []*reign, faults []fault) []LeaderChange {
	if len(all) == 0 {
		return nil
	}
	changes := []LeaderChange{}
	for _, found := range findChanges(s, all, faults) {
		takeover := found.successor.Began
		c := LeaderChange{Old: found.Node, New: found.successor.Node, Key: found.keyName(), AtMS: knownMS(takeover.Latest)}
		if write := found.firstWrite; write != nil {
			c.FirstWriteEvent = new(int(write.Completed))
			c.FirstWriteMS = knownMS(write.Return)
			c.AtMS = knownMS(min(takeover.Latest, write.Return))
		}
		for _, counts := range found.asked {
			c.Reads += counts.reads
			c.Answered += counts.answered
		}
		changes = append(changes, c)
	}
	return changes
}

// acknowledgements returns the acknowledged writes in order of completion.
func acknowledgements(h *histories.History) (acks []*histories.Operation) {
	roles := Model{}.rolesIn(h)
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Outcome == histories.Happened && roles.writes(op) {
			acks = append(acks, op)
		}
	}
	slices.SortFunc(acks, func(a, b *histories.Operation) int { return cmp.Compare(a.Completed, b.Completed) })
	return acks
}

// over reports whether the reign is known to have been over when a write was acknowledged. A
// takeover is noticed late, so that may be before its event. But any node may forward writes to the
// old leader until a fault has stopped that one.
func (r *reign) over(h *histories.History, write *histories.Operation) bool {
	takeover := r.successor.Began
	switch {
	case write.Completed > takeover.Position:
		return true
	case write.Return <= takeover.Earliest:
		return false
	case r.fault != nil:
		return write.Return > r.fault.From+moment
	}
	return h.Nodes[write.Node] == r.successor.Node
}

// firstWriteAfter returns the first write that was acknowledged under the successor, or nil. next is
// the successor's reign if that ended too. The write may have gone through any node but the old
// leader, or be the system's own.
func (r *reign) firstWriteAfter(s *scopes, acks []*histories.Operation, next *reign) *histories.Operation {
	h := s.h
	takeover := r.successor.Began
	from := sort.Search(len(acks), func(i int) bool {
		return acks[i].Completed > takeover.Position || (acks[i].Return > takeover.Earliest && acks[i].Completed > r.Began.Position)
	})
	for _, write := range acks[from:] {
		node := h.Nodes[write.Node]
		switch {
		case next != nil && write.Completed > next.successor.Began.Position:
			return nil
		case next != nil && node != next.Node && next.over(h, write):
		case node != r.Node && s.covers(r.Key, write) && r.over(h, write):
			return write
		}
	}
	return nil
}

// readsAfter counts the reads that reached the old leader after a write, by path,
// while the question was open whether it would still answer as the leader.
func (r *reign) readsAfter(s *scopes, faults []fault, write *histories.Operation) map[int16]readCounts {
	h := s.h
	until := histories.Open
	if r.next != nil {
		until = r.next.Began.Position
	}
	// A node that was killed is not reached while it is down. It comes back as a follower,
	// unless it is seen to claim its old role.
	var kills []*fault
	for i := range faults {
		f := &faults[i]
		if !f.acted() || !f.hits(r.Node) || !f.overlaps(r.Began.Position, until) || !f.kills() {
			continue
		}
		if f != r.fault && f.Stop < r.successor.Began.Position {
			continue // it went on leading after that
		}
		kills = append(kills, f)
		if r.Resigned == nil || r.Resigned.Earliest <= max(f.From+moment, r.successor.Began.Earliest) {
			until = min(until, f.Start)
		}
	}
	asked := map[int16]readCounts{}
	ops := invokedAfter(h, write.Completed)
	roles := Model{}.rolesIn(h)
	for i := range ops {
		op := &ops[i]
		if op.Invoked > until || !r.inDoubt(op) {
			break
		}
		if h.Nodes[op.Node] != r.Node || !s.covers(r.Key, op) || !roles.reads(op) {
			continue
		}
		counts := asked[op.Path]
		switch {
		case op.Outcome == histories.Happened && r.mayLeadAgain(op):
		case op.Outcome == histories.Happened:
			counts.reads++
			counts.answered++
		case !slices.ContainsFunc(kills, func(f *fault) bool { return f.overlaps(op.Invoked, op.Invoked) }):
			counts.reads++
		}
		asked[op.Path] = counts
	}
	return asked
}

// inDoubt reports whether the old leader may not have known of its successor when an operation
// began: it had not yet resigned, or had only just been replaced or healed.
func (r *reign) inDoubt(op *histories.Operation) bool {
	within := func(position int32, at int64) bool {
		return op.Invoked < position || (at != histories.UnknownTime && op.Call-moment < at)
	}
	switch {
	case r.fault != nil && within(r.fault.Stop, r.fault.To):
		return true
	case r.Resigned != nil:
		return op.Invoked < r.Resigned.Position
	}
	return within(r.successor.Began.Position, r.successor.Began.Latest)
}
