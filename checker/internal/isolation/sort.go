package isolation

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// sorter sorts transactions into one order that agrees with everything that they read and
// with real time. A transaction waits
//
//   - for the writers of the states that it read,
//   - before it makes a state, for the state before and all other readers of that,
//   - for everything that completed before it began, and for the one before it of its client.
//
// It waits for one of these at a time, and is checked again when that has changed,
// continuing from there. So time and memory are linear. The sort requires that judge
// found nothing.
type sorter struct {
	*history
	wants  []want   // of all transactions, by begins
	begins []uint32 // by transaction
	met    []uint32 // by transaction: the first of its wants that is not known to be satisfied
	states []status // by number
	behind []int32  // by transaction: the next one that waits for the same state, plus one
	ready  []int32  // to be checked
	order  []int32
}

// want is a state that a transaction read or changed, and how many unsorted readers it
// may still have then.
type want struct{ state, readers uint32 }

// anyReaders is used for transactions that only read. The transaction that makes the next
// state has to be the last reader, or come when there is none.
const anyReaders = unmade - 1

// status is what is known about a state: how many of its readers are not sorted, plus
// unmade until the state is made, and the first transaction that waits for it, plus one.
type status struct {
	readers uint32
	waiting int32
}

const unmade = 1 << 31

// stamp records which state of a key a transaction read, or nowhere if it changed the key
// first.
type stamp struct {
	op    int32 // plus one
	state uint32
}

// sort returns as many transactions as can be sorted, in order.
func (h *history) sort() []int32 {
	h.need(16*int64(len(h.Operations)) + 4*int64(h.Events) + 8*int64(len(h.writers)+len(h.keys)) + 8*int64(h.Data.StepCount()))
	s := &sorter{
		history: h,
		wants:   make([]want, 0, h.Data.StepCount()),
		begins:  make([]uint32, len(h.Operations)+1),
		states:  make([]status, len(h.writers)+len(h.keys)+2*len(h.overlaps)),
		behind:  make([]int32, len(h.Operations)),
		order:   make([]int32, 0, len(h.Operations)),
	}
	s.prepare()
	s.met = slices.Clone(s.begins)
	for _, i := range h.timeline() {
		switch {
		case i == noEvent:
		case i >= 0:
			s.begin(i)
		case s.met[^i] < s.begins[^i+1]:
			return s.order // nothing that begins later can come before this one
		}
	}
	return s.order
}

const noEvent = math.MinInt32

// timeline returns the events of the transactions that take part, by position: the
// transaction for a beginning, ^ of it for an end, or noEvent.
func (h *history) timeline() []int32 {
	events := slices.Repeat([]int32{noEvent}, h.Events)
	for i := range h.Operations {
		if op := &h.Operations[i]; h.taken[i] {
			events[op.Invoked] = int32(i)
			if op.Outcome == histories.Happened {
				events[op.Completed] = ^int32(i)
			}
		}
	}
	return events
}

// number returns the index of a state among those of all keys.
func (h *history) number(key int32, state uint32) uint32 {
	return h.keys[key].first + uint32(key) + state
}

// prepare finds what each transaction has to wait for.
func (s *sorter) prepare() {
	for n := range s.states {
		s.states[n].readers = unmade
	}
	for key := range s.keys {
		s.states[s.number(int32(key), 0)].readers = 0
	}
	seen := make([]stamp, len(s.keys))
	ofClients := s.wantsOfClients()
	for i := range s.Operations {
		s.look()
		i := int32(i)
		from, to, _ := s.steps(i)
		for n := from; n < to && s.taken[i]; n++ {
			key, changes := s.Data.StepKey(n)
			state, first := s.at[n], &seen[key]
			if !changes {
				// judge has checked that further reads follow from the steps before them.
				if first.op != i+1 && state < silent {
					*first = stamp{i + 1, state}
					number := s.number(key, state)
					s.states[number].readers++
					s.wants = append(s.wants, want{number, anyReaders})
				}
				continue
			}
			before, readers := s.before(key, state), uint32(0)
			switch {
			case first.op != i+1:
				*first = stamp{i + 1, nowhere}
			case s.follows(i, key, before):
				readers = math.MaxUint32
			case first.state == before:
				readers = 1 // itself
			}
			s.wants = append(s.wants, want{s.number(key, before), readers})
		}
		for ; len(ofClients) > 0 && ofClients[0].op == i; ofClients = ofClients[1:] {
			s.wants = append(s.wants, ofClients[0].want)
		}
		s.begins[i+1] = uint32(len(s.wants))
	}
}

