package order

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// What follows decides the staleness of reads without versions twice: from the
// definition of the bound that the checker gives, and by trying every order
// that the writes may have had. Values are unique, so that a value names its
// write.

// measured is the staleness of one read. The zero value is a fresh read.
type measured struct {
	stale  bool
	missed int32
	behind int
}

// valueOf is the value that an operation wrote or read.
func valueOf(op *histories.Operation) histories.Datum {
	if op.F == histories.Write {
		return op.Argument
	}
	return op.Result
}

// knownAt gives the operation by whose completion each value of a one-key
// history was first known to somebody. The initial value is not in it, and reads
// that were over before the value was written do not count.
func knownAt(h *histories.History) map[histories.Datum]int32 {
	known := map[histories.Datum]int32{}
	written := map[histories.Datum]int32{}
	for i := range h.Operations {
		if op := &h.Operations[i]; op.F != histories.Read && op.Outcome != histories.Failed {
			written[valueOf(op)] = op.Invoked
		}
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Outcome != histories.Happened || valueOf(op) == nilDatum {
			continue
		}
		if began, ok := written[valueOf(op)]; !ok || op.Completed < began {
			continue
		}
		if j, ok := known[valueOf(op)]; !ok || op.Completed < h.Operations[j].Completed {
			known[valueOf(op)] = int32(i)
		}
	}
	return known
}

// leastStale computes the lower bound on the staleness of a read. The read missed each value that was
// known before it began, and whose write was invoked after somebody knew the value read.
func leastStale(h *histories.History, read *histories.Operation) measured {
	known := knownAt(h)
	since := int32(-1)
	if j, ok := known[valueOf(read)]; ok {
		since = h.Operations[j].Completed
	}
	out := measured{missed: noOp}
	for i := range h.Operations {
		write := &h.Operations[i]
		first, ok := known[valueOf(write)]
		if write.F == histories.Read || write.Outcome == histories.Failed || !ok || write.Invoked < since {
			continue
		}
		if !h.Operations[first].Precedes(read) {
			continue
		}
		out.stale = true
		out.behind++
		if out.missed == noOp || h.Operations[first].Completed < h.Operations[out.missed].Completed {
			out.missed = first
		}
	}
	return out
}

// eachOrder calls do with every order of the written values, the initial one
// first, in which real time among writes is kept, every compare-and-set finds
// what it expected, and every observer walks forward, never ahead of a write.
func eachOrder(h *histories.History, do func(place map[histories.Datum]int, order []int32)) {
	known := knownAt(h)
	needed := map[histories.Datum]bool{}
	for v := range known {
		needed[v] = true
	}
	var writes []int32
	for i := len(h.Operations) - 1; i >= 0; i-- {
		op := &h.Operations[i]
		if op.F == histories.Read || op.Outcome == histories.Failed || !needed[valueOf(op)] {
			continue
		}
		writes = append(writes, int32(i))
		if op.F == histories.CAS && op.Argument != nilDatum && !needed[op.Argument] {
			needed[op.Argument] = true // by a write of unknown outcome that nobody read
			i = len(h.Operations)
			writes = nil
		}
	}
	var order []int32
	place := map[histories.Datum]int{nilDatum: 0}
	fits := func() bool {
		for i := range h.Operations {
			for j := range h.Operations {
				a, b := &h.Operations[i], &h.Operations[j]
				if a.Outcome != histories.Happened || !a.Precedes(b) {
					continue
				}
				pa, known := place[valueOf(a)]
				pb, also := place[valueOf(b)]
				if !known || !also || b.Outcome == histories.Failed || (b.F == histories.Read && b.Outcome != histories.Happened) {
					continue
				}
				if modeltest.Lagging(a, b) && (pa > pb || (pa == pb && b.F != histories.Read)) {
					return false
				}
			}
		}
		last := nilDatum
		for _, i := range order {
			if op := &h.Operations[i]; op.F == histories.CAS && op.Argument != last {
				return false
			}
			last = valueOf(&h.Operations[i])
		}
		return true
	}
	var extend func()
	extend = func() {
		if len(order) == len(writes) {
			if fits() {
				do(place, order)
			}
			return
		}
		for _, i := range writes {
			v := valueOf(&h.Operations[i])
			if _, ok := place[v]; ok {
				continue
			}
			order = append(order, i)
			place[v] = len(order)
			extend()
			delete(place, v)
			order = order[:len(order)-1]
		}
	}
	extend()
}

