package written

import (
	"sort"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/functions"
)

// Kind says what a read of an object returns.
type Kind uint8

// The kinds of objects.
const (
	Opaque   Kind = iota // nothing that this package understands
	Register             // the last value that was written, or a list that ends with the last element
	Set                  // all elements that were added
	Counter              // the sum of the additions
)

// Index has the reads and writes of a history by key. It does its work on demand, and is safe for concurrent use.
type Index struct {
	h    *histories.History
	kind Kind
	spec model.Spec

	writes, reads func() [][]entry // by slot
	lastElements  func() map[histories.Prefix]histories.Datum
	objects       func() []lazyObject
}

// entry is an operation, and the value that it wrote to one key or read there.
type entry struct {
	*histories.Operation
	value histories.Datum
}

// object answers the questions of an Index about one key.
type object interface {
	source(read entry) *histories.Operation
	missed(read entry) *histories.Operation
	// mayHideMiss reports whether a read may be stale although missed does not show it.
	mayHideMiss(read entry) bool
	// shownBy returns the first operation to show that the nth write took effect, or nil.
	shownBy(n int) *histories.Operation
}

type lazyObject struct {
	once sync.Once
	object
}

// NewIndex returns the index of a history. spec gives the initial values, and the meaning of a read of nil.
func NewIndex(h *histories.History, roles *recorded.Roles, kind Kind, spec model.Spec) *Index {
	x := &Index{h: h, kind: kind, spec: spec}
	x.writes = sync.OnceValue(func() [][]entry { return x.collectWrites(roles) })
	x.reads = sync.OnceValue(x.collectReads)
	x.lastElements = sync.OnceValue(x.collectLastElements)
	x.objects = sync.OnceValue(func() []lazyObject { return make([]lazyObject, x.slots()) })
	return x
}

// Source returns the newest write that a read must have seen, or nil if its value does not tell.
func (x *Index) Source(op *histories.Operation, read Access) *histories.Operation {
	if e, ok := x.entryOfRead(op, read); ok {
		return x.objectOf(read.Key).source(e)
	}
	return nil
}

// Missed returns the first operation to show a state of a key that is newer than the one that a read returned, or
// nil. The read is stale if that operation precedes it.
func (x *Index) Missed(op *histories.Operation, read Access) *histories.Operation {
	// A consumer of messages is always behind.
	if e, ok := x.entryOfRead(op, read); ok && read.Kind != histories.StepPoll {
		return x.objectOf(read.Key).missed(e)
	}
	return nil
}

// FirstMissed is like Missed for all keys that an operation read.
func (x *Index) FirstMissed(op *histories.Operation) (first *histories.Operation) {
	for read := range Accesses(x.h, op) {
		first = FirstToComplete(first, x.Missed(op, read))
	}
	return first
}

// MayHideMiss reports whether an operation may be stale although FirstMissed does not show it.
func (x *Index) MayHideMiss(op *histories.Operation) bool {
	for read := range Accesses(x.h, op) {
		if e, ok := x.entryOfRead(op, read); ok && (read.Kind == histories.StepPoll || x.objectOf(read.Key).mayHideMiss(e)) {
			return true
		}
	}
	return x.kind == Opaque
}

// ShownBy returns the first read to show that a write of unknown outcome took effect, or nil.
func (x *Index) ShownBy(write *histories.Operation) (first *histories.Operation) {
	for a := range Accesses(x.h, write) {
		if a.Changes() {
			n := invokedBefore(x.writes()[x.slotOf(a.Key)], write.Invoked)
			first = FirstToComplete(first, x.objectOf(a.Key).shownBy(n))
		}
	}
	return first
}

func (x *Index) slots() int { return len(x.h.Keys) + len(x.h.Data.StepKeys()) }

func (x *Index) slotOf(key Key) int {
	if key < 0 {
		return len(x.h.Keys) + int(^key)
	}
	return int(key)
}

