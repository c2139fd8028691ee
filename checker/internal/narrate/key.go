package narrate

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// keyView gives the stories the reads and writes of one key.
//
// It has them in two forms. A written.Entry is the compact form in the index: an operation, and the
// value that it read or wrote. An access is the form that stories work with, and has methods such
// as has and lacks. A story needs a few dozen of perhaps a million entries, so readAccess and
// writeAccess convert an entry only on demand.
type keyView struct {
	*Narrator
	semantics
	id      written.Key
	value   histories.Value // the key itself, such as "x"
	initial histories.Datum // what the key held at first
	// Both lists are in order of invocation, and have no failed operations. They may be shared with
	// the index, so they must not be changed.
	reads, writes []written.Entry

	// accesses and the following fields are caches.
	accesses   map[accessID]*access
	byObserver map[order.Observer][]written.Entry
	// lastAcknowledged[i] is the latest position at which one of writes[:i+1] was acknowledged.
	lastAcknowledged []int32
}

// accessID identifies an access by the position at which its operation began, and by its step.
type accessID struct{ invoked, step int32 }

// keyOf returns the view of a key, which it creates on first use. A negative id is a key inside
// transactions, and its complement is an index into Data.StepKeys.
func (n *Narrator) keyOf(id written.Key) *keyView {
	if k := n.keys[id]; k != nil {
		return k
	}
	h := n.History
	k := &keyView{Narrator: n, id: id, reads: n.Index.Reads(id), writes: n.Index.Writes(id), accesses: map[accessID]*access{}}
	if id < 0 {
		stepKey := int32(^id) // the ids -1, -2, ... stand for the indexes 0, 1, ...
		k.value = h.Data.Unpack(h.Data.StepKeys()[stepKey])
		k.initial = n.Spec.InitialOfSteps[stepKey]
	} else {
		k.value = h.Keys[id]
		k.initial = n.Spec.Start(int32(id))
	}
	if id < 0 && n.Data == Registers {
		// A transaction that reads its own write says nothing about the state of a copy.
		k.reads = slices.DeleteFunc(slices.Clone(k.reads), k.isReadOfOwnWrite)
	}
	switch n.Data {
	case Sets, Lists:
		k.semantics = &collection{key: k}
	case Counters:
		k.semantics = newCounter(k)
	case Registers, Leaderships, Logs:
		k.semantics = register{k}
	}
	n.keys[id] = k
	return k
}

// stepsOf yields the reads and writes of the key within one operation, each with its index among
// all steps of the operation. A plain read or write is a single step, and a transaction has
// several. Reads that say nothing about a node's state are left out.
func (k *keyView) stepsOf(op *histories.Operation) iter.Seq2[int32, written.Access] {
	return func(yield func(int32, written.Access) bool) {
		step := int32(-1)
		hasWritten := false
		for a := range written.Accesses(k.History, op) {
			step++
			isIncluded := false
			switch {
			case a.Key != k.id, a.Kind == histories.StepMoved:
				// The step is about another key, or only records that a log was assigned or revoked.
			case a.Changes():
				if k.isDelete(op) { // a delete counts as a write of nil
					a.Value = model.NilDatum
				}
				isIncluded = true
				hasWritten = true
			case op.Outcome != histories.Happened && k.Data != Logs:
				// Only a successful operation has read anything. But the messages that a consumer
				// polled were delivered even if its transaction aborted.
			case hasWritten && k.Data == Registers:
				// The transaction reads its own write, not a copy.
			default:
				// A plain read of nil is not informative if the user has asked to skip such reads.
				isIncluded = op.F != histories.Read || k.Index.IsInformative(op)
			}
			if isIncluded && !yield(step, a) {
				return
			}
		}
	}
}

// isReadOfOwnWrite reports whether a transaction read a value only after it had written the key itself.
func (k *keyView) isReadOfOwnWrite(read written.Entry) bool {
	for _, a := range k.stepsOf(read.Operation) {
		if !a.Changes() && a.Value == read.Datum {
			return false
		}
	}
	return true
}

// accessesOf returns the reads and writes of one operation of a proof, that is, of the operations
// that show an anomaly. part identifies the operation. In a history of message logs, a single poll
// may return many messages, and part also names one message. Only the accesses to that message are
// returned then.
func (n *Narrator) accessesOf(part Part) (all []*access) {
	op := &recorded.InvokedAfter(n.History, int32(part.Index-1))[0] // the operation invoked at part.Index
	var keys []*keyView
	for a := range written.Accesses(n.History, op) {
		if k := n.keyOf(a.Key); !slices.Contains(keys, k) {
			keys = append(keys, k)
		}
	}
	for _, k := range keys {
		for step, a := range k.stepsOf(op) {
			all = append(all, k.accessAt(op, step, a))
		}
	}
	if n.Data != Logs {
		return all
	}
	return slices.DeleteFunc(all, func(a *access) bool {
		isAtOffset := part.Offset == nil || *part.Offset == a.version
		isSameMessage := a.value() == part.Message && n.History.KeyLabel(a.key.value) == part.Log
		isNamed := isAtOffset && a.isWrite == part.IsSend && isSameMessage
		return !isNamed
	})
}