// A clientWant is a want of one transaction.
type clientWant struct {
	op int32
	want
}

// wantsOfClients returns the wants that order the overlapping transactions of each client, sorted by transaction.
// Each such turn is like a key of its own, which the earlier one writes and the later one reads.
func (s *sorter) wantsOfClients() (all []clientWant) {
	for n, t := range s.overlaps {
		before := uint32(len(s.writers) + len(s.keys) + 2*n)
		s.states[before+1].readers++
		all = append(all, clientWant{t.Earlier, want{before, math.MaxUint32}}, clientWant{t.Later, want{before + 1, anyReaders}})
	}
	slices.SortFunc(all, func(a, b clientWant) int { return cmp.Compare(a.op, b.op) })
	return all
}

// before returns the state that certainly came before another.
func (h *history) before(key int32, state uint32) uint32 { return min(state-1, h.keys[key].read) }

// follows reports whether a transaction made the state itself.
func (h *history) follows(i, key int32, state uint32) bool {
	return state > 0 && h.writer(key, state) == i
}

// begin sorts a transaction that begins, or makes it wait, and then those that waited for
// it.
func (s *sorter) begin(i int32) {
	for s.ready = append(s.ready, i); len(s.ready) > 0; {
		s.look()
		i, s.ready = s.ready[len(s.ready)-1], s.ready[:len(s.ready)-1]
		if s.waits(i) {
			continue
		}
		s.order = append(s.order, i)
		for _, w := range s.wants[s.begins[i]:s.begins[i+1]] {
			if w.readers == anyReaders {
				if s.states[w.state].readers--; s.states[w.state].readers <= 1 {
					s.wake(w.state)
				}
			} else {
				s.states[w.state+1].readers &^= unmade
				s.wake(w.state + 1)
			}
		}
	}
}

// waits makes a transaction wait for the first of its requirements that is not satisfied
// yet, and reports whether there is one.
func (s *sorter) waits(i int32) bool {
	for ; s.met[i] < s.begins[i+1]; s.met[i]++ {
		w := s.wants[s.met[i]]
		if state := &s.states[w.state]; state.readers > w.readers {
			s.behind[i], state.waiting = state.waiting, i+1
			return true
		}
	}
	return false
}

// wake schedules the transactions that wait for a state to be checked again.
func (s *sorter) wake(state uint32) {
	x := &s.states[state]
	for ; x.waiting != 0; x.waiting = s.behind[x.waiting-1] {
		s.ready = append(s.ready, x.waiting-1)
	}
}

// errReplay reports a bug: an order that was found does not explain the history.
var errReplay = errors.New("internal error: the order that was found does not explain what was read; please report this history")

// replay executes the transactions one after another, and compares each read with the
// current state.
func (h *history) replay(order []int32) error {
	now := make([]uint32, len(h.keys)) // the state of each key
	latest := int32(-1)                // invocation so far
	for _, i := range order {
		op := &h.Operations[i]
		if op.Completed < latest {
			return errReplay
		}
		latest = max(latest, op.Invoked)
		from, to, told := h.steps(i)
		for s := from; s < to; s++ {
			key, changes := h.Data.StepKey(s)
			state, k := &now[key], &h.keys[key]
			switch {
			case !changes:
				if told && h.at[s] != *state && h.at[s] != silent {
					return errReplay
				}
			case h.at[s] == *state+1 || h.at[s] > k.read && *state >= k.read:
				*state++
			default:
				return errReplay
			}
		}
	}
	return nil
}
