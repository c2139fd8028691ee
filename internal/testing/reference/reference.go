// Package reference decides tiny histories of registers and queues from the definitions
// alone, by trying every order. Tests compare the checker with it. It shares no
// code with the checker: only the type of a history.
package reference

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// MaxOperations is how many operations a history may have: a set of them is one word.
const MaxOperations = 64

// Question is what is asked of a history.
type Question struct {
	// Initial is the value of every key before the first operation.
	Initial histories.Value
	// Lag asks for ordered lag instead of linearizability: one order of all
	// writes that agrees with real time, in which the reads of each observer
	// walk forward. An observer is the node that answered or, where the history
	// names none, the client. On another path it is another observer.
	Lag bool
	// MaxLag, if positive, asks of ordered lag that a read sees whatever was over more
	// than so many nanoseconds before it began.
	MaxLag int64
	// Final, if positive, asks the same of every read that begins after this position, with no lag at all.
	Final int32
	// Counted asks that each change makes the version one larger, not just larger.
	Counted bool
	// Sequential asks only for the order of each client, and not for real time. Versions only order
	// the writes that have one: the others need no number between them.
	Sequential bool
	// PerKey names the paths on which an observer walks forward only within each key.
	PerKey []string
	// Path leaves out the reads of other paths, unless it is negative.
	Path int
}

// Holds reports whether one order explains what was observed. In it registers
// behave: a read returns the value that stands, a compare-and-set meets what it
// expected. Versions rise: each change makes the version larger, and whoever was
// told a version wrote or saw the value that has it. A write of the value that
// already stands may have changed nothing, as the answer to a retry says, and so
// may a compare-and-set.
// Operations of unknown outcome may be left out.
func Holds(h *histories.History, q Question) bool {
	s, start := newSearch(h, q)
	return s.canComplete(0, start)
}

// newSearch returns the search of the operations that count, and the state of each key before them.
func newSearch(h *histories.History, q Question) (*search, []register) {
	s := &search{h: h, lag: q.Lag, maxLag: q.MaxLag, final: q.Final, counted: q.Counted, sequential: q.Sequential, failed: map[string]bool{}}
	s.perKey = q.PerKey
	initial, _ := h.Data.Find(q.Initial)
	for i := range h.Operations {
		op := &h.Operations[i]
		read := op.F == histories.Read
		switch {
		case op.Outcome == histories.Failed, read && op.Outcome != histories.Happened:
		case read && q.Path >= 0 && int(op.Path) != q.Path:
		case read && op.Result == 0 && q.Initial == histories.Int(0) && h.NilMayBeUnknown: // Knossos's rule
		default:
			s.ops = append(s.ops, op)
		}
	}
	if len(s.ops) > MaxOperations {
		panic("reference: the history is too long to try every order")
	}
	start := make([]register, len(h.Keys))
	for k := range start {
		// Version 0 is made by the first change where there was nothing before it.
		start[k] = register{value: initial, version: untold, minVersion: -1, maxVersion: math.MaxInt64}
	}
	return s, start
}

// register is the state of one key: its value, the version that somebody was told
// for it, if anybody was, and the least and the most that its version can be.
type register struct {
	value                           histories.Datum
	version, minVersion, maxVersion int64
}

const untold = histories.UnknownVersion

type search struct {
	perKey  []string
	h       *histories.History
	ops     []*histories.Operation
	lag     bool
	maxLag  int64
	final   int32
	counted bool
	// sequential is set if real time does not count.
	sequential bool
	failed     map[string]bool // sets of operations and states that lead nowhere
}

// canComplete reports whether the operations that are not placed can follow.
func (s *search) canComplete(placed uint64, now []register) bool {
	done := true
	for i, op := range s.ops {
		done = done && (placed>>i&1 == 1 || op.Outcome != histories.Happened)
	}
	if done {
		return true
	}
	key := binary.LittleEndian.AppendUint64(nil, placed)
	for _, r := range now {
		key = binary.LittleEndian.AppendUint64(key, uint64(r.value))
		key = binary.LittleEndian.AppendUint64(key, uint64(r.version))
		key = binary.LittleEndian.AppendUint64(key, uint64(r.minVersion))
		key = binary.LittleEndian.AppendUint64(key, uint64(r.maxVersion))
	}
	if s.failed[string(key)] {
		return false
	}
	for i, op := range s.ops {
		if placed>>i&1 == 1 || s.hasUnplacedPredecessor(placed, op) {
			continue
		}
		for _, next := range s.statesAfter(now[op.Key], op) {
			then := append([]register(nil), now...)
			then[op.Key] = next
			if s.canComplete(placed|1<<i, then) {
				return true
			}
		}
	}
	s.failed[string(key)] = true
	return false
}

// hasUnplacedPredecessor reports whether something that is not placed has to come before op.
func (s *search) hasUnplacedPredecessor(placed uint64, op *histories.Operation) bool {
	for i, other := range s.ops {
		isEarlier := other.Completed < op.Invoked || (s.h.ClientsOverlap && other.Process == op.Process && other.Invoked < op.Invoked)
		if placed>>i&1 == 0 && other.Outcome == histories.Happened && isEarlier && s.mustPrecede(other, op) {
			return true
		}
		if placed>>i&1 == 0 && s.sequential && s.isEarlierRevision(other, op) {
			return true
		}
	}
	return false
}

// isEarlierRevision reports whether the revisions of the whole store put one write before another.
func (s *search) isEarlierRevision(first, second *histories.Operation) bool {
	areWrites := first.F != histories.Read && second.F != histories.Read
	return s.h.Revisions && areWrites && first.Version != untold && first.Version < second.Version
}

// mustPrecede reports whether an operation that was over before another began has to
// come before it.
func (s *search) mustPrecede(first, second *histories.Operation) bool {
	if s.sequential {
		return first.Process == second.Process
	}
	if !s.lag || second.F != histories.Read {
		return true
	}
	if s.maxLag > 0 && second.Call-first.Return > s.maxLag || s.final > 0 && second.Invoked > s.final {
		return true
	}
	if first.F != histories.Read || first.Node != second.Node || first.Path != second.Path {
		return false
	}
	if first.Key != second.Key && slices.Contains(s.perKey, s.h.Paths[first.Path]) {
		return false
	}
	return first.Node > 0 || first.Process == second.Process
}

// statesAfter returns the states that an operation can leave behind: none where it
// does not fit.
func (s *search) statesAfter(r register, op *histories.Operation) []register {
	told := op.Version
	if op.Outcome != histories.Happened {
		told = untold
	}
	value := op.Argument
	switch op.F {
	case histories.Read:
		if op.Result != r.value {
			return nil
		}
		return r.withReportedVersion(told)
	case histories.CAS:
		if op.Argument != r.value {
			return nil
		}
		value = op.Result
	}
	changed := register{value: value, version: untold, minVersion: r.minVersion + 1, maxVersion: math.MaxInt64}
	if s.sequential && r.version == untold {
		changed.minVersion = r.minVersion
	}
	if s.counted && r.maxVersion != math.MaxInt64 {
		changed.maxVersion = r.maxVersion + 1
	}
	out := changed.withReportedVersion(told)
	if value == r.value {
		out = append(out, r.withReportedVersion(told)...)
	}
	return out
}

// withReportedVersion returns the possible states once a client was told this version.
func (r register) withReportedVersion(version int64) []register {
	switch {
	case version == untold, version == r.version:
		return []register{r}
	case r.version != untold || version < r.minVersion || version > r.maxVersion:
		return nil
	}
	r.version, r.minVersion, r.maxVersion = version, version, version
	return []register{r}
}
