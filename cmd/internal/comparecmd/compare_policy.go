package comparecmd

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/policy"
	"github.com/stalemate-io/stalemate/reports"
)

// compared compares every run of a comparison with a policy and the conditions of flags. Without them not even the promises
// are required: a comparison shows what systems do.
type compared struct {
	options judge.Options
	asked   map[request]*reports.CompareAnswer
	notes   map[string]bool
}

// contender is a system under one kind of trouble.
type contender struct{ trouble, system, guardOff string }

func (t troubleRun) contender() contender {
	return contender{t.Trouble, t.system(), strings.Join(t.guardsOff, ",")}
}

// request is a requirement for one read path of a contender.
type request struct {
	contender
	path, asked, from string
}

// newCompared reads the policy of the command.
func newCompared(c *cobra.Command) (*compared, error) {
	o, err := cli.JudgeOptions(c, checker.Options{})
	return &compared{o, map[request]*reports.CompareAnswer{}, map[string]bool{}}, err
}

func (c *compared) requiresSomething() bool {
	return c.options.Policy != nil || len(c.options.FailOn) > 0 || c.options.MaxOverlap > 0
}

// addMoment requires that a real run has brought about its trouble.
func (c *compared) addMoment(t troubleRun, v *checker.Verdict) {
	f := policy.Finding{Asked: "the moment comes", About: checker.AboutRun, From: "--trouble", Answer: checker.Holds}
	if m := cmp.Or(testedTroubleOf(v), &checker.TestedTrouble{Text: "the run ended too soon"}); !m.MomentCame {
		f.Answer = checker.Undecided
		f.Why = m.Text
	}
	c.add(t.contender(), uint64(t.Seed), &policy.Ruling{Findings: []policy.Finding{f}})
}

// add counts the ruling on one run. The order of runs does not matter.
func (c *compared) add(who contender, seed uint64, ruling *policy.Ruling) {
	for _, note := range ruling.Notes {
		c.notes[note] = true
	}
	for i := range ruling.Findings {
		f := &ruling.Findings[i]
		if f.Level == checker.None && f.Answer != checker.Undecided {
			continue // nothing is required of it, except a run that is not in doubt
		}
		at := request{who, f.Path, f.Asked, f.From}
		a := c.asked[at]
		if a == nil {
			a = &reports.CompareAnswer{Trouble: who.trouble, System: who.system, GuardOff: who.guardOff, Path: f.Path, Asked: f.Asked, About: f.About, From: f.From}
			c.asked[at] = a
		}
		a.Add(seed, f)
	}
}

// ruling returns the summary, in the order of the table's rows; nil if nothing was required.
func (c *compared) ruling(rows []reports.CompareRow) *reports.CompareRuling {
	if !c.requiresSomething() && len(c.asked) == 0 {
		return nil
	}
	r := &reports.CompareRuling{Answer: checker.Holds, Notes: slices.Sorted(maps.Keys(c.notes))}
	if p := c.options.Policy; p != nil {
		r.Policy = p.Name
	}
	for _, a := range c.asked {
		r.Answers = append(r.Answers, *a)
		if n := a.Counts(); policy.Worse(n, r.Answer) {
			r.Answer = n
		}
	}
	row := func(a *reports.CompareAnswer) int {
		return slices.IndexFunc(rows, func(r reports.CompareRow) bool { return r.Trouble == a.Trouble && r.System == a.System })
	}
	slices.SortFunc(r.Answers, func(a, b reports.CompareAnswer) int {
		return cmp.Or(cmp.Compare(row(&a), row(&b)), cmp.Compare(a.GuardOff, b.GuardOff),
			cmp.Compare(a.Path, b.Path), cmp.Compare(a.Asked, b.Asked), cmp.Compare(a.From, b.From))
	})
	return r
}
