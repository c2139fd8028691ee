package objects

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/causal"
	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// findings combines the results of the checks.
func (j *judgement) findings(ctx context.Context, promise verdicts.Level) *findings.Path {
	reason := ""
	if promise == verdicts.Eventual {
		reason = j.judgeEventual()
	}
	v := findings.New(promise, j.linear.Engine)
	v.Levels = j.answers
	v.ConfirmedBy = j.linear.ConfirmedBy
	v.Measured = j.stale.Measured
	v.MayHide = j.mayHideOtherKinds()
	v.CountOperations(j.view)
	v.MeasureStaleness(j.stale.Stale)
	v.LowerBounds = v.StaleReads > 0 && !(j.stale.Exact && j.stale.Measured)
	if most, _ := findings.Summary(j.stale.StaleInFoundOrder); most != v.StalenessMS {
		v.StalenessMostMS = &most
	}
	if j.stale.Measured {
		v.Nodes, v.Keys = findings.ByNode(j.view, j.stale.Stale), findings.ByKey(j.view, j.stale.Stale)
		v.Convergence = findings.ConvergenceAfterFaults(j.History, j.Faults, j.stale.Stale)
	}
	if j.set != nil {
		v.Elements = &j.set.Elements
	}
	x := &explain.Explainer{History: j.History, Faults: j.Faults, Order: j.order, Index: j.pathIndex, LostInvocations: j.State.LostInvocations}
	x.WrongReads = sync.OnceValue(func() []incident.WrongRead { return j.Cluster().WrongReads(j.staleReads(), j.contradictoryReads()) })
	if j.order != nil {
		x.Contradiction = func(read int32) *verdicts.Anomaly { return j.contradictionOf(x, read) }
	}
	if failed := findings.Safely(func() { j.explain(v, x) }); failed != "" {
		v.ReportInternalError("some anomalies are not shown: " + failed)
	}
	limited := j.linear.Answer == linear.Undecided || j.answers[verdicts.Linearizable] == verdicts.Undecided
	if promise.IsAboutSessions() {
		reason, limited = findings.AddCausalLevels(ctx, j.Input, v, j.decideCausal, j.applyImplications)
	}
	// A pass of linearizability needs this search even if the promise is another level, unless that has answered it.
	isPassUnconfirmed := j.isLinearizable() && j.answers[verdicts.Sequential] != verdicts.Holds
	if j.lacksClientOrder && (!promise.IsAboutSessions() || isPassUnconfirmed) {
		reason = cmp.Or(reason, j.addSequentialOrder(ctx, v))
	}
	v.Order = j.findSequence(ctx)
	v.IsKeyLinearizable = j.linearizableKeys()
	v.FindFreshOrders = j.finderOfFreshOrders(ctx, promise, v.Order)
	findings.SetEpisodes(j.Input, v, x)
	j.warn(v)
	v.GivenReason = reason
	v.WhyUndecided = j.reason
	if len(j.linear.Failures) > 0 {
		v.Violation = j.linear.Failures[0].Kind
	}
	j.boundStaleness(ctx, v)
	v.HitSearchLimit = limited
	v.HasNoClients = !j.Clients.IsShown
	return v
}

// linearizableKeys returns the value of findings.Path.IsKeyLinearizable.
func (j *judgement) linearizableKeys() []bool {
	hasAllOperations := j.readPath == order.EveryPath && len(j.Options.Paths)+len(j.Options.Allowed) == 0
	if !j.Model.IsUserDefined || !hasAllOperations {
		return nil
	}
	isLinearizable := make([]bool, len(j.linear.Outcomes))
	for key := range isLinearizable {
		isLinearizable[key] = j.linear.Outcomes[key].Answer() == linear.Holds
	}
	return isLinearizable
}

