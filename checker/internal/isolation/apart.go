package isolation

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A dependency is removed only if it lies on a cycle of an allowed kind. So a cycle that shares no
// dependency with an allowed one stays, and still breaks the level. One that shares the removed
// dependency goes with it: it follows from the same missed write or read. Removing makes no new
// cycle, so whatever is reported is in the history. If a search runs out of steps, its cycles stay,
// and the level does not hold.
//
//	A: read x nil, write y 1
//	B: read y nil, write x 1
//
// Each transaction missed the other's write, which is a cycle of two dependencies: write skew. If that
// kind is allowed, one of the two is removed, and no cycle is left.

// Apart asks whether a level holds apart from some kinds of anomalies. A check shows a few
// cycles of the weakest broken level, so their kinds say nothing about the others. Here one
// dependency of each allowed cycle is removed, and the level holds if no cycle is left.
//
// In the result, only the answer for Level is meaningful. The zero Apart removes nothing.
type Apart struct {
	// Level is the level in question; empty for ordered lag.
	Level   verdicts.Level
	Allowed []verdicts.Kind
	// Final, if positive, is the position at which the system had settled. If the order of writes to
	// registers is not known, Lag holds only by an order in which no later read is stale.
	Final int32
	// Initial has the registers that do not begin with nil, by index into Data.StepKeys.
	Initial map[int32]histories.Datum
}

// Check is like the function Check, without the allowed anomalies.
func (a Apart) Check(of *histories.History, stop Stop) (r *Result, err error) {
	r = newResult()
	b := &bounds{stop: stop, leave: a}
	b.within(func() {
		var h *history
		if h, err = join(of, b); err == nil {
			h.judge()
			err = h.result(r)
		}
	})
	r.finish(b)
	return r, err
}

// CheckRegisters is like the function CheckRegisters, without the allowed anomalies.
func (a Apart) CheckRegisters(of *histories.History, stop Stop) (r *Result, err error) {
	r = newResult()
	b := &bounds{stop: stop, leave: a}
	b.within(func() { err = r.ofRegisters(of, b) })
	r.finish(b)
	return r, err
}

func (a Apart) allows(k verdicts.Kind) bool { return slices.Contains(a.Allowed, k) }

// impliedRules returns the rules of the level and of all that it implies. The rules that ignore clients
// and time come first, so that a cycle is met under its most serious name.
func (a Apart) impliedRules() (all []*rule) {
	for _, l := range levels {
		if r := ruleOf(l.level); r != nil && cmp.Or(a.Level, verdicts.PrefixConsistent).Implies(l.level) {
			all = append(all, r)
		}
	}
	if a.Level == ofLag || a.Level.Implies(verdicts.StrongPrefixConsistent) {
		all = append(all, &lag)
	}
	rank := func(r *rule) int {
		return slices.Index([]bool{r[timeRead].used, r[process].used, r == &lag, true}, true)
	}
	slices.SortStableFunc(all, func(a, b *rule) int { return rank(b) - rank(a) })
	return all
}

// dropAllowed forgets the allowed anomalies of single transactions and keys.
func (h *history) dropAllowed() {
	maps.DeleteFunc(h.found.counts, func(k verdicts.Kind, _ int) bool { return h.leave.allows(k) })
	h.found.some = slices.DeleteFunc(h.found.some, func(f finding) bool { return h.leave.allows(f.kind) })
}

// cutAllowed cuts the allowed cycles, up to the first rule that has others too.
func (j *judgement) cutAllowed() {
	if len(j.leave.Allowed) == 0 {
		return
	}
	b := breadth{graph: j.graph, from: make([]point, 2*j.nodes)}
	for _, b.rule = range j.leave.impliedRules() {
		// Most cycles are short. Once they are cut the parts are small, and a search that
		// finds nothing is cheap.
		for steps := 64; ; {
			b.components = j.components(b.rule, j.cycles)
			if len(b.Cycles) == 0 {
				break
			}
			if cut, starved := b.cutWithin(steps); !cut && (!starved || steps > mostSteps) {
				return
			} else if !cut {
				steps *= 8
			}
		}
	}
}

// cutWithin cuts the allowed cycles that searches of some steps find. It reports whether
// there was one, and whether a search ran out of steps.
func (b *breadth) cutWithin(steps int) (cut, starved bool) {
	for _, part := range b.Cycles {
		wasted := 0
		for _, p := range part {
			for p.node() < int32(len(b.rest)) && wasted < mostSteps+512*len(part) {
				b.steps = steps
				if c := b.cycle(p); c == nil || !b.cutAllowedCycle(c) {
					starved = starved || b.steps < 0
					wasted += steps - b.steps
					break
				}
				cut = true
			}
		}
	}
	return cut, starved
}

// cutAllowedCycle removes a dependency of a cycle, if the cycle is allowed: a missed write if it has
// one, else a read, else the order of two writes.
func (b *breadth) cutAllowedCycle(c Cycle) bool {
	if n := b.lostUpdate(c); n >= 0 && b.leave.allows(verdicts.KindLostUpdate) {
		return b.removeStep(c, n)
	}
	kind := c.kind()
	if b.rule == &lag {
		kind = verdicts.KindFork
	}
	fractured := len(c) == 2 && c.count(rw) == 1 && c.count(wr) == 1
	if !b.leave.allows(kind) && !(fractured && b.leave.allows(verdicts.KindFracturedRead)) {
		return false
	}
	for _, e := range []edge{late, rw, older, wr, ww} {
		if n := slices.IndexFunc(c, func(r Reason) bool { return r.edge == e }); n >= 0 {
			return b.removeStep(c, n)
		}
	}
	return false
}

// removeStep takes a step of a cycle out of the graph, and reports whether it was there.
func (g *graph) removeStep(c Cycle, n int) (found bool) {
	from, to := g.node[c[n].Op], g.node[c[(n+1)%len(c)].Op]
	out := g.out[g.starts[from]:g.starts[from+1]]
	for i, h := range out {
		if h.edge() == c[n].edge && g.leadsTo(h.node(), to) {
			out[i] = newHop(h.node(), removed)
			found = true
		}
	}
	return found
}

// leadsTo reports whether a node is a transaction, or stairs that lead to it.
func (g *graph) leadsTo(node, to int32) bool {
	return node == to || (node >= int32(len(g.rest)) &&
		slices.ContainsFunc(g.out[g.starts[node]:g.starts[node+1]], func(h hop) bool { return g.leadsTo(h.node(), to) }))
}

// lostUpdate returns a step of a cycle between two transactions that read the same state
// and both wrote on top of it, or -1.
func (h *history) lostUpdate(c Cycle) int {
	for n, r := range c {
		if r.edge != rw {
			continue
		}
		theirs := h.statesReadBeforeWriting(c[(n+1)%len(c)].Op)
		if slices.ContainsFunc(h.statesReadBeforeWriting(r.Op), func(state uint32) bool { return slices.Contains(theirs, state) }) {
			return n
		}
	}
	return -1
}

// statesReadBeforeWriting returns the numbers of the states that a transaction read before it wrote their
// keys.
func (h *history) statesReadBeforeWriting(i int32) (states []uint32) {
	read := map[int32]uint32{}
	for s, to, _ := h.steps(i); s < to; s++ {
		if key, state, ok := h.external(i, s); ok {
			read[key] = state
		} else if state, ok := read[key]; ok && h.Data.Step(s).Changes() {
			states = append(states, h.number(key, state))
		}
	}
	return states
}
