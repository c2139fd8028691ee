package checker

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// These tests simulate a store whose nodes apply one log, and compare ordered lag with a search of all orders that shares
// no code with the checks. A state is the text of what a read returns.

// storeOp is an operation of the simulated store. Its times are the positions of its events.
type storeOp struct {
	client, node       int
	key                string
	function           string
	argument, expected string
	result             string
	invoked, completed int
	isUnknown          bool
}

// storeKind is a kind of object, and what clients do to it.
type storeKind struct {
	name      string
	model     Model
	initial   string
	newUpdate func(r *rand.Rand, op *storeOp, serial int)
}

var storeKinds = []storeKind{
	{"deletes", KeyValue, "nil", func(r *rand.Rand, op *storeOp, serial int) {
		op.function, op.argument = "write", fmt.Sprint(serial)
		switch r.IntN(6) {
		case 0, 1:
			op.function, op.argument = "delete", "nil"
		case 2:
			op.function, op.expected = "cas", "nil"
		}
	}},
	{"reused values", Register, "nil", func(r *rand.Rand, op *storeOp, _ int) {
		op.function, op.argument = "write", fmt.Sprint(r.IntN(3))
	}},
	{"appends beside deletes", KeyValue, "nil", func(r *rand.Rand, op *storeOp, serial int) {
		op.function, op.argument = "write", fmt.Sprintf(`"w%d."`, serial)
		if r.IntN(4) == 0 {
			op.function, op.argument = "delete", "nil"
		} else if op.key == "k0" {
			op.function, op.argument = "append", fmt.Sprintf(`"a%d."`, serial-r.IntN(5)/4)
		}
	}},
	{"sets", Set, "[]", func(r *rand.Rand, op *storeOp, serial int) {
		op.function, op.argument = "add", fmt.Sprint(serial-r.IntN(5)/4)
	}},
	{"increments", Counter, "0", func(_ *rand.Rand, op *storeOp, _ int) { op.function, op.argument = "add", "1" }},
	{"additions", Counter, "0", func(r *rand.Rand, op *storeOp, _ int) { op.function, op.argument = "add", fmt.Sprint(1+r.IntN(3)) }},
	{"additions and subtractions", Counter, "0", func(r *rand.Rand, op *storeOp, _ int) {
		op.function, op.argument = "add", fmt.Sprint(r.IntN(4)-1)
	}},
}

// apply returns the state after an operation, and whether the operation fits.
func (k storeKind) apply(state string, op *storeOp) (string, bool) {
	switch {
	case op.function == "read":
		return state, state == op.result
	case op.function == "cas":
		return op.argument, state == op.expected
	case op.function == "append" && state != "nil":
		return state[:len(state)-1] + op.argument[1:], true
	case k.model == Set:
		elements := append(strings.Fields(strings.Trim(state, "[]")), op.argument)
		slices.Sort(elements)
		return fmt.Sprint(slices.Compact(elements)), true
	case k.model == Counter:
		var sum, amount int
		_, _ = fmt.Sscan(state+" "+op.argument, &sum, &amount)
		return fmt.Sprint(sum + amount), true
	}
	return op.argument, true
}

// simulatedStore has a log, and nodes that have each applied a part of it.
type simulatedStore struct {
	storeKind
	r             *rand.Rand
	keys, clients int
	// One in timeoutEvery updates times out. A node leaves out a change if skips returns true for its place in the log.
	timeoutEvery int
	skips        func(node, place int) bool

	log     []*storeOp
	applied [3]int
	states  [4]map[string]string // of the nodes, and last of the whole log
	ops     []*storeOp
	events  []string
	final   int
}

func (s *simulatedStore) stateAt(node int, key string) string {
	if state, exists := s.states[node][key]; exists {
		return state
	}
	return s.initial
}

func (s *simulatedStore) catchUp(node, changes int) {
	for ; changes > 0 && s.applied[node] < len(s.log); changes-- {
		op := s.log[s.applied[node]]
		if !s.skips(node, s.applied[node]) {
			s.states[node][op.key], _ = s.apply(s.stateAt(node, op.key), op)
		}
		s.applied[node]++
	}
}

func (s *simulatedStore) record(op *storeOp, event, value string) (position int) {
	s.events = append(s.events, fmt.Sprintf("%d: n%d %s %s %s %s", op.client, op.node, event, op.function, op.key, value))
	return len(s.events) - 1
}

