package order

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// Result is the result of the one-order check, with what it found on the way.
type Result struct {
	Answer linear.Answer
	Reason string // why undecided
	Flaws  []Flaw
	// Stuck has a proof for each key whose orders all leave a final read stale, although no read is
	// known to be. It is not a part of Answer.
	Stuck []Stuck
	// Skew is set if the keys have no common order only because of paths that are ordered per key. It is not a
	// part of Answer.
	Skew *Skew
	// Registers are the keys with their states, by index into History.Keys; nil for keys
	// without operations.
	Registers []*registerOrder
	resolver  *resolver
	// sequence is the result of Sequence, if it was found on the way.
	sequence []int32
}

// Find reports whether one order of all writes explains what every observer saw; see
// graph for what that means. On one key that key's rules alone decide it; across keys the
// graph does. What these leave open goes to FindCommonOrder.
// Reads that begin after the position final should not be stale in that order.
func Find(v *View, s *model.Spec, final int32) *Result {
	return FindContext(context.Background(), v, s, final)
}

// FindContext is like Find, but its searches give up when ctx is done.
func FindContext(ctx context.Context, v *View, s *model.Spec, final int32) *Result {
	r := newResolver(v, s)
	r.ctx = ctx
	res := r.findOrder(func(reg *registerOrder) *registerOrder { return r.orderWithFreshFinalReads(r.searchOrder(reg), final) })
	if res.Answer == linear.Undecided {
		res.decideDespiteAmbiguity(final)
	}
	return res
}

// findOrder applies the rules to each key, lets complete add to what they found, and then sorts the graph of all keys.
func (r *resolver) findOrder(complete func(*registerOrder) *registerOrder) *Result {
	res := &Result{Answer: linear.Holds, resolver: r, Registers: make([]*registerOrder, len(r.view.Keys))}
	r.view.eachKey(func(key int32) {
		reg := r.resolveKey(key)
		if reg.relation == nil { // a relation has these rules among its edges
			r.checkKey(reg)
		}
		// Done here, while the key's operations are in the processor's cache.
		reg.stale, reg.sessions = r.staleReads(reg), r.sessionsOnKey(reg)
		res.Registers[key] = complete(reg)
	})
	busy := 0
	for _, reg := range res.Registers {
		if reg == nil {
			continue
		}
		busy++
		res.Flaws = append(res.Flaws, reg.Flaws...)
		if reg.stuck != nil {
			res.Stuck = append(res.Stuck, *reg.stuck)
		}
		if why := cmp.Or(reg.Undecided, reg.unplaced, reg.doubt); why != "" && res.Reason == "" {
			res.Reason = why
		}
	}
	switch {
	case len(res.Flaws) > 0:
		res.Answer = linear.Violated
	case busy > 1:
		res.acrossKeys()
	case res.Reason != "":
		res.Answer = linear.Undecided
	}
	return res
}

// acrossKeys sorts the graph of the keys whose order is known. A cycle among them is a
// violation, whatever the other keys hide.
func (res *Result) acrossKeys() {
	registers := slices.Clone(res.Registers)
	for k, reg := range registers {
		if reg != nil && reg.Undecided != "" {
			registers[k] = nil
		}
	}
	g := res.unsortableGraph(registers)
	if g == nil {
		if res.Reason != "" {
			res.Answer = linear.Undecided
		}
		return
	}
	cycle := g.shortCycle()
	if len(cycle) == 0 {
		res.Answer = linear.Undecided
		res.Reason = "internal error: what cannot be sorted lies on no cycle; please report this history"
		return
	}
	if pair := res.describeUncertainStep(cycle); pair != "" {
		res.Answer = linear.Undecided
		res.Reason = pair
		return
	}
	res.Answer = linear.Violated
	steps := res.resolver.stepsAcrossKeys(cycle)
	res.Flaws = append(res.Flaws, Flaw{Kind: verdicts.KindFork, Ops: cycle, Steps: steps, Key: NoKey, Observer: noObserver})
}