// staleReads returns those that episodes tell of.
func (j *judgement) staleReads() []order.StaleRead {
	// This is hasAllStaleReads, before there is a verdict.
	splitsVersions := func(f order.Flaw) bool { return findings.MayShowTwoBranches(f.Kind) }
	hasOneBranch := j.answers[verdicts.OrderedLag] != verdicts.Violated || (j.order != nil && !slices.ContainsFunc(j.order.Flaws, splitsVersions))
	isMeasured := j.answers[verdicts.Linearizable] == verdicts.Holds || (j.stale.Measured && hasOneBranch)
	if isMeasured && j.readPath == order.EveryPath {
		return j.stale.Stale
	}
	return findings.WithStaleAtOldLeaders(j.Input, j.stale.Stale, j.readPath, isMeasured)
}

// explain adds the anomalies, the most serious first.
func (j *judgement) explain(v *findings.Path, x *explain.Explainer) {
	// show adds a kind with its total count, and describes some of the anomalies that are
	// available.
	show := func(kind verdicts.Kind, count, atHand int, describe func(int) verdicts.Anomaly) {
		if count == 0 {
			return
		}
		v.AnomalyCounts[kind] = count
		for i := range min(atHand, explain.MaxAnomalies) {
			v.Anomalies = append(v.Anomalies, describe(i))
		}
	}
	if j.order != nil {
		for _, kind := range []verdicts.Kind{verdicts.KindConflict, verdicts.KindDualLeader, verdicts.KindPhantom, verdicts.KindFork, verdicts.KindRegress} {
			flaws := slices.DeleteFunc(slices.Clone(j.order.Flaws), func(f order.Flaw) bool { return kindOf(j.Input, &f) != kind })
			show(kind, len(flaws), len(flaws), func(i int) verdicts.Anomaly { return x.Flaw(&flaws[i], kind) })
		}
		show(verdicts.KindStuck, len(j.stuck), len(j.stuck), func(i int) verdicts.Anomaly {
			return x.StaleRead(&j.stuck[i].StaleRead, verdicts.KindStuck, j.stuck[i].Proof...)
		})
	}
	j.explainObjects(v)
	v.AddTooStale(j.Input, x, j.certainlyStale)
	for _, l := range verdicts.SessionGuarantees {
		flaws := slices.DeleteFunc(slices.Clone(j.sessions.Flaws), func(f order.SessionFlaw) bool { return verdicts.Level(f.Level) != l })
		show(verdicts.Kind(l), len(flaws), len(flaws), func(i int) verdicts.Anomaly { return x.SessionFlaw(&flaws[i]) })
	}
	v.AddStale(x, verdicts.KindStale, j.stale.Stale)
	failures := j.linear.Failures
	atHand := len(failures)
	if len(v.Anomalies) > 0 {
		atHand = min(atHand, 1) // the order check's finding is more informative
	}
	show(verdicts.KindNotLinearizable, len(failures), atHand, func(i int) verdicts.Anomaly { return x.LinearizabilityFailure(&failures[i]) })
	if j.set != nil {
		show(verdicts.KindLost, len(j.set.lost), len(j.set.lost), func(i int) verdicts.Anomaly { return describeLostElement(x, j.set.lost[i]) })
	}
}

// kindOf returns the kind of a flaw in the order of writes.
func kindOf(c *prepare.Input, f *order.Flaw) verdicts.Kind {
	if kind := f.Kind; kind != verdicts.KindConflict || !namesLeaders(c, f.Ops) || !hasVersionWithTwoValues(c, f.Ops) {
		return kind
	}
	return verdicts.KindDualLeader
}

// hasVersionWithTwoValues reports whether two of some operations on a key disagree about one version. Other conflicts,
// such as epochs that fall, show no two leaders.
func hasVersionWithTwoValues(c *prepare.Input, ops []int32) bool {
	values := map[int64]histories.Datum{}
	for _, i := range ops {
		op := &c.History.Operations[i]
		if value, isTaken := values[op.Version]; isTaken && value != order.WroteOrSaw(op) {
			return true
		}
		if op.Version != histories.UnknownVersion {
			values[op.Version] = order.WroteOrSaw(op)
		}
	}
	return false
}

