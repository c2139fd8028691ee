package isolation_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/isolation"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// versions are what a store of registers tells of the versions of its values: with each write,
// with each read, or not.
type versions struct {
	of      map[int]int // by element
	told    map[step2]int
	known   map[int]int  // by element: what anybody was told
	initial map[int]int  // by key: the highest version that was told of its initial value
	failed  map[int]bool // elements of transactions that failed
	all     bool         // whether that of every write that took part was told
	wrong   bool         // whether two were told of one value
	lowest  int          // that was told
}

// step2 is a step of a transaction.
type step2 struct {
	by *txn
	n  int
}

// allow reports whether a transaction may commit now: its versions are above those of its keys.
func (v *versions) allow(t *txn, store map[int][]int) bool {
	if v == nil {
		return true
	}
	newest := map[int]int{}
	for _, s := range t.steps {
		if s.element == 0 || v.known[s.element] == 0 {
			continue
		}
		if _, ok := newest[s.key]; !ok {
			newest[s.key] = v.initial[s.key]
			for _, e := range store[s.key] {
				newest[s.key] = max(newest[s.key], v.known[e])
			}
		}
		if v.known[s.element] <= newest[s.key] {
			return false
		}
		newest[s.key] = v.known[s.element]
	}
	return !v.wrong
}

// tellVersions makes up what the store tells.
func tellVersions(r *rand.Rand, txns []*txn) *versions {
	v := &versions{of: map[int]int{}, told: map[step2]int{}, known: map[int]int{}, initial: map[int]int{}, failed: map[int]bool{}, all: true}
	missing := []int{0, 0, 3, 10}[r.IntN(4)]
	mixed, wrong, highInitial := r.IntN(3) == 0, r.IntN(8) == 0, r.IntN(20) == 0
	element := 0
	for _, t := range txns {
		for _, s := range t.steps {
			element = max(element, s.element)
		}
	}
	order := r.Perm(element)
	for e := 1; e <= element; e++ {
		if v.of[e] = 2 * e; mixed {
			v.of[e] = 2*order[e-1] + 2
		}
	}
	failed := v.failed
	seen := map[int]bool{}
	for _, t := range txns {
		for n, s := range t.steps {
			e := s.element
			failed[e] = failed[e] || e != 0 && t.outcome == histories.Fail
			if e == 0 {
				e = last(s.list)
				seen[e] = seen[e] || t.outcome == histories.OK
			}
			if t.outcome != histories.OK || r.IntN(10) < missing {
				continue
			}
			version := v.of[e]
			if e == 0 {
				if version = 1; highInitial {
					version = 1 + r.IntN(5)
				}
				v.initial[s.key] = max(v.initial[s.key], version)
			} else if wrong && r.IntN(4) == 0 {
				version++
			}
			v.told[step2{t, n}] = version
		}
	}
	v.lowest = 1 << 20
	for _, version := range v.told {
		v.lowest = min(v.lowest, version)
	}
	for at, version := range v.told {
		e := at.by.steps[at.n].element
		if e == 0 {
			e = last(at.by.steps[at.n].list)
		}
		if e != 0 && !failed[e] {
			v.wrong = v.wrong || v.known[e] != 0 && v.known[e] != version
			v.known[e] = version
		}
	}
	for _, t := range txns {
		takesPart := t.outcome == histories.OK
		for _, s := range t.steps {
			takesPart = takesPart || t.outcome == histories.Info && s.element != 0 && seen[s.element]
		}
		for _, s := range t.steps {
			v.all = v.all && (!takesPart || s.element == 0 || v.known[s.element] != 0)
		}
	}
	return v
}

// value is registerValue with versions. The lowest one is 0.
func (v *versions) value(x *txn, kind histories.Type) histories.Value {
	steps, _ := registerValue(x, kind).Elements()
	for n := range steps {
		if version := v.told[step2{x, n}]; version != 0 && kind == histories.OK {
			parts, _ := steps[n].Elements()
			steps[n] = histories.List(append(parts, histories.Int(int64(version-v.lowest)))...)
		}
	}
	return histories.List(steps...)
}

