package policy

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/suggest"
)

// Ruling is the result of checking a verdict against a policy, or against its own
// promises.
type Ruling struct {
	// Policy is the name of the file; empty if the verdict's own promises were checked.
	Policy string `json:"policy,omitempty"`
	// Answer is violated if any finding is, otherwise undecided if any is, and holds if
	// every one holds or is excused.
	Answer   checker.Answer `json:"answer"`
	Findings []Finding      `json:"findings"`
	// Notes report expired allowances and requirements for paths that the history does
	// not have.
	Notes []string `json:"notes,omitempty"`
}

// Finding is one requirement and the answer to it.
type Finding struct {
	// Path is the read path concerned; empty if the history has no paths.
	Path string `json:"path,omitempty"`
	// Asked is the requirement: a level, or a limit such as "staleness at most 500ms".
	Asked string `json:"asked"`
	// About says what kind of requirement it is.
	About About `json:"about,omitempty"`
	// Level is set if the requirement is a level.
	Level checker.Level `json:"level,omitempty"`
	// From is the source of the requirement: the file and line, or "promise".
	From   string         `json:"from"`
	Answer checker.Answer `json:"answer"`
	// Why explains the answer in one sentence.
	Why string `json:"why"`
	// Kinds are the kinds of anomalies that caused a violation.
	Kinds []checker.Kind `json:"kinds,omitempty"`
	// Excused explains why a violation counts as held; empty if it does not.
	Excused string `json:"excused,omitempty"`
	// Verdict is the verdict that the finding is about: that of the path, or of the
	// history as completed by the system's own log.
	Verdict *checker.Verdict `json:"-"`
	// Outage is set if the requirement is a limit on outages.
	Outage *checker.OutageLimit `json:"-"`

	byLog bool // the answer is that of the history as completed by the log
}

// About is what a requirement is about.
type About string

// The kinds of requirements.
const (
	AboutLevel     About = "level"
	AboutStaleness About = "staleness"
	AboutOutages   About = "outages"
	// AboutLog requires that the system's own log agrees with the clients.
	AboutLog About = "log"
	// AboutRun requires a complete run, and a history without doubts.
	AboutRun About = "run"
	// AboutReads requires that reads succeeded on a path.
	AboutReads About = "reads"
)

// Name returns the requirement with its path: "sync: linearizable".
func (f *Finding) Name() string {
	if f.Path == "" {
		return f.Asked
	}
	return f.Path + ": " + f.Asked
}

// Counts is the answer with excuses taken into account.
func (f *Finding) Counts() checker.Answer {
	if f.Excused != "" {
		return checker.Holds
	}
	return f.Answer
}

// Excuses returns the excuse for an anomaly of one path, if it has a valid one.
func (r *Ruling) Excuses(path string, kind checker.Kind) string {
	for i := range r.Findings {
		f := &r.Findings[i]
		if f.Path == path && f.Excused != "" && slices.Contains(f.Kinds, kind) {
			return f.Excused
		}
	}
	return ""
}

// Breaks reports whether an anomaly of one path is part of a violation that counts.
func (r *Ruling) Breaks(path string, kind checker.Kind) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool {
		return f.Path == path && f.Counts() == checker.Violated && slices.Contains(f.Kinds, kind)
	})
}

// Judge checks a verdict on a system against a policy. For a read path that the policy
// does not name, the promise that it was checked against applies; if p is nil, this is
// true for the whole verdict. now decides which allowances have expired.
//
// What the verdict alone cannot answer is undecided; JudgeWith decides more.
func (p *Policy) Judge(v *checker.Verdict, system string, now time.Time) *Ruling {
	return p.JudgeWith(v, system, now, nil)
}

// JudgeWith is like Judge, but has the history checked again where the verdict does not
// answer what the policy asks.
func (p *Policy) JudgeWith(v *checker.Verdict, system string, now time.Time, recheck Recheck) *Ruling {
	j := &judge{policy: p, recheck: recheck, system: system, now: now, ruling: &Ruling{Answer: checker.Holds, Findings: []Finding{}}}
	if p != nil {
		j.ruling.Policy = p.Name
	}
	j.parts(v)
	if v.WithLog != nil {
		j.log(v)
	}
	if v.Unfinished != nil {
		j.ruling.Findings = append(j.ruling.Findings, Finding{Asked: "a complete run", About: AboutRun, From: "promise", Answer: checker.Undecided, Why: v.Unfinished.String(), Verdict: v})
	}
	j.silentPaths(v)
	j.outages(v)
	if p == nil {
		j.ruling.Answer = v.Answer()
		return j.ruling
	}
	j.ruling.settle()
	j.missing(v)
	return j.ruling
}

