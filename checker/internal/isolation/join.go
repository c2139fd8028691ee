package isolation

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// history is a history of transactions in which the state of every read and append is
// known. The states of a key are numbered: state n of a list is its first n elements.
type history struct {
	*histories.History
	*bounds
	// at holds, for each step, which state it read or made. It is nowhere for a read
	// whose list contradicts the longest one, and silent for one without information.
	at []uint32
	// registers is set if the values are not lists: see registers.go.
	registers *registers
	// taken holds which operations take part: all that happened, and those of unknown
	// outcome of which some effect was seen.
	taken []bool
	keys  []list
	// writers of the states of all keys, by list.first.
	writers []int32
	// middle holds, for each state, whether its writer wrote the key again afterwards.
	middle []bool
	found  findings
	// overlaps has the order of clients, where real time lacks it.
	overlaps []recorded.Turn
}

const (
	nowhere = ^uint32(0)
	silent  = nowhere - 1
)

// nobody is the writer of a state that no participating transaction wrote.
const nobody int32 = -1

// list is what is known about a key. States up to read were read and are in order. Those
// above, up to last, were made by appends that were never read; they came later, in any
// order.
type list struct {
	first      uint32
	read, last uint32
	updater    int32 // a transaction that read the last of them and appended, or nobody
}

// writer returns the writer of a state, from 1 on.
func (h *history) writer(key int32, state uint32) int32 {
	return h.writers[h.keys[key].first+state-1]
}

// failed reports whether an operation was rolled back. Most take part, and taken is more
// likely to be in the processor's cache.
func (h *history) failed(i int32) bool {
	return !h.taken[i] && h.Operations[i].Outcome == histories.Failed
}

// steps returns the steps of an operation, as a range. told is false if it is unknown
// what it read.
func (h *history) steps(i int32) (from, to uint32, told bool) {
	op := &h.Operations[i]
	if from, to, ok := h.Data.Steps(op.Result); ok {
		return from, to, true
	}
	from, to, _ = h.Data.Steps(op.Argument)
	return from, to, false
}

// external returns the state of a key that a step of a transaction read, without the
// transaction's own writes; ok is false if the step shows none.
func (h *history) external(i int32, s uint32) (key int32, state uint32, ok bool) {
	key, changes := h.Data.StepKey(s)
	if changes || h.at[s] >= silent {
		return key, 0, false
	}
	return key, h.base(i, key, h.at[s]), true
}

// place is a step of an operation.
type place struct {
	op   int32
	step uint32
}

func newHistory(all *histories.History, b *bounds) *history {
	b.hold(4*int64(all.Data.StepCount()) + int64(len(all.Operations)) + 16*int64(len(all.Data.StepKeys())))
	return &history{
		History: all, bounds: b, overlaps: recorded.ClientOrderOf(all).Overlaps,
		at:    make([]uint32, all.Data.StepCount()),
		taken: make([]bool, len(all.Operations)),
		keys:  make([]list, len(all.Data.StepKeys())),
	}
}

// join determines the state of every step of all transactions.
func join(all *histories.History, b *bounds) (*history, error) {
	h := newHistory(all, b)
	byKey, ends, err := h.group()
	if err != nil {
		return nil, err
	}
	// The unread appends reuse the memory of steps already processed.
	j := joiner{history: h, unread: byKey[:0]}
	begin := uint32(0)
	for key := range h.keys {
		if err := j.key(int32(key), byKey[begin:ends[key]]); err != nil {
			return nil, err
		}
		begin = ends[key]
	}
	j.addUnread()
	return h, nil
}

// group sorts the steps by key; ends holds where those of each key end. It also allocates
// space for the states that they make.
func (h *history) group() (byKey []place, ends []uint32, err error) {
	starts := make([]uint32, len(h.keys)+1)
	h.hold(8 * int64(h.Data.StepCount()))
	states := 0
	for i := range h.Operations {
		h.look()
		if err := h.accept(int32(i)); err != nil {
			return nil, nil, err
		}
		from, to, told := h.steps(int32(i))
		for s := from; s < to; s++ {
			key, changes := h.Data.StepKey(s)
			if told || changes {
				starts[key+1]++
			}
			if changes {
				states++
			}
		}
	}
	h.writers, h.middle = make([]int32, 0, states), make([]bool, 0, states)
	for k := range h.keys {
		starts[k+1] += starts[k]
	}
	byKey = make([]place, starts[len(h.keys)])
	for i := range h.Operations {
		from, to, told := h.steps(int32(i))
		for s := from; s < to; s++ {
			key, changes := h.Data.StepKey(s)
			if !told && !changes { // a read without a result has no information
				h.at[s] = silent
				continue
			}
			byKey[starts[key]] = place{int32(i), s}
			starts[key]++
		}
	}
	return byKey, starts, nil
}

