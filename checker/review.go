package checker

import (
	"context"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/narrate"
	"github.com/stalemate-io/stalemate/histories"
)

// reviewWholeHistory is the last step of a check. It runs once, after the levels of all read paths have
// been checked, with and without the system's own log. It analyzes the history as a whole, decides, and
// then adds what only describes the result.
//
// v is nil if the check returned an error, and log is nil if there is none.
func (v *Verdict) reviewWholeHistory(ctx context.Context, h *histories.History, log *histories.Log, o Options, state checkState) {
	if v == nil {
		return
	}
	v.alignDoubts()
	v.warnOfChangedType(h, &o)
	s := newSubject(h, o.modelOf(h, v), &o, state)
	a := s.analyze(ctx, v.orderFacts(h.Paths))
	v.Facts = &Facts{UnexplainedMisses: len(a.misses.Unexplained), HasUncheckedWork: hasUncheckedWork(h)}
	v.decide(h, a, &o)
	if !lacksRealTime(h) {
		v.describeHistory(s, a, log, &o)
	}
	v.Facts.HasInternalError = v.hasInternalError || v.hasPath(func(p *Verdict) bool { return p.hasInternalError })
	v.Facts.addEpisodes(v)
}

// describeHistory adds the outages, the failovers and the stories of divergences.
func (v *Verdict) describeHistory(s subject, a analysis, log *histories.Log, o *Options) {
	h, d := s.h, s.model
	v.measureOutages(h, Model{d}, s.findCutOffWrites(log, v, a))
	// Failovers and stories only explain the verdict, so a panic in them does not cost its levels.
	if panicText := safely(func() { v.setFailovers(h, d, s.state.timelineOf(h, Model{d}, o)) }); panicText != "" {
		v.reportInternalError("the failovers are not shown: " + panicText)
	}
	if d.valuesAreLeaders {
		v.warnOfDeposedController(h)
	}
	// v.Leaders has only the terms of the cluster's leaders, so any other term is of a single key.
	v.KeysHaveLeaders = len(h.Terms()) > len(v.Leaders)
	v.KeyNames = o.Names.Keys
	if len(a.lost.writes) > 0 {
		*s.state.losses = narrate.Losses{Writes: a.lost.writes, ByLog: a.lost.isByStore}
	}
	if panicText := safely(func() { v.addDivergenceStories(h, d, o, s.state) }); panicText != "" {
		v.reportInternalError("some divergences are not told: " + panicText)
	}
	v.Incident = v.IncidentBy(nil)
	v.warnOfUnknownNodes(h)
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
	isLeaderOnly := leaders.LeaderOnlyPaths(h, onlyClusterLeaders)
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
