package narrate

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// A story explains an anomaly in a few steps. This file defines the unit that stories are made
// of, the access: one read or write of one key. A simple operation is one access, and a transaction
// has one for each step. Positions, such as Invoked and Completed, are indexes of events in the
// history. The outcome Happened means that an operation succeeded.

// access is a read of one key, or a write to one. keyView.accessAt creates each access only once,
// so accesses can be compared as pointers.
type access struct {
	*histories.Operation
	key  *keyView
	step int32
	// datum is the value in packed form.
	datum   histories.Datum
	isWrite bool
	// version is the version of a register or the offset of a message, or histories.UnknownVersion.
	version int64

	cachedProof   *access // the result of proofOfEffect
	isProofCached bool
}

// semantics says what is certain about the accesses to one key. It is implemented by register,
// collection and counter. Each method returns false or nil when in doubt. So for one read and one
// write, the methods has and lacks may both return false.
type semantics interface {
	// has reports whether the state that a read returned includes a write.
	has(read, write *access) bool
	// lacks reports whether the state that a read returned does not include a write.
	lacks(read, write *access) bool
	// isOlder reports whether read lacks something that the other read has.
	isOlder(read, other *access) bool
	// covers reports whether read has everything that the other read has.
	covers(read, other *access) bool
	// firstLackedWrite returns the first write that a read lacks, that is known to have taken effect,
	// and for which fits returns true. For sets and lists, only acknowledged writes count. For registers
	// and counters, a write that some read returned counts too, but only a limited number of writes is
	// examined.
	firstLackedWrite(read *access, fits func(write *access) bool) *access
	// newestWriteIn returns the last write that a read includes.
	newestWriteIn(read *access) *access
	// findUnwrittenValue returns a value or an element of a read that no write explains.
	findUnwrittenValue(read *access) (_ histories.Value, found bool)
}

// has reports whether this read certainly includes a write, which may be nil or of another key.
func (a *access) has(write *access) bool { return a.isEvidenceAbout(write) && a.key.has(a, write) }

// lacks reports whether this read certainly lacks a write, which may be nil or of another key.
func (a *access) lacks(write *access) bool { return a.isEvidenceAbout(write) && a.key.lacks(a, write) }

// isEvidenceAbout reports whether this read can say anything about a write. The write must be to the
// same key, and must not have failed. It must also be from another operation, because a transaction
// sees its own writes before they take effect.
func (a *access) isEvidenceAbout(write *access) bool {
	if write == nil || write.Outcome == histories.Failed {
		return false
	}
	return write.key == a.key && write.Operation != a.Operation
}

// observer identifies who served the access: its node, or else its client, together with its read path.
func (a *access) observer() order.Observer { return order.ObserverOf(a.key.History, a.Operation) }

func (a *access) node() string { return a.key.History.Nodes[a.Node] }

// isFinal reports whether the access came at the end of the run, after the system had settled.
func (a *access) isFinal() bool { return a.key.isAfterSettling(a.Operation) }

// isListedAsLost reports whether the checks have proven the access's operation to be a lost write.
func (a *access) isListedAsLost() bool {
	_, found := slices.BinarySearchFunc(a.key.Losses.Writes, a.Invoked, func(write, invoked int32) int {
		return cmp.Compare(a.key.History.Operations[write].Invoked, invoked)
	})
	return found
}

func (a *access) isDeletion() bool { return a.key.isDelete(a.Operation) }

// isMessage reports whether the value of an access is a message of a log, and its version the offset.
func (a *access) isMessage() bool {
	if a.key.Data == Logs {
		return true
	}
	_, _, namesLeader := a.leaderAndEpoch()
	return a.key.Names.RegistersAreLogs && !namesLeader && !a.value().IsNil()
}

func (a *access) hasVersion() bool { return a.version != histories.UnknownVersion }

// value returns what was read or written.
func (a *access) value() histories.Value {
	data := &a.key.History.Data
	if a.key.Data != Lists || a.isWrite {
		return data.Unpack(a.datum)
	}
	// datum does not have the whole list, so it is taken from the result of the transaction.
	steps, _ := data.Unpack(a.Result).AsTransaction()
	return steps[a.step].Value
}

// proofOfEffect returns the first access to show that this write took effect. That is a read that
// returned the write, or the write itself if it was acknowledged first. It returns nil if there is none.
func (a *access) proofOfEffect() *access {
	if a.isProofCached {
		return a.cachedProof
	}
	a.isProofCached = true
	// Start with the write's own acknowledgement, and replace it if the index knows an earlier read.
	if a.Outcome == histories.Happened {
		a.cachedProof = a
	}
	k := a.key
	proof := k.Index.FirstProof(k.id, written.Entry{Operation: a.Operation, Datum: a.datum})
	if proof == nil || proof == a.Operation {
		return a.cachedProof
	}
	for step, source := range k.stepsOf(proof) {
		// The index compares only values. Check that the read did not return another version of the value.
		if read := k.accessAt(proof, step, source); !read.isWrite && k.returnsWrite(read, a) {
			a.cachedProof = read
		}
	}
	return a.cachedProof
}

// knownAt returns the position from which this write was known to have taken effect, or histories.Open.
func (a *access) knownAt() int32 {
	if proof := a.proofOfEffect(); proof != nil {
		return proof.Completed
	}
	return histories.Open
}

// comesBefore reports whether this write certainly took effect before another. They may be of
// different keys, so their versions are compared only if these are revisions, which all keys share.
func (a *access) comesBefore(other *access) bool {
	if a.key.History.Revisions && a.hasVersion() && other.hasVersion() {
		return a.version < other.version
	}
	return a.knownAt() < other.Invoked
}

func byCompletion(a, b *access) int { return cmp.Compare(a.Completed, b.Completed) }
