package checker

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/hints"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/objects"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file adds the warnings that need a whole verdict: hints on what to try, and what the check could not see.

// addHints adds what a reader of the verdict should know or try.
func (v *draft) addHints(ctx context.Context, h *histories.History, o Options, state prepare.State) {
	if v.Class == ClassLinearizable && !hints.Overlaps(h) {
		v.Warn(verdicts.CodeNoOverlap, "no two operations overlapped in time, so clients never raced; record several clients at once")
	}
	if ctx.Err() != nil {
		return // the other hints check the history again
	}
	recheck := func(ctx context.Context, guessed Options) (hints.Result, error) {
		again, err := checkOnce(ctx, h, &guessed, state.ForHint())
		if err != nil {
			return hints.Result{}, err
		}
		return again.forHints(), nil
	}
	guesser := &hints.Guesser{History: h, Model: modelOf(h, v, o), Options: o, State: state, Result: v.forHints(), Recheck: recheck}
	if hint := guesser.OtherInitialValues(ctx); hint != "" {
		v.Warn(verdicts.CodeTryInitial, hint)
	}
	if hint := guesser.OtherQueue(ctx); hint != "" {
		v.Warn(verdicts.CodeTryModel, hint)
	}
}

func (v *draft) forHints() hints.Result {
	return hints.Result{
		Class: v.Class, Kept: v.Kept, Linearizable: v.Levels[Linearizable],
		Engine: v.Engine, HasPhantomValue: slices.ContainsFunc(v.Parts(), hasPhantomValue),
	}
}

// hasPhantomValue reports whether a result has a read of a value that no client wrote.
func hasPhantomValue(v *verdicts.PathResult) bool {
	return v.AnomalyCounts[verdicts.KindPhantom] > 0 || v.AnomalyCounts[verdicts.KindGarbage] > 0
}

// warnOfChangedType warns if a proof may rest on a value whose type the recording has changed, such as 7 and "7".
func (v *draft) warnOfChangedType(h *histories.History, o *Options) {
	if v.Warns(verdicts.CodeChangedType) {
		return
	}
	positions := map[int32]bool{}
	collectProofPositions(v, positions)
	if hint := hints.ChangedType(h, o, positions); hint != "" {
		v.Warn(verdicts.CodeChangedType, hint)
	}
}

// collectProofPositions adds the positions of the operations in all anomalies of v and its paths.
// It leaves out stale reads, since they return values that were written.
func collectProofPositions(v *draft, positions map[int32]bool) {
	anomalies := v.Anomalies
	if v.WithLog != nil {
		anomalies = slices.Concat(anomalies, v.WithLog.Anomalies)
	}
	for _, a := range anomalies {
		if a.Kind == verdicts.KindStale {
			continue
		}
		for _, w := range a.Witness {
			positions[int32(w.Index)] = true
		}
	}
	for _, path := range v.paths {
		collectProofPositions(path, positions)
	}
}

// reportIgnoredInput tells the user about versions and initial values that the model did not use.
// Usually it adds a warning to v. It returns an error if v could be a false pass.
func reportIgnoredInput(c *prepare.Input, v *draft) error {
	s := &c.Spec
	if err := reportIgnoredVersions(c, v); err != nil {
		return err
	}
	// Own is set for a user-defined model, which uses initial values only through its Start.
	ignoresInitial := s.Model.Own != nil && !s.Model.Own.Starts()
	// Fallback is the initial value of every key that has no entry in Initial.
	hasInitial := s.Fallback != model.NilDatum || len(s.Initial) > 0
	if ignoresInitial && hasInitial {
		v.Warn(verdicts.CodeInitialUnused, fmt.Sprintf("the model %s has no Start, so it does not use the initial value", s.Model))
	}
	warnOfNilReads(c, v)
	// If the user named no model, the history may pass with the detected model and fail with another
	// plausible one. The user then has to choose.
	wasModelDetected := c.Options.Model == Model{}
	if c.Model.ErrIfAmbiguous != nil && wasModelDetected && v.Levels[Linearizable] != Violated {
		return c.Model.ErrIfAmbiguous(c.History)
	}
	return nil
}