// staleIn is the staleness of a read where the order is given: the values after
// the one read, up to the newest that was known before the read began, and the
// first operation that knew one of them.
func staleIn(h *histories.History, read *histories.Operation, place map[histories.Datum]int) measured {
	out := measured{missed: noOp}
	mine, newest := place[valueOf(read)], 0
	for v, i := range knownAt(h) {
		if place[v] <= mine || !h.Operations[i].Precedes(read) {
			continue
		}
		out.stale = true
		newest = max(newest, place[v])
		if out.missed == noOp || h.Operations[i].Completed < h.Operations[out.missed].Completed {
			out.missed = i
		}
	}
	if out.stale {
		out.behind = newest - mine
	}
	return out
}

// Where the order is open the checker's numbers are its bound, and no order
// makes a read less stale than that; where the order is the only one, they are
// what that order says.
func TestStalenessWithoutVersionsAgreesWithEveryOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(8, 8))
	open, only, stale, certain := 0, 0, 0, 0
	for n := range fuzzHistories(t) {
		gen := modeltest.LagHistory{Clients: 3, Nodes: 2, Keys: 1, Operations: 8, CAS: n%3 == 2, Trouble: 5 * (n % 2)}
		h := gen.Make(r)
		v := NewView(h, EveryPath)
		res := Find(&v, &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, histories.Open)
		if res.Answer != linear.Holds {
			continue
		}
		s := MeasureStaleness(res)
		got := map[int32]measured{}
		for _, r := range s.Stale {
			got[r.Op] = measured{true, r.Missed, int(r.Behind)}
			if want := h.Operations[r.Op].Call - h.Operations[r.Missed].Return; r.Lag != want {
				t.Fatalf("read %d: lag %d, want %d:\n%s", r.Op, r.Lag, want, modeltest.Show(h))
			}
		}
		orders := 0
		least := map[int32]measured{}
		eachOrder(h, func(place map[histories.Datum]int, _ []int32) {
			orders++
			for i := range h.Operations {
				read := &h.Operations[i]
				if read.F != histories.Read || read.Outcome != histories.Happened {
					continue
				}
				m := staleIn(h, read, place)
				old, seen := least[int32(i)]
				switch {
				case !seen:
				case !old.stale || !m.stale:
					m = measured{missed: noOp}
				default:
					if h.Operations[old.missed].Completed > h.Operations[m.missed].Completed {
						m.missed = old.missed
					}
					m.behind = min(m.behind, old.behind)
				}
				least[int32(i)] = m
			}
		})
		// That compare-and-sets leave one order only may be missed.
		if (s.Exact && orders != 1) || orders == 0 || (!s.Exact && orders == 1 && !gen.CAS) {
			t.Fatalf("exact: %v, and there are %d orders:\n%s", s.Exact, orders, modeltest.Show(h))
		}
		for i, m := range least {
			g, ok := got[i]
			if !ok {
				g.missed = noOp
			}
			if m.stale {
				certain++
			}
			if g.stale {
				stale++
			}
			if s.Exact {
				only++
				if g != m {
					t.Fatalf("read %d: %+v, its only order says %+v:\n%s", i, g, m, modeltest.Show(h))
				}
				continue
			}
			open++
			// What observers saw can raise the bound that real time gives.
			want := leastStale(h, &h.Operations[i])
			if want.stale && (!g.stale || g.behind < want.behind || h.Operations[g.missed].Completed > h.Operations[want.missed].Completed) {
				t.Fatalf("read %d: %+v, the bound is %+v:\n%s", i, g, want, modeltest.Show(h))
			}
			if g.stale && (!m.stale || g.behind > m.behind || h.Operations[g.missed].Completed < h.Operations[m.missed].Completed) {
				t.Fatalf("read %d: at least %+v, and some order says %+v:\n%s", i, g, m, modeltest.Show(h))
			}
		}
	}
	t.Logf("%d reads with one order, %d with several; %d stale in every order, %d of them found", only, open, certain, stale)
	if only == 0 || open == 0 || 10*stale < 9*certain {
		t.Errorf("%d reads with one order, %d with several; %d stale in every order and only %d of them found", only, open, certain, stale)
	}
}

