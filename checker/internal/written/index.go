package written

import (
	"iter"
	"slices"
	"sort"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// This file has the Index, which answers questions such as "which write did this read return?" and
// "which newer write did it miss?". It passes each question on to the object for the key: a
// Register, a set or a counter.
//
// A transaction may touch several keys, one in each of its steps. So the questions take an
// operation together with an Access, which is what the operation did to one key.

// Kind says what type of object the keys of a history hold, and so what a read returns.
type Kind uint8

// The kinds of objects.
const (
	Opaque    Kind = iota // nothing that this package understands
	Registers             // the last value that was written, or a list that ends with the last element
	Sets                  // all elements that were added
	Counters              // the sum of the additions
)

// Index has the reads and writes of a history by key, and relates them by their values. It computes
// each table on first use, so creating an Index costs nothing. It is safe for concurrent use.
type Index struct {
	h    *histories.History
	kind Kind
	spec model.Spec

	// These have a list for each key, at the index slotOf(key). earlyReads has only the reads that
	// returned a value before the first write of that value was acknowledged.
	writes, reads, earlyReads func() [][]Entry
	// These two are for transactions that read lists. They give the elements of each list that
	// was read, and the appends that each list lacks.
	listElements func() map[uint32]listElements
	listGaps     func() map[uint32]listGaps
	// objects has the object of each key, at the index slotOf(key).
	objects func() []lazyObject
}

// Entry is an operation, and the value that it wrote to one key or read there.
type Entry struct {
	*histories.Operation
	Datum histories.Datum
}

// object answers the questions of an Index about one key. There is an implementation for each Kind.
type object interface {
	// source and Missed implement Index.Source and Index.Missed.
	source(read Entry) *histories.Operation
	Missed(read Entry) *histories.Operation
	// mayHideMiss reports whether a read may be stale although Missed does not show it.
	mayHideMiss(read Entry) bool
	// firstReads implements Index.FirstReads.
	firstReads() []FirstRead
}

// lazyObject is an object that is built on first use.
type lazyObject struct {
	once sync.Once
	object
}

// NewIndex returns the index of a history. spec gives the initial values, and the meaning of a read
// of nil.
func NewIndex(h *histories.History, roles *recorded.Roles, kind Kind, spec model.Spec) *Index {
	x := &Index{h: h, kind: kind, spec: spec}
	x.writes = sync.OnceValue(func() [][]Entry { return x.collectWrites(roles) })
	x.listElements = sync.OnceValue(x.collectListElements)
	return x.withReads(func(*histories.Operation) bool { return true })
}

// OnPath returns an index with all writes, and with only the reads of one path.
func (x *Index) OnPath(path int16) *Index {
	return x.withReads(func(op *histories.Operation) bool { return op.Path == path })
}

// withReads returns a copy of the index that shares its writes, and has only the reads that includes
// accepts.
func (x *Index) withReads(includes func(*histories.Operation) bool) *Index {
	part := *x
	part.reads = sync.OnceValue(func() [][]Entry { return x.collectReads(includes) })
	part.earlyReads = sync.OnceValue(func() [][]Entry { return part.collectEarlyReads(includes) })
	part.listGaps = sync.OnceValue(part.collectListGaps)
	part.objects = sync.OnceValue(func() []lazyObject { return make([]lazyObject, x.slotCount()) })
	return &part
}

// Writes returns the writes of a key that did not fail, in order of invocation.
func (x *Index) Writes(key Key) []Entry { return x.writes()[x.slotOf(key)] }

// Reads returns the reads of a key that returned something, in order of invocation.
func (x *Index) Reads(key Key) []Entry { return x.reads()[x.slotOf(key)] }

// OnlyGrows reports whether all changes of a key are additions to a set, or to a counter that they do not lower.
func (x *Index) OnlyGrows(key Key) bool {
	return !slices.ContainsFunc(x.Writes(key), func(change Entry) bool {
		amount, _ := x.h.Data.Unpack(change.Argument).AsInt()
		return change.F != histories.Add || (x.kind == Counters && amount < 0)
	})
}

// Register returns the table of the values of a key, or nil if the key is no register.
func (x *Index) Register(key Key) *Register {
	r, _ := x.objectOf(key).(*Register)
	return r
}

// Source returns the newest write that a read must have seen, or nil if its value does not tell. read
// is one of the Accesses of op.
func (x *Index) Source(op *histories.Operation, read Access) *histories.Operation {
	if e, ok := x.entryOfRead(op, read); ok {
		return x.objectOf(read.Key).source(e)
	}
	return nil
}

// Missed returns the first operation to show a newer state of the key than a read returned, or nil.
// That operation is an acknowledged write or another read. It may come after the read:
//
//	write 1; read 1; write 2    Missed is "write 2", but the read is fresh
//	write 1; write 2; read 1    Missed is "write 2", which precedes the read, so the read is stale
func (x *Index) Missed(op *histories.Operation, read Access) *histories.Operation {
	e, ok := x.entryOfRead(op, read)
	if !ok || read.Kind == histories.StepPoll { // a consumer of messages may lag, so a poll misses nothing
		return nil
	}
	missed := x.objectOf(read.Key).Missed(e)
	// The object judged a list by its last element. The list may also lack an earlier element.
	if read.Kind == histories.StepList && read.Length > 0 {
		return FirstToComplete(missed, x.listGaps()[read.List].firstMissedByPrefix(read.Length))
	}
	return missed
}

// PossiblyStaleReads yields the reads of the wanted operations in order of invocation, but leaves out
// each read of a register that returned the last write sent before it. Most reads are of that kind,
// and skipping them is much cheaper than Missed.
func (x *Index) PossiblyStaleReads(wanted func(*histories.Operation) bool) iter.Seq2[*histories.Operation, Access] {
	return func(yield func(*histories.Operation, Access) bool) {
		sentWrites := make([]int, x.slotCount()) // by key: how many writes had begun so far
		returnsLastWrite := func(op *histories.Operation, read Access) bool {
			writes := x.Writes(read.Key)
			sent := &sentWrites[x.slotOf(read.Key)]
			for *sent < len(writes) && writes[*sent].Invoked < op.Invoked {
				*sent++
			}
			return *sent > 0 && writes[*sent-1].Datum == read.Value
		}
		for i := range x.h.Operations {
			op := &x.h.Operations[i]
			if !wanted(op) {
				continue
			}
			for a := range Accesses(x.h, op) {
				isFresh := x.kind == Registers && a.Kind == histories.StepRead && returnsLastWrite(op, a)
				if !a.Changes() && !isFresh && !yield(op, a) {
					return
				}
			}
		}
	}
}

// FirstMissed is like Missed for all keys that an operation read.
func (x *Index) FirstMissed(op *histories.Operation) (first *histories.Operation) {
	for read := range Accesses(x.h, op) {
		first = FirstToComplete(first, x.Missed(op, read))
	}
	return first
}

// MayBeStale reports whether a read may have been stale. It is false only if the value of the read
// shows that it was fresh.
func (x *Index) MayBeStale(op *histories.Operation, read Access) bool {
	e, ok := x.entryOfRead(op, read)
	if !ok {
		// The access does not look like a successful read. For an opaque object it may still be one,
		// since this package does not know which of its functions read.
		return x.kind == Opaque
	}
	missed := x.Missed(op, read)
	isProvenStale := missed != nil && missed.Precedes(op)
	isPoll := read.Kind == histories.StepPoll // Missed does not examine polls
	return isProvenStale || isPoll || x.objectOf(read.Key).mayHideMiss(e)
}

// AnyMayBeStale is like MayBeStale for all keys that an operation read.
func (x *Index) AnyMayBeStale(op *histories.Operation) bool {
	for read := range Accesses(x.h, op) {
		if x.MayBeStale(op, read) {
			return true
		}
	}
	return false
}

// FirstRead is a read that returned a write before any acknowledgement of that write. The read is
// then the first proof that the write took effect.
type FirstRead struct {
	Read *histories.Operation
	// Writes are the candidates, at least one of which must have taken effect. There are several if a
	// client sent its write again.
	Writes []Entry
	// IsAmbiguous is set if the read may instead have returned an older write of the same value, or
	// the initial value. The read then proves nothing, but the writes may have been known from the
	// read on.
	IsAmbiguous bool
}

// FirstReads yields every FirstRead of the history with its key, in no particular order.
func (x *Index) FirstReads(yield func(Key, FirstRead) bool) {
	// The keys of steps are negative, and the keys of plain operations begin at 0.
	for key := Key(-len(x.h.Data.StepKeys())); key < Key(len(x.h.Keys)); key++ {
		for _, s := range x.objectOf(key).firstReads() {
			if !yield(key, s) {
				return
			}
		}
	}
}

// Initial returns the state of a key before the history.
func (x *Index) Initial(key Key) histories.Datum {
	if key.isOfStep() {
		return x.spec.InitialOfSteps[key.stepIndex()]
	}
	return x.spec.Start(int32(key))
}

func (x *Index) slotCount() int { return len(x.h.Keys) + len(x.h.Data.StepKeys()) }

// slotOf returns the place of a key in the index's tables. The keys of plain operations come first,
// and then the keys of steps.
func (x *Index) slotOf(key Key) int {
	if key.isOfStep() {
		return len(x.h.Keys) + int(key.stepIndex())
	}
	return int(key)
}

func (x *Index) objectOf(key Key) object {
	lazy := &x.objects()[x.slotOf(key)]
	lazy.once.Do(func() { lazy.object = x.newObject(key) })
	return lazy.object
}

func (x *Index) newObject(key Key) object {
	writes := x.Writes(key)
	reads := func() []Entry { return x.Reads(key) }
	switch {
	case x.kind == Sets:
		return newSet(x.h, writes, reads())
	case x.kind == Counters:
		return newCounter(x.h, x.Initial(key), writes, reads())
	case x.kind == Registers && !x.hasAppends(writes):
		return newRegister(x.Initial(key), writes, reads, func() []Entry { return x.earlyReads()[x.slotOf(key)] })
	case x.kind == Registers:
		return opaqueObject{overwrites: x.registerWithoutAppends(key)}
	}
	return opaqueObject{}
}

// registerWithoutAppends treats a key as a register of its other writes.
func (x *Index) registerWithoutAppends(key Key) *Register {
	writes := slices.DeleteFunc(slices.Clone(x.Writes(key)), func(write Entry) bool { return recorded.IsAppend(x.h, write.Operation) })
	var r *Register
	earlyReads := func() []Entry {
		return slices.DeleteFunc(slices.Clone(x.Reads(key)), func(read Entry) bool { return !r.isEarlyRead(read) })
	}
	r = newRegister(x.Initial(key), writes, func() []Entry { return x.Reads(key) }, earlyReads)
	return r
}

// hasAppends reports whether some writes add to a value outside of transactions. A read then returns
// no single write's value.
func (x *Index) hasAppends(writes []Entry) bool {
	f := slices.Index(x.h.Functions, functions.Append.Name())
	return f >= 0 && slices.ContainsFunc(writes, func(write Entry) bool { return int(write.F) == f })
}

// opaqueObject is an object whose values this package cannot interpret, so any read of it may be stale.
type opaqueObject struct {
	// overwrites is set for a register with appends. A read of a value that was written whole still proves that write.
	overwrites *Register
}

func (opaqueObject) source(Entry) *histories.Operation { return nil }
func (opaqueObject) Missed(Entry) *histories.Operation { return nil }
func (opaqueObject) mayHideMiss(Entry) bool            { return true }

func (o opaqueObject) firstReads() []FirstRead {
	if o.overwrites == nil {
		return nil
	}
	return o.overwrites.firstReadsOfNewValues()
}

// CountInvokedBefore counts the entries that were sent before a position. The entries must be in order of
// invocation.
func CountInvokedBefore(entries []Entry, position int32) int {
	return sort.Search(len(entries), func(i int) bool { return entries[i].Invoked >= position })
}

// invokedBeforeNearStart is like CountInvokedBefore, and faster if the count is small.
func invokedBeforeNearStart(entries []Entry, position int32) int {
	limit := 1
	for limit < len(entries) && entries[limit].Invoked < position {
		limit *= 2
	}
	return CountInvokedBefore(entries[:min(limit, len(entries))], position)
}

// acknowledgement returns the operation of a write if it succeeded, and otherwise nil.
func (e Entry) acknowledgement() *histories.Operation {
	if e.Outcome != histories.Happened {
		return nil
	}
	return e.Operation
}

// FirstToComplete returns the operation that completed first. If one is nil, it returns the other.
func FirstToComplete(a, b *histories.Operation) *histories.Operation {
	if a == nil || (b != nil && b.Completed < a.Completed) {
		return b
	}
	return a
}
