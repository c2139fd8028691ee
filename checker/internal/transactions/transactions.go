package transactions

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/stalemate-io/stalemate/checker/internal/causal"
	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/isolation"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// transactional is what differs between the objects that transactions change.
type transactional struct {
	check func(*histories.History, isolation.Stop) (*isolation.Result, error)
	// unsettled finds the old final reads if the order of writes is not known. It may be nil.
	unsettled func(*prepare.Input) []oldFinalRead
	addLost   func(*prepare.Input, *explain.Explainer, *findings.Path)
}

// Judge checks all transactions of a history against a level.
func Judge(ctx context.Context, c *prepare.Input, promise verdicts.Level) (*findings.Path, error) {
	if c.Model.CollectsElements {
		return judgeLists(ctx, c, promise)
	}
	return judgeTransactions(ctx, c, promise, transactional{allowedForTransactions(c, promise).CheckRegisters, findOldFinalReads, addLostCommits})
}

func judgeLists(ctx context.Context, c *prepare.Input, promise verdicts.Level) (*findings.Path, error) {
	v, err := judgeTransactions(ctx, c, promise, transactional{check: allowedForTransactions(c, promise).Check, addLost: addLostAppends})
	if err == nil && c.History.Data.HasStepVersions() {
		v.Warn(verdicts.CodeVersionsUnused, "the versions in steps are not checked: lists show the order of their appends themselves")
	}
	return v, err
}

// judgeTransactions has the steps that lists and registers share.
func judgeTransactions(ctx context.Context, c *prepare.Input, promise verdicts.Level, of transactional) (*findings.Path, error) {
	v := findings.New(promise, verdicts.EngineFast)
	if err := countTransactions(c, v); err != nil {
		return nil, err
	}
	var limited atomic.Bool
	found, err := of.check(c.History, func(held int64) string {
		why := c.SearchOptions().Exceeded(ctx, held)
		if why != "" {
			limited.Store(true)
		}
		return why
	})
	if err != nil {
		return nil, err
	}
	for l, a := range found.Levels {
		v.Levels[l] = a
	}
	v.Levels[verdicts.Linearizable], v.Levels[verdicts.OrderedLag] = v.Levels[verdicts.StrictSerializable], found.Lag
	if found.LagOrder != nil {
		v.Commits, v.Snapshots = found.LagOrder.Commits, found.LagOrder.Snapshots
	}
	x := &explain.Explainer{History: c.History, Faults: c.Faults, LostInvocations: c.State.LostInvocations}
	var contradictory []int32
	for _, a := range found.Anomalies {
		if a.Kind.Divergent() {
			contradictory = append(contradictory, incident.LastRead(c.History, a.Ops)...)
		}
		told := verdicts.Anomaly{Kind: a.Kind, Text: a.Text + whyFailed(x, a.Ops), Witness: x.Witness(a.Ops...), Cycle: a.Cycle}
		v.Anomalies = append(v.Anomalies, told)
	}
	for kind, n := range found.Counts {
		v.AnomalyCounts[kind] = n
	}
	var stale []order.StaleRead
	if found.Measured {
		stale = measureTransactions(c, v, found)
	}
	switch {
	case found.Measured && !found.IsPartial:
		addStaleFinalReads(c, x, v, found.Stale)
	case of.unsettled != nil && v.Levels[verdicts.OrderedLag] != verdicts.Violated:
		for _, s := range of.unsettled(c) {
			addStuck(c, x, v, s.Stale)
			contradictory = append(contradictory, s.Op)
		}
	}
	boundStaleness(c, v, found)
	measured := stale
	kinds := slices.Collect(maps.Keys(v.AnomalyCounts))
	if !found.Measured || !findings.HasAllStaleReads(c.Model, v.Levels[verdicts.Linearizable], v.Levels[verdicts.OrderedLag], v.Measured, kinds) {
		stale = findings.WithStaleAtOldLeaders(c, stale, order.EveryPath, false)
	}
	// A lost write breaks linearizability too, but perhaps by a cycle that is allowed.
	if !c.IsPartial && !c.Allows(verdicts.KindLostCommit) && (v.Levels[verdicts.Linearizable] != verdicts.Holds || len(c.Options.Allowed) > 0) {
		of.addLost(c, x, v)
	}
	if v.AnomalyCounts[verdicts.KindStuck] > 0 && v.Levels[promise] == verdicts.Holds {
		v.Warn(verdicts.CodeMaybeLost, "a final read missed a write; that counts as lost only if every node returned the key at the end, and none had the write")
	}
	v.MayHide = len(v.Anomalies) > 0
	v.AddTooStale(c, x, measured)
	x.WrongReads = sync.OnceValue(func() []incident.WrongRead { return c.Cluster().WrongReads(stale, contradictory) })
	findings.SetEpisodes(c, v, x)
	slices.SortStableFunc(v.Anomalies, func(a, b verdicts.Anomaly) int { return a.Kind.Graver(b.Kind) })
	reason, isCausalLimited := addCausalLevelsOfTransactions(ctx, c, v)
	if v.Reads == 0 && !v.BreaksAnyLevel() {
		return nil, errNothingRead
	}
	v.GivenReason = reason
	v.WhyUndecided = found.Reason
	v.HitSearchLimit = limited.Load() || isCausalLimited
	v.HasNoClients = !c.Clients.IsShown
	return v, nil
}

