package narrate

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file writes the last step of a story, and sets its outcome. A copy is one node as seen through
// one read path. After a wrong read, a copy is right again, or is still wrong in its last read. If the
// history shows neither, the story has no ending, and its outcome is unknown.

// recovery is what became of a copy after it had served a wrong read.
type recovery struct {
	// wrong is the read that was wrong.
	wrong *access
	// isHealed is set if the copy was right again later.
	isHealed bool
	// read is the evidence. If the copy healed, it is an early read that was right again. Otherwise it
	// is the copy's last read, which was wrong, and may be the same as wrong. It is nil if the later
	// reads are inconclusive.
	read *access
}

// findRecovery examines the later reads of the key by the copy that served a wrong read. isRight
// and isWrong classify them. Both may return false for a read that shows nothing for certain.
func findRecovery(wrong *access, isRight, isWrong func(*access) bool) recovery {
	k := wrong.key
	later := k.readsAfter(wrong.observer(), wrong.Completed)
	if len(later) == 0 {
		return recovery{wrong: wrong, read: wrong}
	}
	// A copy that is right for a while, but ends with the same error, has not healed.
	if last := k.readAccess(later[len(later)-1]); isWrong(last) {
		return recovery{wrong: wrong, read: last}
	}
	if n := gallopingSearch(len(later), func(i int) bool { return isRight(k.readAccess(later[i])) }); n >= 0 {
		return recovery{wrong: wrong, read: k.readAccess(later[n]), isHealed: true}
	}
	return recovery{wrong: wrong}
}

// findRecoveryOfWrite finds out whether a copy later received a write that it had missed.
func findRecoveryOfWrite(wrong, missed *access) recovery {
	return findRecovery(wrong, func(read *access) bool { return read.has(missed) }, func(read *access) bool { return read.lacks(missed) })
}

// gallopingSearch returns an early index below n for which fits is true, or -1 if it finds none. It
// tries the first few indexes, and then takes growing steps, because examining a read of a large
// set is costly. So it is sure to find the first such index only if all later indexes fit too.
func gallopingSearch(n int, fits func(int) bool) int {
	for from := 0; from < n; {
		to := min(from+from/8, n-1) // each step covers an eighth of the distance so far
		if fits(to) {
			return from + sort.Search(to-from, func(i int) bool { return fits(from + i) })
		}
		from = to + 1
	}
	return -1
}

// describeRecovery ends the story of one wrong copy.
func (sb *StoryBuilder) describeRecovery(r recovery) {
	switch {
	case r.isHealed:
		sb.describeHealing(r.read, "was right about "+r.read.key.name()+" again", r.wrong)
	case r.read == r.wrong && r.read.isFinal():
		sb.Story.Outcome = divergence.Lasted
	case r.read != nil && r.read != r.wrong:
		sb.describeStillWrong(r.read, "was still wrong", "still wrong")
	}
}

// describeStillWrong ends a story with the last read of a copy, which was wrong. note is for its cell in the table.
func (sb *StoryBuilder) describeStillWrong(last *access, finding, note string) {
	sb.cite(divergence.LastRead, last, note)
	sb.addReadStep(words.Ending, last, finding)
	if last.isFinal() {
		sb.Story.Outcome = divergence.Lasted
	}
}

// describeHealing ends a story whose own key was right again in the read healed. The story has not
// healed if a copy that served one of wrongReads stayed wrong about another key:
//
//	n2 restarts, and has lost the last changes of x and y
//	n2 reads x 1      the story's wrong read
//	write x 3
//	n2 reads x 3      right again, but only because of a new write
//	n2 reads y 1      still wrong about y
func (sb *StoryBuilder) describeHealing(healed *access, finding string, wrongReads ...*access) {
	sb.cite(divergence.HealedRead, healed, "healed")
	for _, wrong := range wrongReads {
		if last := sb.lastWrongReadOfOtherKey(wrong); last != nil {
			sb.describeStillWrong(last, "was still wrong about "+last.key.name(), "still wrong")
			return
		}
	}
	sb.Story.Outcome = divergence.Healed
	sb.addReadStep(words.Ending, healed, finding)
}

