package isolation

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Registers hold one value, which a write replaces. A value that was read shows who wrote
// it. If the system returned the version of each write, the versions give the order in
// which a key was written, and registers are judged like lists.
//
// Without versions, or if some are missing, little is known of that order: only that the
// initial value came first, that a transaction which read a value and wrote another
// replaced it, what the existing versions show, and what compareWrites and real time add.
// Anything that contradicts this is a violation. Strict serializability is then decided by
// a search (serial.go), which real time keeps short. To show that another level holds, a
// few possible orders of the writes are tried. If none succeeds, the level is undecided:
// deciding it is NP-complete (C. H. Papadimitriou: The serializability of concurrent
// database updates, J. ACM 26(4), 1979).

// registers is the additional data for a history of registers. In a partial one the
// states of a key are numbered in no particular order.
type registers struct {
	partial bool
	// versioned is set if the versions of all writes are known, and unfit if the numbers
	// of some states contradict versions.
	versioned, unfit bool
	// updaters maps the number of a state to the transactions that read it and then wrote
	// the key.
	updaters map[uint32][]int32
	// replaced and older are the results of compareWrites: the transactions that wrote
	// the key after a state, by its number, and the same as pairs.
	replaced map[uint32][]int32
	older    []olderWrite
	// next holds such pairs derived from versions, which are also added to replaced.
	next []olderWrite
	// nextSteps has the two steps of each pair in next.
	nextSteps [][2]uint32
	// hasTie is set if two writes of a key have one version, so that their order is arbitrary.
	hasTie bool
	// hasInterleaving is set if one transaction's version of a key lies between two versions of another transaction.
	// Neither of the two then wrote the key before the other.
	hasInterleaving bool
	// writers are those of history.writers, for each key in order of invocation.
	writers []int32
	// compared is set if compareWrites has looked at all reads.
	compared bool
}

// olderWrite means that writer wrote a key before by did. A reader shows that, unless versions do.
type olderWrite struct{ writer, by, key, reader int32 }

// findOlder returns the result of compareWrites about two transactions. There must be one.
func (r *registers) findOlder(writer, by int32) olderWrite {
	return r.older[slices.IndexFunc(r.older, func(o olderWrite) bool { return o.writer == writer && o.by == by })]
}

// after returns some transactions that wrote a key after a state.
func (r *registers) after(number uint32) []int32 {
	return append(slices.Clip(r.updaters[number]), r.replaced[number]...)
}

// inOrder returns the writers of all keys, each key's in order of invocation.
func (r *registers) inOrder(h *history) []int32 {
	if r.writers == nil {
		r.writers = slices.Clone(h.writers)
		for _, k := range h.keys {
			slices.Sort(r.writers[k.first : k.first+k.last])
		}
	}
	return r.writers
}

func (h *history) isPartial() bool { return h.registers != nil && h.registers.partial }

func (r *Result) ofRegisters(of *histories.History, b *bounds) error {
	first, err := joinRegisters(of, b, false, nil)
	if err != nil {
		return err
	}
	if first.registers.versioned {
		return first.result(r)
	}
	tried, err := first.tried(onlyStrict)
	if err != nil || tried.Levels[verdicts.StrictSerializable] == verdicts.Holds {
		*r = *tried
		return err
	}
	certain, err := joinRegisters(of, b, true, nil)
	if err != nil {
		return err
	}
	r.IsPartial = true
	clean := len(certain.found.some) == 0
	if err := certain.result(r); err != nil {
		return err
	}
	r.Reason = "the order in which some keys were written is not known; record the version of each write, or append to lists instead"
	if clean && r.Levels[verdicts.StrictSerializable] == verdicts.Undecided {
		order, witness := certain.findSerialOrder()
		if order != nil {
			return r.verify(of, b, order)
		}
		if witness != nil && len(b.leave.Allowed) == 0 {
			r.addNoOrder(certain, witness)
		}
	}
	if err := r.try(of, b, [][]int32{nil}); err != nil {
		return err
	}
	r.boundStaleness(certain)
	if !r.hasOpenAnswers() {
		return nil
	}
	orders := certain.orders()
	if err := r.try(of, b, orders); err != nil || r.Lag != verdicts.Undecided || b.leave.Final <= 0 {
		return err
	}
	b.finalLast = true
	return r.try(of, b, append(orders, nil))
}

// onlyStrict asks whether the transactions can be sorted.
var onlyStrict = question{asksLevel: func(l verdicts.Level) bool { return l == verdicts.StrictSerializable }}

