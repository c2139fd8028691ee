package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file writes the end of a story in which two copies returned conflicting values. A copy is one
// node as seen through one read path, and observer() identifies the copy that served a read. The
// conflict has healed if the copies later return the same value. It has lasted if they still differ in
// the final reads, which are made after the system has had time to settle.

// describeAgreement adds whether the copies of two conflicting reads returned the same value
// afterwards, and sets the outcome of the story if it is known.
func (sb *StoryBuilder) describeAgreement(a, b *access) {
	areReadsOfTwoCopies := !a.isWrite && !b.isWrite && a.observer() != b.observer()
	if !areReadsOfTwoCopies {
		sb.addSentence(unknownOutcomeText)
		return
	}
	k := a.key
	// Each list begins with the conflicting read, since one copy may keep its value and the other adopt it.
	readsOfA := k.readsAfter(a.observer(), a.Invoked)
	readsOfB := k.readsAfter(b.observer(), b.Invoked)
	lastA := k.readAccess(readsOfA[len(readsOfA)-1])
	lastB := k.readAccess(readsOfB[len(readsOfB)-1])
	if lastA.isFinal() && lastB.isFinal() && lastA.value() != lastB.value() {
		sb.Story.Outcome = divergence.Lasted
		sb.cite(divergence.LastRead, lastA, "still differs")
		sb.cite(divergence.LastRead, lastB, "still differs")
		sb.addSentence("They still differed after the system had settled.")
		return
	}
	agreeing := k.findAgreeingReads(readsOfA, readsOfB, max(a.Completed, b.Completed))
	if agreeing == nil {
		sb.addSentence(unknownOutcomeText)
		return
	}
	format := "They agreed again by %s: both %s."
	if sb.Split != nil { // the previous sentence was about a split brain, so "they" would be unclear
		format = "The two copies agreed again by %s: both %s."
	}
	sb.describeBothHealed([]*access{a, b}, agreeing, format, sb.readPhrase(agreeing[0]))
}

// findAgreeingReads looks for a moment after a conflict at which the latest reads of two copies had
// the same value. It returns these two reads, or nil. Each list has the reads of one copy, and
// begins with its conflicting read. conflictEnd is the position by which both of these had ended.
func (k *keyView) findAgreeingReads(readsOfA, readsOfB []written.Entry, conflictEnd int32) []*access {
	// latestBefore returns the read that shows what a copy held just before a position.
	latestBefore := func(reads []written.Entry, position int32) *access {
		conflicting := k.readAccess(reads[0])
		latest := k.readAccess(reads[countInvokedBefore(reads, position)-1])
		if conflicting.Precedes(latest.Operation) {
			return latest
		}
		return conflicting // a read that overlaps the conflicting one may show an earlier state
	}
	agreeBefore := func(position int32) bool {
		return latestBefore(readsOfA, position).value() == latestBefore(readsOfB, position).value()
	}
	// Compare the copies just after the start of each read that follows the conflict. One copy's last
	// read may have begun before the conflict ended. So if the search finds nothing, the copies are
	// compared at the end of the history, which is the position histories.Open.
	later := k.reads[countInvokedBefore(k.reads, conflictEnd):]
	position := histories.Open
	if n := gallopingSearch(len(later), func(n int) bool { return agreeBefore(later[n].Invoked + 1) }); n >= 0 {
		position = later[n].Invoked + 1
	}
	if !agreeBefore(position) {
		return nil
	}
	return []*access{latestBefore(readsOfA, position), latestBefore(readsOfB, position)}
}

// describeFinalAgreement ends the story of a conflict that involves the reads of only one copy, so that
// there is no pair of copies to follow. The conflict has healed if the final reads of that copy and of
// all other copies returned the same value. Otherwise the outcome is unknown.
func (sb *StoryBuilder) describeFinalAgreement(conflicting *access) {
	finals := conflicting.key.finalReads()
	own := slices.IndexFunc(finals, func(read *access) bool { return read.observer() == conflicting.observer() })
	differs := func(read *access) bool { return read.datum != finals[own].datum || read.version != finals[own].version }
	// The last polls of a log return single messages, and not the state of a copy.
	canCompare := sb.Data != Logs && own >= 0 && len(finals) >= 2
	if !canCompare || slices.ContainsFunc(finals, differs) {
		sb.addSentence(unknownOutcomeText)
		return
	}
	sb.cite(divergence.HealedRead, finals[own], "healed")
	sb.addSentence("All copies agreed after the system had settled: each %s.", sb.readPhrase(finals[own]))
	// The story's own key has healed. Set the outcome, which also depends on the copy's other keys.
	sb.describeOtherKeys(sb.recoveryOfOtherKeys(finals[own], conflicting))
}

// describeBothHealed ends the story of two copies whose reads first conflicted and were later
// right. The first %s of the format is the time of the later right read, and parts fill the others.
func (sb *StoryBuilder) describeBothHealed(conflicting, right []*access, format string, parts ...string) {
	for _, read := range right {
		sb.cite(divergence.HealedRead, read, "healed")
	}
	last := slices.MaxFunc(right, byCompletion)
	sb.addSentence(format, append([]string{sb.timeText(last)}, parts...)...)
	sb.describeOtherKeys(sb.recoveryOfOtherKeys(last, conflicting...))
}
