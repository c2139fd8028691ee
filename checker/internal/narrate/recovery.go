package narrate

import (
	"sort"

	"github.com/stalemate-io/stalemate/checker/divergence"
)

// A story explains a divergence in a few sentences. This file writes the end of a story about one wrong
// copy, where a copy is one node as seen through one read path. After "read 1 at n2" was wrong, there
// are these endings:
//
//	n2 later returns the right value            "This had healed by ..."
//	n2 is wrong after the system has settled    "It was still wrong in the end ..."
//	n2 is wrong in its last, earlier read       "This had not healed by its last answer ..."
//	n2 is not read again                        "It is not known whether this healed."
//
// recovery_agreement.go writes the ending if two copies conflict, and neither is known to be the wrong one.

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

const unknownOutcomeText = "It is not known whether this healed."

// describeRecovery adds the sentences about a recovery, and sets the outcome of the story if it is known.
// It also cites the read that is the evidence, with a note for its cell in the story's table.
func (sb *StoryBuilder) describeRecovery(r recovery) {
	wasNotReadAgain := r.read == r.wrong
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
	case wasNotReadAgain && r.read.isFinal(): // the wrong read came after the system had settled
		sb.Story.Outcome = divergence.Lasted
		sb.addSentence("This never healed: the system had settled by then.")
	case r.read == nil, wasNotReadAgain:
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
