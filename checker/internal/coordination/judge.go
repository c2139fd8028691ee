package coordination

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file turns the result of the search into findings. In it, a node is a server, not a znode.

// Judge returns the findings on a history of the model Coordination. The model has two
// levels, linearizable and ordered lag. A level is violated if an anomaly breaks it, undecided if the
// search could not settle it, and otherwise holds.
func Judge(c *prepare.Input, promise verdicts.Level) (*findings.Path, error) {
	if paths := recorded.ReadPaths(c.History); len(paths) > 1 {
		return nil, fmt.Errorf("model %s: expected one read path, found %d", c.Model.Name, len(paths))
	}
	found, err := Check(c.History, recorded.FinalReads(c.History))
	if err != nil {
		return nil, err
	}
	v := findings.New(promise, verdicts.EngineFast)
	v.Levels[verdicts.OrderedLag] = verdicts.Holds
	v.Levels[verdicts.Linearizable] = verdicts.Holds
	all := order.NewView(c.History, order.EveryPath)
	v.CountOperations(&all)
	if len(found.Anomalies) == 0 && (v.Reads == 0 || found.Changes == 0) {
		return nil, fmt.Errorf("%w: %s acknowledged and %s answered, so there is nothing to compare", prepare.ErrNothingChecked, words.Were(found.Changes, "change"), english.Count(v.Reads, "read"))
	}
	// x puts operations into words. It takes them as indexes into History.Operations.
	x := &explain.Explainer{History: c.History, Faults: c.Faults}
	x.Describe = func(i int32) string { return found.Describe(i, x.Key(c.History.Operations[i].Key)) }
	whyUndecided := markUndecidedCoordination(c, v, x, found)
	contradictory := addCoordinationAnomalies(c, v, x, found.Anomalies)
	stale := measureCoordinationStaleness(c, v, &all, found)
	v.BoundStaleness(c, stale, stale, v.Levels[verdicts.OrderedLag] == verdicts.Holds && v.Levels[verdicts.Linearizable] != verdicts.Undecided)
	v.AddTooStale(c, x, stale)
	// Group the stale and the contradictory reads into episodes.
	x.WrongReads = sync.OnceValue(func() []incident.WrongRead { return c.Cluster().WrongReads(stale, contradictory) })
	findings.SetEpisodes(c, v, x)
	slices.SortStableFunc(v.Anomalies, func(a, b verdicts.Anomaly) int { return a.Kind.Graver(b.Kind) })
	// If the search was incomplete, the anomalies found may not be the only ones.
	v.MayHide = whyUndecided != "" && v.BreaksAnyLevel()
	v.WhyUndecided = whyUndecided
	v.Summary = fmt.Sprintf("one order explains %s, %s among clients, the ends of %s and %s that fired",
		english.Count(found.Changes, "change"), english.Count(found.Elections, "election"), english.Count(found.Ended, "session"), english.Count(found.Watches, "watch"))
	v.HiddenSteps = found.HiddenSteps
	// Final reads are made after the system has settled. Without them, a node that is stuck looks like
	// a node that is only late.
	if recorded.FinalReads(c.History) == histories.Open {
		v.Warn(verdicts.CodeNoFinalReads, "without final reads, an ephemeral node that never goes is found only if other answers show that its session has ended")
	} else if hasStaleNodeWithoutFinalRead(c, stale) {
		v.Warn(verdicts.CodeNoFinalReads, "a node was stale, and no final read shows whether it caught up")
	}
	return v, nil
}

// measureCoordinationStaleness returns the stale reads, and adds their statistics to v.
func measureCoordinationStaleness(c *prepare.Input, v *findings.Path, all *order.View, found *Result) (stale []order.StaleRead) {
	for _, s := range found.Stale {
		stale = append(stale, order.StaleRead{Op: s.Read, Missed: s.Missed, Lag: order.Lag(c.History, s.Missed, s.Read), Behind: s.Behind})
	}
	v.Measured = true
	v.MeasureStaleness(stale)
	v.Nodes, v.Keys = findings.ByNode(all, stale), findings.ByKey(all, stale)
	return stale
}

