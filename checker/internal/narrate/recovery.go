package narrate

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file writes the end of a story: whether the divergence healed, lasted, or has an unknown
// outcome. A copy is one node as seen through one read path. A final read is made at the end of the
// run, after the system has had time to settle, so a copy that is wrong in a final read has not healed.
// An access is one read or write of one key, and observer() identifies the copy that served it. A
// position is the index of an event in the history. sb.cite records an access as evidence, with a
// note for its cell in the story's table.

// recovery is what became of a copy after it had served a wrong read.
type recovery struct {
	wrong *access
	// read is the read that shows the outcome:
	//   - if isHealed is set, a later read that was right again;
	//   - the copy's last read, if that was still wrong;
	//   - the wrong read itself, if the copy was not read again;
	//   - nil, if the later reads are inconclusive.
	read     *access
	isHealed bool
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

const unknownOutcomeText = "It is not known whether this healed."

// describeRecovery adds the sentences about a recovery, and sets the outcome of the story if it is known.
func (sb *StoryBuilder) describeRecovery(r recovery) {
	switch {
	case r.isHealed:
		sb.cite(divergence.HealedRead, r.read, "healed")
		others := sb.recoveryOfOtherKeys(r.read, r.wrong)
		if others == nil { // the copy was right about all other keys too
			sb.addSentence("This had healed by %s, when %s %s.", sb.timeText(r.read), sb.copyName(r.read), sb.readPhrase(r.read))
		} else {
			sb.addSentence("By %s %s was right about %s again: it %s.", sb.timeText(r.read), sb.copyName(r.read), r.read.key.name(), sb.readPhrase(r.read))
		}
		sb.describeOtherKeys(others)
	case r.read == r.wrong && r.read.isFinal(): // the wrong read itself was a final read
		sb.Story.Outcome = divergence.Lasted
		sb.addSentence("This never healed: the system had settled by then.")
	case r.read == nil, r.read == r.wrong:
		sb.addSentence(unknownOutcomeText)
	case r.read.isFinal():
		sb.Story.Outcome = divergence.Lasted
		sb.cite(divergence.LastRead, r.read, "still wrong")
		sb.addSentence("It was still wrong in the end, at %s.", sb.timeText(r.read))
	default:
		sb.cite(divergence.LastRead, r.read, "still wrong")
		sb.addSentence("This had not healed by its last answer, at %s.", sb.timeText(r.read))
	}
}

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

// describeFinalAgreement ends the story of a conflicting read. The conflict has healed if the final
// reads of its copy and of all other copies returned the same value. Otherwise the outcome is unknown.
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
