package policy

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A level says how old reads may be, and in which orders they may come. This file has what is required besides, without
// any flag: no acknowledged write is lost, lag ends, and the copies of Kafka's metadata agree. Only the level none and
// an allowance switch that off.
//
// A default differs from the condition of fail-on with the same name in what it needs for a pass. The condition demands
// evidence that nothing happened. A default is content if nothing is shown or suspected, since most healthy logs
// cannot rule out a loss. So a default that is met proves nothing, and gets no finding.

// Default is the source of a requirement that applies to every history, whatever its level.
const Default = "default"

// judgeDefaults adds a finding for each default that is not met. It must run after all other requirements, because it
// leaves out what would only repeat them.
func (j *judge) judgeDefaults(v *verdicts.Verdict) {
	if len(j.requiredLevels()) == 0 {
		return
	}
	for _, f := range slices.Concat(j.checkMetadata(v), j.checkLosses(v), j.checkLastingLags(v)) {
		answer := j.ruling.worstAnswer()
		changesAnswer := Worse(f.Counts(), answer)
		isAllowedInPass := f.Excused != "" && answer == verdicts.Holds
		if changesAnswer || isAllowedInPass {
			j.add(f)
		}
	}
}

// requiredLevels returns the levels that are required of any reads. It is empty if nothing is required.
func (j *judge) requiredLevels() (levels []verdicts.Level) {
	for i := range j.ruling.Findings {
		if level := j.ruling.Findings[i].Level; level != "" && level != verdicts.None {
			levels = xslices.AppendNew(levels, level)
		}
	}
	return levels
}

// addDefaultOrderedLag makes a set of reads keep ordered lag too, if a built-in system promises less for it. The user has
// not chosen that weaker level, and so has not accepted a divergence.
func (j *judge) addDefaultOrderedLag(set *readSet) {
	isBuiltIn := j.KnownPaths[j.System] != nil
	isNamedByUser := set.required.level != "" || j.RunNamesLevel
	required := &set.required
	isImplied := set.level().Implies(verdicts.OrderedLag) || required.extraLevel.level != ""
	if isBuiltIn && !isNamedByUser && !isImplied {
		required.extraLevel = requirement{level: verdicts.OrderedLag, source: Default}
	}
}

// newDefaultFinding returns the finding for a default that is not met.
func newDefaultFinding(about verdicts.About, basis Basis, answer verdicts.Answer, why string) Finding {
	return Finding{Asked: conditions[about].text, About: about, From: Default, Answer: answer, Why: why, Basis: basis}
}

// checkMetadata returns a finding if the copies of Kafka's metadata differ at the end of a run, or if a copy is missing.
func (j *judge) checkMetadata(v *verdicts.Verdict) []Finding {
	answer, why := checkMetadataAgrees(v)
	if v.Metadata == nil || answer == verdicts.Holds {
		return nil
	}
	f := newDefaultFinding(verdicts.AboutMetadata, WholeOf(v), answer, why)
	f.Excused = j.allowanceReasons([]verdicts.Kind{Divergence}, []string{f.Path})
	return []Finding{f}
}

// checkLosses returns a finding if an acknowledged write is lost, or is suspected to be.
func (j *judge) checkLosses(v *verdicts.Verdict) []Finding {
	decisions := xslices.ConvertAll(slices.DeleteFunc(j.requiredLevels(), j.allowsLoss), v.JudgeLossUnder)
	withStatus := func(status verdicts.LossStatus) verdicts.LossDecision {
		return xslices.Find(decisions, func(d verdicts.LossDecision) bool { return d.Status == status })
	}
	worst := cmp.Or(withStatus(verdicts.LossProven), withStatus(verdicts.LossSuspected))
	if worst.Status == "" {
		return nil
	}
	f := newDefaultFinding(verdicts.AboutLostWrites, WholeOf(v), verdicts.Undecided, worst.Reason)
	if worst.Status == verdicts.LossProven {
		f.Answer = verdicts.Violated
	}
	f.Excused = j.excuseForLoss(v)
	return []Finding{f}
}

// allowsLoss reports whether the user has accepted lost messages by requiring a level. What a built-in system promises by
// itself accepts nothing.
func (j *judge) allowsLoss(level verdicts.Level) bool {
	isChosenByUser := func(f Finding) bool { return f.Level == level && f.From != Promise }
	return level == verdicts.AtMostOnce && slices.ContainsFunc(j.ruling.Findings, isChosenByUser)
}

// excuseForLoss returns why the lost writes of v are allowed, or "". They are if the user allows LostWrites, or else
// each kind of anomaly that shows a loss, on the path that has it.
func (j *judge) excuseForLoss(v *verdicts.Verdict) (excuse string) {
	if excuse = j.allowanceReasons([]verdicts.Kind{LostWrites}, append(pathsIn(j.judged), "")); excuse != "" {
		return excuse
	}
	type source struct {
		counts map[verdicts.Kind]int
		paths  []string
	}
	var sources []source
	for _, set := range j.judged {
		sources = append(sources, source{set.seen.Reads.AnomalyCounts, set.allowancePaths})
	}
	if v.WithLog != nil {
		sources = append(sources, source{v.WithLog.AnomalyCounts, []string{""}})
	}
	for _, s := range sources {
		kinds := found(s.counts, ShowsLoss)
		if len(kinds) == 0 {
			continue
		}
		if excuse = j.allowanceReasons(kinds, s.paths); excuse == "" {
			return ""
		}
	}
	return excuse
}

// checkLastingLags returns a finding for each node that was still behind, or deposed, long after it should have caught up.
func (j *judge) checkLastingLags(v *verdicts.Verdict) (findings []Finding) {
	for _, lag := range j.lastingLagsThatCount(v) {
		f := newDefaultFinding(verdicts.AboutLastingLag, WholeOf(v), answerFor(lag), lag.Text)
		f.Excused = j.allowanceReasons([]verdicts.Kind{verdicts.KindStuck}, []string{lag.Path})
		isRepeated := func(other Finding) bool { return other.Answer == f.Answer && other.Excused == f.Excused }
		if !slices.ContainsFunc(findings, isRepeated) {
			findings = append(findings, f)
		}
	}
	return findings
}

// lastingLagsThatCount returns the lasting lags on the paths of which a level is required, unless that level explains
// them or a limit on staleness allows them.
func (j *judge) lastingLagsThatCount(v *verdicts.Verdict) (lags []verdicts.LastingLag) {
	for _, set := range j.judged {
		level := cmp.Or(set.required.extraLevel.level, set.level())
		if level == verdicts.None {
			continue
		}
		for _, lag := range v.LastingLagsUnder(level) {
			if set.covers(lag.Path) && !j.limitAllows(lag) {
				lags = append(lags, lag)
			}
		}
	}
	return lags
}

// limitAllows reports whether the user has set a limit on the staleness of a path, and a lag on it is within that limit.
func (j *judge) limitAllows(lag verdicts.LastingLag) bool {
	allows := func(req requirement) bool {
		return req.about == verdicts.AboutStaleness && !exceeds(&lag.LengthMS, req.limit)
	}
	return slices.ContainsFunc(j.judged, func(set *readSet) bool {
		return set.covers(lag.Path) && slices.ContainsFunc(set.required.limits, allows)
	})
}
