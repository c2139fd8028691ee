package leaders

import (
	"github.com/stalemate-io/stalemate/histories"
)

// Unmeasured looks at the paths on which the checks may have overlooked stale reads. That matters only for the reads
// that may be a deposed leader's. It returns the last of them whose value does not show that it was fresh, or nil.
// cleared is what rules out the others. measured says for each path whether all its stale reads were found.
func (a *Account) Unmeasured(measured []bool) (open *OpenRead, cleared Assumptions) {
	var last *histories.Operation
	var doubt Doubt
	for i := range a.h.Operations {
		op := &a.h.Operations[i]
		isMeasured := measured[op.Path] && !a.MayBeStaleByOtherPath(op)
		if isMeasured || op.Outcome != histories.Happened || !a.roles.Observes(op) {
			continue
		}
		b := a.Blame(op, op) // what the read missed is not known, so the read stands in for it
		addsNothing := b.IsCleared() && b.Assumes&^cleared == fact
		if addsNothing || !a.values.AnyMayBeStale(op) {
			continue
		}
		if b.IsCleared() {
			cleared |= b.Assumes
			continue
		}
		last = op
		doubt = b.Doubt
	}
	if last == nil {
		return nil, cleared
	}
	if doubt.Missing == "" { // the read was a deposed leader's, and only its staleness is open
		return a.describe(last, Doubt{Missing: MissingStaleness}, nil), cleared
	}
	return a.Describe(last, doubt), cleared
}

// HasUnknownNodes reports whether no operation names a node that any event names. The two may spell the nodes
// differently.
func (a *Account) HasUnknownNodes() bool {
	named := map[string]bool{}
	for _, t := range a.terms {
		named[t.Node] = true
	}
	for _, g := range a.h.Groups() {
		for _, name := range g.Nodes {
			named[name] = true
		}
	}
	for _, name := range a.h.Nodes {
		if named[name] {
			return false
		}
	}
	return a.NamesLeaders() && !a.Scopes.ofLeaders
}