func (op *storeOp) value() string {
	if op.function == "cas" {
		return "[" + op.expected + " " + op.argument + "]"
	}
	return op.argument
}

// execute lets an operation take effect, and reports whether it succeeded.
func (s *simulatedStore) execute(op *storeOp) bool {
	if op.function == "read" {
		op.result = s.stateAt(op.node, op.key)
		return true
	}
	leader := len(s.applied)
	state, fits := s.apply(s.stateAt(leader, op.key), op)
	if fits {
		s.states[leader][op.key] = state
		s.log = append(s.log, op)
	}
	return fits
}

func (s *simulatedStore) complete(op *storeOp, succeeded bool) {
	switch {
	case op.isUnknown:
		s.record(op, "info", op.value())
		op.completed = math.MaxInt
	case !succeeded:
		s.record(op, "fail", op.value())
		return
	case op.function == "read":
		op.completed = s.record(op, "ok", op.result)
	default:
		op.completed = s.record(op, "ok", op.value())
	}
	s.ops = append(s.ops, op)
}

// run lets the clients make a number of operations.
func (s *simulatedStore) run(operations int) {
	for node := range s.states {
		s.states[node] = map[string]string{}
	}
	s.final = math.MaxInt
	type request struct {
		*storeOp
		isExecuted, succeeded bool
	}
	var pending []request
	for serial := 1; serial <= operations || len(pending) > 0; {
		s.catchUp(s.r.IntN(len(s.applied)), s.r.IntN(4)/3*(1+s.r.IntN(4)))
		switch n := s.r.IntN(s.clients); {
		case n >= len(pending) && serial <= operations:
			op := &storeOp{client: serial, node: s.r.IntN(len(s.applied)), key: fmt.Sprint("k", s.r.IntN(s.keys)), function: "read", argument: "nil"}
			if s.r.IntN(operations) >= serial/4+operations/2 {
				s.newUpdate(s.r, op, serial)
				op.isUnknown = s.r.IntN(s.timeoutEvery) == 0
			}
			op.invoked = s.record(op, "invoke", op.value())
			pending = append(pending, request{storeOp: op})
			serial++
		case n >= len(pending):
		case !pending[n].isExecuted:
			isDropped := pending[n].isUnknown && s.r.IntN(2) == 0
			pending[n].isExecuted = true
			pending[n].succeeded = !isDropped && s.execute(pending[n].storeOp)
		default:
			s.complete(pending[n].storeOp, pending[n].succeeded)
			pending = slices.Delete(pending, n, n+1)
		}
	}
}

// readAtEnd lets some nodes catch up, and reads all their keys.
func (s *simulatedStore) readAtEnd(nodes int) {
	s.final = len(s.events)
	s.events = append(s.events, "final-reads")
	for node := range nodes {
		s.catchUp(node, len(s.log))
		for key := range s.keys {
			op := &storeOp{node: node, key: fmt.Sprint("k", key), function: "read"}
			op.invoked = s.record(op, "invoke", "nil")
			s.complete(op, s.execute(op))
		}
	}
}

// hasOrder tries all orders of some operations.
func (s *simulatedStore) hasOrder(ops []*storeOp) bool {
	mustPrecede := func(a, b *storeOp) bool {
		isBound := b.function != "read" || b.invoked > s.final || (a.function == "read" && a.node == b.node)
		return a.completed < b.invoked && isBound
	}
	visited := map[string]bool{}
	var search func(left []*storeOp, states map[string]string) bool
	search = func(left []*storeOp, states map[string]string) bool {
		if !slices.ContainsFunc(left, func(op *storeOp) bool { return !op.isUnknown }) {
			return true
		}
		position := fmt.Sprint(left, states)
		if visited[position] {
			return false
		}
		visited[position] = true
		for n, op := range left {
			if slices.ContainsFunc(left, func(other *storeOp) bool { return mustPrecede(other, op) }) {
				continue
			}
			before, exists := states[op.key]
			if !exists {
				before = s.initial
			}
			if after, fits := s.apply(before, op); fits {
				next := maps.Clone(states)
				next[op.key] = after
				if search(slices.Delete(slices.Clone(left), n, n+1), next) {
					return true
				}
			}
		}
		return false
	}
	return search(ops, map[string]string{})
}

