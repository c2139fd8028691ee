package isolation_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/isolation"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// txn is a transaction as the oracle sees it. The oracle shares nothing with the package:
// it lets transactions begin and commit in every order.
type txn struct {
	client           int
	node, path       int // together the observer
	invoked, ended   int // positions; ended is huge where nobody knows the outcome
	outcome          histories.Type
	steps            []step
	writes, reads    bool
	began, committed bool
	snapshot         map[int][]int
}

// step appends an element to a key or, where element is 0, reads its list.
type step struct {
	key, element int
	list         []int
}

const (
	never  = 1 << 30
	noNode = 100
)

// level is what the oracle asks of an order.
type level struct {
	conflicts, alone     bool // no two writers of a key overlap; no two transactions do
	session, strong, lag bool
	registers            bool // a read returns what was written last
	versions             *versions
}

// possible reports whether an order of snapshots and commits explains what was read.
func possible(txns []*txn, l level) bool {
	store := map[int][]int{}
	var from func() bool
	from = func() bool {
		left := false
		for _, t := range txns {
			if t.committed || t.outcome == histories.Fail {
				continue
			}
			left = left || t.outcome == histories.OK
			if !t.began {
				if l.alone && slices.ContainsFunc(txns, func(o *txn) bool { return o.began && !o.committed }) || !mayBegin(txns, t, l) {
					continue
				}
				t.snapshot = map[int][]int{}
				for k, list := range store {
					t.snapshot[k] = list
				}
				t.began = true
				if agrees(t, l.registers) && from() {
					return true
				}
				t.began = false
				continue
			}
			if !mayCommit(txns, t, store, l) {
				continue
			}
			before := store
			store = map[int][]int{}
			for k, list := range before {
				store[k] = list
			}
			for _, s := range t.steps {
				if s.element != 0 {
					store[s.key] = append(slices.Clip(store[s.key]), s.element)
				}
			}
			t.committed = true
			if from() {
				return true
			}
			t.committed = false
			store = before
		}
		return !left
	}
	found := from()
	for _, t := range txns {
		t.began, t.committed = false, false
	}
	return found
}

func mayBegin(txns []*txn, t *txn, l level) bool {
	for _, o := range txns {
		if o == t || o.outcome == histories.Fail || o.ended > t.invoked {
			continue
		}
		if !o.committed && (l.strong || l.session && o.client == t.client) {
			return false
		}
		if l.lag && !o.began && o.reads && t.reads && o.node == t.node && o.path == t.path {
			return false
		}
	}
	return true
}

func mayCommit(txns []*txn, t *txn, store map[int][]int, l level) bool {
	for _, o := range txns {
		if l.lag && t.writes && o.outcome != histories.Fail && o.ended < t.invoked && !o.committed {
			return false
		}
	}
	if !l.versions.allow(t, store) {
		return false
	}
	own := map[int]bool{}
	for _, s := range t.steps {
		own[s.key] = own[s.key] || s.element != 0
		// What was read behind an own append was a state of the list too, so that nothing can
		// have come between.
		if (l.conflicts || !l.registers && s.element == 0 && t.outcome == histories.OK) && own[s.key] && len(store[s.key]) != len(t.snapshot[s.key]) {
			return false
		}
	}
	return true
}

// agrees compares what a transaction read with its snapshot and its own appends.
func agrees(t *txn, registers bool) bool {
	if t.outcome != histories.OK {
		return true
	}
	own := map[int][]int{}
	for _, s := range t.steps {
		if s.element != 0 {
			own[s.key] = append(own[s.key], s.element)
		} else if now := slices.Concat(t.snapshot[s.key], own[s.key]); registers && last(s.list) != last(now) || !registers && !slices.Equal(s.list, now) {
			return false
		}
	}
	return true
}

// eachOrder calls visit for every order of the transactions that may have happened, until
// it returns true.
func eachOrder(txns []*txn, visit func([]*txn) bool) bool {
	var order []*txn
	var from func() bool
	from = func() bool {
		left := false
		for _, t := range txns {
			if t.outcome == histories.Fail || slices.Contains(order, t) {
				continue
			}
			left = left || t.outcome == histories.OK
			order = append(order, t)
			if from() {
				return true
			}
			order = order[:len(order)-1]
		}
		return !left && visit(order)
	}
	return from()
}

// written gives what transactions write to a key, one after another.
func written(order []*txn, key int) (list []int) {
	for _, t := range order {
		for _, s := range t.steps {
			if s.element != 0 && s.key == key {
				list = append(list, s.element)
			}
		}
	}
	return list
}

func isPrefix(list, of []int) bool { return len(list) <= len(of) && slices.Equal(list, of[:len(list)]) }