// unsortableGraph returns the graph of some keys if it has a cycle that counts, and otherwise nil. If all cycles pass
// through a path that is ordered only per key, it sets Skew.
func (res *Result) unsortableGraph(registers []*registerOrder) *oneOrderGraph {
	r := res.resolver
	if allFresh(registers) && !r.view.History.ClientsOverlap {
		return nil
	}
	strict := newGraph(r, registers, nil)
	if strict.sortTopologically() {
		res.keepSequence(strict)
		return nil
	}
	isPerKey := r.view.History.OrderedPerKey()
	if !slices.Contains(isPerKey, true) || !r.view.hasReadsOn(isPerKey) {
		return strict
	}
	relaxed := newGraph(r, registers, isPerKey)
	if !relaxed.sortTopologically() {
		return relaxed
	}
	res.keepSequence(relaxed)
	if cycle := strict.shortCycle(); len(cycle) > 0 && res.describeUncertainStep(cycle) == "" {
		res.Skew = r.skewIn(cycle, isPerKey)
	}
	return nil
}

// allFresh reports whether every key has a known order that breaks no rule, and no stale
// read. Then each key is linearizable in that order, and so are all of them together,
// since linearizability is local (Herlihy & Wing 1990): the graph requires no more than
// that and has no cycle, unless it adds the order of clients.
func allFresh(registers []*registerOrder) bool {
	return !slices.ContainsFunc(registers, func(reg *registerOrder) bool {
		return reg != nil && (reg.chosen || len(reg.stale) > 0)
	})
}

// describeUncertainStep describes the step of a cycle that is not certain: two writes whose order was
// chosen, or a write that may have changed nothing; it is empty if the whole cycle is
// certain.
func (res *Result) describeUncertainStep(cycle []int32) string {
	h := res.resolver.view.History
	for n, i := range cycle {
		j := cycle[(n+1)%len(cycle)]
		a, b := &h.Operations[i], &h.Operations[j]
		if b.F != histories.Read && followsInClient(h, a, b) && res.resolver.hasRepeatedValue(j) {
			return fmt.Sprintf("the order of writes is not decided: the value of %s was written more than once%s", words.Place(h, b), OnKey(h, b.Key))
		}
		if a.Key != b.Key {
			continue
		}
		reg := res.Registers[a.Key]
		from, to := res.resolver.stateOf[i], res.resolver.stateOf[j]
		if a.F != histories.Read && res.resolver.mayHaveOtherMaker(reg, from) {
			return fmt.Sprintf("the order of writes is not decided: whether the write of event %d changed anything nothing shows, since %s may have been there%s",
				a.Invoked, h.Data.Unpack(reg.states[from].Value), OnKey(h, a.Key))
		}
		// If a search found the order, no step is certain. If the rules chose it, the relation must force the step.
		isSearched := reg.before != nil
		if !isSearched && !reg.isChosenStep(from, to) {
			continue
		}
		return fmt.Sprintf("the order of writes is not decided: %s, and whether %s was overwritten by %s or the other way round%s nothing shows%s",
			res.resolver.whyRelated(a.Key), h.Data.Unpack(reg.states[from].Value), h.Data.Unpack(reg.states[to].Value), OnKey(h, a.Key),
			cmp.Or(res.whoShowedUnacknowledged(reg, to), res.whoShowedUnacknowledged(reg, from)))
	}
	return ""
}

// isChosenStep reports whether one state comes before another only by choice, so that the opposite order may fit too.
func (reg *registerOrder) isChosenStep(from, to int32) bool {
	return reg.chosen && from < to && !reg.relation.certainlyBefore(from, to)
}

