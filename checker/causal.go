package checker

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/causal"
)

// Package causal decides the levels that ignore real time. This file asks it, if such a level is the
// promise.

// causalLevels are these levels, each at its number in package causal.
var causalLevels = []Level{causal.None: None, causal.Causal: Causal, causal.Convergent: CausalConvergent, causal.Sequential: Sequential}

// IsAboutSessions reports whether a level is Sequential or causal. These follow each client across all keys.
func (l Level) IsAboutSessions() bool { return l != None && slices.Contains(causalLevels, l) }

// addCausal completes the evidence about a promise that is a causal level. decide is called unless the other
// levels settle it. The reason is "" if the usual one will do.
func (c *check) addCausal(ctx context.Context, v *Verdict, decide func(causal.Level, causal.Stop) causal.Result) (reason string, limited bool) {
	asked := causal.Level(slices.Index(causalLevels, v.Promise))
	for _, l := range causalLevels[causal.Causal : asked+1] {
		v.Levels[l] = impliedAnswer(v.Levels, l)
	}
	if v.Levels[v.Promise] != Undecided {
		return "", false
	}
	var result causal.Result
	if failed := safely(func() {
		result = decide(asked, func(held int64) string { return c.searchOptions().Exceeded(ctx, held) })
	}); failed != "" {
		return failed, false
	}
	spreadAnswer(v.Levels, causalLevels[result.Held], Holds)
	if result.Flaw != nil && result.Flaw.Breaks <= asked {
		broken := causalLevels[result.Flaw.Breaks]
		spreadAnswer(v.Levels, broken, Violated)
		a := c.causalAnomaly(result.Flaw)
		v.Anomalies = slices.Insert(v.Anomalies, 0, a)
		v.AnomalyCounts[a.Kind]++
		v.MayHide = true
		return a.Text, false
	}
	if v.Levels[v.Promise] == Holds {
		return "", false
	}
	return result.Undecided, true
}

// impliedAnswer returns the answer for a level that follows from those for others.
func impliedAnswer(answers map[Level]Answer, l Level) Answer {
	for other, answer := range answers {
		if (answer == Holds && other.Implies(l)) || (answer == Violated && l.Implies(other)) {
			return answer
		}
	}
	return Undecided
}

// spreadAnswer gives an answer to a level, and to the undecided ones for which that follows.
func spreadAnswer(answers map[Level]Answer, l Level, a Answer) {
	for other, answer := range answers {
		if answer == Undecided && ((a == Holds && l.Implies(other)) || (a == Violated && other.Implies(l))) {
			answers[other] = a
		}
	}
}

// decideCausal is the argument of addCausal for objects.
func (j *judgement) decideCausal(level causal.Level, stop causal.Stop) causal.Result {
	if !j.spec.Model.Register {
		return causal.Result{Undecided: "transactions that write a value twice are checked only for linearizability; write each value once"}
	}
	return causal.CheckRegisters(j.view, &j.spec, level, stop)
}
