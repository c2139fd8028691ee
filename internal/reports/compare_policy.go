package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reports/internal/grid"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// CompareRuling is the result of comparing many runs with a policy.
type CompareRuling struct {
	// Policy is the name of the file; empty if only flags require something.
	Policy string `json:"policy"`
	// Answer is violated if a run violated a request, and undecided if a run is undecided
	// and none violated one.
	Answer  verdicts.Answer `json:"answer"`
	Answers []CompareAnswer `json:"answers"`
	Notes   []string        `json:"notes,omitempty"`
}

// CompareAnswer is the result of one request for all runs under one kind of trouble.
type CompareAnswer struct {
	Trouble string `json:"family"`
	System  string `json:"system"`
	// Path is the read path of the request; empty if there is only one.
	Path string `json:"path,omitempty"`
	// Asked and From are as in a policy.Finding.
	Asked string `json:"asked"`
	From  string `json:"from"`
	// The number of runs, and of those that violated the request, are undecided, and
	// violated it where that is allowed.
	Runs    int `json:"runs"`
	Broken  int `json:"violated"`
	Open    int `json:"undecided"`
	Allowed int `json:"allowed"`
	// Seed is the lowest seed that violated the request or, if none did, is undecided,
	// and Why the reason.
	Seed uint64 `json:"seed,omitempty"`
	Why  string `json:"why,omitempty"`
	// Excused says why violations are allowed.
	Excused string `json:"excused,omitempty"`
	// About is as in a policy.Finding.
	About verdicts.About `json:"about,omitempty"`
	// GuardOff is the guard that the trouble had switched off, if any.
	GuardOff string `json:"guard_off,omitempty"`
}

// Add adds the result of the run with a seed.
func (a *CompareAnswer) Add(seed uint64, f *policy.Finding) {
	before, now := a.Counts(), f.Counts()
	a.Runs++
	switch {
	case f.Excused != "":
		a.Allowed++
		a.Excused = f.Excused
	case now == verdicts.Violated:
		a.Broken++
	case now == verdicts.Undecided:
		a.Open++
	}
	if policy.Worse(now, before) || now != verdicts.Holds && now == before && seed < a.Seed {
		a.Seed, a.Why = seed, f.Why
	}
}

// Counts returns the answer of all runs, not counting violations that are allowed.
func (a *CompareAnswer) Counts() verdicts.Answer {
	switch {
	case a.Broken > 0:
		return verdicts.Violated
	case a.Open > 0:
		return verdicts.Undecided
	}
	return verdicts.Holds
}

// word returns the answer in one word.
func (a *CompareAnswer) word() string {
	if w := a.Counts(); w != verdicts.Holds || a.Allowed == 0 {
		return answerWord(w)
	}
	return "allowed"
}

// tally returns how many runs had which answer.
func (a *CompareAnswer) tally() string {
	counts := withoutEmpty(ifAny(a.Broken, "violated"), ifAny(a.Open, "undecided"), ifAny(a.Allowed, "allowed"))
	return fmt.Sprintf("%s of %d", cmp.Or(strings.Join(counts, ", "), "none violated"), a.Runs)
}

// worst describes the worst run, if any is bad.
func (a *CompareAnswer) worst() string {
	if a.Why == "" {
		return ""
	}
	return fmt.Sprintf("seed %d: %s", a.Seed, a.Why)
}

// table returns a table with a row for each request.
func (r *CompareRuling) table() *Table {
	t := NewTable("trouble", "system", "asked", "by", "", "runs")
	for i := range r.Answers {
		a := &r.Answers[i]
		t.Row(a.Trouble, a.column(), a.name(), from(a.From), a.word(), a.tally())
	}
	return t
}

// compareRequirements prints the table of a comparison's requirements, and why any did not hold.
func (p *printer) compareRequirements(c *Comparison) {
	r := c.Ruling
	t := r.table()
	t.Indent = "  "
	t.Color = wordColor
	p.table(t)
	var excuses []string
	for i := range r.Answers {
		a := &r.Answers[i]
		if worst := c.explainUnmet(a); worst != "" {
			p.wrap("  ", 4, fmt.Sprintf("%s under %s, %s: %s", a.column(), a.Trouble, a.name(), worst))
		}
		if a.Excused != "" {
			excuses = append(excuses, a.Excused)
		}
	}
	p.wrap("  ", 4, slices.Concat(unique(excuses), r.Notes)...)
}

// name returns the requirement with its path.
func (a *CompareAnswer) name() string {
	return (&verdicts.Requirement{Path: a.Path, Asked: a.Asked}).Name()
}

// column returns the system as the table of troubles names it.
func (a *CompareAnswer) column() string { return grid.Column(a.System, a.GuardOff != "") }