// whoShowedUnacknowledged names, in a clause, the only node that returned a state whose write has an unknown outcome. That node may
// have had a write which was then rolled back. It returns "" if there is no such node.
func (res *Result) whoShowedUnacknowledged(reg *registerOrder, state int32) string {
	r := res.resolver
	h := r.view.History
	if write := reg.states[state].Op; write == noOp || h.Operations[write].Outcome == histories.Happened {
		return ""
	}
	var nodes []int16
	for _, i := range r.view.Keys[reg.key] {
		if node := h.Operations[i].Node; r.isRead(i) && r.stateOf[i] == state && !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	if len(nodes) != 1 || nodes[0] == 0 {
		return ""
	}
	return fmt.Sprintf("; only %s returned %s, which was never acknowledged", h.Nodes[nodes[0]], h.Label(h.Data.Unpack(reg.states[state].Value)))
}

// isRead reports whether an operation, by index, is a read.
func (r *resolver) isRead(i int32) bool { return r.view.History.Operations[i].F == histories.Read }

// Writer returns the write of the state that an operation wrote or saw, or noOp.
func (res *Result) Writer(i int32) int32 {
	if s := res.resolver.stateOf[i]; s != noState {
		return res.Registers[res.resolver.view.History.Operations[i].Key].states[s].Op
	}
	return noOp
}

// Identifies reports whether the rules, without a search, show which state a read returned.
func (res *Result) Identifies(read int32) bool {
	reg := res.Registers[res.resolver.view.History.Operations[read].Key]
	isFoundByRules := reg.before == nil && (reg.Undecided == "" || reg.relation != nil)
	return isFoundByRules && res.resolver.stateOf[read] != noState
}

// Proof returns the operations of a flaw, and the operations that show the places of the states that they
// wrote or saw.
func (res *Result) Proof(f *Flaw) []int32 {
	res = cmp.Or(f.foundIn, res)
	ops := slices.Clone(f.Ops)
	r := res.resolver
	for _, i := range f.Ops {
		reg := res.Registers[r.view.History.Operations[i].Key]
		if s := r.stateOf[i]; s != noState {
			ops = append(ops, r.proofOfVersion(reg, s)...)
			ops = append(ops, r.proofOfMaker(reg, s)...)
		}
		if f.Kind == verdicts.KindConflict && !f.Searched {
			ops = append(ops, r.writesOfExpected(reg, i)...)
		}
	}
	for _, i := range f.Ops {
		if !f.Searched && r.view.History.Operations[i].F == histories.CAS {
			ops = r.withProofOfEffect(ops, i)
		}
	}
	for _, step := range f.Steps {
		if step.Reason == ByOrderOfKey {
			ops = append(ops, res.ProofOfOrder(step.First, step.Second)...)
		}
	}
	return ops
}

// ByVersions reports whether a key is linearizable in the order of its versions, and whether it has
// any. The answer is undecided unless they give the one order that the states can have.
func (res *Result) ByVersions(key int32) (answer linear.Answer, versioned bool) {
	switch reg := res.Registers[key]; {
	case reg == nil || !reg.hasVersions:
		return linear.Undecided, false
	case !reg.isExact(res.resolver.spec.Model):
		return linear.Undecided, true
	case len(reg.Flaws) > 0 || len(reg.stale) > 0:
		return linear.Violated, true
	}
	return linear.Holds, true
}

// Place orders the states of each key without checking them, and calls do for several keys at once.
// known is as in registerOrder, and undecided says why there is no order. Place returns the state that
// each operation wrote or saw, or -1.
func Place(v *View, s *model.Spec, do func(key int32, states []State, known []int32, undecided string)) (seen []int32) {
	r := newResolver(v, s)
	v.eachKey(func(key int32) {
		reg := r.resolveKey(key)
		do(key, reg.states, reg.known, reg.Undecided)
	})
	return r.stateOf
}

// NoKey is the key of a flaw across keys.
const NoKey int32 = -1

const (
	noOp     = model.NoOp
	nilDatum = model.NilDatum
)

func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }
