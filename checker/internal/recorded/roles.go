package recorded

import (
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// Roles tells the reads of a history from its writes. That depends on each operation's function, such
// as "read" or "cas", and for a transaction on its steps. It has nothing to do with the role of a
// leader.
type Roles struct {
	h          *histories.History
	byFunction [math.MaxUint8 + 1]role
}

// role says what the operations of one function count as. Some are neither reads nor writes, such as
// the closing of a session.
type role struct{ reads, writes, observes bool }

// RolesIn returns the roles of the functions of a history. reads and updates are the functions that a
// user's own model declares, if any. A function that nobody declares counts as a read.
func RolesIn(h *histories.History, reads, updates []string) *Roles {
	r := &Roles{h: h}
	for f, name := range h.Functions {
		r.byFunction[f] = roleOf(name, reads, updates)
	}
	return r
}

func roleOf(name string, reads, updates []string) role {
	f := functions.Named(name)
	switch {
	case f.Known() && !slices.Contains(reads, name):
		return role{reads: f.Reads(), writes: f.Writes(), observes: f.Observes()}
	case slices.Contains(updates, name):
		return role{writes: true, observes: true}
	}
	return role{reads: true, observes: true}
}

// IsWrite reports whether a function writes. f is an index into History.Functions. It does not look
// at the steps of transactions.
func (r *Roles) IsWrite(f int) bool { return r.byFunction[f].writes }

// Writes reports whether an operation is a write, or a transaction that does more than read.
func (r *Roles) Writes(op *histories.Operation) bool {
	if op.F == histories.Txn {
		return !OnlyReads(r.h, op)
	}
	return r.byFunction[op.F].writes
}

// Reads reports whether an operation gets something from a server, and is no write.
func (r *Roles) Reads(op *histories.Operation) bool {
	if op.F == histories.Txn {
		return OnlyReads(r.h, op)
	}
	return r.byFunction[op.F].reads
}

// Observes reports whether the success of an operation shows something about the state. That is true
// of reads, and also of some writes, such as a compare-and-set.
func (r *Roles) Observes(op *histories.Operation) bool { return r.byFunction[op.F].observes }