// accept returns an error for an operation that is not a transaction of reads and
// appends.
func (h *history) accept(i int32) error {
	op := &h.Operations[i]
	h.taken[i] = op.Outcome == histories.Happened
	x := op.Result
	if x == nilDatum {
		x = op.Argument
	}
	from, to, ok := h.Data.Steps(x)
	if !ok {
		return h.refuse(op, x)
	}
	for s := from; s < to; s++ {
		switch step := h.Data.Step(s); {
		case step.Kind == histories.StepSend, step.Kind == histories.StepPoll, step.Kind == histories.StepWrite && h.registers == nil, step.Kind == histories.StepAppend && h.registers != nil,
			step.Kind == histories.StepRead && step.Value != nilDatum && h.registers == nil, step.Kind == histories.StepList && h.registers != nil:
			return h.refuse(op, x)
		}
	}
	return nil
}

var nilDatum histories.Datum

func (h *history) refuse(op *histories.Operation, found histories.Datum) error {
	want := "[:append key element] and [:r key [elements]]"
	if h.registers != nil {
		want = "[:w key value] and [:r key value], without lists as values"
	}
	return fmt.Errorf("event %d: expected a list of steps %s, found %v", op.Invoked, want, h.Data.Unpack(found))
}

// joiner matches the lists that were read from a key with the appends that made them.
type joiner struct {
	*history
	elements table
	appends  []place // by number of an element
	reads    []place // of the key
	unread   []place // the appends to all keys that were never read
	lists    []seen  // of the key, by id, the highest first
	longest  int     // of lists
	kept     int64   // how many bytes the lists take
}

// seen is a list that was read, without the elements appended by failed transactions:
// those were rolled back, so they need not be in any other list.
type seen struct {
	id       uint32
	length   uint32   // of its text, as far as transactions of this history read it
	elements []int32  // their numbers, or unwritten
	ends     []uint32 // of all elements: the length of the text up to each
	states   []uint32 // of all elements: how many count up to each
	failed   uint32   // how many elements precede the first one of a failed transaction, or nowhere
	dirty    []int32  // the elements that follow one of a failed transaction
	// shared is how many elements it has in common with the beginning of the longest list. A read of [1] may be
	// kept as a part of [1 4], and still agrees with [1 6].
	shared uint32
}

const unwritten = -1

func (j *joiner) key(key int32, steps []place) error {
	k := &j.keys[key]
	k.first, k.updater = uint32(len(j.writers)), nobody
	j.split(steps)
	j.elements.reset(len(j.appends))
	for n, p := range j.appends {
		if element := j.Data.Step(p.step).Value; j.elements.number(element) < n {
			return j.twice(key, element, steps)
		}
		j.at[p.step] = nowhere
	}
	j.findLists(key)
	for _, p := range j.reads {
		if step := j.Data.Step(p.step); step.Kind == histories.StepList {
			l := j.list(step.List)
			l.length = max(l.length, step.Length)
		}
	}
	j.readLists()
	if len(j.lists) > 0 {
		j.order(key, &j.lists[j.longest])
	}
	for _, p := range j.reads {
		j.look()
		j.at[p.step] = j.state(key, p, j.Data.Step(p.step))
	}
	last := place{op: nobody} // the append before
	for _, p := range j.appends {
		j.look()
		if j.at[p.step] == nowhere {
			// Space for it after those that were read; addUnread knows which transactions
			// take part.
			j.writers, j.middle = append(j.writers, nobody), append(j.middle, false)
			j.unread = append(j.unread, p)
		}
		if last.op == p.op && j.at[last.step] != nowhere {
			j.middle[k.first+j.at[last.step]-1] = true
		}
		last = p
	}
	return nil
}

// split divides the steps of a key into appends and reads.
func (j *joiner) split(steps []place) {
	j.appends, j.reads = j.appends[:0], j.reads[:0]
	for _, p := range steps {
		if _, changes := j.Data.StepKey(p.step); changes {
			j.appends = append(j.appends, p)
		} else {
			j.reads = append(j.reads, p)
		}
	}
}

// findLists finds the lists of a key. The history may be a part of one whose other
// transactions read more of them.
func (j *joiner) findLists(key int32) {
	ids := j.Data.StepLists(key)
	for len(j.lists) < len(ids) {
		j.lists = append(j.lists, seen{})
	}
	j.lists = j.lists[:len(ids)]
	for i, id := range ids {
		j.lists[i].id, j.lists[i].length = id, 0
	}
}

