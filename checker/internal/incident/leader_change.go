package incident

import (
	"slices"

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

// replacedTerms returns the terms that have a successor, in the order of the takeovers.
func (a *Account) replacedTerms() (replaced []*leaderTerm) {
	for _, r := range a.terms {
		if r.succeeds {
			replaced = append(replaced, r.before)
		}
	}
	return replaced
}

// LedKeys counts the keys and shards that have leaders of their own.
func (a *Account) LedKeys() int { return len(a.scopes.led) }

// ChangedBetween reports whether some leader was replaced between two positions. It returns nil if the history
// names no leader.
func (a *Account) ChangedBetween(from, to int32) *bool {
	if len(a.terms) == 0 {
		return nil
	}
	return new(slices.ContainsFunc(a.terms, func(r *leaderTerm) bool { return r.succeeds && from < r.Began.Position && r.Began.Position < to }))
}

// Changes returns the changes of leader in order, or nil if the history names no leader.
func (a *Account) Changes() []LeaderChange {
	if len(a.terms) == 0 {
		return nil
	}
	changes := []LeaderChange{}
	for _, r := range a.replacedTerms() {
		takeover := r.successor.Began
		c := LeaderChange{Old: r.Node, New: r.successor.Node, Key: r.keyName(), AtMS: words.KnownMS(takeover.Latest)}
		if write := r.firstWrite; write != nil {
			c.FirstWriteEvent = new(int(write.Completed))
			c.FirstWriteMS = words.KnownMS(write.Return)
			c.AtMS = words.KnownMS(min(takeover.Latest, write.Return))
		}
		for _, counts := range a.testsOf(r) {
			c.Reads += counts.reads
			c.Answered += counts.answered
		}
		changes = append(changes, c)
	}
	return changes
}

type readCounts struct{ reads, answered int }

// testsOf counts the reads that tested an old leader after its successor's first write, by path.
func (a *Account) testsOf(r *leaderTerm) map[int16]readCounts {
	if r.firstWrite == nil {
		return nil
	}
	asked := map[int16]readCounts{}
	for _, op := range r.operationsAfter(r.firstWrite.Completed) {
		if !a.roles.Reads(op) || !a.tests(r, op) {
			continue
		}
		counts := asked[op.Path]
		counts.reads++
		if op.Outcome == histories.Happened {
			counts.answered++
		}
		asked[op.Path] = counts
	}
	return asked
}

// tests reports whether a read could have caught an old leader. It could if the node still acted as leader, or had
// had no time to hear of its successor. A refusal then is the right answer, unless the node was dead.
func (a *Account) tests(r *leaderTerm, read *histories.Operation) bool {
	within := func(position int32, at int64) bool {
		return read.Invoked < position || (at != histories.UnknownTime && read.Call-recorded.Reaction < at)
	}
	n := r.record()
	switch role, _ := a.roleFor(n, read); {
	case read.Outcome == histories.Happened && r.next.seemsBegun(read):
		return false
	case read.Outcome != histories.Happened && n.wasDead(read):
		return false
	case role == leading:
		return true
	case role == following && n.wasKilledSince(r, read):
		return false
	case r.fault != nil && within(r.fault.Stop, r.fault.To):
		return true
	case r.Resigned != nil:
		return read.Invoked < r.Resigned.Position
	}
	return within(r.successor.Began.Position, r.successor.Began.Latest)
}
