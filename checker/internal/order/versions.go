package order

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// If some writes returned no version, the others still reveal much: their order, and how
// many writes fit between them, since every change makes its own version.

// relateVersions: of two states with versions, the one with the larger version is
// newer.
func (r *resolver) relateVersions(reg *registerOrder, rel *statePartialOrder) {
	h := r.view.History
	teller := make(map[int32]int32) // by state
	for _, i := range r.view.Keys[reg.key] {
		s := r.stateOf[i]
		version := h.Operations[i].Version
		if s == noState || version == histories.UnknownVersion || h.Operations[i].Outcome != histories.Happened {
			continue
		}
		if first, ok := teller[s]; !ok {
			teller[s] = i
			reg.states[s].Version = version
		} else if reg.states[s].Version != version && s == 0 {
			reg.addFlaw(verdicts.KindConflict, "the initial value has two versions", first, i)
		} else if reg.states[s].Version != version {
			reg.addFlaw(verdicts.KindConflict, "one write has two versions", first, i)
		}
	}
	told := sortedKeys(teller)
	slices.SortStableFunc(told, func(a, b int32) int { return cmp.Compare(reg.states[a].Version, reg.states[b].Version) })
	for n := 1; n < len(told); n++ {
		a, b := told[n-1], told[n]
		switch {
		case reg.states[a].Version < reg.states[b].Version:
			rel.edges = append(rel.edges, edge{a, b, [2]int32{teller[a], teller[b]}})
		case reg.states[a].Value != reg.states[b].Value:
			reg.addFlaw(verdicts.KindConflict, "one version has two values", teller[a], teller[b])
		}
	}
}

// fitVersions returns an order of the states that agrees with the relation and gives each
// of them its own version. It keeps the given order if that one does. Otherwise it finds
// one, if there is any: states are unit jobs, each with a release date and a deadline,
// and of the available ones, the most urgent goes first.
func (r *resolver) fitVersions(reg *registerOrder, rel *statePartialOrder, nodes []int32) []int32 {
	order := rel.statesOf(nodes)
	if reg.roomFor(order) {
		return order
	}
	if s := reg.stateWithRepeatedValue(); s != noState {
		reg.Undecided = fmt.Sprintf("the order of writes is not decided: %s, and whether a second write of %s changed anything nothing shows%s",
			r.whyRelated(reg.key), r.view.History.Data.Unpack(reg.states[s].Value), OnKey(r.view.History, reg.key))
		return order
	}
	room := rel.possibleVersions(reg.states, nodes)
	byDate := func(date []int64) []int32 {
		sorted := slices.Clone(order)
		slices.SortStableFunc(sorted, func(a, b int32) int { return cmp.Compare(date[a], date[b]) })
		return sorted
	}
	ready := &readyStates{urgency: make([]int32, rel.states)}
	for n, s := range byDate(room.high) {
		ready.urgency[s] = int32(n)
	}
	var done, competing []int32 // competing: since there was nothing to do
	var at int64
	for waiting := byDate(room.low); len(done) < len(order); at++ {
		if ready.Len() == 0 {
			at = room.low[waiting[0]]
			competing = nil
		}
		for ; len(waiting) > 0 && room.low[waiting[0]] <= at; waiting = waiting[1:] {
			ready.add(waiting[0])
		}
		s := ready.popFirst()
		done = append(done, s)
		competing = append(competing, s)
		if room.high[s] < at {
			r.noRoom(reg, rel, room, competing)
			return order
		}
	}
	return done
}

// stateWithRepeatedValue returns a state whose value an older one also has, if there is one: writing
// the current value again may make no version.
func (reg *registerOrder) stateWithRepeatedValue() int32 {
	met := make(map[histories.Datum]bool)
	for s := range reg.states {
		if met[reg.states[s].Value] {
			return int32(s)
		}
		met[reg.states[s].Value] = true
	}
	return noState
}

// statesOf returns the nodes that are states.
func (rel *statePartialOrder) statesOf(nodes []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(nodes), func(n int32) bool { return int(n) >= rel.states })
}

// roomFor reports whether an order leaves every state its own version.
func (reg *registerOrder) roomFor(order []int32) bool {
	minVersion := model.BeforeVersions
	for _, s := range order {
		if version := reg.states[s].Version; version != histories.UnknownVersion {
			if version < minVersion {
				return false
			}
			minVersion = version
		}
		minVersion++
	}
	return true
}

// versionRanges holds the range of versions for each node: not before what must precede it, and
// not after what must follow it. after and before are the edges that prove the limits, by
// their number plus 1; 0 if there is none.
type versionRanges struct {
	low, high     []int64
	after, before []int32
}

// possibleVersions follows the edges forward and back. The nodes are in an order that agrees with the
// relation.
func (rel *statePartialOrder) possibleVersions(states []State, nodes []int32) versionRanges {
	r := versionRanges{make([]int64, rel.nodes), make([]int64, rel.nodes), make([]int32, rel.nodes), make([]int32, rel.nodes)}
	first, last := int64(math.MaxInt64), int64(math.MinInt64)
	for _, s := range states {
		if s.Version != histories.UnknownVersion {
			first, last = min(first, s.Version), max(last, s.Version)
		}
	}
	for n := range r.low { // more than enough for all states on either side
		r.low[n], r.high[n] = max(first-int64(len(states)), model.BeforeVersions), last+int64(len(states))
		if n < len(states) && states[n].Version != histories.UnknownVersion {
			r.low[n], r.high[n] = states[n].Version, states[n].Version
		}
	}
	for _, n := range nodes {
		for i := rel.index[n]; i < rel.index[n+1]; i++ {
			if e := &rel.edges[i]; r.low[e.to] < r.low[n] {
				r.low[e.to] = r.low[n]
				r.after[e.to] = i + 1
			}
		}
	}
	for _, n := range slices.Backward(nodes) {
		for i := rel.index[n]; i < rel.index[n+1]; i++ {
			if e := &rel.edges[i]; r.high[n] > r.high[e.to] {
				r.high[n] = r.high[e.to]
				r.before[n] = i + 1
			}
		}
	}
	return r
}

// noRoom records that the last of some states came too late, since the states before it took
// every version that it could have. The proof consists of these states, and of what limits the
// versions of each.
func (r *resolver) noRoom(reg *registerOrder, rel *statePartialOrder, room versionRanges, competing []int32) {
	last := len(competing) - 1
	from := last
	for from > 0 && room.high[competing[from-1]] <= room.high[competing[last]] {
		from--
	}
	var proof []int32
	note := func(ops ...int32) {
		for _, i := range ops {
			if i != noOp {
				proof = append(proof, i)
			}
		}
	}
	for _, s := range competing[from:] {
		note(r.proofOfVersion(reg, s)...)
		for n := s; room.after[n] > 0; {
			e := &rel.edges[room.after[n]-1]
			note(e.ops[:]...)
			n = e.from
		}
		for n := s; room.before[n] > 0; {
			e := &rel.edges[room.before[n]-1]
			note(e.ops[:]...)
			n = e.to
		}
	}
	slices.Sort(proof)
	reg.addFlaw(verdicts.KindConflict, "more writes stand between two versions than there is room for", slices.Compact(proof)...)
}
