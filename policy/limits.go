package policy

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
)

// Limit is the longest time that something may last.
type Limit struct {
	Limit time.Duration
	// Line of the file.
	Line int
}

// OutageLimit is the longest time for which no write, or no read, may succeed.
type OutageLimit = Limit

// OutageLimitOf returns the limit for a system, or the zero OutageLimit. p may be nil.
func (p *Policy) OutageLimitOf(system string) OutageLimit {
	for _, a := range p.asksOfWhole(system) {
		if a.about == checker.AboutOutages {
			return OutageLimit{Limit: a.limit, Line: a.line}
		}
	}
	return OutageLimit{}
}

// OutageRequirement returns the requirement of --max-outage, as one that counts and is yet to be measured.
func OutageRequirement(limit time.Duration) checker.Requirement {
	a := ask{about: checker.AboutOutages, limit: limit}
	return checker.Requirement{Asked: a.text(), About: a.about, Limit: limit, Answer: checker.Undecided}
}

// Measure checks a limit or a condition again, on any verdict. It returns "" for other kinds of
// requirements, and for a path that the verdict does not have. For the path together it takes the staleness
// that the single paths show.
func Measure(r checker.Requirement, v *checker.Verdict) checker.Answer {
	a := ask{about: r.About, limit: r.Limit, from: r.From, byWork: r.ByWork}
	if r.About.IsStaleness() && r.Path != "" && r.Path != checker.Together && !slices.Equal(v.ReadPaths, []string{r.Path}) {
		v = v.Paths[r.Path]
	}
	if v == nil || a.text() == "" || (r.About.IsStaleness() && r.Limit == 0) {
		return ""
	}
	return a.measure("", v).Answer
}

// measure checks a limit or a condition on the verdict of a path.
func (a ask) measure(path string, v *checker.Verdict) Finding {
	f := Finding{Path: path, Asked: a.text(), About: a.about, Limit: a.limit, From: a.from, Answer: checker.Holds, Verdict: v}
	switch a.about {
	case checker.AboutStaleness:
		f.measureStaleness(func(s checker.Spread) float64 { return s.Max })
	case checker.AboutP99Staleness:
		f.measureStaleness(func(s checker.Spread) float64 { return s.P99 })
	case checker.AboutOutages:
		f.Outage = v.LimitOutages(a.limit)
		f.conclude(f.Outage.Kept, f.Outage.Reason)
	case checker.AboutOverlap, checker.AboutStaleLeader, checker.AboutDivergence, checker.AboutLostWrites, checker.AboutUntested, checker.AboutOneLeader,
		checker.AboutMetadata:
		f.measureCondition(a.byWork)
	case checker.AboutLevel, checker.AboutLog, checker.AboutRun, checker.AboutInvariant, checker.AboutReads, checker.AboutEntry:
		fallthrough // only a Go caller can put these into FailOn
	default:
		f.measureCondition(a.byWork)
	}
	return f
}

func (f *Finding) conclude(answer checker.Answer, why string) {
	f.Answer = answer
	f.Why = why
	f.Assumes = 0
}

// heedDoubts takes back a finding that rests on not having seen something, if the history shows less than it
// seems to. A run that failed is not to blame for what it left untested, either.
func (f *Finding) heedDoubts() {
	v := f.Verdict.CompletedByLog()
	if v.Levels[checker.None] == checker.Undecided && (f.Answer == checker.Holds || f.About == checker.AboutUntested) {
		f.conclude(checker.Undecided, "the run did not go as it should; see the warnings")
	}
}

// measureStaleness checks whether a quantile of staleness stayed within the limit. If some of it is
// unknown, a limit that the rest keeps is undecided, and so is one that is kept only in some orders of
// the writes.
func (f *Finding) measureStaleness(quantile func(checker.Spread) float64) {
	v := f.Verdict
	limit := float64(f.Limit) / 1e6
	least := quantile(v.StalenessMS)
	most := least
	if v.StalenessMostMS != nil {
		most = quantile(*v.StalenessMostMS)
	}
	f.Why = "it was " + ms(least)
	switch {
	case (least > limit) != (most > limit):
		f.conclude(checker.Undecided, fmt.Sprintf("it was %s or %s, depending on the order of writes, which is open", ms(least), ms(most)))
	case least > limit:
		f.Answer = checker.Violated
		f.Kinds = []checker.Kind{checker.KindTooStale}
	case !v.Measured:
		f.conclude(checker.Undecided, "staleness could not be measured on every key")
	case v.Untimed > 0:
		f.conclude(checker.Undecided, "the history has no times, so nothing shows how stale its reads were")
	case v.StaleReads == 0:
		f.Why = "no read was stale"
	}
}