// describeAgreement ends the story of two conflicting accesses, of which either may be the right one. It
// compares the last reads of their copies.
func (sb *StoryBuilder) describeAgreement(a, b *access) {
	if a.isWrite || b.isWrite || a.observer() == b.observer() {
		return
	}
	first := a.key.lastReadOf(a.observer())
	last := a.key.lastReadOf(b.observer())
	// A read that overlaps the conflicting one may show an earlier state.
	firstIsLater := first == a || a.Precedes(first.Operation)
	lastIsLater := last == b || b.Precedes(last.Operation)
	areLater := firstIsLater && lastIsLater
	if last.Completed < first.Completed {
		first, last = last, first
	}
	switch agree := first.value() == last.value(); {
	case agree && areLater:
		sb.cite(divergence.HealedRead, first, "healed")
		sb.describeHealing(last, "agreed with "+sb.copyName(first)+" again", a, b)
	case !agree && first.isFinal() && last.isFinal():
		sb.cite(divergence.LastRead, first, "still differs")
		sb.describeStillWrong(last, "still disagreed with "+sb.copyName(first), "still differs")
	}
}

// lastWrongReadOfOtherKey returns a read in which the copy that served wrong was stale, and after which it
// was not asked for that key again. It returns nil if there is none.
//
// Ordinary lag does not count. If wrong ended at 5 s, a read at 8 s must have a change from 4 s, but a
// change from 7 s may still be on its way. After the system has settled, lag is no excuse.
func (n *Narrator) lastWrongReadOfOtherKey(wrong *access) *access {
	if len(n.History.Keys)+len(n.History.Data.StepKeys()) < 2 {
		return nil // there are no other keys, inside or outside of transactions
	}
	for _, stale := range slices.Backward(n.staleReadsOf(wrong.observer())) {
		if stale.Invoked < wrong.Invoked {
			break
		}
		mayBeOrdinaryLag := stale.outdatedAt >= wrong.Completed && !n.isAfterSettling(stale.Operation)
		if stale.key == wrong.key.id || mayBeOrdinaryLag {
			continue
		}
		k := n.keyOf(stale.key)
		isLast := len(k.readsAfter(wrong.observer(), stale.Completed)) == 0
		if read := k.readAccess(stale.Entry); isLast && read != nil && read.lacksWriteItShouldHave() {
			return read
		}
	}
	return nil
}

// staleRead is a read of one key that missed a change, which was known from the position outdatedAt on.
type staleRead struct {
	written.Entry
	key        written.Key
	outdatedAt int32
}

// staleReadsOf returns the stale reads of one copy, in order of invocation.
func (n *Narrator) staleReadsOf(o order.Observer) []staleRead {
	all, isCached := n.staleReads[o]
	if isCached {
		return all
	}
	isOfCopy := func(op *histories.Operation) bool { return order.ObserverOf(n.History, op) == o }
	for op, read := range n.Index.PossiblyStaleReads(isOfCopy) {
		if missed := n.Index.Missed(op, read); missed != nil && missed.Precedes(op) {
			all = append(all, staleRead{written.Entry{Operation: op, Datum: read.Value}, read.Key, missed.Completed})
		}
	}
	n.staleReads[o] = all
	return all
}

// lacksWriteItShouldHave reports whether a copy is to blame for this stale read. It is not if the
// system lost the missed write, or if a split brain kept the write from the copy.
func (a *access) lacksWriteItShouldHave() bool {
	withoutProof := &storyFinder{Narrator: a.key.Narrator}
	missed := withoutProof.writeMissedBy(a)
	if missed == nil {
		return a.key.Data == Counters // a sum may be too low without showing which addition it lacks
	}
	return !missed.isMissingFromLog() && findSplit(missed, a) == nil
}

// isAfterSettling reports whether an operation came at the end of the run, after the system had settled.
func (n *Narrator) isAfterSettling(op *histories.Operation) bool {
	return n.IsSettled && op.Invoked > n.finalReadsFrom
}
