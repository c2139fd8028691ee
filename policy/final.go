package policy

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
)

// Final returns the one answer about the verdict that r is the ruling on. All reports show it, and the
// exit code follows from it.
func (r *Ruling) Final(v *checker.Verdict) checker.Final {
	basis := r.Basis(v)
	final := checker.Final{Answer: r.Answer, ExitCode: r.Answer.ExitCode(), Class: basis.Verdict, Reason: basis.Reason, Policy: r.Policy}
	if basis != v {
		final.Reason = byLogPrefix + basis.Reason
	}
	if f := r.Deciding(v); f != nil {
		final.Requirement = f.Name()
		final.Class = f.classOf(final.Class)
		final.Reason = r.reasonOf(f, v)
	}
	if v.Verdict == checker.ClassDivergent || v.LostText() != "" { // a loss is not lag
		final.Class = checker.ClassDivergent
	}
	return final
}

// byLogPrefix begins a reason that holds only if the system's own log is trusted.
const byLogPrefix = "with the system's own log: "

// Basis returns the verdict that the ruling rests on: v, or the one that the system's own log completed
// if that answered a requirement.
func (r *Ruling) Basis(v *checker.Verdict) *checker.Verdict {
	if v.WithLog != nil && v.WithLog.Judgement != nil && slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.byLog }) {
		return v.WithLog.Judgement
	}
	return v
}

// Deciding returns the finding that the answer about a verdict follows from, or nil for a pass. Of
// several broken levels it takes that of a divergent path, and then that of the incident's path. Otherwise it
// takes the first.
func (r *Ruling) Deciding(v *checker.Verdict) (deciding *Finding) {
	if r.Answer == checker.Holds {
		return nil
	}
	incident := v.IncidentBy(r.AnswerOn)
	weight := func(f *Finding) (weight int) {
		if f.Answer != checker.Violated || f.Level == "" {
			return 0
		}
		if cmp.Or(f.Verdict, v).Verdict == checker.ClassDivergent {
			weight += 2
		}
		if incident != nil && incident.Path == f.Path {
			weight++
		}
		return weight
	}
	for i := range r.Findings {
		if f := &r.Findings[i]; f.Counts() == r.Answer && (deciding == nil || weight(f) > weight(deciding)) {
			deciding = f
		}
	}
	return deciding
}

// classOf returns the class of a history, given the finding that decides its answer.
func (f *Finding) classOf(class checker.Class) checker.Class {
	switch {
	case f.About == AboutLog:
		return checker.ClassDivergent
	case f.About == AboutRun || f.About == AboutReads:
		return checker.ClassUndecided
	case f.Level != "" && (class == checker.ClassLinearizable || f.Verdict.Verdict == checker.ClassDivergent):
		return f.Verdict.Verdict // paths that were checked together may show more
	}
	return class
}

// reasonOf returns the reason for the answer, given the finding that decides it.
func (r *Ruling) reasonOf(f *Finding, v *checker.Verdict) string {
	reason := f.Why
	switch {
	case f.About == AboutLog && v.Kept == checker.Violated && v.Verdict == checker.ClassDivergent:
		return v.Reason
	case f.About == AboutLog:
		return cmp.Or(v.LostText(), logContradicts)
	case f.About == AboutStaleness && f.Answer == checker.Violated:
		reason = f.Verdict.Reason
	case f.About != AboutStaleness && f.Level == "":
		return reason
	case f.Answer == checker.Undecided && r.Policy == "" && v.Kept == checker.Undecided, reason == v.Reason:
		return v.Reason // it also says what the other paths proved
	}
	if slices.ContainsFunc(r.Findings, func(g Finding) bool { return g.Level != "" && g.Path != f.Path }) {
		reason = "path " + f.Path + ": " + reason
	}
	if lost := v.LostText(); lost != "" && f.Verdict.LostText() == "" {
		reason = lost + "; " + reason
	}
	return reason
}

// AnswerOn returns the worst answer to what is required of the reads over a path.
func (r *Ruling) AnswerOn(path string) checker.Answer {
	answer := checker.Holds
	for i := range r.Findings {
		f := &r.Findings[i]
		if f.Level == "" && f.About != AboutStaleness {
			continue
		}
		merges := f.Verdict != nil && path != checker.Together && f.Path != checker.Together && slices.Contains(f.Verdict.ReadPaths, path)
		covers := f.Path == "" || f.Path == path || merges
		if covers && Worse(f.Counts(), answer) {
			answer = f.Counts()
		}
	}
	return answer
}