// settle derives the answer from the findings: the worst that counts.
func (r *Ruling) settle() {
	for i := range r.Findings {
		if f := r.Findings[i].Counts(); Worse(f, r.Answer) {
			r.Answer = f
		}
	}
}

// missing reports requirements for read paths that the history does not have, and for a system
// whose name is nearly that of the history's.
func (j *judge) missing(v *checker.Verdict) {
	have := slices.Concat(paths(v), pathsIn(j.judged), v.SilentPaths, []string{Every, checker.Together})
	for _, system := range slices.Compact([]string{j.system, Every}) {
		for _, path := range slices.Sorted(maps.Keys(j.policy.Require[system])) {
			if !slices.Contains(have, path) {
				j.ruling.Notes = append(j.ruling.Notes, fmt.Sprintf("%s:%d: there were no reads on the path %s, so its requirement was not checked%s",
					j.policy.Name, j.policy.Require[system][path].Line, path, perhaps(path, have)))
			}
		}
	}
	if j.policy.Require[j.system] != nil {
		return
	}
	for _, system := range slices.Sorted(maps.Keys(j.policy.Require)) {
		if question := perhaps(system, []string{j.system}); question != "" {
			j.ruling.Notes = append(j.ruling.Notes, fmt.Sprintf("%s: the requirements of the system %s were not checked%s", j.policy.Name, system, question))
		}
	}
}

// perhaps returns the end of a note about a name that may be a slip, or "".
func perhaps(name string, known []string) string {
	if meant := suggest.Closest(name, known); meant != "" {
		return "; " + suggest.Question(meant)
	}
	return ""
}

// rank orders answers from best to worst.
var rank = map[checker.Answer]int{checker.Holds: 0, checker.Undecided: 1, checker.Violated: 2}

// Worse reports whether one answer is worse than another: a violation is worst, since
// nothing can refute it, and undecided is worse than holds.
func Worse(a, b checker.Answer) bool { return rank[a] > rank[b] }

// paths returns the read paths of a verdict, or just the empty name if it has none.
func paths(v *checker.Verdict) []string {
	if len(v.Paths) == 0 {
		return []string{""}
	}
	return slices.Sorted(maps.Keys(v.Paths))
}

// of returns the verdict of a path.
func of(v *checker.Verdict, path string) *checker.Verdict {
	if path == "" && len(v.Paths) == 0 {
		return v
	}
	return v.Paths[path]
}

type judge struct {
	policy  *Policy
	system  string
	now     time.Time
	ruling  *Ruling
	recheck Recheck
	judged  []*part
}

// part judges the reads of a part: as the clients saw them and, if the system's own log has
// more information, as completed by the log. Neither may hide what the other shows; what is
// undecided without the log may be decided with it.
func (j *judge) part(p *part) {
	findings := j.asked(p, p.seen)
	if p.logged != nil {
		findings = completed(findings, j.asked(p, p.logged))
	}
	p.answer, p.excused = findings[0].Counts(), findings[0].Excused != ""
	j.judged = append(j.judged, p)
	j.ruling.Findings = append(j.ruling.Findings, findings...)
}

