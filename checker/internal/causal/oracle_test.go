package causal_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A levelComparison compares the checker's answer for each promise with the result of trying every order.
type levelComparison struct {
	*testing.T
	counts map[string]int
}

// compare checks one history against each promise in want. Together, the answers must respect all implications.
func (c levelComparison) compare(seed int, h *histories.History, m checker.Model, want map[checker.Level]bool, mayBeUndecided bool) {
	c.Helper()
	fail := func(format string, args ...any) {
		c.Helper()
		c.Errorf("seed %d, revisions %v: %s\n%s", seed, h.Revisions, fmt.Sprintf(format, args...), modeltest.Show(h))
		if c.counts["failures"]++; c.counts["failures"] > 3 {
			c.FailNow()
		}
	}
	answers := map[checker.Level]checker.Answer{}
	for _, promise := range slices.Sorted(maps.Keys(want)) {
		v, err := checker.Check(context.Background(), h, checker.Options{Model: m, Promise: promise})
		if errors.Is(err, checker.ErrNothingChecked) {
			return
		} else if err != nil {
			c.Fatal(err)
		}
		c.counts[fmt.Sprint(promise, " ", v.Kept)]++
		isWrong := v.Kept != checker.Undecided && want[promise] != (v.Kept == checker.Holds)
		if isWrong || (v.Kept == checker.Undecided && !mayBeUndecided && !(want[promise] && v.WhyUndecided()[0].Code == verdicts.CodeNoClients)) || v.Warns(verdicts.CodeInternalError) || strings.Contains(v.Reason, "internal error") {
			fail("%s is %s (%s), and trying every order says %v", promise, v.Kept, v.Reason, want[promise])
			return
		}
		for l, answer := range v.Levels {
			if before := answers[l]; answer != checker.Undecided && before != "" && before != answer {
				fail("%s is %s with the promise %s, and otherwise %s", l, answer, promise, before)
			} else if answer != checker.Undecided {
				answers[l] = answer
			}
		}
	}
	for l, answer := range answers {
		for weaker, other := range answers {
			if answer == checker.Holds && other == checker.Violated && l.Implies(weaker) {
				fail("%s holds, and %s does not", l, weaker)
			}
		}
	}
}

func (c levelComparison) requireCases(inFull int, cases ...string) {
	c.Helper()
	c.Log(c.counts)
	for _, name := range cases {
		if c.counts[name] < scale.Floor(c, inFull) {
			c.Errorf("only %d histories are %s", c.counts[name], name)
		}
	}
}

func TestCausalLevelsOfRegistersAgreeWithTheDefinitions(t *testing.T) {
	t.Parallel()
	c := levelComparison{t, map[string]int{}}
	for seed := range scale.Count(t, 20_000) {
		r := rand.New(rand.NewPCG(uint64(seed), 77))
		m := reference.LaggingMixture(r)
		events, _ := m.Events(r)
		h, err := reference.Build(events)
		if err != nil {
			t.Fatal(err)
		}
		h.Revisions = m.Revisions
		want := map[checker.Level]bool{
			checker.Causal:           reference.IsCausal(h, false),
			checker.CausalConvergent: reference.IsCausal(h, true),
			checker.Sequential:       reference.Holds(h, reference.Question{Sequential: true, Path: -1}),
		}
		c.counts[fmt.Sprint("causal, convergent, sequential: ", want[checker.Causal], want[checker.CausalConvergent], want[checker.Sequential])]++
		c.compare(seed, h, checker.CASRegister, want, m.Values > 0 && m.WriteVersions+m.ReadVersions > 0)
	}
	c.requireCases(50, "causal violated", "sequential holds",
		"causal, convergent, sequential: true false false", "causal, convergent, sequential: true true false")
}

// In longer histories with many unknown outcomes, sessions continue each other's chains of writes.
func TestCausalLevelsOfManySessionsAgreeWithTheBadPatterns(t *testing.T) {
	t.Parallel()
	c := levelComparison{t, map[string]int{}}
	for seed := range scale.Count(t, 4000) {
		r := rand.New(rand.NewPCG(uint64(seed), 79))
		m := reference.Mixture{Clients: 2 + r.IntN(8), Nodes: 3, Keys: 1 + r.IntN(4), Paths: 1, Operations: reference.MaxOperations, Lag: 0.3, Unknown: 0.6 * r.Float64()}
		events, _ := m.Events(r)
		h, err := reference.Build(events)
		if err != nil {
			t.Fatal(err)
		}
		c.compare(seed, h, checker.Register, map[checker.Level]bool{checker.Causal: reference.HasNoBadPattern(h, false), checker.CausalConvergent: reference.HasNoBadPattern(h, true)}, false)
	}
	c.requireCases(500, "causal violated", "causal-convergent holds")
}

// These histories lead the search into deadlocks.
func TestTheSearchForASequentialOrderAgreesWithTheDefinition(t *testing.T) {
	t.Parallel()
	c := levelComparison{t, map[string]int{}}
	for seed := range scale.Count(t, 1000) {
		h, err := reference.Build(reference.NearlySequential(rand.New(rand.NewPCG(uint64(seed), 80)), 32))
		if err != nil {
			t.Fatal(err)
		}
		c.compare(seed, h, checker.CASRegister, map[checker.Level]bool{checker.Sequential: reference.Holds(h, reference.Question{Sequential: true, Path: -1})}, false)
	}
	c.requireCases(200, "sequential violated", "sequential holds")
}

func TestCausalLevelsOfTransactionsAgreeWithTheDefinitions(t *testing.T) {
	t.Parallel()
	c := levelComparison{t, map[string]int{}}
	for seed := range scale.Count(t, 20_000) {
		transactions := reference.RandomTransactions(rand.New(rand.NewPCG(uint64(seed), 78)))
		h, err := reference.Build(transactions.Events())
		if err != nil {
			t.Fatal(err)
		}
		m := checker.RWRegister
		if transactions.OnLists {
			m = checker.ListAppend
		}
		want := map[checker.Level]bool{checker.ReadAtomic: transactions.IsReadAtomic(), checker.Causal: transactions.IsCausal()}
		want[checker.CausalConvergent] = want[checker.Causal]
		want[checker.StrongSessionReadAtomic] = transactions.IsSessionReadAtomic()
		if !want[checker.Causal] {
			want[checker.Sequential] = false
			want[verdicts.StrongSessionPrefixConsistent] = false
		}
		c.counts[fmt.Sprint(m, ", read atomic, with sessions, causal: ", want[checker.ReadAtomic], want[checker.StrongSessionReadAtomic], want[checker.Causal])]++
		c.compare(seed, h, m, want, false)
	}
	c.requireCases(200, "causal holds", "read-atomic violated",
		"rw-register, read atomic, with sessions, causal: true false false", "list-append, read atomic, with sessions, causal: true false false")
	c.requireCases(50, "rw-register, read atomic, with sessions, causal: true true false", "list-append, read atomic, with sessions, causal: true true false")
}
