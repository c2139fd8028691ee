package checker

import (
	"context"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// reviewWholeHistory adds what concerns a history as a whole, after all checks and the system's own log have
// had their say. The verdict and the log may be nil.
func (v *Verdict) reviewWholeHistory(ctx context.Context, h *histories.History, log *histories.Log, o Options, state checkState) {
	if v == nil {
		return
	}
	v.alignDoubts()
	v.warnOfChangedType(h, &o)
	if lacksRealTime(h) {
		return
	}
	d := o.modelOf(h, v)
	end := newEndCheck(h, d, o, state, v)
	apparent := findApparentLoss(h, d, &o, state, v)
	v.reviewLoss(ctx, end, apparent)
	v.measureOutages(h, Model{d}, findCutOffWrites(h, log, o, state, v, apparent.Writes))
	if failed := safely(func() { v.setFailovers(h, d, state.timelineOf(h, Model{d}, &o)) }); failed != "" {
		v.Warn(CodeInternalError, "the failovers are not shown: "+failed)
	}
	if d.valuesAreLeaders {
		v.warnOfDeposedController(h)
	}
	v.KeysHaveLeaders = len(h.Terms()) > len(v.Leaders)
	v.KeyNames = o.Names.Keys
	if failed := safely(func() { v.addDivergenceStories(h, d, &o, state) }); failed != "" {
		v.Warn(CodeInternalError, "some divergences are not told: "+failed)
	}
	v.Incident = v.IncidentBy(nil)
	v.warnOfUnknownNodes(h)
	v.reviewSilentPaths(h, o, Model{d})
	if !settled(h) {
		v.Doubt(CodeUnsettled, "the system had not settled before the final reads")
	}
	// Clients of this model ask every node at the end.
	if final := recorded.FinalReads(h); final != histories.Open && d.valuesAreLeaders {
		for _, why := range nodesWithoutFinalAnswer(h, final) {
			v.Doubt(CodeNoFinalAnswer, why)
		}
	}
	end.reviewUnreadNodes(ctx, v)
}

// nodesWithoutFinalAnswer names the nodes that answered before a position in the history but not after
// it, over a path on which others did. Reads without an answer are not in a history. Only its leader
// answers for a key with data or on a path of controllers, and that may be another node by then.
func nodesWithoutFinalAnswer(h *histories.History, final int32) (why []string) {
	scopes := leaders.ScopesOf(h, true)
	type pathAndNode struct{ path, node int16 }
	before := map[pathAndNode]bool{}
	after := map[pathAndNode]bool{}
	paths := map[int16]bool{}
	for i := range h.Operations {
		op := &h.Operations[i]
		switch at := (pathAndNode{op.Path, op.Node}); {
		case op.F != histories.Read || op.Outcome != histories.Happened || !scopes.NamesLeaders(op):
		case op.Invoked < final:
			before[at] = true
		default:
			after[at] = true
			paths[op.Path] = true
		}
	}
	if len(paths) == 0 {
		return []string{"no node answered the final reads"}
	}
	isLeaderOnly := leaderOnlyPaths(h, true)
	for at := range before {
		if paths[at.path] && !after[at] && !isLeaderOnly[at.path] {
			why = append(why, fmt.Sprintf("%s answered none of the final reads over the path %s", h.Nodes[at.node], h.Paths[at.path]))
		}
	}
	slices.Sort(why)
	return why
}

// warnOfUnknownNodes warns if faults and leaders seem to name nodes in another way than operations do,
// such as by their addresses. No episode can then be related to them.
func (v *Verdict) warnOfUnknownNodes(h *histories.History) {
	if len(v.Episodes) == 0 || len(h.Nodes) < 2 {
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