// markUndecidedCoordination marks the levels that the search could not settle as undecided, and returns
// why. It returns "" if there is no such level.
//
// If a create times out, the search has to choose whether it took effect, and likewise for every other
// change of unknown outcome. The search may miss the right combination of these choices. So a response
// that the search could not explain leaves a level undecided, and is no violation.
func markUndecidedCoordination(c *prepare.Input, v *findings.Path, x *explain.Explainer, found *Result) (whyUndecided string) {
	if len(found.Unread) > 0 { // a final read failed
		whyUndecided = "the final " + x.Text(found.Unread[0]) + ", was not repeated with success"
	}
	if found.Unexplained >= 0 { // no choices were found that explain this operation, even with stale reads
		whyUndecided = "found no outcomes for the unknown changes that together explain the " + x.Text(found.Unexplained)
	}
	if whyUndecided != "" {
		v.Levels[verdicts.OrderedLag] = verdicts.Undecided
		v.Levels[verdicts.Linearizable] = verdicts.Undecided
	} else if found.MaybeStale != -1 && !c.Allows(verdicts.KindStale) {
		// found.MaybeStale is an operation that the search could explain only by letting a read be stale.
		// That is enough for ordered lag, but not for linearizability.
		whyUndecided = "one order explains all answers, but a read may be stale: if none is, no outcomes were found for the unknown changes that explain the " + x.Text(found.MaybeStale)
		v.Levels[verdicts.Linearizable] = verdicts.Undecided
	}
	return whyUndecided
}

// addCoordinationAnomalies counts the anomalies that the user does not accept, lists the first few
// of each kind, and marks the levels that they break. It returns the reads that show a divergence.
func addCoordinationAnomalies(c *prepare.Input, v *findings.Path, x *explain.Explainer, anomalies []Anomaly) (contradictory []int32) {
	for _, a := range anomalies {
		kind := a.Kind
		if c.Allows(kind) {
			continue
		}
		if kind.Divergent() {
			contradictory = append(contradictory, incident.LastRead(c.History, a.Ops[len(a.Ops)-1:])...)
		}
		if v.AnomalyCounts[kind]++; v.AnomalyCounts[kind] <= explain.MaxAnomalies {
			v.Anomalies = append(v.Anomalies, coordinationAnomaly(x, a))
		}
		for l := range v.Levels {
			if kind.Breaks(l) {
				v.Levels[l] = verdicts.Violated
			}
		}
	}
	return contradictory
}

// hasStaleNodeWithoutFinalRead reports whether some node's last read was stale and came before the
// final reads. Nothing then shows that the node caught up.
func hasStaleNodeWithoutFinalRead(c *prepare.Input, stale []order.StaleRead) bool {
	last := map[int16]int32{}
	for i := range c.History.Operations {
		if op := &c.History.Operations[i]; op.F == histories.Read && op.Outcome == histories.Happened {
			last[op.Node] = int32(i)
		}
	}
	final := recorded.FinalReads(c.History)
	return slices.ContainsFunc(stale, func(s order.StaleRead) bool {
		op := &c.History.Operations[s.Op]
		return last[op.Node] == s.Op && op.Invoked < final
	})
}

// coordinationAnomaly describes a finding of package coordination. The last of its operations is
// the one that shows the anomaly.
func coordinationAnomaly(x *explain.Explainer, found Anomaly) verdicts.Anomaly {
	last := found.Ops[len(found.Ops)-1]
	steps := xslices.ConvertAll(found.Ops, x.Text)
	op := &x.History.Operations[last]
	return verdicts.Anomaly{
		Kind: found.Kind, Key: x.Key(op.Key), Node: x.History.Nodes[op.Node],
		Text: found.Why + ": " + strings.Join(steps, "; ") + x.CauseClause(last, found.Ops...), Witness: x.Witness(found.Ops...),
	}
}
