package isolation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// serialTxn is a transaction of a store that lets each take effect when it ends.
type serialTxn struct {
	client, invoked, ended int
	steps                  []serialStep
}

// serialStep appends an element or, where that is 0, reads a list.
type serialStep struct {
	key, element int
	list         []int
}

func (t *serialTxn) value(ended bool) histories.Value {
	text := "["
	for _, s := range t.steps {
		switch {
		case s.element > 0:
			text += fmt.Sprintf("[:append %d %d]", s.key, s.element)
		case ended:
			text += fmt.Sprintf("[:r %d %v]", s.key, s.list)
		default:
			text += fmt.Sprintf("[:r %d nil]", s.key)
		}
	}
	v, err := histories.ParseEDN(text + "]")
	if err != nil {
		panic(err)
	}
	return v
}

// serialStore records transactions and gives them in order of invocation, with the order in
// which they took effect.
func serialStore(t *testing.T, r *rand.Rand) (h *histories.History, txns []*serialTxn, order []int32) {
	t.Helper()
	var busy [3]*serialTxn
	var b histories.Builder
	lists := map[int][]int{}
	element, open := 0, 0
	for at := 0; at < 20 || open > 0; at++ {
		c := r.IntN(len(busy))
		for at >= 20 && busy[c] == nil {
			c = (c + 1) % len(busy)
		}
		e := histories.Event{Process: histories.Process{Client: c}, Type: histories.Invoke, F: "txn", Time: histories.UnknownTime}
		x := busy[c]
		if x == nil {
			x = &serialTxn{client: c, invoked: at}
			for range 1 + r.IntN(3) {
				s := serialStep{key: r.IntN(2)}
				if r.IntN(2) == 0 {
					element++
					s.element = element
				}
				x.steps = append(x.steps, s)
			}
			busy[c], txns = x, append(txns, x)
			open++
		} else {
			apply(x, lists, func(s *serialStep, list []int) { s.list = slices.Clone(list) })
			order = append(order, int32(slices.Index(txns, x)))
			busy[c], x.ended, e.Type = nil, at, histories.OK
			open--
		}
		e.Value = x.value(e.Type == histories.OK)
		if err := b.Add(&e); err != nil {
			t.Fatal(err)
		}
	}
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	return h, txns, order
}

// apply lets a transaction take effect and tells what each of its reads meets.
func apply(x *serialTxn, lists map[int][]int, read func(*serialStep, []int)) {
	for n := range x.steps {
		if s := &x.steps[n]; s.element > 0 {
			lists[s.key] = append(lists[s.key], s.element)
		} else {
			read(s, lists[s.key])
		}
	}
}

// explains reports whether an order agrees with real time and with every read.
func explains(txns []*serialTxn, order []int32) bool {
	lists, fits := map[int][]int{}, true
	for n, i := range order {
		for _, later := range order[n:] {
			fits = fits && txns[later].ended >= txns[i].invoked
		}
		apply(txns[i], lists, func(s *serialStep, list []int) { fits = fits && slices.Equal(s.list, list) })
	}
	return fits
}

func TestAllOfAStrictSerializableHistoryIsSorted(t *testing.T) {
	r := rand.New(rand.NewPCG(18, 5))
	fit, unfit := 0, 0
	for range scale.Count(t, 3000) {
		all, txns, order := serialStore(t, r)
		h, err := join(all, &bounds{})
		if err != nil {
			t.Fatal(err)
		}
		h.judge()
		if len(h.found.some) > 0 {
			t.Fatalf("found %v", h.found.some)
		}
		sorted := h.sort()
		if len(sorted) != len(txns) || !explains(txns, sorted) || h.replay(sorted) != nil {
			t.Fatalf("%d of %d transactions sorted: %v; they took effect as %v", len(sorted), len(txns), sorted, order)
		}
		// An order that was changed is refused, unless it explains the history too.
		a, b := r.IntN(len(order)), r.IntN(len(order))
		order[a], order[b] = order[b], order[a]
		if got, want := h.replay(order) == nil, explains(txns, order); got != want {
			t.Fatalf("replay takes %v: %v; want %v", order, got, want)
		} else if want {
			fit++
		} else {
			unfit++
		}
	}
	if fit < scale.Floor(t, 100) || unfit < scale.Floor(t, 100) {
		t.Errorf("%d changed orders fit and %d do not", fit, unfit)
	}
}