// namesLeaders reports whether some operations are on a key whose values are leaders.
func namesLeaders(c *prepare.Input, ops []int32) bool {
	if !c.Model.ValuesAreLeaders || len(ops) == 0 {
		return c.Model.ValuesAreLeaders
	}
	return c.Scopes().NamesLeaders(&c.History.Operations[ops[0]])
}

// warn adds what a reader of the numbers has to know.
func (j *judgement) warn(v *findings.Path) {
	if !j.stale.Measured && j.stale.Reason != "" {
		v.Warn(verdicts.CodeNotMeasured, "staleness not measured on every key: "+j.stale.Reason)
	}
	if j.stale.Unplaced != "" {
		v.Warn(verdicts.CodeNotMeasured, "staleness not measured of every read: "+j.stale.Unplaced)
	}
	if j.stale.Measured && !j.stale.Exact && !j.unclassified() { // which has its own warning on the order
		v.Warn(verdicts.CodeOpenOrder, cmp.Or(j.stale.NoOrder, j.openOrder())+"; the real lags and numbers of versions may be higher")
	}
	if j.lacksClientOrder && v.Levels[verdicts.Linearizable] == verdicts.Undecided && !v.Promise.IsAboutSessions() {
		v.Warn(verdicts.CodeClientsOverlap, ClientsOverlapText)
	}
	if late := j.lateWrite(); late != "" {
		v.Warn(verdicts.CodeLateWrite, late)
	}
	if j.order != nil && j.order.Skew != nil && v.Levels[verdicts.OrderedLag] != verdicts.Violated {
		v.Warn(verdicts.CodeSkew, j.describeSkew(j.order.Skew))
	}
}

// openOrder reports that the writes may have several orders, and why.
func (j *judgement) openOrder() string {
	if j.HasVersions {
		return "the order of some writes is open, as not every acknowledged write has a version"
	}
	return "the order of some writes is open, as there are no versions"
}

// unclassified reports whether registers are not linearizable, and may either lag or diverge.
func (j *judgement) unclassified() bool {
	return j.Spec.Model.Register && j.answers[verdicts.Linearizable] == verdicts.Violated && j.answers[verdicts.OrderedLag] == verdicts.Undecided
}

// contradictoryReads returns the reads of registers that lag cannot explain, as indexes into
// History.Operations. These are the last read of each proof that no single order exists, and each
// read that was still stale after the system had settled.
func (j *judgement) contradictoryReads() (reads []int32) {
	if j.order == nil {
		return nil
	}
	for i := range j.order.Flaws {
		reads = append(reads, incident.LastRead(j.History, j.order.Flaws[i].Ops)...)
	}
	for _, s := range j.stuck {
		reads = append(reads, s.Op)
	}
	return reads
}

// contradictionOf returns the anomaly that makes a read of a register contradictory, or nil. It
// looks for a flaw in the order of the writes that ends with this read, and then for a proof that
// the read was still stale after the system had settled.
func (j *judgement) contradictionOf(x *explain.Explainer, read int32) *verdicts.Anomaly {
	for i := range j.order.Flaws {
		if f := &j.order.Flaws[i]; slices.Contains(incident.LastRead(j.History, f.Ops), read) {
			return new(x.Flaw(f, kindOf(j.Input, f)))
		}
	}
	for i := range j.stuck {
		if s := &j.stuck[i]; s.Op == read {
			return new(x.StaleRead(&s.StaleRead, verdicts.KindStuck, s.Proof...))
		}
	}
	return nil
}

// decideCausal is the CausalCheck for models of single objects. It decides registers, and returns
// undecided for any other object.
//
// The message speaks of transactions because of one special case. A history of transactions that
// writes a value twice is checked as if all its keys were a single object, and so arrives here.
func (j *judgement) decideCausal(asked causal.Level, stop causal.Stop) causal.Result {
	if !j.Spec.Model.Register {
		return causal.Result{Undecided: "transactions that write a value twice are checked only for linearizability; write each value once"}
	}
	return causal.CheckRegisters(j.view, &j.Spec, asked, stop)
}
