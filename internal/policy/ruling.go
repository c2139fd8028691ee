package policy

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Ruling is the result of checking a verdict against a policy, or against its own
// promises.
type Ruling struct {
	// Policy is the name of the file; empty if the verdict's own promises were checked.
	Policy string `json:"policy,omitempty"`
	// Answer is violated if any finding is, otherwise undecided if any is, and holds if
	// every one holds or is excused.
	Answer   verdicts.Answer `json:"answer"`
	Findings []Finding       `json:"findings"`
	// Unapplied are the requirements that do not count for this history, such as those of other systems.
	Unapplied []verdicts.Requirement `json:"unapplied,omitempty"`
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
	About verdicts.About `json:"about,omitempty"`
	// Limit is set if it limits a time.
	Limit time.Duration `json:"limit_ns,omitempty"`
	// ByWork is as in Flags.
	ByWork bool `json:"by_work,omitempty"`
	// Level is set if the requirement is a level.
	Level verdicts.Level `json:"level,omitempty"`
	// From is the source of the requirement: the file and line, a flag, Promise or Default.
	From   string          `json:"from"`
	Answer verdicts.Answer `json:"answer"`
	// Why explains the answer in one sentence.
	Why string `json:"why"`
	// Assumes is what the answer takes for granted about leaders.
	Assumes verdicts.Assumptions `json:"assumes,omitempty"`
	// Kinds are the kinds of anomalies that caused a violation.
	Kinds []verdicts.Kind `json:"kinds,omitempty"`
	// AllowedKinds are the further causes of a violation, which are allowed but do not explain all of it.
	AllowedKinds []verdicts.Kind `json:"-"`
	// Excused explains why a violation counts as held; empty if it does not.
	Excused string `json:"excused,omitempty"`
	// Basis has the result that the finding is about. It is empty for a finding on Kafka's logs.
	Basis `json:"-"`
	// Outage is set if the requirement is a limit on outages.
	Outage *verdicts.OutageLimit `json:"-"`

	byLog bool // the answer is that of the history as completed by the log
}

// Promise is the source of a requirement that is neither in the policy nor from a flag.
const Promise = "promise"

// Name returns the requirement with its path: "sync: linearizable".
func (f *Finding) Name() string {
	return (&verdicts.Requirement{Path: f.Path, Asked: f.Asked}).Name()
}

// Added reports whether the requirement adds to the promises. One that is not met breaks none of them.
func (f *Finding) Added() bool {
	_, isCondition := conditions[f.About]
	return isCondition || f.Outage != nil || f.About == verdicts.AboutEntry || f.About == verdicts.AboutInvariant
}

// Counts is the answer with excuses taken into account.
func (f *Finding) Counts() verdicts.Answer {
	if f.Excused != "" {
		return verdicts.Holds
	}
	return f.Answer
}

// HasExcuses reports whether any requirement counts as met only because of an allowance.
func (r *Ruling) HasExcuses() bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Excused != "" })
}

// Excuses returns the excuse for an anomaly of one path, if it has a valid one.
func (r *Ruling) Excuses(path string, kind verdicts.Kind) string {
	for i := range r.Findings {
		f := &r.Findings[i]
		if f.Path == path && f.Excused != "" && slices.Contains(f.Kinds, kind) {
			return f.Excused
		}
	}
	return ""
}

// Breaks reports whether an anomaly of one path is part of a violation that counts.
func (r *Ruling) Breaks(path string, kind verdicts.Kind) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool {
		return f.Path == path && f.Counts() == verdicts.Violated && slices.Contains(f.Kinds, kind)
	})
}

// Judge checks a verdict on a system against a policy. For a read path that the policy
// does not name, the promise that it was checked against applies; if p is nil, this is
// true for the whole verdict. now decides which allowances have expired.
//
// What the verdict alone cannot answer is undecided; JudgeWith decides more.
func (p *Policy) Judge(v *verdicts.Verdict, system string, now time.Time) *Ruling {
	return p.JudgeWith(v, system, now, nil)
}

// JudgeWith is like Judge, but has the history checked again where the verdict does not
// answer what the policy asks.
func (p *Policy) JudgeWith(v *verdicts.Verdict, system string, now time.Time, recheck Recheck) *Ruling {
	return p.Rule(v, Request{System: system, Now: now, Recheck: recheck})
}

// Request is what a ruling needs besides the policy and the verdict. Every field may be empty.
type Request struct {
	// System, Now and Recheck are as in JudgeWith.
	System  string
	Now     time.Time
	Recheck Recheck
	// RecheckStaleness checks the history again, with these values for Paths, MaxStaleness and Allowed in its
	// checker.Options. It is asked if a verdict does not decide a limit, as with sets or deletes.
	RecheckStaleness func(paths []string, limit time.Duration, allowed []verdicts.Kind) (*verdicts.Verdict, error)
	Flags            Flags
	// KnownPaths has the read paths of well-known systems. It tells a misspelt name from one that this
	// history just does not have.
	KnownPaths map[string][]string
	// RunNamesLevel is set if the user named a level for the run, which replaced its system's promises.
	RunNamesLevel bool
	// OneOfMany is set if it is enough that any of several histories tests stale-leader reads, and the caller
	// sees to that.
	OneOfMany bool
}

