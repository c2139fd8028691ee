package checker

import (
	"cmp"
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/causal"
	"github.com/stalemate-io/stalemate/checker/isolation"
)

// Package causal decides the levels that ignore real time. This file asks it, if such a level is the
// promise, or if it may break a stronger one that is still open.

// causalLevels are these levels, each at its number in package causal.
var causalLevels = []Level{
	causal.None: None, causal.ReadAtomic: StrongSessionReadAtomic, causal.Causal: Causal, causal.Convergent: CausalConvergent, causal.Sequential: Sequential,
}

// IsAboutSessions reports whether a level is Sequential, causal or StrongSessionReadAtomic. These follow each client across all keys.
func (l Level) IsAboutSessions() bool { return l != None && slices.Contains(causalLevels, l) }

// A causalCheck decides a level of package causal for one history.
type causalCheck func(causal.Level, causal.Stop) causal.Result

// addCausalLevels completes the evidence about a promise that is a causal level. decide is called unless the other
// levels settle it, and imply applies the implications to v. The reason is "" if the usual one will do.
func (c *check) addCausalLevels(ctx context.Context, v *Verdict, decide causalCheck, imply func()) (reason string, limited bool) {
	promised := causal.Level(slices.Index(causalLevels, v.Promise))
	for _, l := range causalLevels[min(causal.Causal, promised) : promised+1] {
		v.Levels[l] = Undecided
	}
	imply()
	if v.Levels[v.Promise] != Undecided {
		return "", false
	}
	result := c.runCausalCheck(ctx, promised, decide)
	if held := causalLevels[min(result.Held, promised)]; v.Levels[held] == Undecided {
		v.Levels[held] = Holds
	}
	if result.Flaw != nil && result.Flaw.Breaks <= promised {
		reason = c.addCausalFlaw(v, result.Flaw)
	}
	imply()
	if v.Levels[v.Promise] != Undecided {
		return reason, false
	}
	return result.Undecided, !result.IsBug
}

// runCausalCheck runs a check within the limits of time and memory.
func (c *check) runCausalCheck(ctx context.Context, level causal.Level, decide causalCheck) (result causal.Result) {
	stop := func(held int64) string { return c.searchOptions().Exceeded(ctx, held) }
	if failed := safely(func() { result = decide(level, stop) }); failed != "" {
		return causal.Result{Undecided: failed, IsBug: true}
	}
	return result
}

// addCausalFlaw adds the anomaly of a flaw and the level that it breaks. It returns the text of the anomaly.
func (c *check) addCausalFlaw(v *Verdict, flaw *causal.Flaw) string {
	a := c.causalAnomaly(flaw)
	v.Levels[causalLevels[flaw.Breaks]] = Violated
	v.Anomalies = slices.Insert(v.Anomalies, 0, a)
	v.AnomalyCounts[a.Kind]++
	v.MayHide = true
	return a.Text
}

// addFlawOfOtherLevel adds a flaw, which may be nil, in a level that is not the promise. The reason is "" unless
// nothing else breaks the promise.
func (c *check) addFlawOfOtherLevel(v *Verdict, flaw *causal.Flaw, imply func()) (reason string) {
	if flaw == nil {
		return ""
	}
	before := v.Levels[v.Promise]
	text := c.addCausalFlaw(v, flaw)
	imply()
	if v.Levels[v.Promise] != before {
		return text
	}
	v.Anomalies = append(v.Anomalies[1:], v.Anomalies[0]) // the others say more about the promise
	return ""
}

// addCausalLevelsOfTransactions completes the levels of transactions. Its results are those of addCausalLevels.
func (c *check) addCausalLevelsOfTransactions(ctx context.Context, v *Verdict) (reason string, limited bool) {
	imply := func() { applyImplications(v.Levels) }
	decide := func(level causal.Level, stop causal.Stop) causal.Result {
		result := causal.CheckTransactions(c.h, &c.spec, level, stop)
		if level == causal.ReadAtomic && v.Levels[ReadAtomic] != Holds { // which that check takes for granted
			result.Held = causal.None
			result.Undecided = cmp.Or(result.Undecided, "the check of read-atomic reached its limit")
		}
		return result
	}
	if v.Promise == Sequential {
		v.Levels[Sequential] = Undecided
	} else if v.Promise.IsAboutSessions() {
		return c.addCausalLevels(ctx, v, decide, imply)
	}
	imply()
	// All isolation levels that imply causal also imply this one. A flaw may be an allowed anomaly under another name.
	if v.Levels[Level(isolation.StrongSessionPrefixConsistent)] != Undecided || len(c.options.Allowed) > 0 {
		return "", false
	}
	result := c.runCausalCheck(ctx, causal.Causal, decide)
	isStopped := result.Held == causal.None && result.Flaw == nil && !result.IsBug
	return c.addFlawOfOtherLevel(v, result.Flaw, imply), isStopped && v.Promise.Implies(Causal)
}

// decideCausal is the causalCheck for objects.
func (j *judgement) decideCausal(level causal.Level, stop causal.Stop) causal.Result {
	if !j.spec.Model.Register {
		return causal.Result{Undecided: "transactions that write a value twice are checked only for linearizability; write each value once"}
	}
	return causal.CheckRegisters(j.view, &j.spec, level, stop)
}
