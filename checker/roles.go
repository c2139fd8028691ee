package checker

import (
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/functions"
)

// roles tells the reads of a history from its writes.
type roles struct {
	h          *histories.History
	byFunction [math.MaxUint8 + 1]role
}

// role is what the operations of one function count as. Some are neither reads nor writes, such as
// the closing of a session.
type role struct{ reads, writes, observes bool }

// rolesIn returns the roles that the model declares for the functions of a history. The zero Model
// has those of all built-in models. A function that nobody declares counts as a read.
func (m Model) rolesIn(h *histories.History) *roles {
	r := &roles{h: h}
	for f, name := range h.Functions {
		r.byFunction[f] = m.roleOf(name)
	}
	return r
}

func (m Model) roleOf(name string) role {
	var reads, updates []string
	if d := m.described(); d.users {
		reads, updates = d.object.Own.Functions()
	}
	f := functions.Named(name)
	switch {
	case f.Known() && !slices.Contains(reads, name):
		return role{reads: f.Reads(), writes: f.Writes(), observes: f.Observes()}
	case slices.Contains(updates, name):
		return role{writes: true, observes: true}
	}
	return role{reads: true, observes: true}
}

// writes reports whether an operation is a write, or a transaction that does more than read.
func (r *roles) writes(op *histories.Operation) bool {
	if op.F == histories.Txn {
		return !onlyReads(r.h, op)
	}
	return r.byFunction[op.F].writes
}

// reads reports whether an operation gets something from a server, and is no write.
func (r *roles) reads(op *histories.Operation) bool {
	if op.F == histories.Txn {
		return onlyReads(r.h, op)
	}
	return r.byFunction[op.F].reads
}

// observes reports whether the success of an operation shows something about the state.
func (r *roles) observes(op *histories.Operation) bool { return r.byFunction[op.F].observes }
