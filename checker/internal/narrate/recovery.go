package narrate

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/divergence"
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

func (t *Tale) sayRecovery(r recovery) {
	switch {
	case r.isHealed:
		t.Story.Outcome = divergence.Healed
		t.cite(divergence.HealedRead, r.read, "healed")
		t.say("This had healed by %s, when %s %s.", t.when(r.read), t.who(r.read), t.had(r.read))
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
func (t *Tale) sayAgreement(a, b *access) {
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
	later := k.reads[k.invokedBefore(k.reads, max(a.Completed, b.Completed)):]
	latest := func(reads []place, n int) *access {
		conflicting := k.read(reads[0])
		if read := k.read(reads[k.invokedBefore(reads, k.read(later[n]).Invoked+1)-1]); conflicting.Precedes(read.Operation) {
			return read
		}
		return conflicting // a read that overlaps it may show an earlier state
	}
	n := gallop(len(later), func(n int) bool { return latest(ofA, n).value() == latest(ofB, n).value() })
	if n < 0 {
		t.say(unknownOutcome)
		return
	}
	agreeing := []*access{latest(ofA, n), latest(ofB, n)}
	t.sayBothHealed(agreeing, "They agreed again by %s: both %s.", t.had(agreeing[0]))
}

// sayBothHealed ends the story of two copies. The first %s of the format is the time of the later read.
func (t *Tale) sayBothHealed(reads []*access, format string, parts ...string) {
	t.Story.Outcome = divergence.Healed
	for _, read := range reads {
		t.cite(divergence.HealedRead, read, "healed")
	}
	t.say(format, append([]string{t.when(slices.MaxFunc(reads, byCompletion))}, parts...)...)
}
