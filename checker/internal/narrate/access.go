package narrate

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// access is a read of one key, or a write to one. Equal accesses are the same pointer.
type access struct {
	*histories.Operation
	key  *keyView
	step int32
	// rawStep is the step as package written has it, and datum is its value.
	rawStep written.Access
	datum   histories.Datum
	isWrite bool
	// version is that of a register, or the offset of a message.
	version int64

	cachedProof   *access // see shownBy
	isProofCached bool
}

// semantics says what is certain about the accesses to one key. Each method answers no, or nil, when in doubt.
type semantics interface {
	// has reports whether a read returned a state that includes a write, and lacks whether the state does not.
	has(read, write *access) bool
	lacks(read, write *access) bool
	// isOlder reports whether the read a lacks something that the read b has, and covers whether it has all of it.
	isOlder(a, b *access) bool
	covers(a, b *access) bool
	// firstLackedWrite returns the first write that took effect, that fits, and that a read lacks.
	firstLackedWrite(read *access, fits func(write *access) bool) *access
	// newestWriteIn returns the last write that a read has.
	newestWriteIn(read *access) *access
	// findUnwrittenValue returns the value or element of a read that no write explains.
	findUnwrittenValue(read *access) (_ histories.Value, found bool)
}

// has is like that of object, for any write or nil. A transaction sees its own writes before they take effect, so
// these do not count.
func (a *access) has(write *access) bool { return a.mayShow(write) && a.key.has(a, write) }

// lacks is like that of object, for any write or nil.
func (a *access) lacks(write *access) bool { return a.mayShow(write) && a.key.lacks(a, write) }

func (a *access) mayShow(write *access) bool {
	return write != nil && write.key == a.key && write.Operation != a.Operation && write.Outcome != histories.Failed
}

func (a *access) observer() order.Observer { return order.ObserverOf(a.key.History, a.Operation) }

func (a *access) node() string { return a.key.History.Nodes[a.Node] }

func (a *access) isFinal() bool { return a.key.isAfterSettling(a.Operation) }

func (a *access) isListedAsLost() bool {
	_, found := slices.BinarySearchFunc(a.key.Losses.Writes, a.Invoked, func(write, invoked int32) int {
		return cmp.Compare(a.key.History.Operations[write].Invoked, invoked)
	})
	return found
}

func (a *access) isDeletion() bool { return a.key.isDelete(a.Operation) }

func (a *access) hasVersion() bool { return a.version != histories.UnknownVersion }

// value returns what was read or written.
func (a *access) value() histories.Value {
	data := &a.key.History.Data
	if a.key.Data != Lists || a.isWrite {
		return data.Unpack(a.datum)
	}
	steps, _ := data.Unpack(a.Result).AsTransaction()
	return steps[a.step].Value
}

// proofOfEffect returns what first showed that a write took effect: its own acknowledgement, or a read. It may be nil.
func (a *access) proofOfEffect() *access {
	if a.isProofCached {
		return a.cachedProof
	}
	a.isProofCached = true
	if a.Outcome == histories.Happened {
		a.cachedProof = a
	}
	k := a.key
	proof := k.Index.FirstProof(k.id, written.Entry{Operation: a.Operation, Datum: a.datum})
	if proof == nil || proof == a.Operation {
		return a.cachedProof
	}
	for step, source := range k.stepsOf(proof) {
		// The index compares only values, so the read may have another version.
		if read := k.accessAt(proof, step, source); !read.isWrite && k.returnsWrite(read, a) {
			a.cachedProof = read
		}
	}
	return a.cachedProof
}

// knownAt returns the position of shownBy, or histories.Open.
func (a *access) knownAt() int32 {
	if shown := a.proofOfEffect(); shown != nil {
		return shown.Completed
	}
	return histories.Open
}

// comesBefore reports whether a write took effect before another.
func (a *access) comesBefore(b *access) bool {
	if a.key.History.Revisions && a.hasVersion() && b.hasVersion() {
		return a.version < b.version
	}
	return a.knownAt() < b.Invoked
}

func byCompletion(a, b *access) int { return cmp.Compare(a.Completed, b.Completed) }
