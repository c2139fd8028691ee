package main

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/policy"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/toys"
)

// compared compares every run of a comparison with a policy. Without one nothing is
// required: a comparison shows what systems do, and most of them promise less than
// the requirements that would apply.
type compared struct {
	policy *policy.Policy
	asked  map[request]*reports.CompareAnswer
	notes  map[string]bool
	// required is the policy as the runs keep it.
	required *runs.Required
}

// request is a policy's request for one read path under one kind of trouble.
type request struct{ trouble, system, path, asked, from string }

// newCompared reads the policy of the command.
func newCompared(c *cobra.Command) (*compared, error) {
	o, err := judgeOptions(c, checker.Options{})
	return &compared{o.Policy, map[request]*reports.CompareAnswer{}, map[string]bool{}, o.Required()}, err
}

// addRun judges one run of a real system.
func (c *compared) addRun(ctx context.Context, trouble, system string, seed uint64, r experiment.Result) {
	if c.policy != nil {
		c.add(trouble, system, seed, judge.Rule(ctx, judge.OfRun(r.Run), r.Verdict, judge.Options{Policy: c.policy, Now: now()}).Ruling)
	}
}

// addSimulated judges one simulation.
func (c *compared) addSimulated(ctx context.Context, trouble, system string, seed uint64, outcome *toys.Outcome) {
	if c.policy != nil {
		s := judge.Subject{Events: outcome.Events, Simulated: system}
		o := judge.Options{Check: checker.Options{Model: checker.Leadership}, Policy: c.policy, Now: now()}
		c.add(trouble, system, seed, judge.Rule(ctx, s, outcome.Verdict, o).Ruling)
	}
}

// add counts the ruling on one run. The order of runs does not matter.
func (c *compared) add(trouble, system string, seed uint64, ruling *policy.Ruling) {
	for _, note := range ruling.Notes {
		c.notes[note] = true
	}
	for i := range ruling.Findings {
		f := &ruling.Findings[i]
		if f.Level == checker.None && f.Answer != checker.Undecided {
			continue // nothing is required of it, except a run that is not in doubt
		}
		at := request{trouble, system, f.Path, f.Asked, f.From}
		a := c.asked[at]
		if a == nil {
			a = &reports.CompareAnswer{Trouble: trouble, System: system, Path: f.Path, Asked: f.Asked, From: f.From}
			c.asked[at] = a
		}
		a.Add(seed, f)
	}
}

// ruling returns the summary, in the order of the table's rows; nil if there is no
// policy.
func (c *compared) ruling(rows []reports.CompareRow) *reports.CompareRuling {
	if c.policy == nil {
		return nil
	}
	r := &reports.CompareRuling{Policy: c.policy.Name, Answer: checker.Holds, Notes: slices.Sorted(maps.Keys(c.notes))}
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
		return cmp.Or(cmp.Compare(row(&a), row(&b)), cmp.Compare(a.Path, b.Path), cmp.Compare(a.Asked, b.Asked), cmp.Compare(a.From, b.From))
	})
	return r
}
