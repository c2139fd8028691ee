package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
)

// Most of the time would go to mutants that survive, since they meet every test. Three things
// keep that short.
//
// A test first runs without a mutant, and records which mutants would have differed from the original.
// Only these mutants are tried with that test. Tests run cheapest first, and with few random histories
// before many. And mutants that have passed other tests meet the next one together: if it fails, the
// group is halved until one mutant fails it alone.
//
// So a mutant is only ever caught alone. But in a group, one mutant can hide what another does.
// The survivors therefore meet their tests once more, alone.

// trialSettings says how mutants are tried.
type trialSettings struct {
	scales         []int // for each round, the percentage of its random histories that a test makes
	parallel       int
	maxTestCPUTime time.Duration // tests that take more CPU time are left out
	progress       io.Writer
}

// tryInGroups runs the tests on groups of mutants. It returns the tests of all rounds.
func (tr trialSettings) tryInGroups(ctx context.Context, tests []*test, mutants []*mutant) (all []*test, err error) {
	for _, percent := range tr.scales {
		if !slices.ContainsFunc(mutants, func(m *mutant) bool { return m.caughtBy == "" }) {
			break
		}
		fmt.Fprintf(tr.progress, "recording %d tests with %d%% of their histories\n", len(tests), percent)
		record := func(ctx context.Context, t *test) error {
			o, err := t.runBaseline(ctx, percent, tr.maxTestCPUTime)
			switch {
			case err != nil:
			case o.killed || o.cost > tr.maxTestCPUTime:
				t.random = false // more histories would take longer still
				fmt.Fprintf(tr.progress, "leaving out %v, which takes too long\n", t)
			case o.failed:
				fmt.Fprintf(tr.progress, "leaving out %v, which fails without a mutant\n", t)
			default:
				t.differs = o.differs
			}
			return err
		}
		if err := forEachParallel(ctx, tr.parallel, tests, record); err != nil {
			return nil, err
		}
		slices.SortStableFunc(tests, func(a, b *test) int { return cmp.Compare(a.cost, b.cost) })
		if err := tr.runTestsOnGroups(ctx, tests, mutants, inGroups); err != nil {
			return nil, err
		}
		all = append(all, tests...)
		var again []*test
		for _, t := range tests {
			if t.random {
				again = append(again, &test{binary: t.binary, folder: t.folder, name: t.name})
			}
		}
		tests = again
	}
	return all, nil
}

// runTestsOnGroups runs each test on the groups of the mutants that differ in it and are not yet caught.
func (tr trialSettings) runTestsOnGroups(ctx context.Context, tests []*test, mutants []*mutant, groups func([]*mutant) [][]*mutant) error {
	for n, t := range tests {
		met := slices.DeleteFunc(slices.Clone(mutants), func(m *mutant) bool { return m.caughtBy != "" || !t.differs[m.number] })
		if len(met) == 0 {
			continue
		}
		fmt.Fprintf(tr.progress, "test %d of %d, %v (%v): %d mutants\n", n+1, len(tests), t, t.cost.Round(time.Millisecond), len(met))
		if err := forEachParallel(ctx, tr.parallel, groups(met), t.tryGroup); err != nil {
			return err
		}
	}
	return nil
}

// singletonGroups puts each mutant into a group of its own.
func singletonGroups(mutants []*mutant) [][]*mutant { return slices.Collect(slices.Chunk(mutants, 1)) }

// inGroups makes groups that are likely to pass: the more tests its mutants have passed, the
// larger a group is.
func inGroups(mutants []*mutant) (groups [][]*mutant) {
	// Neighbours are the most likely to hide each other.
	random := rand.New(rand.NewPCG(1, uint64(len(mutants))))
	random.Shuffle(len(mutants), func(i, j int) { mutants[i], mutants[j] = mutants[j], mutants[i] })
	slices.SortStableFunc(mutants, func(a, b *mutant) int { return a.passed - b.passed })
	for len(mutants) > 0 {
		size := min(1+2*mutants[0].passed, len(mutants))
		groups, mutants = append(groups, mutants[:size]), mutants[size:]
	}
	return groups
}

// tryGroup runs a test on a group of mutants, and on parts of it until each has passed or is caught.
func (t *test) tryGroup(ctx context.Context, group []*mutant) error {
	if len(group) == 0 {
		return nil
	}
	// A group that is slow is only halved, so it needs less patience.
	limit := 1500*time.Millisecond + 8*t.cost
	if len(group) > 1 {
		limit = time.Second + 2*t.cost
	}
	o, err := t.run(ctx, group, limit)
	if err != nil {
		return err
	}
	// The others may have kept the test from reaching a mutant.
	var reached, hidden []*mutant
	for _, m := range group {
		if o.differs[m.number] || len(o.differs) == 0 {
			reached = append(reached, m)
		} else {
			hidden = append(hidden, m)
		}
	}
	switch {
	case !o.failed:
		for _, m := range reached {
			m.passed++
		}
	case len(o.differs) == 0 && !o.killed:
		return fmt.Errorf("%v failed before any mutant differed; it must give the same result every time", t)
	case len(reached) == 1 && (!o.killed || len(group) == 1): // any others changed nothing
		reached[0].caughtBy = t.String()
		if o.killed {
			reached[0].caughtBy += ", which hung"
		}
	default:
		for half := range slices.Chunk(reached, (len(reached)+1)/2) {
			if err := t.tryGroup(ctx, half); err != nil {
				return err
			}
		}
	}
	return t.tryGroup(ctx, hidden)
}

// forEachParallel calls f for all items, several at a time, until one call fails.
func forEachParallel[T any](ctx context.Context, parallel int, items []T, f func(context.Context, T) error) error {
	calls, ctx := errgroup.WithContext(ctx)
	calls.SetLimit(parallel)
	for _, item := range items {
		calls.Go(func() error { return f(ctx, item) })
	}
	return calls.Wait()
}