// warnOfNilReads counts the reads of nil that contradict the initial value, and were not taken for a violation.
func warnOfNilReads(c *prepare.Input, v *draft) {
	empty := 0
	for key, value := range c.Spec.Initial {
		if _, isGiven := c.Options.Initial[c.History.Keys[key]]; !isGiven && value == model.NilDatum {
			empty++
		}
	}
	if empty > 0 {
		v.Warn(verdicts.CodeNilReads, fmt.Sprintf("keys that count as empty at first despite the initial value, because a read found no value before the first write: %d", empty))
	}
	if c.Spec.NilReads != model.NilUnconstrained || c.Model.Subject != verdicts.OfObjects {
		return
	}
	actions := c.Spec.Actions(c.History)
	ignored := xslices.Count(c.History.Operations, func(op histories.Operation) bool {
		return op.Outcome == histories.Happened && model.SkipsRead(&c.Spec, &op, actions[op.F])
	})
	if ignored > 0 {
		v.Warn(verdicts.CodeNilReads, fmt.Sprintf("reads of nil that are ignored, as Knossos does if keys have an initial value: %d; if nil means that a key has vanished, check without the initial value", ignored))
	}
}

// reportIgnoredVersions warns if the history has versions that the model does not check. Ignoring
// them could hide a bug. For example, the model of a counter accepts this history:
//
//	add 1, version 2
//	add 1, version 1
//
// The version went back, so a pass would mislead. For such a history, reportIgnoredVersions returns
// an error instead of a warning, unless v fails anyway.
func reportIgnoredVersions(c *prepare.Input, v *draft) error {
	s := &c.Spec
	// First find out whether any version was ignored. That depends on the model:
	//
	//   - A register checks versions, except on keys whose versions do not identify their writes.
	//     Those versions were moved to a copy of the history, c.WithIgnoredVersions.
	//   - Some models of transactions apply a transaction's version to all its writes
	//     (OrdersByVersion), provided that the steps have no versions of their own.
	//   - Any other model ignores all versions. c.versions says whether the history has any.
	//
	// historyWithUnused is a history that has the ignored versions, or nil if there are none.
	ordersTransactions := c.Model.OrdersByVersion && !c.History.Data.HasStepVersions()
	historyWithUnused := c.WithIgnoredVersions
	if c.HasVersions && !s.Model.Register && !ordersTransactions {
		historyWithUnused = c.History
	}
	if historyWithUnused != nil {
		// The versions of a user-defined model may mean anything, so they are never suspicious.
		if i := c.FindSuspiciousVersion(historyWithUnused); i != model.NoOp && !c.Model.IsUserDefined {
			if v.Kept != Violated {
				return model.Malformed(historyWithUnused, i, "expected no field version, which the model %s cannot check, found %d, which is not newer than an earlier one; remove it", s.Model, historyWithUnused.Operations[i].Version)
			}
			// The verdict fails anyway, but the versions may show a further violation. MayHide tells
			// a policy so: allowing the known anomalies is then not enough for a pass.
			v.MayHide = true
			for _, path := range v.paths {
				path.MayHide = true
			}
		}
		v.Warn(verdicts.CodeVersionsUnused, fmt.Sprintf("the model %s does not check versions", s.Model))
	}
	return nil
}

// warnOfMissingClientsAndNodes warns of anomalies that the check could not have noticed. For example,
// "read 2; read 1" is an anomaly if one client or one node saw both values in this order. Without
// their names, it passes as lag. It also passes if clock error makes the two reads seem to overlap.
//
// A linearizable history has no such anomalies. So most warnings are given only if some read path
// lags: it keeps ordered lag, but is not known to be linearizable.
func warnOfMissingClientsAndNodes(c *prepare.Input, v *draft) {
	knowsClientOrder := c.Clients.IsShown // some client has two operations
	isLagging := func(part *verdicts.PathResult) bool {
		return part.Levels[OrderedLag] == Holds && part.Levels[Linearizable] != Holds
	}
	lags := slices.ContainsFunc(v.Parts(), isLagging)
	if c.Model.Subject == verdicts.OfMessages {
		// Only the consumer of a log has an offset that could skip or go back. A log's operations consist
		// of steps, such as sends and polls, whereas a queue's operations have none.
		isLog := c.History.Data.StepCount() > 0
		if lags && isLog && !knowsClientOrder {
			v.Warn(verdicts.CodeNoClients, noClientsText+", so a consumer that skips messages or goes back is not noticed; "+recordClientsAdvice)
		}
		return
	}
	if lags && !knowsClientOrder {
		v.Warn(verdicts.CodeNoClients, noClientsText+", so a client that goes back or misses its own write is not noticed; "+recordClientsAdvice)
	}
	// c.Clients.Overlaps lists the consecutive operations of a client that seem to overlap, so that
	// their order is unknown. Whether that needs a warning here depends on the model:
	//   - Coordination: always.
	//   - Transactions: only if a path lags, since overlaps affect ordered lag but no isolation level.
	//   - Registers, sets and counters: never, since the check of each read path has already warned.
	needsOverlapWarning := c.Model.Subject == verdicts.OfCoordination || (lags && c.Model.Subject == verdicts.OfTransactions)
	if len(c.Clients.Overlaps) > 0 && needsOverlapWarning {
		v.Warn(verdicts.CodeClientsOverlap, objects.ClientsOverlapText)
	}
	if lags && hasReadWithoutNode(c) {
		v.Warn(verdicts.CodeNoNodes, "reads do not name their node, so a node that goes back to an older state is noticed only if one client saw both")
	}
}