// Where no order of the writes fits, the numbers are the bound too, and no
// register shows what the operations on the value read and on the missed values did.
func TestStalenessIsCertainWhereNoOrderFits(t *testing.T) {
	stale := 0
	for n, gen := range []modeltest.LagHistory{
		{Clients: 3, Nodes: 2, Keys: 1, Operations: 8, Trouble: 3},
		{Clients: 3, Nodes: 2, Keys: 1, Operations: 8, CAS: true, Trouble: 3},
	} {
		r := rand.New(rand.NewPCG(uint64(n), 31))
		for range fuzzHistories(t) / 2 {
			h := gen.Make(r)
			v := NewView(h, EveryPath)
			res := Find(&v, &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, histories.Open)
			if reg := res.Registers[0].byRules(); reg.Undecided == "" || reg.relation == nil {
				continue
			}
			got := map[int32]measured{}
			for _, r := range MeasureStaleness(res).Stale {
				got[r.Op] = measured{true, r.Missed, int(r.Behind)}
			}
			known := knownAt(h)
			for i := range h.Operations {
				read := &h.Operations[i]
				if read.F != histories.Read || read.Outcome != histories.Happened {
					continue
				}
				want := measured{missed: noOp}
				if _, ok := known[valueOf(read)]; ok || valueOf(read) == nilDatum {
					want = leastStale(h, read)
				}
				g, ok := got[int32(i)]
				if !ok {
					g.missed = noOp
				}
				if g != want {
					t.Fatalf("read %d: %+v, the bound is %+v:\n%s", i, g, want, modeltest.Show(h))
				}
				if !g.stale {
					continue
				}
				stale++
				two := *h
				two.Operations = slices.DeleteFunc(slices.Clone(h.Operations), func(op histories.Operation) bool {
					return valueOf(&op) != valueOf(read) && valueOf(&op) != valueOf(&h.Operations[g.missed])
				})
				for i := range two.Operations {
					if op := &two.Operations[i]; op.F == histories.CAS {
						op.F, op.Argument = histories.Write, op.Result
					}
				}
				if (&modeltest.Sequence{History: &two, Before: modeltest.RealTime}).Exists() {
					t.Fatalf("read %d is said to have missed what %d showed, and these two values can be told in one order:\n%s", i, g.missed, modeltest.Show(h))
				}
			}
		}
	}
	if stale == 0 && fuzzHistories(t) >= 200 {
		t.Error("no read was stale")
	}
	t.Logf("%d stale reads", stale)
}

// A read that is further behind than maxBehind counts as that much, so that
// counting takes time in proportion to the history.
func TestStalenessIsBoundedWhereTheOrderIsOpen(t *testing.T) {
	h := &histories.History{Functions: []string{"read", "write"}, Paths: []string{""}, Nodes: []string{""}, Keys: []histories.Value{histories.Int(0)}}
	add := func(f histories.Func, process, value int, invoked, completed int32) {
		op := histories.Operation{
			F: f, Process: int32(process), Invoked: invoked, Completed: completed, Outcome: histories.Happened,
			Version: histories.UnknownVersion, Call: histories.UnknownTime, Return: histories.UnknownTime,
		}
		datum := h.Data.Pack(histories.Int(int64(value)))
		if f == histories.Read {
			op.Result = datum
		} else {
			op.Argument = datum
		}
		h.Operations = append(h.Operations, op)
		h.Events = int(max(completed, invoked)) + 1
	}
	add(histories.Write, 0, 1, 0, 2) // either of two may be the first
	add(histories.Write, 1, 2, 1, 3)
	const writes = maxBehind + 5
	for n := range int32(writes) {
		add(histories.Write, 0, int(n)+3, 4+2*n, 5+2*n)
	}
	end := int32(4 + 2*writes)
	for n, value := range []int{1, 3 + writes - 1 - maxBehind, 3 + writes - maxBehind} {
		add(histories.Read, 2+n, value, end+2*int32(n), end+2*int32(n)+1)
	}
	v := NewView(h, EveryPath)
	var behind []int
	s := MeasureStaleness(Find(&v, &model.Spec{Model: model.Register, NilReads: model.NilAbsent}, histories.Open))
	for _, r := range s.Stale {
		behind = append(behind, int(r.Behind))
		if r.Lag != -1 {
			t.Errorf("a lag of %d in a history without times", r.Lag)
		}
	}
	if want := []int{maxBehind, maxBehind, maxBehind - 1}; s.Exact || !slices.Equal(behind, want) {
		t.Errorf("behind by %v (exact: %v), want %v", behind, s.Exact, want)
	}
}