// weakly reports whether an order of commits exists in which every read is a state of its
// list, and passes a test besides, which is given the reader's place in the order and what
// it appended before.
func weakly(txns []*txn, test func(order []*txn, at int, s step, own []int) bool) bool {
	failed := map[int]bool{}
	for _, t := range txns {
		for _, s := range t.steps {
			failed[s.element] = failed[s.element] || t.outcome == histories.Fail
		}
	}
	return eachOrder(txns, func(order []*txn) bool {
		for at, t := range order {
			own := map[int][]int{}
			for _, s := range t.steps {
				if s.element != 0 {
					own[s.key] = append(own[s.key], s.element)
					continue
				}
				kept := slices.DeleteFunc(slices.Clone(s.list), func(e int) bool { return failed[e] })
				if t.outcome == histories.OK && (!isPrefix(kept, written(order, s.key)) || !test(order, at, s, own[s.key])) {
					return false
				}
			}
		}
		return true
	})
}

func anyRead([]*txn, int, step, []int) bool { return true }

// committedRead: what was there before the reader's own appends is what some first
// transactions of the order left.
func committedRead(order []*txn, at int, s step, own []int) bool {
	list := s.list
	for len(list) > 0 && slices.Contains(own, list[len(list)-1]) {
		list = list[:len(list)-1]
	}
	for n := range at + 1 {
		if slices.Equal(list, written(order[:n], s.key)) {
			return true
		}
	}
	return false
}

// atomic reports whether each transaction saw some others as a whole, and all others not
// at all.
func atomic(txns []*txn) bool {
	return weakly(txns, anyRead) && eachOrder(txns, func(order []*txn) bool {
		for at, t := range order {
			if t.outcome == histories.OK && !seesSome(order, at, func(t *txn) bool {
				return agrees(t, false) && !slices.ContainsFunc(t.steps, func(s step) bool {
					return s.element == 0 && !isPrefix(s.list, written(order, s.key))
				})
			}) {
				return false
			}
		}
		return true
	})
}

// last gives the last element of a list, or 0.
func last(list []int) int {
	if len(list) == 0 {
		return 0
	}
	return list[len(list)-1]
}

// weakStore makes a few transactions as a store would that forgets its promises now and
// then: it reads old snapshots, reads single keys of later ones, shows what failed, and
// applies commits in pieces.
func weakStore(r *rand.Rand) []*txn {
	type version struct{ lists map[int][]int }
	now := version{map[int][]int{}}
	past := []version{now}
	change := func(key, element int) {
		next := version{map[int][]int{}}
		for k, list := range now.lists {
			next.lists[k] = list
		}
		next.lists[key] = append(slices.Clip(next.lists[key]), element)
		now = next
	}
	count, keys, clients := 2+r.IntN(4), 1+r.IntN(3), 1+r.IntN(4)
	nodeless, paths := r.IntN(3) == 0, 1+r.IntN(2)
	lagging, skewed, torn, failing, lost := r.IntN(3) == 0, r.IntN(4) == 0, r.IntN(6) == 0, r.IntN(6) == 0, r.IntN(3) == 0
	var txns []*txn
	busy, lives := make([]*txn, clients), make([]int, clients)
	position, element := 0, 0
	finish := func(c int) {
		t := busy[c]
		busy[c] = nil
		if t.outcome = histories.OK; lost && r.IntN(5) == 0 {
			t.outcome = histories.Info
		} else if failing && r.IntN(4) == 0 {
			t.outcome = histories.Fail
		}
		if t.ended = position; t.outcome == histories.Info {
			t.ended = never
			lives[c]++
		}
		position++
	}
	for len(txns) < count || slices.ContainsFunc(busy, func(t *txn) bool { return t != nil }) {
		c := r.IntN(clients)
		if busy[c] != nil {
			finish(c)
			continue
		}
		if len(txns) == count {
			continue
		}
		t := &txn{client: c + clients*lives[c], node: r.IntN(2), path: r.IntN(paths), invoked: position}
		if nodeless {
			t.node = noNode + t.client // each client is an observer of its own
		}
		position++
		snapshot := past[len(past)-1]
		if lagging {
			snapshot = past[r.IntN(len(past))]
		}
		own := map[int][]int{}
		for range 1 + r.IntN(3) {
			key := r.IntN(keys)
			if r.IntN(2) == 0 {
				element++
				own[key] = append(own[key], element)
				t.steps, t.writes = append(t.steps, step{key: key, element: element}), true
				continue
			}
			seen := snapshot
			if skewed {
				seen = past[r.IntN(len(past))]
			}
			t.steps, t.reads = append(t.steps, step{key: key, list: slices.Concat(seen.lists[key], own[key])}), true
		}
		for _, s := range t.steps {
			if s.element != 0 {
				if change(s.key, s.element); torn {
					past = append(past, now)
				}
			}
		}
		past = append(past, now)
		txns = append(txns, t)
		busy[c] = t
	}
	return txns
}

