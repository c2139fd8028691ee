package reports

import (
	"cmp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file reads from a ruling what the reports say about it. A report takes the answer, the class and
// the reason from Judged.Final, and what was required of each path from Judged.Paths.

// ByPromises returns a verdict as judged by its own promises.
func ByPromises(name string, v *verdicts.Verdict) *Judged {
	var none *policy.Policy
	return &Judged{Name: name, Verdict: v, Ruling: none.Judge(v, "", time.Time{})}
}

// Final returns the one answer. There has to be a verdict.
func (j *Judged) Final() verdicts.Final { return j.Ruling.Final(j.Verdict) }

// Incident returns the incident that the reports begin with. If their finding has none, it returns the worst, or nil.
func (j *Judged) Incident() *verdicts.Incident {
	return cmp.Or(j.findings().Incident, j.Ruling.Incident(j.Verdict))
}

// Episodes returns the episodes in the order in which reports show them. The first is the incident's.
func (j *Judged) Episodes() []verdicts.Episode {
	all := j.Verdict.RankedEpisodes(j.Ruling.IncidentRank)
	n := j.findings().Episode
	return slices.Concat(all[n:min(n+1, len(all))], all[:n], all[min(n+1, len(all)):])
}

// WithCopies returns the episode of each finding that has a table of copies, beginning with the main finding.
func (j *Judged) WithCopies() (shown []verdicts.Episode) {
	found := j.findings()
	for _, f := range slices.Insert(found.Others, 0, found.Finding) {
		if f.Incident != nil && f.Incident.Copies != nil {
			shown = append(shown, f.Incident.Episode)
		}
	}
	return shown
}

// PathAnswer is what was required of the reads over a path, and the answer to that.
type PathAnswer struct {
	PathVerdict
	Required verdicts.Level
	// Answer includes the limits on staleness. It is Holds if the policy excuses a violation.
	Answer verdicts.Answer
	// Class leaves out the anomalies that are allowed by name.
	Class verdicts.Class
}

// Paths returns the answer for each read path, and for the paths that were judged together, by name.
func (j *Judged) Paths() (all []PathAnswer) {
	for i := range j.Ruling.Findings {
		f := &j.Ruling.Findings[i]
		answer := f.Counts()
		// The checker's own answer to a promise also covers a limit on staleness that it was given.
		isHeldPromise := f.Answer == verdicts.Holds && f.Level != "" && f.Level == f.Reads.Promise
		if j.Ruling.Policy == "" && isHeldPromise && !j.Ruling.HasExcuses() {
			answer = cmp.Or(f.Reads.Kept, answer)
		}
		n := slices.IndexFunc(all, func(p PathAnswer) bool { return p.Name == f.Path })
		switch {
		case f.Level != "" && n < 0:
			all = append(all, PathAnswer{PathVerdict{f.Path, f.Reads}, f.Level, answer, j.Ruling.ClassOf(f)})
		case n < 0 || !policy.Worse(answer, all[n].Answer):
		case f.Level != "":
			all[n] = PathAnswer{PathVerdict{f.Path, f.Reads}, f.Level, answer, j.Ruling.ClassOf(f)}
		case f.About.IsStaleness():
			all[n].Answer = answer
			all[n].Verdict = f.Reads
		}
	}
	if len(all) == 0 {
		return []PathAnswer{promisedBy(PathVerdict{"", &j.Verdict.PathResult})}
	}
	slices.SortStableFunc(all, func(a, b PathAnswer) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

// promisedBy returns the answer to a path's own promise.
func promisedBy(p PathVerdict) PathAnswer {
	return PathAnswer{p, p.Verdict.Promise, p.Verdict.Kept, p.Verdict.Class}
}

// breaksLevel reports whether the required level is violated, even if that is excused.
func (p PathAnswer) breaksLevel() bool { return p.Verdict.Levels[p.Required] == verdicts.Violated }

// ClassWord returns the class of the path in words.
func (p PathAnswer) ClassWord() string { return classWord(p.Class, p.Answer, p.Verdict) }

// hasPaths reports whether the reads were judged by path.
func (j *Judged) hasPaths() bool { return j.Paths()[0].Name != "" }

// ClassWord returns the final class in words.
func (j *Judged) ClassWord() string {
	if e := j.Verdict.Election; e != nil {
		return electionClassWord(e, j.Final().Class)
	}
	return classWord(j.Final().Class, j.Ruling.WithoutAdded().Answer, &j.Ruling.DecidedOn(j.Verdict).PathResult)
}

// classWord returns a class in words. A history with an answer is not called undecided only because
// its class is open.
func classWord(class verdicts.Class, answer verdicts.Answer, v *verdicts.PathResult) string {
	switch {
	case class != verdicts.ClassUndecided || answer == verdicts.Undecided:
		return ClassWord(class)
	case v.Levels[verdicts.Linearizable] == verdicts.Violated:
		return notLinearizable
	}
	return notClassified
}

const (
	notLinearizable = "not linearizable"
	notClassified   = "not classified"
)

// PassesDivergent reports whether a history passes although nodes contradicted each other, because
// the required level or an allowance accepts that.
func (j *Judged) PassesDivergent() bool {
	return j.answer() == verdicts.Holds && j.Final().Class == verdicts.ClassDivergent
}

// Excused reports whether a history passes only because its anomalies are allowed.
func (j *Judged) Excused() bool { return j.answer() == verdicts.Holds && j.Ruling.HasExcuses() }

// NothingPromised reports whether no level is required of any read path.
func (j *Judged) NothingPromised() bool {
	return !slices.ContainsFunc(j.Paths(), func(p PathAnswer) bool { return p.Required != verdicts.None })
}

// decidedBy reports whether the answer follows from a finding about something.
func (j *Judged) decidedBy(about verdicts.About) bool {
	f := j.Ruling.Deciding(j.Verdict)
	return f != nil && f.About == about
}

// decidingAdded returns the finding that the answer follows from, if it adds to the promises, or else nil.
func (j *Judged) decidingAdded() *policy.Finding {
	if f := j.Ruling.Deciding(j.Verdict); f != nil && f.Added() {
		return f
	}
	return nil
}

// firstDoubt returns the doubt that is the reason for an undecided answer, or nil.
func (j *Judged) firstDoubt() *verdicts.Note {
	if j.answer() != verdicts.Undecided {
		return nil
	}
	reasons := j.Verdict.WhyUndecided()
	if f := j.Ruling.Deciding(j.Verdict); len(reasons) == 0 && f != nil && f.Reads != nil {
		reasons = f.Reads.WhyUndecided()
	}
	if len(reasons) == 0 {
		return nil
	}
	return &reasons[0]
}

// hasTogether reports whether the reads of all paths have an answer of their own.
func (j *Judged) hasTogether() bool {
	return slices.ContainsFunc(j.Paths(), func(p PathAnswer) bool { return p.Name == verdicts.Together })
}