func (x *Index) objectOf(key Key) object {
	lazy := &x.objects()[x.slotOf(key)]
	lazy.once.Do(func() { lazy.object = x.newObject(key) })
	return lazy.object
}

func (x *Index) newObject(key Key) object {
	writes := x.writes()[x.slotOf(key)]
	reads := func() []entry { return x.reads()[x.slotOf(key)] }
	switch {
	case x.kind == Set:
		return newSet(x.h, writes, reads())
	case x.kind == Counter:
		return newCounter(x.h, x.spec.Start(int32(key)), writes, reads())
	case x.kind == Register && !x.hasAppends(writes):
		return newRegister(writes, reads)
	}
	return opaque{}
}

// hasAppends reports whether some writes add to a value outside of transactions. A read then returns no single
// write's value.
func (x *Index) hasAppends(writes []entry) bool {
	for _, write := range writes {
		if x.h.Functions[write.F] == functions.Append.Name() {
			return true
		}
	}
	return false
}

func (x *Index) collectWrites(roles *recorded.Roles) [][]entry {
	all := make([][]entry, x.slots())
	for i := range x.h.Operations {
		op := &x.h.Operations[i]
		if op.Outcome == histories.Failed || !roles.Writes(op) {
			continue
		}
		for a := range Accesses(x.h, op) {
			if x.h.Functions[op.F] == functions.Delete.Name() {
				a.Value = model.NilDatum
			}
			if a.Changes() {
				all[x.slotOf(a.Key)] = append(all[x.slotOf(a.Key)], entry{op, a.Value})
			}
		}
	}
	return all
}

func (x *Index) collectReads() [][]entry {
	all := make([][]entry, x.slots())
	for i := range x.h.Operations {
		op := &x.h.Operations[i]
		for a := range Accesses(x.h, op) {
			if e, ok := x.entryOfRead(op, a); ok {
				all[x.slotOf(a.Key)] = append(all[x.slotOf(a.Key)], e)
			}
		}
	}
	return all
}

// entryOfRead returns what an access read. The last element of a list stands for the list.
func (x *Index) entryOfRead(op *histories.Operation, a Access) (_ entry, ok bool) {
	switch {
	case op.Outcome != histories.Happened || a.Changes() || a.Kind == histories.StepMoved:
		return entry{}, false
	case a.Kind != histories.StepList:
		return entry{op, a.Value}, op.F != histories.Read || !model.SkipsRead(&x.spec, op, model.ActRead)
	case a.Length == 0:
		return entry{op, model.NilDatum}, true
	}
	last, ok := x.lastElements()[a.Prefix]
	return entry{op, last}, ok
}

func (x *Index) collectLastElements() map[histories.Prefix]histories.Datum {
	last := map[histories.Prefix]histories.Datum{}
	for key := range x.h.Data.StepKeys() {
		for _, list := range x.h.Data.StepLists(int32(key)) {
			x.h.Data.EachOfList(list, func(element histories.Datum, known bool, length uint32) {
				if known {
					last[histories.Prefix{List: list, Length: length}] = element
				}
			})
		}
	}
	return last
}

// opaque is an object whose values say nothing.
type opaque struct{}

func (opaque) source(entry) *histories.Operation { return nil }
func (opaque) missed(entry) *histories.Operation { return nil }
func (opaque) mayHideMiss(entry) bool            { return true }
func (opaque) shownBy(int) *histories.Operation  { return nil }

// invokedBefore counts the entries that began before a position. They are in order of invocation.
func invokedBefore(entries []entry, position int32) int {
	return sort.Search(len(entries), func(i int) bool { return entries[i].Invoked >= position })
}

// acknowledgement returns the operation of a write, or nil if its outcome is unknown.
func (e entry) acknowledgement() *histories.Operation {
	if e.Outcome != histories.Happened {
		return nil
	}
	return e.Operation
}

// FirstToComplete returns one of two operations, either of which may be nil.
func FirstToComplete(a, b *histories.Operation) *histories.Operation {
	if a == nil || (b != nil && b.Completed < a.Completed) {
		return b
	}
	return a
}