// hasReadWithoutNode reports whether something was read from a node that the history does not name.
func hasReadWithoutNode(c *prepare.Input) bool {
	return slices.ContainsFunc(c.History.Operations, func(op histories.Operation) bool {
		// Node 0 is the unnamed node.
		return op.Node == 0 && op.Outcome == histories.Happened && (op.F == histories.Read || model.ReturnedRead(c.History, &op))
	})
}

// warnOfUnknownNodes warns if faults and leaders seem to name nodes differently than operations do,
// for example by address and not by host name. The check can then relate no wrong read to a fault
// or to a change of leader.
func (v *draft) warnOfUnknownNodes(h *histories.History) {
	hasWrongReads := len(v.Episodes) > 0
	operationsNameNodes := len(h.Nodes) > 1 // History.Nodes always begins with the unnamed node
	if !hasWrongReads || !operationsNameNodes {
		return
	}
	var named []string
	for _, f := range h.FaultSpans() {
		named = append(named, f.Targets...)
	}
	for _, t := range h.Terms() {
		named = append(named, t.Node)
	}
	for _, g := range h.Groups() {
		named = append(named, g.Nodes...)
	}
	if len(named) > 0 && !slices.ContainsFunc(named, func(node string) bool { return slices.Contains(h.Nodes, node) }) {
		v.Warn(verdicts.CodeUnknownNodes, fmt.Sprintf("faults or leaders name only nodes that no operation names, such as %s, while operations name %s; if these are the same nodes, spell them alike, or causes are missed",
			named[0], h.Nodes[1]))
	}
}

// warnOfDeposedController warns if a controller (the leader of the whole cluster, as in Kafka)
// still claimed its role for unusually long after its successor had taken over. It names the
// longest such overlap.
//
// The warning is needed because in the model Leadership brokers may answer all reads, so that no
// read can expose a deposed controller. If some reads did reach an old controller, the failovers
// already report on it, and there is no warning.
func (v *draft) warnOfDeposedController(h *histories.History) {
	if slices.ContainsFunc(v.Failovers, func(f verdicts.Failover) bool { return f.Key == "" && f.Reads > 0 }) {
		return
	}
	// A term is a period in which one node led. Terms without a key are about the whole cluster.
	// Claimed is when the node last said that it led, and Resigned is when it stepped down. Each such
	// time is known only as a range, from Earliest to Latest.
	terms := slices.DeleteFunc(h.Terms(), func(t histories.Term) bool { return !t.Key.IsNil() })
	longest := verdicts.OrdinaryOverlap // an overlap up to this length is not reported
	text := ""
	for i := 1; i < len(terms); i++ {
		old := terms[i-1]
		next := terms[i]
		if old.Claimed == nil || old.Node == next.Node || next.Began.Latest == histories.UnknownTime {
			continue
		}
		// Use the earliest possible end and the latest possible takeover, so that the overlap is
		// certain.
		until := old.Claimed.Earliest
		if old.Resigned != nil {
			until = max(until, old.Resigned.Earliest)
		}
		if overlap := time.Duration(until - next.Began.Latest); overlap > longest {
			longest = overlap
			text = fmt.Sprintf("the deposed controller %s stayed active for %s after %s took over, which no read can show", old.Node, timetext.Length(overlap), next.Node)
		}
	}
	if text != "" {
		v.Warn(verdicts.CodeDeposedController, text)
	}
}