// completed returns the findings with what the log decides.
func completed(seen, logged []Finding) []Finding {
	same := func(all []Finding, f Finding) int {
		return slices.IndexFunc(all, func(g Finding) bool { return g.Asked == f.Asked })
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

// asked returns the findings on one path's verdict. A limit that is not in the policy has
// one only if it was not kept.
func (j *judge) asked(p *part, v *checker.Verdict) []Finding {
	path, from := p.name, "promise"
	if j.policy != nil {
		from = fmt.Sprintf("%s:%d", j.policy.Name, p.required.Line)
	}
	out := []Finding{onLevel(path, cmp.Or(p.required.Level, v.Promise), from, v)}
	if p.required.Level == checker.Eventual && v.Levels[checker.Eventual] == "" { // it is checked only on request
		if found, err := j.again(p.paths, checker.Eventual, nil); err != nil {
			out[0].Why = err.Error()
		} else {
			out[0] = onLevel(path, checker.Eventual, from, found.seen)
		}
	}
	if p.required.Level == "" || p.required.Line == 0 {
		out[0].From = "promise"
	}
	out = append(out, bounds(path, from, p.required, v)...)
	// A limit from the command line or the run is not in the verdict, only the fact that
	// it was broken.
	if n := v.AnomalyCounts[checker.KindTooStale]; n > 0 {
		out = append(out, Finding{
			Path: path, Asked: "the bound on staleness", About: AboutStaleness, From: "promise", Answer: checker.Violated, Verdict: v,
			Why: fmt.Sprintf("%s staler than allowed, by as much as %s", reads(n), ms(v.StalenessMS.Max)), Kinds: []checker.Kind{checker.KindTooStale},
		})
	} else if v.BoundUndecided || v.Kept == checker.Undecided && v.Levels[v.Promise] == checker.Holds {
		out = append(out, Finding{
			Path: path, Asked: "the bound on staleness", About: AboutStaleness, From: "promise", Answer: checker.Undecided, Verdict: v,
			Why: "staleness could not be measured of every read",
		})
	}
	j.excuseLevel(&out[0], p)
	for i := range out[1:] {
		j.excuse(&out[1+i], p.allowedAs...)
	}
	return out
}

// onLevel checks whether a level held.
func onLevel(path string, level checker.Level, from string, v *checker.Verdict) Finding {
	f := Finding{Path: path, Asked: string(level), About: AboutLevel, Level: level, From: from, Answer: v.Levels[level], Verdict: v, Why: strings.TrimSuffix(v.Reason, ".")}
	switch f.Answer {
	case checker.Violated:
		f.Kinds = Breaking(level, v)
	case checker.Holds:
	default:
		f.Answer = checker.Undecided // also if an older verdict has no answer
	}
	return f
}

// bounds checks whether staleness stayed within its limits. If some of it is unknown, a
// limit that the rest keeps is undecided, and so is one that is kept only in some orders
// of the writes.
func bounds(path, from string, r Requirement, v *checker.Verdict) []Finding {
	var out []Finding
	for _, b := range []struct {
		what  string
		limit time.Duration
		found func(checker.Spread) float64
	}{
		{"staleness at most ", r.MaxStaleness, func(s checker.Spread) float64 { return s.Max }},
		{"p99 staleness at most ", r.P99Staleness, func(s checker.Spread) float64 { return s.P99 }},
	} {
		if b.limit == 0 {
			continue
		}
		least, limit := b.found(v.StalenessMS), float64(b.limit)/1e6
		most := least
		if v.StalenessMostMS != nil {
			most = b.found(*v.StalenessMostMS)
		}
		f := Finding{Path: path, Asked: b.what + b.limit.String(), About: AboutStaleness, From: from, Answer: checker.Holds, Verdict: v, Why: "it was " + ms(least)}
		switch {
		case (least > limit) != (most > limit):
			f.Answer, f.Why = checker.Undecided, fmt.Sprintf("it was %s or %s, depending on the order of writes, which is open", ms(least), ms(most))
		case least > limit:
			f.Answer, f.Kinds = checker.Violated, []checker.Kind{checker.KindTooStale}
		case !v.Measured:
			f.Answer, f.Why = checker.Undecided, "staleness could not be measured on every key"
		case v.Untimed > 0:
			f.Answer, f.Why = checker.Undecided, "the history has no times, so nothing shows how stale its reads were"
		case v.StaleReads == 0:
			f.Why = "no read was stale"
		}
		out = append(out, f)
	}
	return out
}

const logContradicts = "the system's own log contradicts what clients were told"

// log judges whether the system's own log contradicts what clients were told.
func (j *judge) log(v *checker.Verdict) {
	f := Finding{Asked: "a log that agrees with the clients", About: AboutLog, From: "promise", Answer: checker.Holds, Verdict: v, Why: "log and clients agree"}
	if kinds := found(v.WithLog.AnomalyCounts, checker.Kind.OfLog); len(kinds) > 0 || len(v.WithLog.Anomalies) > 0 {
		f.Answer, f.Kinds = checker.Violated, kinds
		f.Why = logContradicts + ": " + Names(kinds, ", ")
	}
	j.excuse(&f)
	j.ruling.Findings = append(j.ruling.Findings, f)
}

// Names joins the names of some kinds.
func Names(kinds []checker.Kind, separator string) string {
	names := make([]string, len(kinds))
	for i, k := range kinds {
		names[i] = string(k)
	}
	return strings.Join(names, separator)
}

func reads(n int) string {
	if n == 1 {
		return "1 read was"
	}
	return fmt.Sprintf("%d reads were", n)
}

// ms formats milliseconds.
func ms(x float64) string { return fmt.Sprintf("%g ms", x) }