// scramble damages what transactions read, in ways that no plausible store would: it
// drops an element or exchanges two, in one list or in all.
func scramble(r *rand.Rand, txns []*txn) []*txn {
	var reads []*step
	appended := map[int][]int{}
	for _, t := range txns {
		for i := range t.steps {
			if s := &t.steps[i]; s.element == 0 {
				reads = append(reads, s)
			} else {
				appended[s.key] = append(appended[s.key], s.element)
			}
		}
	}
	for len(reads) > 0 && r.IntN(3) == 0 {
		damaged := reads[r.IntN(len(reads)):][:1]
		elements := append([]int{0}, appended[damaged[0].key]...)
		a, b := elements[r.IntN(len(elements))], elements[r.IntN(len(elements))]
		if r.IntN(3) > 0 {
			damaged = reads
		}
		for _, s := range damaged {
			for i, e := range s.list {
				if e == a || e == b {
					s.list[i] = a + b - e
				}
			}
			s.list = slices.DeleteFunc(s.list, func(e int) bool { return e == 0 })
		}
	}
	return txns
}

// record makes a history of transactions.
func record(t testing.TB, txns []*txn, value func(*txn, histories.Type) histories.Value) *histories.History {
	t.Helper()
	last := 0
	begins, ends := map[int]*txn{}, map[int]*txn{}
	for _, x := range txns {
		begins[x.invoked] = x
		if x.ended < never {
			ends[x.ended] = x
		}
		last = max(last, x.invoked, x.ended%never)
	}
	var b histories.Builder
	number := map[*txn]int{}
	for at := range last + 1 {
		x, kind := begins[at], histories.Invoke
		if x == nil {
			if x = ends[at]; x == nil {
				continue
			}
			kind = x.outcome
		}
		e := histories.Event{Process: histories.Process{Client: x.client}, Type: kind, F: "txn", Value: value(x, kind), Time: histories.UnknownTime, Path: fmt.Sprint("p", x.path)}
		if x.node < noNode {
			e.Node = fmt.Sprint("n", x.node)
		}
		if err := b.Add(&e); err != nil {
			t.Fatal(err)
		}
		number[x] = at
		if x.ended == never {
			e.Type = histories.Info
			if err := b.Add(&e); err != nil {
				t.Fatal(err)
			}
		}
	}
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func value(x *txn, kind histories.Type) histories.Value {
	var steps []histories.Value
	for _, s := range x.steps {
		name, v := histories.Keyword("r"), histories.Nil
		if s.element != 0 {
			name, v = histories.Keyword("append"), histories.Int(int64(s.element))
		} else if kind == histories.OK {
			var list []histories.Value
			for _, e := range s.list {
				list = append(list, histories.Int(int64(e)))
			}
			v = histories.List(list...)
		}
		steps = append(steps, histories.List(name, histories.Int(int64(s.key)), v))
	}
	return histories.List(steps...)
}

// registerValue is value where each read returns the last element alone.
func registerValue(x *txn, kind histories.Type) histories.Value {
	var steps []histories.Value
	for _, s := range x.steps {
		name, v := "r", histories.Nil
		if s.element != 0 {
			name, v = "w", histories.Int(int64(s.element))
		} else if n := last(s.list); kind == histories.OK && n > 0 {
			v = histories.Int(int64(n))
		}
		steps = append(steps, histories.List(histories.Keyword(name), histories.Int(int64(s.key)), v))
	}
	return histories.List(steps...)
}

func TestLevelsOfRegistersAgreeWithEveryOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(18, 3))
	counts := map[string]int{}
	for range tries(t) {
		txns := scramble(r, weakStore(r))
		got, err := isolation.CheckRegisters(record(t, txns, registerValue), nil)
		if err != nil {
			t.Fatalf("%v\n%s", err, show(txns))
		}
		compare := func(name string, got verdicts.Answer, ask level) {
			ask.registers = true
			want := verdicts.Violated
			if possible(txns, ask) {
				want = verdicts.Holds
			}
			counts[fmt.Sprint(name, " ", got)]++
			if got == verdicts.Undecided {
				counts[fmt.Sprint(name, " undecided, in truth ", want)]++
			} else if got != want {
				t.Fatalf("%s: %s, but %s by every order\n%s%v", name, got, want, show(txns), got)
			}
		}
		for l, ask := range oracles {
			compare(string(l), got.Levels[l], ask)
		}
		compare("lag", got.Lag, level{lag: true})
	}
	for _, name := range slices.Sorted(mapKeys(counts)) {
		t.Log(name, counts[name])
	}
	if n := counts["strict-serializable undecided"]; n > 0 {
		t.Errorf("strict-serializable is undecided in %d histories", n)
	}
}