// whyFailed explains, in clauses, the transactions of a proof that count as failed although no client heard so.
func whyFailed(x *explain.Explainer, ops []int32) (clauses string) {
	for n, i := range ops {
		switch op := &x.History.Operations[i]; {
		case x.IsLost(i):
			clauses += fmt.Sprintf("; T%d counts as failed, since it was acknowledged and lost later", n+1)
		case op.Outcome == histories.Failed && op.Completed == histories.Open:
			clauses += fmt.Sprintf("; T%d counts as failed, since none of its writes remained", n+1)
		}
	}
	return clauses
}

// staleReads adds to each stale transaction how stale it was.
func staleReads(h *histories.History, found []isolation.Stale) (stale []order.StaleRead) {
	for _, s := range found {
		stale = append(stale, order.StaleRead{Op: s.Op, Missed: s.Missed, Lag: order.Lag(h, s.Missed, s.Op), Behind: s.Behind, StepKey: s.Key})
	}
	return stale
}

// measureTransactions adds how stale the reads were, and returns the stale ones.
func measureTransactions(c *prepare.Input, v *findings.Path, found *isolation.Result) []order.StaleRead {
	stale := staleReads(c.History, found.Stale)
	all := order.NewView(c.History, order.EveryPath)
	v.Measured = true
	v.LowerBounds = found.IsLowerBound && len(stale) > 0
	v.Nodes = findings.ByNode(&all, stale)
	v.MeasureStaleness(stale)
	v.Convergence = findings.ConvergenceAfterFaults(c.History, c.Faults, stale)
	return stale
}

// boundStaleness adds the bounds on staleness, after measureTransactions, and the certificate of the upper one.
func boundStaleness(c *prepare.Input, v *findings.Path, found *isolation.Result) {
	hasOrder := found.Writers != nil && v.Levels[verdicts.ReadUncommitted] != verdicts.Violated
	inOrder := staleReads(c.History, found.StaleInOrder)
	v.BoundStaleness(c, v.Stale, inOrder, hasOrder || v.Levels[verdicts.Linearizable] == verdicts.Holds)
	if !hasOrder {
		return
	}
	v.WritersOfKeys, v.WritersForLosses = found.Writers, found.WritersForLosses
	if most, _ := findings.Summary(inOrder); most != v.StalenessMS {
		v.StalenessMostMS = &most
	}
}

// addStaleFinalReads adds an anomaly for each stale transaction that began after the system had settled.
func addStaleFinalReads(c *prepare.Input, x *explain.Explainer, v *findings.Path, stale []isolation.Stale) {
	final := recorded.FinalReads(c.History)
	for _, s := range stale {
		if c.History.Operations[s.Op].Invoked > final {
			addStuck(c, x, v, s)
		}
	}
}

