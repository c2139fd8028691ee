package narrate

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// recovery is what became of a copy after a wrong read.
type recovery struct {
	wrong *access
	// read is right again if isHealed. Otherwise it is the copy's last read, or nil unless that is wrong too.
	read     *access
	isHealed bool
}

func recoveryAfter(wrong *access, isRight, isWrong func(*access) bool) recovery {
	k := wrong.key
	later := k.readsAfter(wrong.observer(), wrong.Completed)
	if len(later) == 0 {
		return recovery{wrong: wrong, read: wrong}
	}
	// A copy that is right for a while, and ends with the same fault, has not healed.
	if last := k.read(later[len(later)-1]); isWrong(last) {
		return recovery{wrong: wrong, read: last}
	}
	if n := gallop(len(later), func(i int) bool { return isRight(k.read(later[i])) }); n >= 0 {
		return recovery{wrong: wrong, read: k.read(later[n]), isHealed: true}
	}
	return recovery{wrong: wrong}
}

func recoveryOfChange(wrong, missed *access) recovery {
	return recoveryAfter(wrong, func(read *access) bool { return read.has(missed) }, func(read *access) bool { return read.lacks(missed) })
}

// gallop returns an early index below n for which fits is true, or -1. It tries the first few, and then takes growing
// steps, since a read of a large set is costly. So it finds the first index only if all later ones fit too.
func gallop(n int, fits func(int) bool) int {
	for from := 0; from < n; {
		to := min(from+from/8, n-1)
		if fits(to) {
			return from + sort.Search(to-from, func(i int) bool { return fits(from + i) })
		}
		from = to + 1
	}
	return -1
}

const unknownOutcome = "It is not known whether this healed."

func (t *StoryBuilder) sayRecovery(r recovery) {
	switch {
	case r.isHealed:
		t.cite(divergence.HealedRead, r.read, "healed")
		others := t.recoveryOfOtherKeys(r.read, r.wrong)
		if others == nil {
			t.say("This had healed by %s, when %s %s.", t.when(r.read), t.who(r.read), t.had(r.read))
		} else {
			t.say("By %s %s was right about %s again: it %s.", t.when(r.read), t.who(r.read), r.read.key.name(), t.had(r.read))
		}
		t.sayOtherKeys(others)
	case r.read == r.wrong && r.read.isFinal():
		t.Story.Outcome = divergence.Lasted
		t.say("This never healed: the system had settled by then.")
	case r.read == nil, r.read == r.wrong:
		t.say(unknownOutcome)
	case r.read.isFinal():
		t.Story.Outcome = divergence.Lasted
		t.cite(divergence.LastRead, r.read, "still wrong")
		t.say("It was still wrong in the end, at %s.", t.when(r.read))
	default:
		t.cite(divergence.LastRead, r.read, "still wrong")
		t.say("This had not healed by its last answer, at %s.", t.when(r.read))
	}
}

// sayAgreement says whether the copies of two conflicting reads returned the same value afterwards.
func (t *StoryBuilder) sayAgreement(a, b *access) {
	if a.isWrite || b.isWrite || a.observer() == b.observer() {
		t.say(unknownOutcome)
		return
	}
	k := a.key
	// Each list begins with the conflicting read, since one copy may keep its value and the other take it over.
	ofA := k.readsAfter(a.observer(), a.Invoked)
	ofB := k.readsAfter(b.observer(), b.Invoked)
	lastA := k.read(ofA[len(ofA)-1])
	lastB := k.read(ofB[len(ofB)-1])
	if lastA.isFinal() && lastB.isFinal() && lastA.value() != lastB.value() {
		t.Story.Outcome = divergence.Lasted
		t.cite(divergence.LastRead, lastA, "still differs")
		t.cite(divergence.LastRead, lastB, "still differs")
		t.say("They still differed after the system had settled.")
		return
	}
	later := k.reads[invokedBefore(k.reads, max(a.Completed, b.Completed)):]
	latestBefore := func(reads []written.Entry, position int32) *access {
		conflicting := k.read(reads[0])
		if read := k.read(reads[invokedBefore(reads, position)-1]); conflicting.Precedes(read.Operation) {
			return read
		}
		return conflicting // a read that overlaps it may show an earlier state
	}
	agreeBefore := func(position int32) bool {
		return latestBefore(ofA, position).value() == latestBefore(ofB, position).value()
	}
	// One copy's last read may have begun before the other's conflicting read ended. So the end is tried too.
	position := histories.Open
	if n := gallop(len(later), func(n int) bool { return agreeBefore(later[n].Invoked + 1) }); n >= 0 {
		position = later[n].Invoked + 1
	}
	if !agreeBefore(position) {
		t.say(unknownOutcome)
		return
	}
	agreeing := []*access{latestBefore(ofA, position), latestBefore(ofB, position)}
	format := "They agreed again by %s: both %s."
	if t.Split != nil { // the last sentence was about the split
		format = "The two copies agreed again by %s: both %s."
	}
	t.sayBothHealed([]*access{a, b}, agreeing, format, t.had(agreeing[0]))
}

// sayFinalAgreement ends the story of a conflicting read, if its copy and all others returned one value in their final
// reads. Otherwise the outcome is unknown.
func (t *StoryBuilder) sayFinalAgreement(conflicting *access) {
	finals := conflicting.key.finalReads()
	own := slices.IndexFunc(finals, func(read *access) bool { return read.observer() == conflicting.observer() })
	differs := func(read *access) bool { return read.datum != finals[own].datum || read.version != finals[own].version }
	if t.Data == Logs || own < 0 || len(finals) < 2 || slices.ContainsFunc(finals, differs) {
		t.say(unknownOutcome)
		return
	}
	t.cite(divergence.HealedRead, finals[own], "healed")
	t.say("All copies agreed after the system had settled: each %s.", t.had(finals[own]))
	t.sayOtherKeys(t.recoveryOfOtherKeys(finals[own], conflicting))
}

// sayBothHealed ends the story of two copies, whose reads first conflicted and were then right. The first %s of the
// format is the time of the later right read.
func (t *StoryBuilder) sayBothHealed(conflicting, right []*access, format string, parts ...string) {
	for _, read := range right {
		t.cite(divergence.HealedRead, read, "healed")
	}
	last := slices.MaxFunc(right, byCompletion)
	t.say(format, append([]string{t.when(last)}, parts...)...)
	t.sayOtherKeys(t.recoveryOfOtherKeys(last, conflicting...))
}
