package checker

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/coordination"
	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/level"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// This file turns the result of the search into findings. In it, a node is a server, not a znode.

// checkCoordination returns the findings on a history of the model Coordination. The model has two
// levels, linearizable and ordered lag. A level is violated if an anomaly breaks it, undecided if the
// search could not settle it, and otherwise holds.
func (c *check) checkCoordination(promise level.Level) (*findings, error) {
	if paths := readPaths(c.h); len(paths) > 1 {
		return nil, fmt.Errorf("model %s: expected one read path, found %d", c.model.name, len(paths))
	}
	found, err := coordination.Check(c.h, recorded.FinalReads(c.h))
	if err != nil {
		return nil, err
	}
	v := newFindings(promise, linear.EngineFast)
	v.Levels[level.OrderedLag] = level.Holds
	v.Levels[level.Linearizable] = level.Holds
	all := order.NewView(c.h, order.EveryPath)
	v.count(&all)
	if len(found.Anomalies) == 0 && (v.Reads == 0 || found.Changes == 0) {
		return nil, fmt.Errorf("%w: %s acknowledged and %s answered, so there is nothing to compare", errNothingChecked, were(found.Changes, "change"), english.Count(v.Reads, "read"))
	}
	// x puts operations into words. It takes them as indexes into History.Operations.
	x := &explainer{h: c.h, faults: c.faults}
	x.describe = func(i int32) string { return found.Describe(i, x.key(c.h.Operations[i].Key)) }
	whyUndecided := c.markUndecidedCoordination(v, x, found)
	contradictory := c.addCoordinationAnomalies(v, x, found.Anomalies)
	stale := c.measureCoordinationStaleness(v, &all, found)
	// Group the stale and the contradictory reads into episodes.
	x.wrong = sync.OnceValue(func() []incident.WrongRead { return c.cluster().WrongReads(stale, contradictory) })
	c.setEpisodes(v, x)
	slices.SortStableFunc(v.Anomalies, func(a, b foundAnomaly) int { return a.Kind.Graver(b.Kind) })
	// If the search was incomplete, the anomalies found may not be the only ones.
	v.MayHide = whyUndecided != "" && v.breaksAnyLevel()
	v.WhyUndecided = whyUndecided
	v.Summary = fmt.Sprintf("one order explains %s, %s among clients, the ends of %s and %s that fired",
		english.Count(found.Changes, "change"), english.Count(found.Elections, "election"), english.Count(found.Ended, "session"), english.Count(found.Watches, "watch"))
	// Final reads are made after the system has settled. Without them, a node that is stuck looks like
	// a node that is only late.
	if recorded.FinalReads(c.h) == histories.Open {
		v.Warn(codeNoFinalReads, "without final reads, an ephemeral node that never goes is found only if other answers show that its session has ended")
	} else if c.hasStaleNodeWithoutFinalRead(stale) {
		v.Warn(codeNoFinalReads, "a node was stale, and no final read shows whether it caught up")
	}
	return v, nil
}

// measureCoordinationStaleness returns the stale reads, and adds their statistics to v.
func (c *check) measureCoordinationStaleness(v *findings, all *order.View, found *coordination.Result) (stale []order.StaleRead) {
	for _, s := range found.Stale {
		stale = append(stale, order.StaleRead{Op: s.Read, Missed: s.Missed, Lag: order.Lag(c.h, s.Missed, s.Read), Behind: s.Behind})
	}
	v.Measured = true
	v.StaleReads = len(stale)
	v.measure(stale)
	v.Nodes, v.Keys = byNode(all, stale), byKey(all, stale)
	return stale
}

// markUndecidedCoordination marks the levels that the search could not settle as undecided, and returns
// why. It returns "" if there is no such level.
//
// If a create times out, the search has to choose whether it took effect, and likewise for every other
// change of unknown outcome. The search may miss the right combination of these choices. So a response
// that the search could not explain leaves a level undecided, and is no violation.
func (c *check) markUndecidedCoordination(v *findings, x *explainer, found *coordination.Result) (whyUndecided string) {
	if len(found.Unread) > 0 { // a final read failed
		whyUndecided = "the final " + x.text(found.Unread[0]) + ", was not repeated with success"
	}
	if found.Unexplained >= 0 { // no choices were found that explain this operation, even with stale reads
		whyUndecided = "found no outcomes for the unknown changes that together explain the " + x.text(found.Unexplained)
	}
	if whyUndecided != "" {
		v.Levels[level.OrderedLag] = level.Undecided
		v.Levels[level.Linearizable] = level.Undecided
	} else if found.MaybeStale != -1 && !c.allows(level.KindStale) {
		// found.MaybeStale is an operation that the search could explain only by letting a read be stale.
		// That is enough for ordered lag, but not for linearizability.
		whyUndecided = "one order explains all answers, but a read may be stale: if none is, no outcomes were found for the unknown changes that explain the " + x.text(found.MaybeStale)
		v.Levels[level.Linearizable] = level.Undecided
	}
	return whyUndecided
}

// addCoordinationAnomalies counts the anomalies that the user does not accept, lists the first few
// of each kind, and marks the levels that they break. It returns the reads that show a divergence.
func (c *check) addCoordinationAnomalies(v *findings, x *explainer, anomalies []coordination.Anomaly) (contradictory []int32) {
	for _, a := range anomalies {
		kind := a.Kind
		if c.allows(kind) {
			continue
		}
		if kind.Divergent() {
			contradictory = append(contradictory, incident.LastRead(c.h, a.Ops[len(a.Ops)-1:])...)
		}
		if v.AnomalyCounts[kind]++; v.AnomalyCounts[kind] <= maxAnomalies {
			v.Anomalies = append(v.Anomalies, x.coordinationAnomaly(a))
		}
		for l := range v.Levels {
			if kind.Breaks(l) {
				v.Levels[l] = level.Violated
			}
		}
	}
	return contradictory
}

// hasStaleNodeWithoutFinalRead reports whether some node's last read was stale and came before the
// final reads. Nothing then shows that the node caught up.
func (c *check) hasStaleNodeWithoutFinalRead(stale []order.StaleRead) bool {
	last := map[int16]int32{}
	for i := range c.h.Operations {
		if op := &c.h.Operations[i]; op.F == histories.Read && op.Outcome == histories.Happened {
			last[op.Node] = int32(i)
		}
	}
	final := recorded.FinalReads(c.h)
	return slices.ContainsFunc(stale, func(s order.StaleRead) bool {
		op := &c.h.Operations[s.Op]
		return last[op.Node] == s.Op && op.Invoked < final
	})
}

// coordinationAnomaly describes a finding of package coordination. The last of its operations is
// the one that shows the anomaly.
func (x *explainer) coordinationAnomaly(found coordination.Anomaly) foundAnomaly {
	last := found.Ops[len(found.Ops)-1]
	var steps []string
	for _, i := range found.Ops {
		steps = append(steps, x.text(i))
	}
	op := &x.h.Operations[last]
	return foundAnomaly{
		Kind: found.Kind, Key: x.key(op.Key), Node: x.h.Nodes[op.Node],
		Text: found.Why + ": " + strings.Join(steps, "; ") + x.causeClause(last, found.Ops...), Witness: x.witness(found.Ops...),
	}
}