// countTransactions fills in how much was checked.
func countTransactions(c *prepare.Input, v *findings.Path) error {
	for i := range c.History.Operations {
		op := &c.History.Operations[i]
		switch {
		case op.Outcome == histories.Failed:
			continue
		case op.Outcome == histories.Unknown:
			v.Unknown++
		case model.ReturnedRead(c.History, op):
			v.Reads++
		}
		v.Operations++
	}
	if v.Reads == 0 && !c.HasVersions && !c.History.Data.HasStepVersions() { // versions may contradict each other
		return errNothingRead
	}
	return nil
}

var errNothingRead = fmt.Errorf("%w: no transaction returned anything that it read", prepare.ErrNothingChecked)

// allowedForTransactions returns the options with which package isolation checks transactions apart
// from the allowed anomalies. A promise that is a level of single objects becomes the matching
// isolation level.
func allowedForTransactions(c *prepare.Input, promise verdicts.Level) isolation.Apart {
	a := isolation.Apart{Level: promise, Initial: c.Spec.InitialOfSteps}
	// Reads after the system has settled must not be stale, unless the user accepts stuck nodes.
	if final := recorded.FinalReads(c.History); final != histories.Open && !c.Allows(verdicts.KindStuck) {
		a.Final = final
	}
	switch promise {
	case verdicts.Linearizable:
		a.Level = verdicts.StrictSerializable
	case verdicts.Sequential:
		a.Level = verdicts.StrongSessionSerializable
	case verdicts.Causal, verdicts.CausalConvergent, verdicts.StrongSessionReadAtomic:
		a.Level = verdicts.ReadAtomic
	case verdicts.OrderedLag:
		a.Level = "" // this is how isolation.Apart names ordered lag
	}
	a.Allowed = xslices.ConvertAll(c.Options.Allowed, func(k verdicts.Kind) verdicts.Kind { return k })
	return a
}

// addCausalLevelsOfTransactions adds the causal levels to a verdict on transactions. reason and
// limited mean the same as for AddCausalLevels.
func addCausalLevelsOfTransactions(ctx context.Context, c *prepare.Input, v *findings.Path) (reason string, limited bool) {
	propagate := func() { verdicts.ApplyImplications(v.Levels) }
	decide := func(asked causal.Level, stop causal.Stop) causal.Result {
		result := causal.CheckTransactions(c.History, &c.Spec, asked, stop)
		// Each of these levels makes two demands:
		//
		//   - Transactions are read-atomic, so that none read an aborted write, for example. Package isolation has already
		//     checked that, and its answer is in v.Levels[ReadAtomic].
		//   - The order of each client's transactions is kept, and perhaps causality. CheckTransactions checks that.
		//
		// So a pass of CheckTransactions counts only if the first demand is met too.
		if v.Levels[verdicts.ReadAtomic] != verdicts.Holds {
			result.Held = causal.None
			result.Undecided = cmp.Or(result.Undecided, "the check of read-atomic reached its limit")
		}
		return result
	}
	if v.Promise == verdicts.Sequential {
		// For transactions, sequential means strong session serializable, which package isolation has
		// already checked. So only add an entry for the level. The call of propagate below fills it in.
		v.Levels[verdicts.Sequential] = verdicts.Undecided
	} else if v.Promise.IsAboutSessions() {
		return findings.AddCausalLevels(ctx, c, v, decide, propagate)
	}
	propagate()
	// The causal check is not needed for the promise, but it can still help. Some isolation levels
	// imply causal consistency, so a causal flaw refutes them even if their own check was undecided.
	// Look for such a flaw, except in two cases:
	//
	//   - Strong session prefix consistency is already decided. It is the weakest isolation level that
	//     implies causal consistency. If it holds, there is no causal flaw to find. If it is violated,
	//     every level that a flaw could refute is already violated.
	//   - The user accepts some anomalies. The causal check could report an accepted anomaly again under
	//     another name.
	if v.Levels[verdicts.StrongSessionPrefixConsistent] != verdicts.Undecided || len(c.Options.Allowed) > 0 {
		return "", false
	}
	result := findings.RunCausalCheck(ctx, c, causal.Causal, decide)
	hitLimit := result.Held == causal.None && result.Flaw == nil && !result.IsBug
	reason = findings.AddFlawOfOtherLevel(c, v, result.Flaw, propagate)
	// The limit matters only if a flaw could have refuted the promise.
	return reason, hitLimit && v.Promise.Implies(verdicts.Causal)
}
