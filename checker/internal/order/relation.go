package order

import (
	"container/heap"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/algorithms/cycle"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// statePartialOrder is what is certain about the order of a key's states if the system gave no
// versions, or not for every write, but every value was written once. Each edge is
// necessary, so a cycle is a violation. If there is no cycle, and an order that agrees
// with all edges meets every rule, one order exists.
type statePartialOrder struct {
	// nodes: first the states, then the moments at which writes are invoked,
	// in order, which carry real time from completions to later writes
	// without an edge for each pair.
	nodes, states int
	edges         []edge
	index         []int32 // edges by source node: index[n] to index[n+1]
}

// edge means that one node comes before another, and holds the operations that show it;
// noOp if no single one does.
type edge struct {
	from, to int32
	ops      [2]int32
}

// byRelation identifies states by value and chooses an order that agrees with everything
// known.
func (r *resolver) byRelation(reg *registerOrder) {
	expected, ok := r.statesByValue(reg)
	if !ok {
		reg.Flaws = nil // these were only the phantoms up to the value that repeats
		r.findPhantoms(reg)
		return
	}
	rel := &statePartialOrder{states: len(reg.states), nodes: len(reg.states)}
	rel.edges = make([]edge, 0, 3*len(reg.states)+2*len(r.view.Keys[reg.key]))
	reg.relation = rel
	r.relateInitial(reg, rel)
	next := r.relateCAS(reg, rel, expected)
	firstKnown := r.relateRealTime(reg, rel)
	r.relateReads(reg, rel)
	r.relateClients(reg, rel)
	if reg.hasVersions {
		r.relateVersions(reg, rel)
	}
	r.relateFinal(reg, rel)
	rel.sortEdges()
	nodes, waiting := rel.orderNodes(next, firstKnown)
	if len(nodes) < rel.nodes {
		reg.Flaws = append(reg.Flaws, r.describeCycle(reg, rel.shortCycle(waiting)))
	}
	var order []int32
	if len(reg.Flaws) == 0 {
		order = r.fitVersions(reg, rel, nodes)
	}
	if len(reg.Flaws) > 0 {
		reg.Undecided = "no order of the writes agrees with what was observed" + OnKey(r.view.History, reg.key)
		return
	}
	r.adoptOrder(reg, order)
}

// statesByValue lists the states that certainly existed: the initial state, the states left by
// acknowledged writes, and the states that were read. For each state made by a compare-and-set, it
// returns the state before it. It fails if several writes can explain a read, since it is then unknown
// which write was seen.
func (r *resolver) statesByValue(reg *registerOrder) (expected map[int32]int32, ok bool) {
	ops := r.view.History.Operations
	reg.values = r.valuesOf(reg.key)
	reg.states = make([]State, 1, len(reg.values.writes))
	reg.states[0] = State{r.spec.Start(reg.key), histories.UnknownVersion, noOp}
	values := newValueStates(reg)
	// Writes of a value that was written twice have a separate state each, and a read of
	// it must return its version.
	told := r.toldTwice(reg)
	for i, op := range r.view.onKey(reg.key) {
		switch {
		case Writes(op) && op.Outcome == histories.Happened:
			if n := values.number(model.Written(op)); values.isRepeated(n) {
				values.leftBy(i, model.Written(op))
			} else {
				values.stateOf(n, model.Written(op))
			}
		case r.isInformativeRead(op):
			if w, ok := told[versionedValue{op.Result, op.Version}]; ok && ops[w].Invoked < op.Completed {
				r.stateOf[i] = values.leftBy(w, op.Result)
				continue
			}
			n := values.number(op.Result)
			if values.isAmbiguous(r.view.History, op, n) {
				if r.skipsAmbiguous {
					continue
				}
				reg.Undecided = r.writtenTwice(reg, op.Result)
				return nil, false
			}
			s := values.stateOf(n, op.Result)
			if s == noState {
				reg.addFlaw(verdicts.KindPhantom, "", i)
			}
			r.stateOf[i] = s
		}
	}
	// An unknown compare-and-set whose value was seen did happen, so its expected value
	// was there too; the list grows during the loop.
	expected = make(map[int32]int32)
	for s := 0; reg.values.hasCAS && s < len(reg.states); s++ {
		i := reg.states[s].Op
		if i == noOp || ops[i].F != histories.CAS {
			continue
		}
		n := values.number(ops[i].Argument)
		if values.isAmbiguous(r.view.History, &ops[i], n) {
			if r.skipsAmbiguous {
				continue
			}
			reg.Undecided = r.writtenTwice(reg, ops[i].Argument)
			return nil, false
		}
		before := values.stateOf(n, ops[i].Argument)
		if before == noState {
			reg.addFlaw(verdicts.KindPhantom, expectedUnwritten, i)
			continue
		}
		expected[int32(s)] = before
	}
	r.placeMakers(reg)
	return expected, true
}

// valueStates adds the states in which a key had its values.
type valueStates struct {
	*keyValues
	reg    *registerOrder
	states []int32         // by number, of values written once
	own    map[int32]int32 // states by write, of values written twice
}

func newValueStates(reg *registerOrder) *valueStates {
	w := &valueStates{keyValues: reg.values, reg: reg, own: map[int32]int32{}}
	w.states = slices.Repeat([]int32{noState}, len(w.writes))
	w.states[0] = 0
	return w
}

// stateOf returns the state that the first write of a value left; noState if nobody wrote it.
func (w *valueStates) stateOf(number int32, v histories.Datum) int32 {
	if number == noValue {
		return noState
	}
	if number > 0 && w.isRepeated(number) {
		return w.leftBy(w.writes[number], v)
	}
	if w.states[number] == noState {
		w.states[number] = w.add(v, w.writes[number])
	}
	return w.states[number]
}

// leftBy returns the state that a write left, if its value was written twice.
func (w *valueStates) leftBy(op int32, v histories.Datum) int32 {
	s, ok := w.own[op]
	if !ok {
		s = w.add(v, op)
		w.own[op] = s
	}
	return s
}

func (w *valueStates) add(v histories.Datum, op int32) int32 {
	w.reg.states = append(w.reg.states, State{v, histories.UnknownVersion, op})
	return int32(len(w.reg.states) - 1)
}

// versionedValue is a value, and the version that its write created.
type versionedValue struct {
	value   histories.Datum
	version int64
}

// toldTwice returns the writes of values that were written twice, by the version returned. It leaves
// out a value if one of its writes returned no version, or the same version as another write: then a
// read's version does not show which write it saw.
func (r *resolver) toldTwice(reg *registerOrder) map[versionedValue]int32 {
	told := make(map[versionedValue]int32)
	vague := make(map[histories.Datum]bool)
	for place, i := range reg.values.writes {
		if i == noOp || !reg.hasVersions || !reg.values.isRepeated(reg.values.numbers[place]) {
			continue
		}
		op := &r.view.History.Operations[i]
		c := versionedValue{model.Written(op), op.Version}
		if _, again := told[c]; again || !isVersionedWrite(op) {
			vague[c.value] = true
		}
		told[c] = i
	}
	maps.DeleteFunc(told, func(c versionedValue, _ int32) bool { return vague[c.value] })
	return told
}

// whyRelated explains why versions do not give the order of a key.
func (r *resolver) whyRelated(key int32) string {
	some := false
	without := noOp
	for _, i := range r.view.Keys[key] {
		op := &r.view.History.Operations[i]
		switch {
		case op.Outcome != histories.Happened:
		case op.Version != histories.UnknownVersion:
			some = true
		case Writes(op) && without == noOp:
			without = i
		}
	}
	switch {
	case !some:
		return "there are no versions"
	case without == noOp:
		return "not every read has a version"
	}
	return fmt.Sprintf("not every write has a version (the one of %s has none)", words.Place(r.view.History, &r.view.History.Operations[without]))
}

func (r *resolver) writtenTwice(reg *registerOrder, v histories.Datum) string {
	h := r.view.History
	n := reg.values.number(v)
	first, last := reg.values.writes[n], reg.values.last[n]
	if first == noOp && v == model.NilDatum {
		return fmt.Sprintf("the order of writes is not decided: %s, and a read of nil may be from before the first write or from after %s%s",
			r.whyRelated(reg.key), words.Place(h, &h.Operations[last]), OnKey(h, reg.key))
	}
	by := "is the initial value"
	if first != noOp {
		by = "was written by " + words.Place(h, &h.Operations[first])
	}
	return fmt.Sprintf("the order of writes is not decided: %s, and value %s %s and written again by %s%s",
		r.whyRelated(reg.key), h.Data.Unpack(v), by, words.Place(h, &h.Operations[last]), OnKey(h, reg.key))
}

// relateInitial: the initial value is older than everything.
func (r *resolver) relateInitial(reg *registerOrder, rel *statePartialOrder) {
	for s := 1; s < len(reg.states); s++ {
		rel.edges = append(rel.edges, edge{0, int32(s), [2]int32{noOp, reg.states[s].Op}})
	}
}

// relateCAS: a compare-and-set directly follows the value it expected, so two cannot
// succeed on one value. It returns, for each expected state, the state that was made from
// it.
func (r *resolver) relateCAS(reg *registerOrder, rel *statePartialOrder, expected map[int32]int32) (next map[int32]int32) {
	next = make(map[int32]int32, len(expected))
	for _, s := range sortedKeys(expected) {
		i := reg.states[s].Op
		before := expected[s]
		if write := reg.states[before].Op; write != noOp && r.view.History.Operations[i].Precedes(&r.view.History.Operations[write]) {
			reg.addFlaw(verdicts.KindConflict, "a compare-and-set succeeded on a value that was written only later", i, write)
			continue
		}
		if other, taken := next[before]; taken {
			reg.addFlaw(verdicts.KindConflict, "two compare-and-sets succeeded on one value", reg.states[other].Op, i)
			continue
		}
		next[before] = s
		rel.edges = append(rel.edges, edge{before, s, [2]int32{reg.states[before].Op, i}})
	}
	return next
}

// relateRealTime: what was acknowledged or seen before a write was invoked is
// older than what it wrote. It returns when each state was first known; moments are placed at once.
func (r *resolver) relateRealTime(reg *registerOrder, rel *statePartialOrder) (firstKnown []int32) {
	later, invoked := r.byInvocation(reg)
	moment := func(j int) int32 { return int32(rel.states + j) }
	rel.nodes += len(later)
	for j, s := range later {
		rel.edges = append(rel.edges, edge{moment(j), s, [2]int32{noOp, reg.states[s].Op}})
		if j > 0 {
			rel.edges = append(rel.edges, edge{moment(j - 1), moment(j), [2]int32{noOp, noOp}})
		}
	}
	firstKnown = make([]int32, rel.nodes)
	for s := range rel.states {
		firstKnown[s] = histories.Open
	}
	j := 0 // the next one is nearby
	for i, op := range r.view.onKey(reg.key) {
		if r.stateOf[i] == noState || op.Outcome != histories.Happened {
			continue
		}
		firstKnown[r.stateOf[i]] = min(firstKnown[r.stateOf[i]], op.Completed)
		j = 1 + model.LastWith(len(invoked), j-1, func(n int) bool { return invoked[n] < op.Completed })
		if j < len(later) {
			rel.edges = append(rel.edges, edge{r.stateOf[i], moment(j), [2]int32{i, noOp}})
		}
	}
	return firstKnown
}

// byInvocation returns the states that writes made, in order of the invocations, and the positions of these.
func (r *resolver) byInvocation(reg *registerOrder) (states, invoked []int32) {
	states = make([]int32, 0, len(reg.states))
	invoked = make([]int32, 0, len(reg.states))
	for n, i := range reg.values.writes[1:] {
		if s := r.stateOf[i]; s != noState {
			states = append(states, s)
			invoked = append(invoked, reg.values.invoked[n])
		}
	}
	return states, invoked
}

// relateReads: a read returns nothing older than what its observer saw before. Of the reads that
// completed before a read began, a read matters only if it did not complete before another of them
// began; there are no more of these than concurrent reads.
func (r *resolver) relateReads(reg *registerOrder, rel *statePartialOrder) {
	h := r.view.History
	recent := make(map[Observer][]int32)
	for i, op := range r.view.onKey(reg.key) {
		if op.F != histories.Read || r.stateOf[i] == noState {
			continue
		}
		id := ObserverOf(h, op)
		latest := int32(-1) // the latest invocation among completed reads
		for _, j := range recent[id] {
			if h.Operations[j].Completed < op.Invoked {
				latest = max(latest, h.Operations[j].Invoked)
			}
		}
		kept := recent[id][:0]
		for _, j := range recent[id] {
			if h.Operations[j].Completed < latest {
				continue
			}
			kept = append(kept, j)
			if h.Operations[j].Completed < op.Invoked && r.stateOf[j] != r.stateOf[i] {
				rel.edges = append(rel.edges, edge{r.stateOf[j], r.stateOf[i], [2]int32{j, i}})
			}
		}
		recent[id] = append(kept, i)
	}
}

// sortEdges sorts the edges by source.
func (rel *statePartialOrder) sortEdges() {
	rel.index = make([]int32, rel.nodes+1)
	for i := range rel.edges {
		rel.index[rel.edges[i].from+1]++
	}
	for n := range rel.nodes {
		rel.index[n+1] += rel.index[n]
	}
	sorted := make([]edge, len(rel.edges))
	free := slices.Clone(rel.index)
	for _, e := range rel.edges {
		sorted[free[e.from]] = e
		free[e.from]++
	}
	rel.edges = sorted
}

// edgesFrom returns the edges that leave a node.
func (rel *statePartialOrder) edgesFrom(n int32) []edge {
	return rel.edges[rel.index[n]:rel.index[n+1]]
}

// orderNodes returns an order of the nodes that agrees with the relation, and how many
// reasons to wait remain for each node: more than 0 if it is on a cycle or depends on
// one. If the relation leaves a choice, a compare-and-set directly follows what it
// expected, and otherwise the state that was known sooner is older.
func (rel *statePartialOrder) orderNodes(next map[int32]int32, firstKnown []int32) (nodes, waiting []int32) {
	waiting = make([]int32, rel.nodes)
	for i := range rel.edges {
		waiting[rel.edges[i].to]++
	}
	ready := &readyStates{urgency: firstKnown}
	for n := range rel.nodes {
		if waiting[n] == 0 {
			ready.add(int32(n))
		}
	}
	nodes = make([]int32, 0, rel.nodes)
	for ready.Len() > 0 {
		n := ready.popFirst()
		nodes = append(nodes, n)
		if made, ok := next[n]; ok {
			// As soon as nothing else blocks it.
			ready.urgency[made] = -1
		}
		for _, e := range rel.edgesFrom(n) {
			if waiting[e.to]--; waiting[e.to] > 0 {
				continue
			}
			ready.add(e.to)
		}
	}
	return nodes, waiting
}

// readyStates is a heap of nodes, the most urgent first.
type readyStates struct {
	nodes   []int32
	urgency []int32
}

func (q *readyStates) Len() int { return len(q.nodes) }
func (q *readyStates) Less(i, j int) bool {
	return q.urgency[q.nodes[i]] < q.urgency[q.nodes[j]]
}
func (q *readyStates) Swap(i, j int) { q.nodes[i], q.nodes[j] = q.nodes[j], q.nodes[i] }
func (q *readyStates) Push(x any)    { q.nodes = append(q.nodes, x.(int32)) }
func (q *readyStates) Pop() any {
	n := q.nodes[len(q.nodes)-1]
	q.nodes = q.nodes[:len(q.nodes)-1]
	return n
}

// add and take are heap.Push and heap.Pop without their allocations.
func (q *readyStates) add(n int32) {
	q.nodes = append(q.nodes, n)
	heap.Fix(q, len(q.nodes)-1)
}

func (q *readyStates) popFirst() int32 {
	n := q.nodes[0]
	last := len(q.nodes) - 1
	q.nodes[0] = q.nodes[last]
	q.nodes = q.nodes[:last]
	if last > 1 {
		heap.Fix(q, 0)
	}
	return n
}

// adoptOrder renumbers the states in the chosen order. The relation expresses everything
// except that compare-and-sets directly follow what they expected.
func (r *resolver) adoptOrder(reg *registerOrder, order []int32) {
	if !slices.IsSorted(order) {
		r.renumberStates(reg, order)
	}
	states := reg.states
	reg.chosen = !reg.relation.isTotal()
	for s := 1; reg.values.hasCAS && !r.skipsAmbiguous && s < len(states); s++ {
		op := &r.view.History.Operations[states[s].Op]
		if op.F == histories.CAS && states[s-1].Value != op.Argument {
			reg.Undecided = fmt.Sprintf("the order of writes is not decided: %s, and no order was found in which the compare-and-set of event %d meets the value it expected%s",
				r.whyRelated(reg.key), op.Invoked, OnKey(r.view.History, reg.key))
			return
		}
	}
}

func (r *resolver) renumberStates(reg *registerOrder, order []int32) {
	rank := make([]int32, len(order))
	states := make([]State, len(order))
	for at, s := range order {
		rank[s] = int32(at)
		states[at] = reg.states[s]
	}
	reg.states = states
	for _, i := range r.view.Keys[reg.key] {
		if s := r.stateOf[i]; s != noState {
			r.stateOf[i] = rank[s]
		}
	}
	reg.relation.renumberStates(rank)
}

// renumberStates gives each state s the number rank[s].
func (rel *statePartialOrder) renumberStates(rank []int32) {
	for i := range rel.edges {
		e := &rel.edges[i]
		if int(e.from) < rel.states {
			e.from = rank[e.from]
		}
		if int(e.to) < rel.states {
			e.to = rank[e.to]
		}
	}
	rel.sortEdges()
}

// isTotal reports whether every state certainly comes before the next one, so
// that no other order is possible.
func (rel *statePartialOrder) isTotal() bool {
	for s := 0; s+1 < rel.states; s++ {
		if !rel.certainlyBefore(int32(s), int32(s+1)) {
			return false
		}
	}
	return true
}

// certainlyBefore reports whether state a certainly comes before state b, which comes
// later in the order.
func (rel *statePartialOrder) certainlyBefore(a, b int32) bool {
	if a == 0 {
		return true // see relateInitial
	}
	visited := append(make([]int32, 0, 16), a)
	for at := 0; at < len(visited) && len(visited) < maxForced; at++ {
		for _, e := range rel.edgesFrom(visited[at]) {
			if e.to == b {
				return true
			}
			// A state beyond b in the order cannot lead back to it.
			mayLeadToB := int(e.to) >= rel.states || e.to < b
			if mayLeadToB && len(visited) < maxForced && !slices.Contains(visited, e.to) {
				visited = append(visited, e.to)
			}
		}
	}
	return false
}

// maxForced limits the search for a chain of reasons; beyond it the order of two states
// counts as open.
const maxForced = 256

// shortCycle returns a short cycle among the nodes that are still waiting, of which there must be some.
// Each waits for another waiting one: following these links back ends in a cycle. The
// result is the shortest cycle through the states on it.
func (rel *statePartialOrder) shortCycle(waiting []int32) []edge {
	before := make([]int32, rel.nodes)
	var last int32
	for i := range rel.edges {
		if e := &rel.edges[i]; waiting[e.from] > 0 {
			before[e.to] = e.from
			last = e.to
		}
	}
	for range rel.nodes { // long enough to be on the cycle for certain
		last = before[last]
	}
	var starts []int32
	for n := last; ; n = before[n] {
		if int(n) < rel.states {
			starts = append(starts, n)
		}
		if before[n] == last || len(starts) == maxCycleStarts {
			return cycle.Shortest(rel.nodes, starts, rel.edgesFrom, func(e edge) int32 { return e.to })
		}
	}
}

// describeCycle converts a cycle into a flaw.
func (r *resolver) describeCycle(reg *registerOrder, cycle []edge) Flaw {
	f := Flaw{Kind: verdicts.KindConflict, Key: reg.key, Observer: noObserver, Why: "the writes cannot be put in one order"}
	h := r.view.History
	note := func(i int32) {
		if i != noOp && !slices.Contains(f.Ops, i) {
			f.Ops = append(f.Ops, i)
		}
	}
	for _, e := range cycle {
		note(e.ops[0])
		note(e.ops[1])
	}
	f.Steps = r.stepsOnKey(reg.relation, cycle)
	observers := f.Observers(h)
	if len(observers) > 0 {
		f.Kind = verdicts.KindRegress
		f.Observer = observers[len(observers)-1]
	}
	if len(f.Steps) == 1 { // a value comes before itself
		if r.isRead(f.Steps[0].First) {
			f.Kind = verdicts.KindPhantom
			f.Why = readTooEarly
		}
		f.Steps = nil
	}
	slices.SortFunc(f.Ops, func(a, b int32) int { return int(a) - int(b) })
	return f
}

// OnKey describes a key at the end of a sentence, if the history has keys.
func OnKey(h *histories.History, key int32) string {
	if h.Keys[key].IsNil() {
		return ""
	}
	return " (key " + h.KeyLabel(h.Keys[key]) + ")"
}
