package narrate

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/histories"
)

// access is a read of one key, or a write to one. Equal accesses are the same pointer.
type access struct {
	*histories.Operation
	place
	key     *key
	isWrite bool
	// version is that of a register, or the offset of a message.
	version int64

	shown    *access // see shownBy
	searched bool    // for shown
}

// place says where an access is in the history.
type place struct {
	op, step int32
	datum    histories.Datum
}

// object says what is certain about the accesses to one key. Each method answers no, or nil, when in doubt.
type object interface {
	// has reports whether a read returned a state that includes a write, and lacks whether the state does not.
	has(read, write *access) bool
	lacks(read, write *access) bool
	// isOlder reports whether the read a lacks something that the read b has, and covers whether it has all of it.
	isOlder(a, b *access) bool
	covers(a, b *access) bool
	// firstLacked returns the first write that took effect and that a read lacks, and newestHeld the last that it has.
	firstLacked(read *access) *access
	newestHeld(read *access) *access
	// unwritten returns the value or element of a read that no write explains.
	unwritten(read *access) (_ histories.Value, found bool)
}

// has is like that of object, for any write or nil. A transaction sees its own writes before they take effect, so
// these do not count.
func (a *access) has(write *access) bool { return a.mayShow(write) && a.key.has(a, write) }

// lacks is like that of object, for any write or nil.
func (a *access) lacks(write *access) bool { return a.mayShow(write) && a.key.lacks(a, write) }

func (a *access) mayShow(write *access) bool {
	return write != nil && write.key == a.key && write.op != a.op && write.Outcome != histories.Failed
}

func (a *access) observer() order.Observer { return order.ObserverOf(a.key.History, a.Operation) }

func (a *access) node() string { return a.key.History.Nodes[a.Node] }

func (a *access) isFinal() bool { return a.key.IsSettled && a.Invoked > a.key.final }

func (a *access) isListedAsLost() bool {
	_, found := slices.BinarySearch(a.key.Losses.Writes, a.op)
	return found
}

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

// nearbyReads is how many reads are searched for the first sign of a write.
const nearbyReads = 100

// shownBy returns what first showed that a write took effect: its own acknowledgement, or a read. It may be nil.
func (a *access) shownBy() *access {
	if a.searched {
		return a.shown
	}
	a.searched = true
	if a.Outcome == histories.Happened {
		a.shown = a
	}
	k := a.key
	first := k.invokedBefore(k.reads, a.Invoked)
	for _, p := range k.reads[first:min(first+nearbyReads, len(k.reads))] {
		read := k.read(p)
		if read.Invoked > a.knownAt() {
			break
		}
		if read.Completed < a.knownAt() && k.returns(read, a) {
			a.shown = read
		}
	}
	return a.shown
}

// knownAt returns the position of shownBy, or histories.Open.
func (a *access) knownAt() int32 {
	if shown := a.shownBy(); shown != nil {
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
