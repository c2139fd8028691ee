package reports

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// lowerPromiseAdvice explains a failure that users do not expect. Flags such as --max-staleness add to the promises
// and do not replace them, so a history can keep the user's limit of 2 s and still fail for not being linearizable.
// It names a flag only if this very history would pass with it.
func (j *Judged) lowerPromiseAdvice() string {
	if j.Verdict.IsInDoubt() || !j.onlyLags() || j.breaksDefault() {
		return ""
	}
	var held, broken []string
	for _, f := range j.Ruling.Findings {
		isDefault := f.From == policy.Promise
		switch {
		case isDefault && f.Level != "" && f.Counts() == verdicts.Violated:
			broken = append(broken, string(f.Level))
		case f.Counts() != verdicts.Holds:
			return ""
		case !isDefault && f.Level == "":
			held = append(held, strconv.Quote(f.Asked))
		}
	}
	if len(held) == 0 || len(broken) == 0 {
		return ""
	}
	held = unique(held)
	requirements := "requirement"
	if len(held) > 1 {
		requirements = "requirements"
	}
	why := fmt.Sprintf("Your %s %s held, and only the default promise (%s) failed.", requirements, english.List(held), english.List(unique(broken)))
	where := ""
	if j.hasPaths() {
		where = " on every path"
	}
	return fmt.Sprintf("%s Add %s to allow stale reads%s.", why, j.requireSetting(verdicts.OrderedLag), where)
}

// breaksDefault reports whether a history shows or suggests a lost write or lag that does not end. A weaker level would
// not let it pass.
func (j *Judged) breaksDefault() bool {
	v := j.Verdict
	loss := v.JudgeLoss().Status
	return loss == verdicts.LossProven || loss == verdicts.LossSuspected || len(v.Facts.LastingLags) > 0
}

// onlyLags reports whether all reads keep ordered lag, on each path and together, and also by the system's own log.
func (j *Judged) onlyLags() bool {
	v := j.Verdict
	if j.Final().Class != verdicts.ClassOrderedLag || breaksStrongerLevel(v) {
		return false
	}
	paths := Paths(&v.HistoryResult)
	if v.WithLog != nil && v.WithLog.Judgement != nil {
		paths = append(paths, Paths(v.WithLog.Judgement)...)
	}
	return !slices.ContainsFunc(paths, func(p PathVerdict) bool { return p.Verdict.Levels[verdicts.OrderedLag] != verdicts.Holds })
}
