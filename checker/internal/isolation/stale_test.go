package isolation_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/isolation"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// A read is stale if a longer list of its key had been returned, or made, before it was asked.
func TestStaleReadsAreThoseThatMissedWhatWasKnown(t *testing.T) {
	r := rand.New(rand.NewPCG(18, 9))
	found := 0
	for range max(20, tries(t)/5) {
		txns := appendsAndReads(r)
		got, err := isolation.Check(record(t, txns, value), nil)
		if err != nil {
			t.Fatal(err)
		}
		if !got.Measured {
			t.Fatalf("not measured\n%s", show(txns))
		}
		var want []isolation.Stale
		for i, x := range txns {
			s := isolation.Stale{Op: int32(i), Missed: -1}
			for _, read := range x.steps {
				if read.element != 0 || x.outcome != histories.OK {
					continue
				}
				missed, longest := -1, 0
				for n, o := range txns {
					if o.outcome != histories.OK || o.ended > x.invoked {
						continue
					}
					for _, known := range o.steps {
						if known.key != read.key || len(known.list) <= len(read.list) {
							continue
						}
						longest = max(longest, len(known.list))
						if missed < 0 || o.ended < txns[missed].ended {
							missed = n
						}
					}
				}
				s.Behind = max(s.Behind, int32(longest-len(read.list)))
				if missed >= 0 && (s.Missed < 0 || txns[missed].ended < txns[s.Missed].ended) {
					s.Missed = int32(missed)
				}
			}
			if s.Missed >= 0 {
				want = append(want, s)
			}
		}
		found += len(want)
		same := func(a, b isolation.Stale) bool { return a.Op == b.Op && a.Missed == b.Missed && a.Behind == b.Behind }
		if !slices.EqualFunc(got.Stale, want, same) {
			t.Fatalf("found %v, want %v\n%s", got.Stale, want, show(txns))
		}
	}
	if found == 0 {
		t.Error("nothing was stale")
	}
}

// appendsAndReads are transactions that either append once or read two keys, perhaps at old
// states. An append that took effect has the list that it made. In the end every key is read.
func appendsAndReads(r *rand.Rand) []*txn {
	var lists [2][]int
	var txns []*txn
	var open []*txn
	position, element := 0, 0
	for len(txns) < 9 || len(open) > 0 {
		if len(open) > 0 && (len(txns) == 9 || r.IntN(2) == 0) {
			n := r.IntN(len(open))
			x := open[n]
			open = slices.Delete(open, n, n+1)
			x.outcome, x.ended = histories.OK, position
			if r.IntN(8) == 0 {
				x.outcome, x.ended = histories.Info, never
			}
			position++
			for i := range x.steps {
				s := &x.steps[i]
				if s.element != 0 {
					lists[s.key] = append(lists[s.key], s.element)
					s.list = slices.Clone(lists[s.key])
				} else {
					s.list = slices.Clone(lists[s.key][:r.IntN(len(lists[s.key])+1)])
				}
			}
			continue
		}
		x := &txn{client: len(txns), node: noNode + len(txns), invoked: position}
		position++
		if r.IntN(2) == 0 {
			element++
			x.steps = []step{{key: r.IntN(2), element: element}}
		} else {
			x.steps = []step{{key: 0}, {key: 1}}
		}
		txns, open = append(txns, x), append(open, x)
	}
	last := &txn{client: len(txns), node: noNode, invoked: position, ended: position + 1, outcome: histories.OK}
	for key := range lists {
		last.steps = append(last.steps, step{key: key, list: lists[key]})
	}
	return append(txns, last)
}

// Who read back what it wrote itself knows of nothing newer than that.
func TestReadingOnesOwnWriteMakesNothingStale(t *testing.T) {
	var b histories.Builder
	for client, steps := range []string{"[[:w x 1 1] [:r x 1 1]]", "[[:r x 1 1]]", "[[:r x nil]]"} {
		for _, kind := range []histories.Type{histories.Invoke, histories.OK} {
			v, err := histories.ParseEDN(steps)
			if err != nil {
				t.Fatal(err)
			}
			if err := b.Add(&histories.Event{Process: histories.Process{Client: client}, Type: kind, F: "txn", Value: v}); err != nil {
				t.Fatal(err)
			}
		}
	}
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	r, err := isolation.CheckRegisters(h, nil)
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Stale) != 1 || r.Stale[0].Op != 2 || r.Stale[0].Behind != 1 {
		t.Errorf("stale are %v, want the last transaction alone", r.Stale)
	}
}