// onlyWitness returns the operations of a witness, and all other updates with an unknown outcome.
func (s *simulatedStore) onlyWitness(witness []Witness) (ops []*storeOp) {
	for _, op := range s.ops {
		if slices.ContainsFunc(witness, func(w Witness) bool { return w.Index == op.invoked }) {
			ops = append(ops, op)
		} else if op.function != "read" {
			forgotten := *op
			forgotten.isUnknown = true
			forgotten.completed = math.MaxInt
			ops = append(ops, &forgotten)
		}
	}
	return ops
}

func (s *simulatedStore) history(t *testing.T) *histories.History {
	return script.History(t, s.events...)
}

func TestOrderedLagAcrossKeysAgreesWithEveryOrder(t *testing.T) {
	for n, kind := range storeKinds {
		t.Run(kind.name, func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(uint64(n), 125))
			forks := 0
			for range max(150, modeltest.Histories(t)/20) {
				skipped := r.IntN(3)
				s := &simulatedStore{
					storeKind: kind, r: r, keys: 2 + r.IntN(4)/3, clients: 1 + r.IntN(4), timeoutEvery: 6,
					skips: func(node, place int) bool { return node != 2 && place == skipped+node },
				}
				s.run(10 + r.IntN(8))
				if r.IntN(3) == 0 {
					s.readAtEnd(1)
				}
				forks += compareWithEveryOrder(t, s)
			}
			if forks == 0 {
				t.Error("no history had a fork, so the test shows too little")
			}
		})
	}
}

// compareWithEveryOrder checks the answer for a history, and the proofs of its forks. It returns the number of these.
func compareWithEveryOrder(t *testing.T, s *simulatedStore) (forks int) {
	v, err := Check(s.history(t), Options{Model: s.model, Promise: None})
	if errors.Is(err, ErrNothingChecked) {
		return 0
	}
	story := strings.Join(s.events, "\n")
	if err != nil {
		t.Fatalf("%v in\n%s", err, story)
	}
	want := Violated
	if s.hasOrder(s.ops) {
		want = Holds
	}
	// A set is undecided as long as its last read lacks an element, whatever the order.
	mayBeLost := v.Elements != nil && v.Elements.Lost > 0 && v.Levels[OrderedLag] == Undecided && want == Holds
	if (v.Levels[OrderedLag] != want && !mayBeLost) || v.Warns(CodeInternalError) {
		t.Fatalf("ordered lag is %s, want %s: %s %q\n%s", v.Levels[OrderedLag], want, v.Reason, v.Warnings, story)
	}
	for _, a := range v.Anomalies {
		if a.Kind != KindFork {
			continue
		}
		forks++
		if s.hasOrder(s.onlyWitness(a.Witness)) && s.name != "appends beside deletes" { // other reads may show where an append was
			t.Fatalf("the witness of %q has an order:\n%v\n%s", a.Text, a.Witness, story)
		}
	}
	return forks
}

func TestLongHistoriesGetLagOrDivergence(t *testing.T) {
	const operations = 4000
	for n, kind := range storeKinds[:6] {
		for _, want := range []Class{ClassOrderedLag, ClassDivergent} {
			t.Run(kind.name+"/"+string(want), func(t *testing.T) {
				t.Parallel()
				s := &simulatedStore{storeKind: kind, r: rand.New(rand.NewPCG(uint64(n), 7)), keys: 20, clients: 5, timeoutEvery: 50}
				s.skips = func(int, int) bool { return false }
				s.run(operations)
				if want == ClassDivergent {
					s.addSkippedChange()
				} else {
					s.readAtEnd(len(s.applied))
				}
				v, err := Check(s.history(t), Options{Model: s.model, Promise: None})
				if err != nil {
					t.Fatal(err)
				}
				if v.Verdict != want {
					t.Errorf("got %s, want %s: %s %q", v.Verdict, want, v.Reason, v.Warnings)
				}
			})
		}
	}
}

// addSkippedChange changes two keys, and lets a node return only the second change.
func (s *simulatedStore) addSkippedChange() {
	s.catchUp(0, len(s.log))
	before := s.stateAt(0, "k1")
	for _, key := range []string{"k1", "k2"} {
		op := &storeOp{key: key, function: "write", argument: `"large"`}
		if s.model == Set || s.model == Counter {
			op.function, op.argument = "add", "1000000"
		}
		s.record(op, "invoke", op.value())
		s.complete(op, s.execute(op))
	}
	s.catchUp(0, 2)
	s.states[0]["k1"] = before
	for _, key := range []string{"k2", "k1"} {
		op := &storeOp{key: key, function: "read"}
		s.record(op, "invoke", "nil")
		s.complete(op, s.execute(op))
	}
}