// openAnswers asks for the answers that r lacks.
func (r *Result) openAnswers() question {
	return question{asksLevel: func(l verdicts.Level) bool { return r.Levels[l] == verdicts.Undecided }, asksLag: r.Lag == verdicts.Undecided}
}

func (r *Result) hasOpenAnswers() bool {
	open := r.openAnswers()
	return open.asksLag || slices.ContainsFunc(verdicts.IsolationLevels(), open.asksLevel)
}

// try adopts the levels that hold with some orders of the transactions. nil is the order in which the writes were first known.
func (r *Result) try(of *histories.History, b *bounds, orders [][]int32) error {
	for _, order := range orders {
		if !r.hasOpenAnswers() {
			return nil
		}
		h, err := joinRegisters(of, b, false, order)
		if err != nil {
			return err
		}
		tried, err := h.tried(r.openAnswers())
		if err != nil {
			return err
		}
		if tried.Levels[verdicts.StrictSerializable] == verdicts.Holds && len(b.leave.Allowed) == 0 { // the search had given up
			*r = *tried
			return nil
		}
		r.improve(tried)
	}
	return nil
}

// verify replays an order that a search found. Only that makes the levels hold.
func (r *Result) verify(of *histories.History, b *bounds, order []int32) error {
	h, err := joinRegisters(of, b, false, order)
	if err != nil {
		return err
	}
	tried, err := h.tried(onlyStrict)
	if err == nil && b.reason == "" && tried.Levels[verdicts.StrictSerializable] != verdicts.Holds {
		err = errReplay
	}
	if tried.Levels[verdicts.StrictSerializable] == verdicts.Holds {
		*r = *tried
	}
	return err
}

// tried judges a history as if its keys had been written in the order of their states. If
// a level holds for this order, it holds; if it is violated, it may still hold with
// another order.
func (h *history) tried(q question) (*Result, error) {
	r := newResult()
	if h.registers.unfit {
		return r, nil
	}
	if len(h.leave.Allowed) > 0 { // even strict serializability may then hold without a sort
		q = everything
	}
	err := h.answer(q, r)
	if slices.ContainsFunc(r.Stale, func(s Stale) bool { return h.isFinal(s.Op) }) {
		r.Lag = verdicts.Undecided
	}
	return r, err
}

// isFinal reports whether a transaction began after the system had settled.
func (h *history) isFinal(op int32) bool {
	return h.leave.Final > 0 && h.Operations[op].Invoked > h.leave.Final
}

// improve adopts the levels that hold with some order of writes.
func (r *Result) improve(tried *Result) {
	for l, a := range tried.Levels {
		if a == verdicts.Holds && r.Levels[l] == verdicts.Undecided {
			r.Levels[l] = verdicts.Holds
		}
	}
	if tried.Lag == verdicts.Holds && r.Lag == verdicts.Undecided {
		r.Lag, r.LagOrder = verdicts.Holds, tried.LagOrder
	}
}

// orders returns orders of the transactions that agree with everything certain, both with
// and without real time, as the position of each transaction.
func (h *history) orders() (all [][]int32) {
	g := h.connect(nil)
	for _, r := range []*rule{serial.strong(), &serial, &lag, &prefix} {
		c := g.components(r, nil)
		if len(c.Cycles) > 0 {
			continue
		}
		order := make([]int32, len(h.Operations))
		for n, i := range g.rest {
			order[i] = c.Of[at(int32(n), commit)]
		}
		all = append(all, order)
	}
	return all
}

// joinRegisters determines the state of every step. Without an order of the transactions
// it assumes that keys were written in the order in which each write was first known.
func joinRegisters(of *histories.History, b *bounds, partial bool, order []int32) (*history, error) {
	h := newHistory(of, b)
	h.registers = &registers{partial: partial, versioned: true, updaters: make(map[uint32][]int32), replaced: make(map[uint32][]int32)}
	byKey, ends, err := h.group()
	if err != nil {
		return nil, err
	}
	j := registerJoiner{history: h, order: order}
	begin := uint32(0)
	for key := range h.keys {
		if err := j.read(int32(key), byKey[begin:ends[key]]); err != nil {
			return nil, err
		}
		begin = ends[key]
	}
	// At this point it is known which transactions take part.
	begin = 0
	for key := range h.keys {
		j.numberStates(int32(key), byKey[begin:ends[key]])
		begin = ends[key]
	}
	for _, r := range j.reads {
		h.at[r.step] = h.at[r.write]
	}
	h.judgeRegisters()
	if partial {
		h.compareWrites()
	}
	return h, nil
}