func show(txns []*txn) string {
	var b strings.Builder
	for _, x := range txns {
		fmt.Fprintf(&b, "client %d node %d path %d [%d, %d] %s %v\n", x.client, x.node, x.path, x.invoked, x.ended, x.outcome, value(x, x.outcome))
	}
	return b.String()
}

// tries is how many random histories are compared.
func tries(t *testing.T) int {
	t.Helper()
	return scale.Count(t, 10_000)
}

// oracles says how the oracle asks for each level that it knows.
var oracles = map[verdicts.Level]level{
	verdicts.PrefixConsistent:               {},
	verdicts.StrongSessionPrefixConsistent:  {session: true},
	verdicts.StrongPrefixConsistent:         {session: true, strong: true},
	verdicts.SnapshotIsolation:              {conflicts: true},
	verdicts.StrongSessionSnapshotIsolation: {conflicts: true, session: true},
	verdicts.StrongSnapshotIsolation:        {conflicts: true, session: true, strong: true},
	verdicts.Serializable:                   {alone: true},
	verdicts.StrongSessionSerializable:      {alone: true, session: true},
	verdicts.StrictSerializable:             {alone: true, session: true, strong: true},
}

func TestLevelsAgreeWithEveryOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(18, 1))
	counts := map[string]int{}
	for range tries(t) {
		txns := scramble(r, weakStore(r))
		got, err := isolation.Check(record(t, txns, value), nil)
		if err != nil {
			t.Fatalf("%v\n%s", err, show(txns))
		}
		compare := func(name string, got verdicts.Answer, possible bool) {
			want := verdicts.Violated
			if possible {
				want = verdicts.Holds
			}
			counts[fmt.Sprint(name, " ", got)]++
			if got == verdicts.Undecided && strings.Contains(name, "snapshot") {
				counts[fmt.Sprint(name, " undecided, in truth ", want)]++
			} else if got != want {
				t.Fatalf("%s: %s, but %s by every order\n%s", name, got, want, show(txns))
			}
		}
		for l, ask := range oracles {
			compare(string(l), got.Levels[l], possible(txns, ask))
		}
		compare("lag", got.Lag, possible(txns, level{lag: true}))
		for _, l := range verdicts.IsolationLevels() {
			for _, m := range verdicts.IsolationLevels() {
				if l.Implies(m) && got.Levels[l] == verdicts.Holds && got.Levels[m] != verdicts.Holds {
					t.Fatalf("%s holds, and %s is %s\n%s", l, m, got.Levels[m], show(txns))
				}
			}
		}
		if got.Levels[verdicts.StrongPrefixConsistent] == verdicts.Holds && got.Lag != verdicts.Holds ||
			got.Lag == verdicts.Holds && got.Levels[verdicts.PrefixConsistent] != verdicts.Holds {
			t.Fatalf("lag is %s, and the levels are %v\n%s", got.Lag, got.Levels, show(txns))
		}
		compare("read-uncommitted", got.Levels[verdicts.ReadUncommitted], weakly(txns, anyRead))
		compare("read-committed", got.Levels[verdicts.ReadCommitted], weakly(txns, committedRead))
		compare("read-atomic", got.Levels[verdicts.ReadAtomic], atomic(txns))
	}
	for _, name := range slices.Sorted(mapKeys(counts)) {
		t.Log(name, counts[name])
	}
}

func mapKeys(m map[string]int) func(func(string) bool) {
	return func(yield func(string) bool) {
		for k := range m {
			if !yield(k) {
				return
			}
		}
	}
}

// Where nobody reads what was appended, snapshot isolation depends on who could have
// committed first.
func TestAppendsThatNobodyReadAgreeWithEveryOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(18, 6))
	counts := map[verdicts.Answer]int{}
	for range scale.Count(t, 1500) {
		var txns []*txn
		element, position := 0, 0
		for i := range 3 + r.IntN(3) {
			x := &txn{client: i % 3, node: noNode + i%3, outcome: histories.OK, invoked: position, ended: position + 1}
			position += 2
			for range 2 + r.IntN(2) {
				s := step{key: r.IntN(4)}
				if r.IntN(2) == 0 && !slices.ContainsFunc(x.steps, func(o step) bool { return o.key == s.key }) {
					x.reads = true
				} else {
					element++
					s.element, x.writes = element, true
				}
				x.steps = append(x.steps, s)
			}
			txns = append(txns, x)
		}
		got, err := isolation.Check(record(t, txns, value), nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, l := range []verdicts.Level{verdicts.SnapshotIsolation, verdicts.StrongSessionSnapshotIsolation} {
			want := verdicts.Violated
			if possible(txns, oracles[l]) {
				want = verdicts.Holds
			}
			if counts[want]++; got.Levels[l] != want {
				t.Fatalf("%s is %s, but %s by every order\n%s", l, got.Levels[l], want, show(txns))
			}
		}
	}
	t.Log(counts)
}
