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
	for _, req := range p.historyRequirements(system) {
		if req.about == checker.AboutOutages {
			return OutageLimit{Limit: req.limit, Line: req.line}
		}
	}
	return OutageLimit{}
}

// OutageRequirement returns the requirement of --max-outage, as one that counts and is yet to be measured.
func OutageRequirement(limit time.Duration) checker.Requirement {
	req := requirement{about: checker.AboutOutages, limit: limit}
	return checker.Requirement{Asked: req.text(), About: req.about, Limit: limit, Answer: checker.Undecided}
}

// Measure checks a limit or a condition again, on any verdict. It returns "" for other kinds of
// requirements, and for a path that the verdict does not have. For the path together it takes the staleness
// that the single paths show.
func Measure(r checker.Requirement, v *checker.Verdict) checker.Answer {
	req := requirement{about: r.About, limit: r.Limit, source: r.From, byWork: r.ByWork}
	if r.About.IsStaleness() && r.Path != "" && r.Path != checker.Together && !slices.Equal(v.ReadPaths, []string{r.Path}) {
		v = v.Paths[r.Path]
	}
	if v == nil || req.text() == "" || (r.About.IsStaleness() && r.Limit == 0) {
		return ""
	}
	return req.check("", v).Answer
}

// check checks a limit or a condition on the verdict of a path.
func (req requirement) check(path string, v *checker.Verdict) Finding {
	f := Finding{Path: path, Asked: req.text(), About: req.about, Limit: req.limit, From: req.source, Answer: checker.Holds, Verdict: v}
	switch req.about {
	case checker.AboutStaleness:
		f.checkStaleness(func(s checker.Spread) float64 { return s.Max })
	case checker.AboutP99Staleness:
		f.checkStaleness(func(s checker.Spread) float64 { return s.P99 })
	case checker.AboutOutages:
		f.Outage = v.LimitOutages(req.limit)
		f.setAnswer(f.Outage.Kept, f.Outage.Reason)
	case checker.AboutOverlap, checker.AboutStaleLeader, checker.AboutDivergence, checker.AboutLostWrites, checker.AboutUntested, checker.AboutOneLeader,
		checker.AboutMetadata:
		f.checkCondition(req.byWork)
	case checker.AboutLevel, checker.AboutLog, checker.AboutRun, checker.AboutInvariant, checker.AboutReads, checker.AboutEntry:
		fallthrough // only a Go caller can put these into FailOn
	default:
		f.checkCondition(req.byWork)
	}
	return f
}

func (f *Finding) setAnswer(answer checker.Answer, why string) {
	f.Answer = answer
	f.Why = why
	f.Assumes = 0
}

// downgradeIfRunInDoubt takes back a finding that rests on not having seen something, if the history shows less than it
// seems to. A run that failed is not to blame for what it left untested, either.
func (f *Finding) downgradeIfRunInDoubt() {
	v := f.Verdict.CompletedByLog()
	if v.Levels[checker.None] == checker.Undecided && (f.Answer == checker.Holds || f.About == checker.AboutUntested) {
		f.setAnswer(checker.Undecided, "the run did not go as it should; see the warnings")
	}
}

// checkStaleness checks whether a quantile of staleness stayed within the limit. If some of it is
// unknown, a limit that the rest keeps is undecided, and so is one that is kept only in some orders of
// the writes.
func (f *Finding) checkStaleness(quantile func(checker.Spread) float64) {
	v := f.Verdict
	limit := float64(f.Limit) / 1e6
	lowerBound := quantile(v.StalenessMS)
	upperBound := lowerBound
	if v.StalenessMostMS != nil {
		upperBound = quantile(*v.StalenessMostMS)
	}
	f.Why = "it was " + ms(lowerBound)
	switch {
	case (lowerBound > limit) != (upperBound > limit):
		f.setAnswer(checker.Undecided, fmt.Sprintf("it was %s or %s, depending on the order of writes, which is open", ms(lowerBound), ms(upperBound)))
	case lowerBound > limit:
		f.Answer = checker.Violated
		f.Kinds = []checker.Kind{checker.KindTooStale}
	case !v.Measured:
		f.setAnswer(checker.Undecided, "staleness could not be measured on every key")
	case v.Untimed > 0:
		f.setAnswer(checker.Undecided, "the history has no times, so nothing shows how stale its reads were")
	case v.StaleReads == 0:
		f.Why = "no read was stale"
	}
}
