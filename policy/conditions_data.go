package policy

import (
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
)

// pathVerdicts returns the verdicts of the paths, or the whole verdict if it has none.
func pathVerdicts(v *checker.Verdict) []*checker.Verdict {
	if len(v.Paths) == 0 {
		return []*checker.Verdict{v}
	}
	return slices.Collect(maps.Values(v.Paths))
}

func noDivergence(v *checker.Verdict) (checker.Answer, string) {
	for _, of := range []*checker.Verdict{v, v.CompletedByLog()} {
		for _, name := range paths(of) {
			if path := of.Paths[name]; path != nil && path.Verdict == checker.ClassDivergent {
				return checker.Violated, "path " + name + ": " + path.Reason
			}
		}
		if of.Verdict == checker.ClassDivergent || of.LostText() != "" {
			return checker.Violated, of.Reason
		}
	}
	kept, why := noLostWrites(v)
	switch logged := v.CompletedByLog(); {
	case v.WithLog != nil && len(v.WithLog.AnomalyCounts) > 0:
		return checker.Violated, logContradicts
	case kept == checker.Violated, kept == checker.Undecided && appearsToLose(v):
		return kept, why
	case logged.Verdict == checker.ClassUndecided && logged.Levels[checker.OrderedLag] != checker.Holds:
		return checker.Undecided, "the history does not show whether one order explains it"
	}
	return checker.Holds, "one order explains all reads"
}

func appearsToLose(v *checker.Verdict) bool {
	return slices.ContainsFunc(append(pathVerdicts(v), v), func(p *checker.Verdict) bool { return p.Warns(checker.CodeMaybeLost) })
}

func noLostWrites(v *checker.Verdict) (checker.Answer, string) {
	logged := v.CompletedByLog()
	isLinearizable := func(p *checker.Verdict) bool { return p.Levels[checker.Linearizable] == checker.Holds }
	switch lost := max(v.ProvenLosses(), logged.ProvenLosses()); {
	case v.LostText() != "":
		return checker.Violated, v.LostText()
	case lost == 1:
		return checker.Violated, "an acknowledged write is lost"
	case lost > 1:
		return checker.Violated, fmt.Sprintf("at least %d acknowledged writes are lost", lost)
	case v.Lost != nil && v.WithLog == nil: // only the event "store-has" gives such a count
		return checker.Holds, "the system's store has the writes, whatever its caches show"
	case v.Lost != nil:
		return checker.Holds, "the system's own log has every acknowledged write"
	case appearsToLose(v):
		return checker.Undecided, "acknowledged writes appear to be lost, which the history does not prove"
	case logged.Levels[checker.AtLeastOnce] == checker.Holds:
		return checker.Holds, "every acknowledged message was delivered"
	case logged.Levels[checker.AtLeastOnce] != "":
		return checker.Undecided, "not every acknowledged message is shown to have been delivered"
	case logged.Levels[checker.OrderedLag] == checker.Holds, logged.Verdict == checker.ClassOrderedLag,
		slices.ContainsFunc(pathVerdicts(logged), isLinearizable) && !v.LossOpen:
		return checker.Holds, "no read shows a loss"
	case logged.Levels[checker.OrderedLag] != checker.Violated:
		return checker.Undecided, "the history does not show whether any write is lost"
	}
	return checker.Undecided, "the history breaks the order of writes, and does not show whether any is lost"
}