// compareWrites finds out which transaction wrote a key first: a transaction that reads
// something from two others has seen all of both, so for a key that both wrote it reads
// the newer value. That is true at every level from read atomic on.
func (h *history) compareWrites() {
	looks := 0
	var read []place // by key: the writer of the state, and the step that read it
	for i := range h.Operations {
		h.look()
		from, to, told := h.steps(int32(i))
		read = read[:0]
		for s := from; s < to && told && h.taken[i]; s++ {
			if step := h.Data.Step(s); !step.Changes() && h.at[s] < silent && h.at[s] > 0 {
				read = append(read, place{h.writer(step.Key, h.at[s]), s})
			}
		}
		for _, seen := range read {
			start, end, _ := h.steps(seen.op)
			for w := start; w < end && looks < mostLooks; w++ {
				step := h.Data.Step(w)
				for _, r := range read {
					if looks++; step.Changes() && h.Data.Step(r.step).Key == step.Key && r.op != seen.op {
						n := h.number(step.Key, h.at[w])
						if !slices.Contains(h.registers.replaced[n], r.op) {
							h.held += entryBytes
							h.registers.replaced[n] = append(h.registers.replaced[n], r.op)
							h.registers.older = append(h.registers.older, olderWrite{seen.op, r.op, step.Key, int32(i)})
						}
					}
				}
			}
		}
	}
	h.registers.compared = looks < mostLooks
}

// registerJoiner matches the values that were read with the writes that made them.
type registerJoiner struct {
	*history
	values   table
	writes   []place // by number of a value
	versions []histories.Version
	reads    []readOf
	order    []int32
}

// readOf is a step that read what another one wrote.
type readOf struct{ step, write uint32 }

// What the join needs, in bytes: for each write of the key that it works on, and for each
// entry of updaters and replaced.
const (
	writeBytes = 192
	entryBytes = 64
)

// prepare makes room for the writes among the steps of a key.
func (j *registerJoiner) prepare(steps []place) {
	writes := xslices.Count(steps, func(p place) bool {
		_, changes := j.Data.StepKey(p.step)
		return changes
	})
	j.need(writeBytes*int64(writes) + 8*int64(cap(j.reads)))
	j.values.reset(writes / 4) // at most half full
	j.writes, j.versions = slices.Grow(j.writes[:0], writes), slices.Grow(j.versions[:0], writes)
}

func (j *registerJoiner) read(key int32, steps []place) error {
	j.prepare(steps)
	for _, p := range steps {
		step := j.Data.Step(p.step)
		if !step.Changes() {
			continue
		}
		if j.values.number(step.Value) < len(j.writes) {
			return j.twice(key, step.Value, steps)
		}
		if step.Value == j.leave.Initial[key] {
			return fmt.Errorf("event %d: expected a value to be written to %v, found %v, which is what was there before", j.Operations[p.op].Invoked, j.Data.Unpack(j.Data.StepKeys()[key]), j.Data.Unpack(step.Value))
		}
		j.writes = append(j.writes, p)
	}
	for _, p := range steps {
		step := j.Data.Step(p.step)
		if step.Changes() || step.Value == j.leave.Initial[key] {
			continue // of the initial value, state 0
		}
		j.at[p.step] = silent
		n := j.values.look(step.Value)
		if n < 0 {
			j.found.add(finding{verdicts.KindGarbage, p.op, key, 0, nobody})
			continue
		}
		switch by := j.writes[n]; {
		case by.op == p.op:
			if by.step > p.step {
				j.found.add(finding{verdicts.KindFutureRead, p.op, key, 0, nobody})
			}
		case j.Operations[by.op].Outcome == histories.Failed:
			j.found.add(finding{verdicts.KindAbortedRead, p.op, key, 0, by.op})
		default:
			j.taken[by.op] = true
			j.reads = append(j.reads, readOf{p.step, by.step})
			// A transaction that only reads may have the version 0 for none.
			if own := j.Operations[p.op].Version; own > 0 && own < j.Operations[by.op].Version && !j.Data.HasStepVersions() {
				j.found.add(finding{verdicts.KindVersionConflict, p.op, key, 0, by.op})
			}
		}
	}
	return nil
}

