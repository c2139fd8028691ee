package formats

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// Who asked and who answered matters only for levels that allow stale reads, but no steps back.

// suspectClient returns the suspicion that a field is the client, in a file that names none.
func (r *reading) suspectClient(idle *idleField, h *histories.History) (s suspicion) {
	if !r.BySession || !r.anonymous {
		return s
	}
	e, ok := r.dividesLikeKey([]string{idle.name}, h)
	if !ok {
		return s
	}
	c := withRole("it is the client", "process", idle.name)
	c.isRefuted = func(_, this *histories.History) bool {
		return everyoneGoesBack(this, func(op *histories.Operation) int32 { return op.Process })
	}
	return suspicion{"the client", e, []choice{c}}
}

// suspectNode returns the suspicion that a field is the node that answered a read.
func (r *reading) suspectNode(idle *idleField, h *histories.History) (s suspicion) {
	u := r.survey.fieldUsage("read", idle.name)
	if calls := r.survey.findGroup("read", true); u.all == 0 && calls != nil && calls.fields[idle.name] != nil {
		u = calls.fields[idle.name]
	}
	isLabel := func(v histories.Value) bool { return isNumber(v) || (wordOf(v) != v.EDN() && !isFlag(v)) }
	// Even without such a level, the node tells lag from divergence.
	namesMachine := isCalled(idle.name, serverNames...) || isCalled(idle.name, hostNames...) || lexicon.NamesMachine(lastPart(idle.name))
	if (!r.BySession && !namesMachine) || h == nil || len(h.Nodes) > 1 || !u.hasOnly(isLabel) || (len(u.values) == u.all && !isCalled(idle.name, hostNames...)) {
		return s
	}
	c := withRole(isServerText, "node", idle.name)
	c.isRefuted = func(_, this *histories.History) bool {
		return everyoneGoesBack(this, func(op *histories.Operation) int32 { return int32(op.Node) })
	}
	if !isCalled(idle.name, serverNames...) && !r.tellsOperationsApart(idle.name) {
		c.support = unsupported
	}
	return suspicion{"the node", u.values[0].first, []choice{c}}
}

// tellsOperationsApart reports whether a field has several values, or only reads have it.
func (r *reading) tellsOperationsApart(field string) bool {
	ofReads := r.survey.fieldUsage("read", field).values
	return len(ofReads) != 1 || r.survey.fieldUsage("write", field).tallyOf(ofReads[0].value).all < max(1, r.survey.countReturns("write").all)
}

// everyoneGoesBack reports whether the reads of several clients or nodes all step back to an older write at
// some time. That happens if an unrelated field is taken for them. This is an estimate, and no check.
func everyoneGoesBack(h *histories.History, who func(*histories.Operation) int32) bool {
	type view struct{ who, key int32 }
	writtenAt := map[keyedValue]int32{}
	newest := map[view]int32{}
	goesBack := map[int32]bool{}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F != histories.Read {
			writtenAt[keyedValue{op.Key, writtenBy(op)}] = op.Invoked
		} else if op.Outcome == histories.Happened {
			at := writtenAt[keyedValue{op.Key, op.Result}]
			v := view{who(op), op.Key}
			goesBack[v.who] = goesBack[v.who] || at < newest[v]
			newest[v] = max(newest[v], at)
		}
	}
	return len(goesBack) > 1 && !slices.Contains(slices.Collect(maps.Values(goesBack)), false)
}
