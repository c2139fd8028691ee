package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
)

// This file makes the findings on the reads of one path, or of several as one history.

// part judges the reads of a part: as the clients saw them and, if the system's own log has
// more information, as completed by the log. Neither may hide what the other shows; what is
// undecided without the log may be decided with it.
func (j *judge) part(p *part) {
	findings := j.findingsOn(p, j.asked)
	p.answer = findings[0].Counts()
	p.excused = findings[0].Excused != ""
	j.judged = append(j.judged, p)
	j.add(findings...)
}

// findingsOn returns the findings of a part, with what the log decides.
func (j *judge) findingsOn(p *part, check func(*part, *checker.Verdict) []Finding) []Finding {
	findings := check(p, p.seen)
	if p.logged != nil {
		findings = completed(findings, check(p, p.logged))
	}
	return findings
}

// completed returns the findings with what the log decides.
func completed(seen, logged []Finding) []Finding {
	same := func(all []Finding, f Finding) int {
		return slices.IndexFunc(all, func(g Finding) bool { return g.Asked == f.Asked && g.From == f.From })
	}
	// A limit without a finding was kept.
	seen = slices.DeleteFunc(seen, func(f Finding) bool { return f.Level == "" && f.Answer == checker.Undecided && same(logged, f) < 0 })
	for _, f := range logged {
		f.Why = byLogPrefix + f.Why
		f.byLog = true
		switch n := same(seen, f); {
		case n < 0 && f.Answer == checker.Violated:
			seen = append(seen, f)
		case n < 0:
		case f.Counts() == checker.Violated && seen[n].Counts() != checker.Violated, f.Counts() == checker.Holds && seen[n].Answer == checker.Undecided,
			len(f.Kinds) > 0 && seen[n].Counts() == checker.Holds && (seen[n].Excused == "" || f.Excused == ""):
			seen[n] = f
		}
	}
	return seen
}

// asked returns the findings on one path's verdict, that of its level first.
func (j *judge) asked(p *part, v *checker.Verdict) []Finding {
	out := []Finding{j.onLevelOf(p, v, p.required.level, cmp.Or(p.required.from, j.promiseSource()))}
	if a := p.required.besides; a.level != "" {
		out = append(out, j.onLevelOf(p, v, a.level, a.from))
	}
	return slices.Concat(out, j.limits(p, v), j.checkedBound(p, v))
}

// onLevelOf checks a level on one path's verdict, or its promise if the level is empty.
func (j *judge) onLevelOf(p *part, v *checker.Verdict, level checker.Level, from string) Finding {
	f := onLevel(p.name, cmp.Or(level, v.Promise), from, v)
	if level.IsOnRequest() && v.Levels[level] == "" {
		if found, err := j.again(p.paths, level, nil); err != nil {
			f.Why = err.Error()
		} else {
			f = onLevel(p.name, level, from, found.seen)
		}
	}
	j.excuseLevel(&f, p)
	return f
}

// limits returns the findings on the policy's limits for one path's verdict.
func (j *judge) limits(p *part, v *checker.Verdict) (out []Finding) {
	for _, a := range p.required.limits {
		f := a.measure(p.name, v)
		if f.Answer == checker.Undecided && j.KeepsStaleness != nil && j.KeepsStaleness(p.paths, a.limit) {
			f.conclude(checker.Holds, "it was at least "+ms(v.StalenessMS.Max)+", and within the limit")
		}
		j.excuse(&f, p.allowedAs...)
		out = append(out, f)
	}
	return out
}

// checkedBound returns the finding on the limit with which one path was checked. The verdict does not have that
// limit, only what became of it. So a limit that was kept has a finding only if the flags name it.
func (j *judge) checkedBound(p *part, v *checker.Verdict) []Finding {
	f := Finding{Path: p.name, Asked: "the bound on staleness", About: checker.AboutStaleness, From: Promise, Verdict: v}
	if a := (ask{about: checker.AboutStaleness, limit: j.Flags.MaxStaleness}); a.limit > 0 {
		f.Asked = a.text()
		f.Limit = a.limit
		f.From = "--max-staleness"
	}
	switch n := v.AnomalyCounts[checker.KindTooStale]; {
	case n > 0:
		f.conclude(checker.Violated, fmt.Sprintf("%s staler than allowed, by as much as %s", reads(n), ms(v.StalenessMS.Max)))
		f.Kinds = []checker.Kind{checker.KindTooStale}
	case v.BoundUndecided || (v.Kept == checker.Undecided && v.Levels[v.Promise] == checker.Holds):
		f.conclude(checker.Undecided, "staleness could not be measured of every read")
	case f.Limit > 0 && len(p.paths) < 2:
		f.conclude(checker.Holds, "it was "+ms(v.StalenessMS.Max))
	default:
		return nil
	}
	j.excuse(&f, p.allowedAs...)
	return []Finding{f}
}

// onLevel checks whether a level held.
func onLevel(path string, level checker.Level, from string, v *checker.Verdict) Finding {
	f := Finding{Path: path, Asked: string(level), About: checker.AboutLevel, Level: level, From: from, Answer: v.Levels[level], Verdict: v, Why: strings.TrimSuffix(v.Reason, ".")}
	switch f.Answer {
	case checker.Violated:
		f.Kinds = Breaking(level, v)
	case checker.Holds, checker.Undecided:
	default:
		f.Answer = checker.Undecided // an older verdict may have no answer
	}
	return f
}
