package leaders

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

// LedKeys counts the keys and shards that have leaders of their own.
func (a *Account) LedKeys() int { return len(a.Scopes.led) }

// ChangedBetween reports whether some leader was replaced between two positions. It returns nil if the history
// names no leader.
func (a *Account) ChangedBetween(from, to int32) *bool {
	if len(a.terms) == 0 {
		return nil
	}
	terms := recordedBy(a.terms, to)
	return new(slices.ContainsFunc(terms[len(recordedBy(terms, from)):], (*Term).replacesAnother))
}

// Changes returns the changes of leader in order, or nil if the history names no leader.
func (a *Account) Changes() []LeaderChange {
	if len(a.terms) == 0 {
		return nil
	}
	changes := []LeaderChange{}
	for _, t := range a.replacedTerms() {
		takeover := t.ReplacedBy.Began
		c := LeaderChange{Old: t.Node, New: t.ReplacedBy.Node, Key: t.KeyName(), AtMS: words.KnownMS(takeover.Latest)}
		write := firstWrite(a.firstWrites(t))
		if write != nil {
			c.FirstWriteEvent = new(int(write.Completed))
			c.FirstWriteMS = words.KnownMS(write.Return)
			c.AtMS = words.KnownMS(min(takeover.Latest, write.Return))
		}
		for _, counts := range a.testsOf(t, write) {
			c.Reads += counts.reads
			c.Answered += counts.answered
		}
		changes = append(changes, c)
	}
	return changes
}

type readCounts struct{ reads, answered int }

// testsOf counts, by path, the reads that tested an old leader after the first write under a later one. That write may be nil.
func (a *Account) testsOf(t *Term, firstWrite *histories.Operation) map[int16]readCounts {
	if firstWrite == nil {
		return nil
	}
	asked := map[int16]readCounts{}
	for _, op := range t.operationsAfter(firstWrite.Completed) {
		if !a.roles.Reads(op) || !a.couldCatchOldLeader(t, op) {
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

// couldCatchOldLeader reports whether a read tested an old leader. It did if the node still had the role, or had
// had no time to hear of its successor. A refusal then is the right answer, unless the node was dead.
func (a *Account) couldCatchOldLeader(term *Term, read *histories.Operation) bool {
	sentBy := func(position int32, at int64) bool {
		return read.Invoked < position || (at != histories.UnknownTime && read.Call-recorded.Reaction < at)
	}
	t := term.node.tenureAt(read.Invoked)
	isAnswered := read.Outcome == histories.Happened
	hadRole, _ := a.notYet(&t.gaveUp, a.sent(read))
	switch {
	case !isAnswered && a.killAt(term.node, read.Invoked) != nil:
		return false
	case a.accepts(hadRole):
		return true
	case isAnswered && a.inSameTenure(t, read)&unproven != 0 && t.next.notBegun(a.returned(read)) == unproven:
		return false // the node may have answered in its next tenure
	case t.killed != nil && t.killed.DeadFrom() < read.Invoked && a.accepts(a.done(&t.gaveUp, a.sent(read))):
		return false // the node had come back as a follower
	case term.Fault != nil && sentBy(term.Fault.Stop, term.Fault.To):
		return true // the fault may have kept the news from the node
	case term.Resigned != nil:
		return read.Invoked < term.Resigned.Position
	}
	return sentBy(term.ReplacedBy.Began.Position, term.ReplacedBy.Began.Latest)
}