// readAccess converts an entry of k.reads to an access. If a transaction read the same value twice,
// or read a list twice, the last step stands for both.
func (k *keyView) readAccess(e written.Entry) (found *access) {
	for step, a := range k.stepsOf(e.Operation) {
		if !a.Changes() && (a.Value == e.Datum || k.Data == Lists) {
			found = k.accessAt(e.Operation, step, a)
		}
	}
	return found
}

// writeAccess converts an entry of k.writes to an access.
func (k *keyView) writeAccess(e written.Entry) (found *access) {
	for step, a := range k.stepsOf(e.Operation) {
		if a.Changes() && a.Value == e.Datum {
			found = k.accessAt(e.Operation, step, a)
		}
	}
	return found
}

// accessAt returns the access for one step of an operation, and always the same pointer for that step.
func (k *keyView) accessAt(op *histories.Operation, step int32, source written.Access) *access {
	at := accessID{op.Invoked, step}
	if a := k.accesses[at]; a != nil {
		return a
	}
	a := &access{Operation: op, key: k, step: step, datum: source.Value, isWrite: source.Changes(), version: histories.UnknownVersion}
	// In a log, each step has a version of its own, the message's offset. A register has one per operation.
	if first, _, hasSteps := k.History.Data.Steps(cmp.Or(op.Result, op.Argument)); hasSteps && k.Data == Logs {
		if offset, ok := k.History.Data.StepVersion(first + uint32(step)).Get(); ok {
			a.version = offset
		}
	} else if k.Spec.Model.Register {
		a.version = op.Version
	}
	k.accesses[at] = a
	return a
}

// readsOf returns the reads of one copy of the key. A copy, or order.Observer, is one node as seen
// through one read path.
func (k *keyView) readsOf(o order.Observer) []written.Entry { return k.readsByObserver()[o] }

// observers returns the copies from which the key was read.
func (k *keyView) observers() []order.Observer { return slices.Sorted(maps.Keys(k.readsByObserver())) }

func (k *keyView) readsByObserver() map[order.Observer][]written.Entry {
	if k.byObserver == nil {
		k.byObserver = map[order.Observer][]written.Entry{}
		for _, read := range k.reads {
			o := order.ObserverOf(k.History, read.Operation)
			k.byObserver[o] = append(k.byObserver[o], read)
		}
	}
	return k.byObserver
}

// readsAfter returns the reads of one copy that began at or after a position.
func (k *keyView) readsAfter(o order.Observer, position int32) []written.Entry {
	all := k.readsOf(o)
	return all[written.CountInvokedBefore(all, position):]
}

// readAround tries a copy's last read before a position, and then its next read. It returns the
// first of the two for which fits returns true, or nil.
func (k *keyView) readAround(o order.Observer, position int32, fits func(*access) bool) *access {
	all := k.readsOf(o)
	next := written.CountInvokedBefore(all, position)
	for _, entry := range all[max(0, next-1):min(next+1, len(all))] {
		if read := k.readAccess(entry); fits(read) {
			return read
		}
	}
	return nil
}

// lastReadOf returns the last read of a copy that has been read.
func (k *keyView) lastReadOf(o order.Observer) *access {
	all := k.readsOf(o)
	return k.readAccess(all[len(all)-1])
}

// finalReads returns the last read of each copy of the key. It omits copies that were not read at
// the end of the run, after the system had settled.
func (k *keyView) finalReads() (reads []*access) {
	for _, o := range k.observers() {
		if last := k.lastReadOf(o); last.isFinal() {
			reads = append(reads, last)
		}
	}
	return reads
}

// lastAcknowledgedUpTo returns the latest position at which one of k.writes[:n+1] was acknowledged, or -1.
func (k *keyView) lastAcknowledgedUpTo(n int) int32 {
	if k.lastAcknowledged == nil {
		last := int32(-1)
		for _, write := range k.writes {
			if write.Outcome == histories.Happened {
				last = max(last, write.Completed)
			}
			k.lastAcknowledged = append(k.lastAcknowledged, last)
		}
	}
	return k.lastAcknowledged[n]
}

// maxSources limits the result of sourcesOf. If a value was written this often, stories do not try
// to work out which write a read saw.
const maxSources = 64

// sourcesOf returns up to maxSources writes from which an access may have got a value or an element.
func (k *keyView) sourcesOf(value histories.Datum, a *access) (sources []*access) {
	for _, write := range k.Index.Sources(k.id, written.Entry{Operation: a.Operation, Datum: value}, maxSources) {
		sources = append(sources, k.writeAccess(write))
	}
	return sources
}

// returnsWrite reports whether a read returned the write's own value or element. That is stricter
// than read.has(write), which asks whether the node had applied the write. After "write 1; write 2;
// read 2", has is true for both writes, but returnsWrite only for the second.
func (k *keyView) returnsWrite(read, write *access) bool {
	if k.holdsOneValue() {
		return read.datum == write.datum && read.Operation != write.Operation && k.newestWriteIn(read) == write
	}
	return read.has(write)
}

// holdsOneValue reports whether each write replaces the one before.
func (n *Narrator) holdsOneValue() bool { return n.Data == Registers || n.Data == Leaderships }

func (n *Narrator) isDelete(op *histories.Operation) bool { return int(op.F) == n.deleteFunction }