// list returns the list with the given number.
func (j *joiner) list(id uint32) *seen {
	if j.lists[0].id == id {
		return &j.lists[0] // nearly all keys have one
	}
	at, _ := slices.BinarySearchFunc(j.lists, id, func(l seen, id uint32) int { return cmp.Compare(id, l.id) })
	return &j.lists[at]
}

// readLists reads the lists of a key, and finds out which agree with the longest.
func (j *joiner) readLists() {
	j.longest, j.kept = 0, 0
	for i := range j.lists {
		j.lists[i].read(j)
		if len(j.lists[i].elements) > len(j.lists[j.longest].elements) {
			j.longest = i
		}
	}
	for i := range j.lists {
		l := &j.lists[i]
		l.shared = uint32(commonPrefix(l.elements, j.lists[j.longest].elements))
	}
}

// commonPrefix returns the number of elements with which both lists begin.
func commonPrefix[E comparable](a, b []E) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

func (l *seen) read(j *joiner) {
	*l = seen{id: l.id, length: l.length, elements: l.elements[:0], ends: l.ends[:0], states: l.states[:0], failed: nowhere}
	rolledBack := false
	j.need(j.kept)
	j.Data.EachOfList(l.id, func(x histories.Datum, known bool, length uint32) {
		if length > l.length {
			return
		}
		n := unwritten
		if known {
			n = j.elements.look(x)
		}
		if n != unwritten && j.failed(j.appends[n].op) {
			l.failed = min(l.failed, uint32(len(l.ends)))
			rolledBack = true
		} else {
			if l.elements = append(l.elements, int32(n)); rolledBack && n != unwritten {
				l.dirty = append(l.dirty, int32(n))
			}
			rolledBack = false
		}
		l.ends, l.states = append(l.ends, length), append(l.states, uint32(len(l.elements)))
	})
	j.kept += 12 * int64(len(l.ends))
}

// order uses the longest list of a key as the order of its states.
func (j *joiner) order(key int32, l *seen) {
	k := &j.keys[key]
	k.read = uint32(len(l.elements))
	k.last = k.read
	for i, n := range l.elements {
		state, writer := uint32(i)+1, nobody
		switch {
		case n == unwritten:
			j.found.add(finding{verdicts.KindGarbage, nobody, key, state, nobody})
		case j.at[j.appends[n].step] != nowhere:
			j.found.add(finding{verdicts.KindDuplicateElements, nobody, key, state, nobody})
		default:
			p := j.appends[n]
			writer = p.op
			j.taken[p.op], j.at[p.step] = true, state
		}
		j.writers = append(j.writers, writer)
	}
	j.middle = append(j.middle, make([]bool, len(l.elements))...)
	for _, n := range l.dirty {
		p := j.appends[n]
		j.found.add(finding{verdicts.KindDirtyUpdate, p.op, key, j.at[p.step], nobody})
	}
}

// state returns the state that a step read.
func (j *joiner) state(key int32, p place, step histories.Step) uint32 {
	if step.Kind != histories.StepList || step.Length == 0 {
		return 0
	}
	l := j.list(step.List)
	n, _ := slices.BinarySearch(l.ends, step.Length)
	if uint32(n) >= l.failed && l.failed != nowhere {
		j.found.add(finding{verdicts.KindAbortedRead, p.op, key, l.states[n], nobody})
	}
	if l.states[n] > l.shared {
		return nowhere
	}
	return l.states[n]
}

// twice returns an error that names the transactions that appended the same element to
// one key.
func (h *history) twice(key int32, element histories.Datum, steps []place) error {
	var by []int32
	for _, p := range steps {
		if s := h.Data.Step(p.step); s.Changes() && s.Value == element {
			by = append(by, h.Operations[p.op].Invoked)
		}
	}
	what, how := "element", "appended"
	if h.registers != nil {
		what, how = "value", "written"
	}
	return fmt.Errorf("expected every %s to be %s once to a key, found %v %s to %v by the transactions at event %d and at event %d",
		what, how, h.Data.Unpack(element), how, h.Data.Unpack(h.Data.StepKeys()[key]), by[0], by[1])
}

// addUnread assigns states to the appends that were never read.
func (j *joiner) addUnread() {
	for _, p := range j.unread {
		if !j.taken[p.op] {
			continue
		}
		key, _ := j.Data.StepKey(p.step)
		k := &j.keys[key]
		k.last++
		j.at[p.step] = k.last
		j.writers[k.first+k.last-1] = p.op
	}
}
