package incident

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// LeaderChange converts to checker.LeaderChange, which explains its fields.
type LeaderChange struct {
	Old, New, Key   string
	AtMS            *float64
	FirstWriteEvent *int
	FirstWriteMS    *float64
	Reads, Answered int
}

// leaderHandover is a term that ended, and what clients did around its end.
type leaderHandover struct {
	*leaderTerm
	// firstWrite is the first that was acknowledged under the successor, or nil.
	firstWrite *histories.Operation
	// asked counts the reads at the old leader after that write, by path.
	asked map[int16]readCounts
}

type readCounts struct{ reads, answered int }

// findChanges returns the changes of leader in order.
func findChanges(s *Scopes, all []*leaderTerm, faults []recorded.Fault) []leaderHandover {
	ended := slices.DeleteFunc(slices.Clone(all), func(r *leaderTerm) bool { return r.successor == nil })
	if len(ended) == 0 {
		return nil
	}
	slices.SortFunc(ended, func(a, b *leaderTerm) int { return cmp.Compare(a.successor.Began.Position, b.successor.Began.Position) })
	changes := make([]leaderHandover, len(ended))
	acks := acknowledgedWrites(s.h)
	next := map[histories.Value]*leaderTerm{} // the term of the successor, if that ended too
	for i, r := range slices.Backward(ended) {
		c := leaderHandover{leaderTerm: r, firstWrite: r.firstWriteAfter(s, acks, next[r.Key])}
		if c.firstWrite != nil {
			c.asked = r.readsAfter(s, faults, c.firstWrite)
		}
		next[r.Key] = r
		changes[i] = c
	}
	return changes
}

// Leaders is what a history shows about who led.
type Leaders struct {
	// Changes is nil if the history names no leader.
	Changes []LeaderChange
	// LedKeys counts the keys that have leaders of their own.
	LedKeys int

	terms []*leaderTerm
}

// Leaders returns who led the cluster and its keys.
func (c *Cluster) Leaders() Leaders {
	terms := findTerms(c.History, c.Faults)
	scopes := newScopes(c.History, terms, c.ValuesAreLeaders)
	return Leaders{Changes: leaderChanges(scopes, terms, c.Faults), LedKeys: len(scopes.led), terms: terms}
}

// ChangedBetween reports whether some leader was replaced between two positions. It returns nil if the history
// names no leader.
func (l Leaders) ChangedBetween(from, to int32) *bool {
	if len(l.terms) == 0 {
		return nil
	}
	return new(slices.ContainsFunc(l.terms, func(r *leaderTerm) bool { return r.succeeds && from < r.Began.Position && r.Began.Position < to }))
}

// leaderChanges returns the changes of leader in order, or nil if the history names no leader.
func leaderChanges(s *Scopes, all []*leaderTerm, faults []recorded.Fault) []LeaderChange {
	if len(all) == 0 {
		return nil
	}
	changes := []LeaderChange{}
	for _, found := range findChanges(s, all, faults) {
		takeover := found.successor.Began
		c := LeaderChange{Old: found.Node, New: found.successor.Node, Key: found.keyName(), AtMS: words.KnownMS(takeover.Latest)}
		if write := found.firstWrite; write != nil {
			c.FirstWriteEvent = new(int(write.Completed))
			c.FirstWriteMS = words.KnownMS(write.Return)
			c.AtMS = words.KnownMS(min(takeover.Latest, write.Return))
		}
		for _, counts := range found.asked {
			c.Reads += counts.reads
			c.Answered += counts.answered
		}
		changes = append(changes, c)
	}
	return changes
}

// acknowledgedWrites returns the acknowledged writes in order of completion.
func acknowledgedWrites(h *histories.History) (acks []*histories.Operation) {
	roles := recorded.RolesIn(h, nil, nil)
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Outcome == histories.Happened && roles.Writes(op) {
			acks = append(acks, op)
		}
	}
	slices.SortFunc(acks, func(a, b *histories.Operation) int { return cmp.Compare(a.Completed, b.Completed) })
	return acks
}

// endedBefore reports whether the term is known to have been over when a write was acknowledged. A
// takeover is noticed late, so that may be before its event. But any node may forward writes to the
// old leader until a fault has stopped that one.
func (r *leaderTerm) endedBefore(h *histories.History, write *histories.Operation) bool {
	takeover := r.successor.Began
	switch {
	case write.Completed > takeover.Position:
		return true
	case write.Return <= takeover.Earliest:
		return false
	case r.fault != nil:
		return write.Return > r.fault.From+recorded.Reaction
	}
	return h.Nodes[write.Node] == r.successor.Node
}

// firstWriteAfter returns the first write that was acknowledged under the successor, or nil. next is
// the successor's term if that ended too. The write may have gone through any node but the old
// leader, or be the system's own.
func (r *leaderTerm) firstWriteAfter(s *Scopes, acks []*histories.Operation, next *leaderTerm) *histories.Operation {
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
		case next != nil && node != next.Node && next.endedBefore(h, write):
		case node != r.Node && s.covers(r.Key, write) && r.endedBefore(h, write):
			return write
		}
	}
	return nil
}

// readsAfter counts the reads that reached the old leader after a write, by path,
// while the question was open whether it would still answer as the leader.
func (r *leaderTerm) readsAfter(s *Scopes, faults []recorded.Fault, write *histories.Operation) map[int16]readCounts {
	h := s.h
	until := histories.Open
	if r.next != nil {
		until = r.next.Began.Position
	}
	// A node that was killed is not reached while it is down. It comes back as a follower,
	// unless it is seen to claim its old role.
	var kills []*recorded.Fault
	for i := range faults {
		f := &faults[i]
		if !f.Acted() || !f.Hits(r.Node) || !f.Overlaps(r.Began.Position, until) || !f.Kills() {
			continue
		}
		if f != r.fault && f.Stop < r.successor.Began.Position {
			continue // it went on leading after that
		}
		kills = append(kills, f)
		if r.Resigned == nil || r.Resigned.Earliest <= max(f.From+recorded.Reaction, r.successor.Began.Earliest) {
			until = min(until, f.Start)
		}
	}
	asked := map[int16]readCounts{}
	ops := recorded.InvokedAfter(h, write.Completed)
	roles := recorded.RolesIn(h, nil, nil)
	for i := range ops {
		op := &ops[i]
		if op.Invoked > until || !r.inDoubt(op) {
			break
		}
		if h.Nodes[op.Node] != r.Node || !s.covers(r.Key, op) || !roles.Reads(op) {
			continue
		}
		counts := asked[op.Path]
		switch {
		case op.Outcome == histories.Happened && r.mayLeadAgain(op):
		case op.Outcome == histories.Happened:
			counts.reads++
			counts.answered++
		case !slices.ContainsFunc(kills, func(f *recorded.Fault) bool { return f.Overlaps(op.Invoked, op.Invoked) }):
			counts.reads++
		}
		asked[op.Path] = counts
	}
	return asked
}

// inDoubt reports whether the old leader may not have known of its successor when an operation
// began: it had not yet resigned, or had only just been replaced or healed.
func (r *leaderTerm) inDoubt(op *histories.Operation) bool {
	within := func(position int32, at int64) bool {
		return op.Invoked < position || (at != histories.UnknownTime && op.Call-recorded.Reaction < at)
	}
	switch {
	case r.fault != nil && within(r.fault.Stop, r.fault.To):
		return true
	case r.Resigned != nil:
		return op.Invoked < r.Resigned.Position
	}
	return within(r.successor.Began.Position, r.successor.Began.Latest)
}