// Rule is like JudgeWith, for all that can be required. Each requirement of the flags, the policy and the
// promises is in the ruling.
func (p *Policy) Rule(v *verdicts.Verdict, r Request) *Ruling {
	j := newJudge(p, r)
	if model, err := checker.ParseModel(v.Model); err == nil {
		j.hasLostRegisters = model.IsRegister() && hasCountedLosses(v)
	}
	if v.Tested != nil && v.Tested.BrokenInvariant != "" {
		j.add(Finding{Asked: "intact invariants", About: verdicts.AboutInvariant, From: Promise, Answer: verdicts.Violated, Why: v.Tested.BrokenInvariant, Basis: WholeOf(v)})
	}
	ofWhole := slices.Concat(r.Flags.requirements(v), p.historyRequirements(r.System))
	if v.Election != nil {
		j.checkElectionDefaults(v, ofWhole)
	} else {
		j.judgeAllPaths(v)
	}
	if r.Flags.ByWork && v.Election == nil {
		j.note("--by-work has no effect, since this is no election")
	}
	if v.WithLog != nil {
		j.log(v)
	}
	if v.Unfinished != nil {
		j.add(Finding{Asked: "a complete run", About: verdicts.AboutRun, From: Promise, Answer: verdicts.Undecided, Why: v.Unfinished.String(), Basis: WholeOf(v)})
	}
	for _, a := range ofWhole {
		switch {
		case v.Election != nil && a.isAboutData():
			j.addUnapplied(a, verdicts.StatusNotChecked, noReadsReason)
		case a.about == verdicts.AboutUntested && r.OneOfMany:
			j.addUnapplied(a, verdicts.StatusNotChecked, "it applies to all runs together")
		default:
			a.byWork = j.isByWork()
			j.add(a.check("", WholeOf(v)))
		}
	}
	j.accountForUnapplied(v)
	j.judgeDefaults(v)
	return j.ruling.Decide(v)
}

func newJudge(p *Policy, r Request) *judge {
	j := &judge{Request: r, policy: p, ruling: &Ruling{Findings: []Finding{}}, asSystem: map[string]*Ruling{}, setsByLevel: map[verdicts.Level][]*readSet{}}
	j.allowances = allowancesOf(p, r)
	if p != nil {
		j.ruling.Policy = p.Name
	}
	return j
}

func (j *judge) add(findings ...Finding) { j.ruling.Findings = append(j.ruling.Findings, findings...) }

// note adds a note, unless the ruling has it.
func (j *judge) note(text string) {
	j.ruling.Notes = xslices.AppendNew(j.ruling.Notes, text)
}

// OutageLimit returns the limit on outages with the worst answer, or nil.
func (r *Ruling) OutageLimit() (worst *verdicts.OutageLimit) {
	for _, f := range r.Findings {
		if f.Outage != nil && (worst == nil || Worse(f.Answer, worst.Kept)) {
			worst = f.Outage
		}
	}
	return worst
}

// WithoutAdded returns the ruling without the findings that add to the promises.
func (r *Ruling) WithoutAdded() *Ruling {
	isAdded := func(f Finding) bool { return f.Added() }
	if !slices.ContainsFunc(r.Findings, isAdded) {
		return r
	}
	rest := *r
	rest.Findings = slices.DeleteFunc(slices.Clone(r.Findings), isAdded)
	rest.Answer = rest.worstAnswer()
	return &rest
}

// rank orders answers from best to worst.
var rank = map[verdicts.Answer]int{verdicts.Holds: 0, verdicts.Undecided: 1, verdicts.Violated: 2}

// Worse reports whether one answer is worse than another: a violation is worst, since
// nothing can refute it, and undecided is worse than holds.
func Worse(a, b verdicts.Answer) bool { return rank[a] > rank[b] }

// paths returns the read paths of a verdict, or just the empty name if it has none.
func paths(v *verdicts.HistoryResult) []string {
	if len(v.Paths) == 0 {
		return []string{""}
	}
	return slices.Sorted(maps.Keys(v.Paths))
}

type judge struct {
	Request
	policy *Policy
	ruling *Ruling
	judged []*readSet
	// allowances come from the flags, the policy and the built-in system.
	allowances []Allowance
	// hasLostRegisters is set if the history is about registers, and proves that writes were lost.
	hasLostRegisters bool
	// asSystem has the rulings on a history without a system, as if it had one. See wouldBreak.
	asSystem map[string]*Ruling
	// setsByLevel caches the checks of recheckWithLevel.
	setsByLevel map[verdicts.Level][]*readSet
}

const logContradicts = "the system's own log contradicts what clients were told"

// log judges whether the system's own log contradicts what clients were told.
func (j *judge) log(v *verdicts.Verdict) {
	f := Finding{Asked: "a log that agrees with the clients", About: verdicts.AboutLog, From: Promise, Answer: verdicts.Holds, Basis: WholeOf(v), Why: "log and clients agree"}
	if kinds := found(v.WithLog.AnomalyCounts, verdicts.Kind.OfLog); len(kinds) > 0 || len(v.WithLog.Anomalies) > 0 {
		f.Answer, f.Kinds = verdicts.Violated, kinds
		f.Why = logContradicts + ": " + Names(kinds, ", ")
	} else if v.WithLog.Judgement == nil && v.WithLog.Kept == verdicts.Violated && v.Kept != verdicts.Violated { // a verdict without details
		f.setAnswer(verdicts.Violated, logContradicts)
	}
	j.applyAllowances(&f)
	j.add(f)
}

// Names joins the names of some kinds.
func Names(kinds []verdicts.Kind, separator string) string {
	names := xslices.ConvertAll(kinds, func(k verdicts.Kind) string { return string(k) })
	return strings.Join(names, separator)
}

func reads(n int) string {
	if n == 1 {
		return "1 read was"
	}
	return fmt.Sprintf("%d reads were", n)
}

// ms formats milliseconds.
func ms(x float64) string { return timetext.Exact(timetext.FromMS(x)) }
