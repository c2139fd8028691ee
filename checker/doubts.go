package checker

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// review adds what concerns a history as a whole, after all checks and the system's own log have
// had their say. The verdict may be nil.
func (v *Verdict) review(h *histories.History, o Options) {
	if v == nil {
		return
	}
	v.alignDoubts()
	d := o.modelOf(v)
	if text := undone(h, d, v); text != "" {
		v.Warn(CodeMaybeLost, text)
	}
	v.reviewSilentPaths(h, o, Model{d})
	if !settled(h) {
		v.Doubt(CodeUnsettled, "the system had not settled before the final reads")
	}
	// Clients of this model ask every node at the end.
	if final := finalReads(h); final != histories.Open && d.leaders {
		for _, why := range unanswered(h, final) {
			v.Doubt(CodeNoFinalAnswer, why)
		}
	}
}

// unanswered names the nodes that answered before a position in the history but not after
// it, over a path on which others did. Reads without an answer are not in a history. Only its leader
// answers for a key with data, and that may be another node by then.
func unanswered(h *histories.History, final int32) (why []string) {
	scopes := newScopes(h, findReigns(h, nil), true)
	type asked struct{ path, node int16 }
	before := map[asked]bool{}
	after := map[asked]bool{}
	paths := map[int16]bool{}
	for i := range h.Operations {
		op := &h.Operations[i]
		switch at := (asked{op.Path, op.Node}); {
		case op.F != histories.Read || op.Outcome != histories.Happened || !scopes.namesLeaders(op):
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
	for at := range before {
		if paths[at.path] && !after[at] {
			why = append(why, fmt.Sprintf("%s answered none of the final reads over the path %s", h.Nodes[at.node], h.Paths[at.path]))
		}
	}
	slices.Sort(why)
	return why
}