// numberStates sorts the states of a key.
func (j *registerJoiner) numberStates(key int32, steps []place) {
	k := &j.keys[key]
	k.first, k.updater = uint32(len(j.writers)), nobody
	j.prepare(steps)
	var known []int32 // by number of a value: when it became known
	for _, p := range steps {
		if step := j.Data.Step(p.step); step.Changes() && j.taken[p.op] {
			j.values.number(step.Value)
			j.writes, known = append(j.writes, p), append(known, j.Operations[p.op].Completed)
			j.versions = append(j.versions, model.WrittenVersion(j.History, p.op, p.step))
		}
	}
	last := int32(nobody)
	initial := place{op: nobody} // the read of the initial value with the highest version
	for _, p := range steps {
		step := j.Data.Step(p.step)
		if step.Changes() || j.Operations[p.op].Outcome != histories.Happened {
			continue
		}
		if step.Value == j.leave.Initial[key] {
			if v, ok := j.Data.StepVersion(p.step).Get(); ok && (initial.op == nobody || v > number(j.Data.StepVersion(initial.step))) {
				initial = p
			}
		} else if n := j.values.look(step.Value); n >= 0 {
			known[n] = min(known[n], j.Operations[p.op].Completed)
			j.tell(key, n, p)
			if j.finalLast && j.isFinal(p.op) {
				last = j.writes[n].op
			}
		}
	}
	order := j.inOrder(known, last)
	for i, n := range order {
		p := j.writes[n]
		j.at[p.step] = uint32(i) + 1
		j.writers = append(j.writers, p.op)
		j.middle = append(j.middle, n+1 < len(j.writes) && j.writes[n+1].op == p.op)
	}
	k.last = uint32(len(order))
	if !j.registers.partial {
		k.read = k.last
	}
	j.followVersions(key, initial, order)
}

// number returns a version, or -1 if it is not known.
func number(v histories.Version) int64 {
	if n, ok := v.Get(); ok {
		return n
	}
	return -1
}

// tell records the version of a value from a step that read it.
func (j *registerJoiner) tell(key int32, n int, p place) {
	switch v := j.Data.StepVersion(p.step); {
	case number(v) < 0:
	case number(j.versions[n]) < 0:
		j.versions[n] = v
	case v != j.versions[n]:
		j.found.add(finding{verdicts.KindVersionConflict, p.op, key, 0, j.writes[n].op})
	}
}

// inOrder returns the writes of a key by version. If some versions are not known, it
// keeps the writes of one transaction together and sorts by when each transaction was
// first known, or by the order that is being tried.
func (j *registerJoiner) inOrder(known []int32, last int32) []int {
	order := make([]int, 0, len(j.writes))
	if !slices.ContainsFunc(j.versions, func(v histories.Version) bool { return number(v) < 0 }) {
		for n := range j.writes {
			order = append(order, n)
		}
		slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(number(j.versions[a]), number(j.versions[b])) })
		return order
	}
	j.registers.versioned = false
	writers := j.keyWriters(known, last)
	// Transactions with versions swap places among themselves.
	var versioned []*keyWriter
	for n := range writers {
		if writers[n].hasVersion {
			versioned = append(versioned, &writers[n])
		}
	}
	places := xslices.ConvertAll(versioned, func(w *keyWriter) int32 { return w.when })
	slices.Sort(places)
	slices.SortStableFunc(versioned, func(a, b *keyWriter) int { return cmp.Compare(a.version, b.version) })
	for n, w := range versioned {
		w.when = places[n]
	}
	slices.SortFunc(writers, func(a, b keyWriter) int {
		if a.when != b.when {
			return cmp.Compare(a.when, b.when)
		}
		return cmp.Or(cmp.Compare(a.version, b.version), cmp.Compare(a.from, b.from))
	})
	for _, w := range writers {
		for n := w.from; n < w.to; n++ {
			order = append(order, int(n))
		}
	}
	return order
}

// keyWriter is a transaction that wrote a key.
type keyWriter struct {
	from, to int32 // its part of registerJoiner.writes
	when     int32 // its place in the order that is being tried
	// version is the first version that any of its writes reported. It is 0 unless hasVersion is set.
	hasVersion bool
	version    int64
}

// keyWriters returns the transactions that wrote the current key, in order of invocation. last comes after all others,
// because a final read returned what it wrote. It may be nobody.
func (j *registerJoiner) keyWriters(known []int32, last int32) []keyWriter {
	writers := make([]keyWriter, 0, len(j.writes))
	for n, p := range j.writes {
		if n == 0 || p.op != j.writes[n-1].op {
			writers = append(writers, keyWriter{from: int32(n), when: histories.Open})
		}
		w := &writers[len(writers)-1]
		w.to = int32(n) + 1
		switch {
		case p.op == last:
		case j.order != nil:
			w.when = j.order[p.op]
		default:
			w.when = min(w.when, known[n])
		}
		if v := number(j.versions[n]); v >= 0 && !w.hasVersion {
			w.hasVersion = true
			w.version = v
		}
	}
	return writers
}

