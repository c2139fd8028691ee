package checker

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// reviewWholeHistory is the last step of a check. It runs once, after all read paths and the
// system's own log have been checked, and adds what concerns the history as a whole: lost writes,
// outages, failovers, stories of divergences, and doubts. A doubt is a reason why the history shows
// less than it seems to, and turns a pass into undecided (see Verdict.Doubt).
//
// v is nil if the check returned an error, and log is nil if there is none.
func (v *Verdict) reviewWholeHistory(ctx context.Context, h *histories.History, log *histories.Log, o Options, state checkState) {
	if v == nil {
		return
	}
	v.alignDoubts()
	v.warnOfChangedType(h, &o)
	if lacksRealTime(h) { // all further steps compare the times of operations
		return
	}
	d := o.modelOf(h, v)
	// The stories of divergences need all reads sorted by key, which takes a pass over the history.
	// Do that on another core during the steps before the stories.
	if _, hasStories := d.narratedData(h); hasStories && v.Verdict == ClassDivergent {
		var background sync.WaitGroup
		defer background.Wait()
		index := state.indexOf(h, Model{d}, &o)
		background.Go(func() { safely(index.PrepareReads) }) // after a panic, the stories panic too, and report it
	}
	// Look for lost writes in two ways. newEndCheck examines the last reads of each key.
	// findApparentLoss finds writes that look lost, although the history does not prove it.
	end := newEndCheck(h, d, o, state, v)
	apparent := findApparentLoss(h, d, &o, state, v)
	v.reviewLoss(ctx, end, apparent)
	v.measureOutages(h, Model{d}, findCutOffWrites(h, log, o, state, v, apparent.Writes))
	// Failovers and stories only explain the verdict, so a panic in them costs just a warning.
	if panicText := safely(func() { v.setFailovers(h, d, state.timelineOf(h, Model{d}, &o)) }); panicText != "" {
		v.Warn(CodeInternalError, "the failovers are not shown: "+panicText)
	}
	if d.valuesAreLeaders {
		v.warnOfDeposedController(h)
	}
	// v.Leaders has only the terms of the cluster's leaders, so any other term is of a single key.
	v.KeysHaveLeaders = len(h.Terms()) > len(v.Leaders)
	v.KeyNames = o.Names.Keys
	if panicText := safely(func() { v.addDivergenceStories(h, d, &o, state) }); panicText != "" {
		v.Warn(CodeInternalError, "some divergences are not told: "+panicText)
	}
	v.Incident = v.IncidentBy(nil)
	v.warnOfUnknownNodes(h)
	// The remaining steps look for what the history failed to test. The first reports the read paths on
	// which no read succeeded.
	v.reviewSilentPaths(h, o, Model{d})
	if !settled(h) {
		v.Doubt(CodeUnsettled, "the system had not settled before the final reads")
	}
	// In the model Leadership, clients read from every node at the end. A node that does not answer
	// then may hide a wrong state.
	if final := recorded.FinalReads(h); final != histories.Open && d.valuesAreLeaders {
		for _, why := range nodesWithoutFinalAnswer(h, final) {
			v.Doubt(CodeNoFinalAnswer, why)
		}
	}
	end.reviewUnreadNodes(ctx, v)
}

// nodesWithoutFinalAnswer returns one message for each node and path that fell silent at the end.
// final is the position at which the final reads begin. A node fell silent if it answered reads
// about leaders before final, and none afterwards, while other nodes still answered on that path.
// The function compares the two periods because a history may not record unanswered reads.
//
// Keys that hold data, and paths that only controllers serve, are left out. Only the leader answers
// such reads, and by the end the leader may be another node.
func nodesWithoutFinalAnswer(h *histories.History, final int32) (why []string) {
	const valuesAreLeaders = true
	scopes := leaders.ScopesOf(h, valuesAreLeaders)
	type pathAndNode struct{ path, node int16 }
	answeredBefore := map[pathAndNode]bool{}
	answeredAfter := map[pathAndNode]bool{}
	pathsWithFinalReads := map[int16]bool{}
	for i := range h.Operations {
		op := &h.Operations[i]
		switch at := (pathAndNode{op.Path, op.Node}); {
		case op.F != histories.Read || op.Outcome != histories.Happened || !scopes.NamesLeaders(op):
			// Only successful reads about leaders count.
		case op.Invoked < final:
			answeredBefore[at] = true
		default:
			answeredAfter[at] = true
			pathsWithFinalReads[op.Path] = true
		}
	}
	if len(pathsWithFinalReads) == 0 {
		return []string{"no node answered the final reads"}
	}
	const onlyClusterLeaders = true
	isLeaderOnly := leaderOnlyPaths(h, onlyClusterLeaders)
	for at := range answeredBefore {
		if pathsWithFinalReads[at.path] && !answeredAfter[at] && !isLeaderOnly[at.path] {
			why = append(why, fmt.Sprintf("%s answered none of the final reads over the path %s", h.Nodes[at.node], h.Paths[at.path]))
		}
	}
	slices.Sort(why)
	return why
}

// warnOfUnknownNodes warns if faults and leaders seem to name nodes differently than operations do,
// for example by address and not by host name. The check can then relate no wrong read to a fault
// or to a change of leader.
func (v *Verdict) warnOfUnknownNodes(h *histories.History) {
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
		v.Warn(CodeUnknownNodes, fmt.Sprintf("faults or leaders name only nodes that no operation names, such as %s, while operations name %s; if these are the same nodes, spell them alike, or causes are missed",
			named[0], h.Nodes[1]))
	}
}