// ordered reports whether an order of commits agrees with the versions, and every read with a
// test besides.
func (v *versions) ordered(txns []*txn, test func(order []*txn, at int) bool) bool {
	return eachOrder(txns, func(order []*txn) bool {
		store := map[int][]int{}
		for at, t := range order {
			if !v.allow(t, store) || t.outcome == histories.OK && !test(order, at) {
				return false
			}
			for _, s := range t.steps {
				if s.element != 0 {
					store[s.key] = append(store[s.key], s.element)
				}
			}
		}
		return true
	})
}

// readsWritten: what a transaction read was written at some time, or by one that failed.
func (v *versions) readsWritten(order []*txn, at int) bool {
	return !slices.ContainsFunc(order[at].steps, func(s step) bool {
		e := last(s.list)
		return e != 0 && !v.failed[e] && !slices.Contains(written(order, s.key), e)
	})
}

// readsCommitted: what a transaction read is its own, or what some first transactions left.
func readsCommitted(order []*txn, at int) bool {
	own := map[int]bool{}
	for _, s := range order[at].steps {
		if own[s.element] = true; s.element != 0 || own[last(s.list)] && last(s.list) != 0 {
			continue
		}
		found := false
		for n := range at + 1 {
			found = found || last(written(order[:n], s.key)) == last(s.list)
		}
		if !found {
			return false
		}
	}
	return true
}

// readsWhole: it saw some transactions as a whole, and all others not at all.
func readsWhole(order []*txn, at int) bool {
	return seesSome(order, at, func(t *txn) bool { return agrees(t, true) })
}

// seesSome reports whether a transaction that saw some of those before it as a whole, and all
// others not at all, can have read what it did.
func seesSome(order []*txn, at int, fits func(*txn) bool) bool {
	t := order[at]
	for set := range 1 << at {
		var visible []*txn
		for n := range at {
			if set>>n&1 == 1 {
				visible = append(visible, order[n])
			}
		}
		t.snapshot = map[int][]int{}
		for _, s := range t.steps {
			t.snapshot[s.key] = written(visible, s.key)
		}
		if fits(t) {
			return true
		}
	}
	return false
}

// With the versions of all writes every level has an exact answer. With some, strict
// serializability has, and no answer is wrong.
func TestVersionedRegistersAgreeWithEveryOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(18, 8))
	counts := map[string]int{}
	for range tries(t) {
		txns := scramble(r, weakStore(r))
		v := tellVersions(r, txns)
		got, err := isolation.CheckRegisters(record(t, txns, v.value), nil)
		if err != nil {
			t.Fatalf("%v\n%s", err, showVersions(txns, v))
		}
		compare := func(name string, got verdicts.Answer, possible bool) {
			want := verdicts.Violated
			if possible {
				want = verdicts.Holds
			}
			counts[fmt.Sprintf("%s %s, all versions %v", name, got, v.all)]++
			if got != want && (v.all || name == string(verdicts.StrictSerializable) || got != verdicts.Undecided) {
				t.Fatalf("%s: %s, but %s by every order; all versions are told: %v\n%s", name, got, want, v.all, showVersions(txns, v))
			}
		}
		for l, ask := range oracles {
			ask.registers, ask.versions = true, v
			compare(string(l), got.Levels[l], possible(txns, ask))
		}
		compare("lag", got.Lag, possible(txns, level{lag: true, registers: true, versions: v}))
		compare("read-uncommitted", got.Levels[verdicts.ReadUncommitted], v.ordered(txns, v.readsWritten))
		compare("read-committed", got.Levels[verdicts.ReadCommitted], v.ordered(txns, readsCommitted))
		compare("read-atomic", got.Levels[verdicts.ReadAtomic], v.ordered(txns, readsWhole))
	}
	for _, name := range slices.Sorted(mapKeys(counts)) {
		t.Log(name, counts[name])
	}
}

func showVersions(txns []*txn, v *versions) string {
	text := ""
	for _, x := range txns {
		text += fmt.Sprintf("client %d node %d [%d, %d] %s %v\n", x.client, x.node, x.invoked, x.ended, x.outcome, v.value(x, x.outcome))
	}
	return text
}