// followVersions records what versions show about the order of writes, and where they
// contradict themselves: one version was written twice, a transaction made a lower one
// after a higher one, or the initial value has one that is not the lowest.
func (j *registerJoiner) followVersions(key int32, initial place, order []int) {
	last := -1 // of the writes so far
	for _, n := range order {
		if number(j.versions[n]) >= 0 {
			j.registers.unfit = j.registers.unfit || last >= 0 && number(j.versions[last]) > number(j.versions[n])
			last = n
		}
	}
	byVersion := slices.DeleteFunc(slices.Clone(order), func(n int) bool { return number(j.versions[n]) < 0 })
	slices.SortStableFunc(byVersion, func(a, b int) int { return cmp.Compare(number(j.versions[a]), number(j.versions[b])) })
	if len(byVersion) == 0 {
		return
	}
	if n := byVersion[0]; initial.op != nobody && number(j.Data.StepVersion(initial.step)) >= number(j.versions[n]) {
		j.found.add(finding{verdicts.KindVersionConflict, initial.op, key, 0, j.writes[n].op})
	}
	newest := make(map[int32]int) // by transaction: its write of the highest version so far
	for i, n := range byVersion {
		by := j.writes[n]
		previous, hasWritten := newest[by.op]
		if hasWritten && previous > n {
			j.found.add(finding{verdicts.KindVersionConflict, by.op, key, j.at[by.step], by.op})
		}
		newest[by.op] = n
		if i == 0 {
			continue
		}
		before := j.writes[byVersion[i-1]]
		if hasWritten && before.op != by.op {
			j.registers.hasInterleaving = true
		}
		if before.op == by.op && !j.Data.HasStepVersions() { // both have the version of their transaction
			continue
		}
		if j.versions[byVersion[i-1]] == j.versions[n] {
			j.registers.hasTie = true
			j.found.add(finding{verdicts.KindVersionConflict, before.op, key, j.at[by.step], by.op})
		}
		if j.registers.partial {
			j.held += entryBytes
			state := j.number(key, j.at[before.step])
			j.registers.replaced[state] = append(j.registers.replaced[state], by.op)
			j.registers.next = append(j.registers.next, olderWrite{before.op, by.op, key, nobody})
			j.registers.nextSteps = append(j.registers.nextSteps, [2]uint32{before.step, by.step})
		}
	}
}

// lastSeen is what a transaction knows about a key.
type lastSeen struct {
	op      int32 // plus one
	value   histories.Datum
	state   uint32 // that it read before it wrote, or nowhere
	written bool
}

// judgeRegisters checks each transaction separately, as judge does for lists.
func (h *history) judgeRegisters() {
	seen := make([]lastSeen, len(h.keys))
	for i := range h.Operations {
		h.look()
		i := int32(i)
		from, to, told := h.steps(i)
		for s := from; s < to && h.taken[i]; s++ {
			step := h.Data.Step(s)
			last := &seen[step.Key]
			known := last.op == i+1
			switch {
			case step.Changes():
				if known && !last.written && last.state != nowhere {
					h.update(i, step.Key, last.state)
				}
				*last = lastSeen{i + 1, step.Value, nowhere, true}
			case !told:
			default:
				if known && last.value != step.Value {
					h.found.add(finding{verdicts.KindInternal, i, step.Key, 0, nobody})
				}
				_, state, ok := h.external(i, s)
				if ok && state > 0 && h.middle[h.keys[step.Key].first+state-1] {
					h.found.add(finding{verdicts.KindIntermediateRead, i, step.Key, state, h.writer(step.Key, state)})
				}
				if !ok {
					state = nowhere
				}
				if !known {
					*last = lastSeen{i + 1, step.Value, state, false}
				}
				last.value = step.Value
			}
		}
	}
}

// update records that a transaction replaced a state that it had read. If two
// transactions did that, one lost its update.
func (h *history) update(i, key int32, state uint32) {
	all := h.registers.updaters
	n := h.number(key, state)
	if len(all[n]) > 0 {
		h.found.add(finding{verdicts.KindLostUpdate, i, key, state, all[n][0]})
	}
	if len(all[n]) < 2 { // further ones add no relevant cycle
		h.held += entryBytes
		all[n] = append(all[n], i)
	}
}
