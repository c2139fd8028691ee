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
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// compared sums up how the runs of a comparison meet their requirements.
type compared struct {
	options judge.Options
	asked   map[request]*reports.CompareAnswer
	notes   map[string]bool
	// runs counts the runs of each contender that count for the result.
	runs map[contender]int
	// missed has a simulated run of each contender whose faults missed their aim.
	missed map[contender]missedRun
}

// missedRun is a run that is undecided only because its faults missed their aim.
type missedRun struct {
	seed   uint64
	ruling *policy.Ruling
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
	return &compared{
		options: o, asked: map[request]*reports.CompareAnswer{}, notes: map[string]bool{},
		runs: map[contender]int{}, missed: map[contender]missedRun{},
	}, err
}

// addSimulated is like add for one of many seeds. Some seeds never trigger a race, so such a run counts only if no
// other seed of its contender does.
func (c *compared) addSimulated(who contender, seed uint64, r judge.Result) {
	if !r.HasOnlyMissedItsAim() {
		c.add(who, seed, r.Ruling)
		return
	}
	if earlier, exists := c.missed[who]; !exists || seed < earlier.seed {
		c.missed[who] = missedRun{seed, r.Ruling}
	}
}

// add counts the ruling on one run. The order of runs does not matter.
func (c *compared) add(who contender, seed uint64, ruling *policy.Ruling) {
	c.runs[who]++
	for _, note := range ruling.Notes {
		c.notes[note] = true
	}
	for i := range ruling.Findings {
		f := &ruling.Findings[i]
		if f.Level == verdicts.None && f.Answer != verdicts.Undecided {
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

// ruling returns the summary, in the order of the table's rows.
func (c *compared) ruling(rows []reports.CompareRow) *reports.CompareRuling {
	for who, run := range c.missed {
		if c.runs[who] == 0 {
			c.add(who, run.seed, run.ruling)
		}
	}
	r := &reports.CompareRuling{Answer: verdicts.Holds, Notes: slices.Sorted(maps.Keys(c.notes))}
	if p := c.options.Policy; p != nil {
		r.Policy = p.Name
	}
	for at, a := range c.asked {
		a.Runs = c.runs[at.contender] // a default has a finding only in the runs that do not meet it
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
