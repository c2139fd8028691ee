package verdicts

import (
	"cmp"
	"slices"
)

// A doubt is a reason why a history shows less than it seems to, such as a run that did not reach its end. It is
// recorded beside the facts and changes none of them: a path with nine stale reads still has ordered lag. Package policy
// withholds the pass.

// Doubt records a doubt, and adds it to the warnings.
func (v *HistoryResult) Doubt(code Code, text string) {
	doubt := Note{Code: code, Text: text}
	if !slices.Contains(v.Notes, doubt) {
		v.Warn(code, text)
	}
	if !slices.Contains(v.Doubts, doubt) {
		v.Doubts = append(slices.Clip(v.Doubts), doubt)
	}
}

// Doubt is like HistoryResult.Doubt. It also removes the final answer, since the policy must be applied again.
func (v *Verdict) Doubt(code Code, text string) {
	v.Final = nil
	v.HistoryResult.Doubt(code, text)
}

// IsInDoubt reports whether the history shows less than it seems to, so that it cannot pass.
func (v *HistoryResult) IsInDoubt() bool { return len(v.Doubts) > 0 }

// DoubtsViolations reports whether the test itself may have caused what went wrong, so that the history cannot fail
// either.
func (v *HistoryResult) DoubtsViolations() bool { return slices.ContainsFunc(v.Doubts, blamesTest) }

func blamesTest(doubt Note) bool {
	return doubt.Code == CodeDoubtfulAnswers || doubt.Code == CodeTmpfsEmptied
}

// DoubtsThatCount returns the doubts that explain an undecided answer. If the test itself may have caused what went
// wrong, that is also the likely cause of all other doubts, and they are left out.
func (v *HistoryResult) DoubtsThatCount() []Note {
	if i := slices.IndexFunc(v.Doubts, blamesTest); i >= 0 {
		return v.Doubts[i : i+1]
	}
	return v.Doubts
}

// WhyUndecided says why the checks left the promise undecided. It is empty if they decided it.
func (v *PathResult) WhyUndecided() []Note {
	if v.Kept != Undecided {
		return nil
	}
	return []Note{{Code: cmp.Or(v.UndecidedCode, CodeNotDecided), Text: v.Reason}}
}

// WhyUndecided says why Answer is undecided, with the most important reason first. It is empty if Answer is decided.
func (v *HistoryResult) WhyUndecided() []Note {
	switch {
	case v.Answer() != Undecided:
		return nil
	case v.IsInDoubt():
		return v.DoubtsThatCount()
	}
	isSilentPath := func(n Note) bool { return n.Code == CodePromiseUntested }
	if i := slices.IndexFunc(v.Notes, isSilentPath); i >= 0 {
		return v.Notes[i : i+1]
	}
	return v.PathResult.WhyUndecided()
}
