package objects_test

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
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
	model     checker.Model
	initial   string
	newUpdate func(r *rand.Rand, op *storeOp, serial int)
}

var storeKinds = []storeKind{
	{"deletes", checker.KeyValue, "nil", func(r *rand.Rand, op *storeOp, serial int) {
		op.function, op.argument = "write", fmt.Sprint(serial)
		switch r.IntN(6) {
		case 0, 1:
			op.function, op.argument = "delete", "nil"
		case 2:
			op.function, op.expected = "cas", "nil"
		}
	}},
	{"reused values", checker.Register, "nil", func(r *rand.Rand, op *storeOp, _ int) {
		op.function, op.argument = "write", fmt.Sprint(r.IntN(3))
	}},
	{"appends beside deletes", checker.KeyValue, "nil", func(r *rand.Rand, op *storeOp, serial int) {
		op.function, op.argument = "write", fmt.Sprintf(`"w%d."`, serial)
		if r.IntN(4) == 0 {
			op.function, op.argument = "delete", "nil"
		} else if op.key == "k0" {
			op.function, op.argument = "append", fmt.Sprintf(`"a%d."`, serial-r.IntN(5)/4)
		}
	}},
	{"sets", checker.Set, "[]", func(r *rand.Rand, op *storeOp, serial int) {
		op.function, op.argument = "add", fmt.Sprint(serial-r.IntN(5)/4)
	}},
	{"increments", checker.Counter, "0", func(_ *rand.Rand, op *storeOp, _ int) { op.function, op.argument = "add", "1" }},
	{"additions", checker.Counter, "0", func(r *rand.Rand, op *storeOp, _ int) { op.function, op.argument = "add", fmt.Sprint(1+r.IntN(3)) }},
	{"additions and subtractions", checker.Counter, "0", func(r *rand.Rand, op *storeOp, _ int) {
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
	case k.model == checker.Set:
		elements := append(strings.Fields(strings.Trim(state, "[]")), op.argument)
		slices.Sort(elements)
		return "[" + strings.Join(slices.Compact(elements), " ") + "]", true
	case k.model == checker.Counter:
		sum, _ := strconv.Atoi(state)
		amount, _ := strconv.Atoi(op.argument)
		return strconv.Itoa(sum + amount), true
	}
	return op.argument, true
}

// simulatedStore has a log, and nodes that have each applied a part of it.
type simulatedStore struct {
	storeKind
	r                    *rand.Rand
	keys, clients, nodes int
	// One in timeoutEvery updates times out. A node leaves out a change if skips returns true for its place in the log.
	timeoutEvery int
	skips        func(node, place int) bool

	log     []*storeOp
	applied [3]int
	states  [4]map[string]string // of the nodes, and last of the whole log
	ops     []*storeOp
	events  []string
	final   int
	// clockError is by how many events blur has delayed each completion.
	clockError int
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
		s.catchUp(s.r.IntN(len(s.applied)), s.r.IntN(2)*(1+s.r.IntN(4)))
		switch n := s.r.IntN(s.clients); {
		case n >= len(pending) && serial <= operations:
			op := &storeOp{client: serial, node: s.r.IntN(s.nodes), key: fmt.Sprint("k", s.r.IntN(s.keys)), function: "read", argument: "nil"}
			if s.r.IntN(operations) >= operations/4+serial/2 { // updates become rarer, so that reads have more to tell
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
		isEarlierOfClient := s.clockError > 0 && a.client == b.client && !a.isUnknown && a.invoked < b.invoked
		return (a.completed < b.invoked || isEarlierOfClient) && isBound
	}
	var required uint64
	earlier := make([]uint64, len(ops))
	for n, op := range ops {
		if !op.isUnknown {
			required |= 1 << n
		}
		for later := range ops {
			if mustPrecede(op, ops[later]) {
				earlier[later] |= 1 << n
			}
		}
	}
	type position struct {
		placed uint64
		states [3]string // of the keys k0 to k2
	}
	visited := map[position]bool{}
	var search func(at position) bool
	search = func(at position) bool {
		if required&^at.placed == 0 {
			return true
		}
		if visited[at] {
			return false
		}
		visited[at] = true
		for n, op := range ops {
			if at.placed>>n&1 == 1 || earlier[n]&^at.placed != 0 {
				continue
			}
			key := op.key[1] - '0'
			state, fits := s.apply(at.states[key], op)
			next := position{at.placed | 1<<n, at.states}
			next.states[key] = state
			if fits && search(next) {
				return true
			}
		}
		return false
	}
	return search(position{states: [3]string{s.initial, s.initial, s.initial}})
}

// onlyWitness returns the operations of a witness, and all other updates with an unknown outcome.
func (s *simulatedStore) onlyWitness(witness []checker.Witness) (ops []*storeOp) {
	for _, op := range s.ops {
		if slices.ContainsFunc(witness, func(w checker.Witness) bool { return w.Index == op.invoked }) {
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
	h := script.History(t, s.events...)
	if s.clockError == 0 {
		return h
	}
	h.ClientsOverlap = true
	h.Events = 2 * (h.Events + s.clockError)
	for i := range h.Operations {
		op := &h.Operations[i]
		op.Invoked *= 2
		if op.Completed != histories.Open {
			op.Completed = 2*(op.Completed+int32(s.clockError)) + 1
		}
		if n := slices.IndexFunc(s.ops, func(o *storeOp) bool { return o.invoked == int(op.Invoked) }); n >= 0 {
			op.Process = int32(s.ops[n].client)
		}
	}
	return h
}

// blur gives the operations to as few clients as possible, and then delays each completion, as an error of the clocks does.
func (s *simulatedStore) blur(clockError int) {
	s.clockError = clockError
	var busyUntil []int // by client
	for _, op := range slices.SortedFunc(slices.Values(s.ops), func(a, b *storeOp) int { return a.invoked - b.invoked }) {
		op.client = slices.IndexFunc(busyUntil, func(completed int) bool { return completed < op.invoked })
		if op.client < 0 {
			op.client = len(busyUntil)
			busyUntil = append(busyUntil, 0)
		}
		busyUntil[op.client] = op.completed
		op.invoked *= 2
		if !op.isUnknown {
			op.completed = 2*(op.completed+clockError) + 1
		}
	}
}

func TestOrderedLagKeepsTheOrderOfEachClientWithAnyClock(t *testing.T) {
	for n, kind := range storeKinds {
		t.Run(kind.name, func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(uint64(n), 126))
			for range max(150, modeltest.Histories(t)) {
				skipped := r.IntN(6)
				s := &simulatedStore{
					storeKind: kind, r: r, keys: 1 + r.IntN(2), clients: 1 + r.IntN(3), nodes: 1 + r.IntN(2), timeoutEvery: 8,
					skips: func(node, place int) bool { return place == skipped+node },
				}
				s.run(8 + r.IntN(6))
				s.blur(1 + r.IntN(20))
				compareWithEveryOrder(t, s)
			}
		})
	}
}

func TestOrderedLagAcrossKeysAgreesWithEveryOrder(t *testing.T) {
	for n, kind := range storeKinds {
		t.Run(kind.name, func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(uint64(n), 125))
			forks := 0
			for range max(150, modeltest.Histories(t)) {
				skipped := r.IntN(6)
				s := &simulatedStore{
					storeKind: kind, r: r, keys: 2 + r.IntN(4)/3, clients: 1 + r.IntN(4), nodes: 1 + r.IntN(2), timeoutEvery: 6,
					skips: func(node, place int) bool { return place == skipped+node },
				}
				s.run(10 + r.IntN(6))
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
	v, err := checker.Check(t.Context(), s.history(t), checker.Options{Model: s.model, Promise: checker.None})
	if errors.Is(err, checker.ErrNothingChecked) {
		return 0
	}
	story := strings.Join(s.events, "\n")
	if err != nil {
		t.Fatalf("%v in\n%s", err, story)
	}
	want := checker.Violated
	if s.hasOrder(s.ops) {
		want = checker.Holds
	}
	// A set is undecided as long as its last read lacks an element, whatever the order.
	mayBeLost := v.Elements != nil && v.Elements.Lost > 0 && v.Levels[checker.OrderedLag] == checker.Undecided && want == checker.Holds
	if (v.Levels[checker.OrderedLag] != want && !mayBeLost) || v.Warns(verdicts.CodeInternalError) {
		t.Fatalf("ordered lag is %s, want %s: %s %q\n%s", v.Levels[checker.OrderedLag], want, v.Reason, v.Warnings(), story)
	}
	for _, a := range v.Anomalies {
		if a.Kind != verdicts.KindFork {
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
	needs.Declare(t, needs.Slow)
	const operations = 2000
	for n, kind := range storeKinds[:6] {
		for _, want := range []checker.Class{checker.ClassOrderedLag, checker.ClassDivergent} {
			t.Run(kind.name+"/"+string(want), func(t *testing.T) {
				t.Parallel()
				s := &simulatedStore{storeKind: kind, r: rand.New(rand.NewPCG(uint64(n), 7)), keys: 20, clients: 5, nodes: 3, timeoutEvery: 50}
				s.skips = func(int, int) bool { return false }
				s.run(operations)
				if want == checker.ClassDivergent {
					s.addSkippedChange()
				}
				s.readAtEnd(len(s.applied))
				v, err := checker.Check(t.Context(), s.history(t), checker.Options{Model: s.model, Promise: checker.None})
				if err != nil {
					t.Fatal(err)
				}
				if v.Class != want {
					t.Errorf("got %s, want %s: %s %q", v.Class, want, v.Reason, v.Warnings())
				}
			})
		}
	}
}

// addSkippedChange lets a node return a change of k2, and then k1 without the change before it. No timed-out update can
// explain that, since the values are new.
func (s *simulatedStore) addSkippedChange() {
	var before string
	for n, key := range []string{"k1", "k1", "k2"} {
		if n == 1 {
			s.catchUp(0, len(s.log))
			before = s.stateAt(0, key)
		}
		op := &storeOp{key: key, function: "write", argument: fmt.Sprintf(`"new%d"`, n)}
		if s.model == checker.Set || s.model == checker.Counter {
			op.function, op.argument = "add", fmt.Sprint(1_000_000+n)
		}
		s.record(op, "invoke", op.value())
		s.complete(op, s.execute(op))
	}
	s.catchUp(0, 2)
	after := s.states[0]["k1"]
	s.states[0]["k1"] = before
	defer func() { s.states[0]["k1"] = after }()
	for _, key := range []string{"k2", "k1"} {
		op := &storeOp{key: key, function: "read"}
		s.record(op, "invoke", "nil")
		s.complete(op, s.execute(op))
	}
}
