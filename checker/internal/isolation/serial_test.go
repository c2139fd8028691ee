package isolation_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/isolation"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// registerStore executes each transaction at some moment while it is open. Outcomes are
// unknown and reads are old with these probabilities.
type registerStore struct {
	clients, keys int
	unknown, old  float64
}

func (s registerStore) run(r *rand.Rand, count int) (txns []*txn) {
	values := make([][]int, s.keys)
	busy, lives := make([]*txn, s.clients), make([]int, s.clients)
	for position, element, open := 0, 0, 0; len(txns) < count || open > 0; position++ {
		c := r.IntN(s.clients)
		switch t := busy[c]; {
		case t == nil && len(txns) < count:
			t = &txn{client: c + s.clients*lives[c], node: noNode, invoked: position, outcome: histories.Invoke}
			for range 1 + r.IntN(4) {
				element++
				t.steps = append(t.steps, step{key: r.IntN(s.keys), element: element * r.IntN(2)})
			}
			txns, busy[c] = append(txns, t), t
			open++
		case t == nil:
		case t.outcome == histories.Invoke:
			t.outcome = histories.OK
			if r.Float64() < s.unknown {
				t.outcome = histories.Info
			}
			if t.outcome == histories.OK || r.IntN(2) == 0 {
				s.execute(r, t, values)
			}
		default:
			t.ended, busy[c] = position, nil
			if t.outcome == histories.Info {
				t.ended = never
				lives[c]++
			}
			open--
		}
	}
	return txns
}

func (s registerStore) execute(r *rand.Rand, t *txn, values [][]int) {
	own := map[int][]int{}
	for n := range t.steps {
		x := &t.steps[n]
		if x.element != 0 {
			own[x.key] = []int{x.element}
		} else if own[x.key] == nil {
			all := values[x.key]
			if r.Float64() < s.old {
				all = all[:max(0, len(all)-1-r.IntN(2))]
			}
			own[x.key] = []int{last(all)}
		}
		x.list = own[x.key]
	}
	for key := range values {
		if e := last(written([]*txn{t}, key)); e != 0 {
			values[key] = append(values[key], e)
		}
	}
}

// registerState has the value of each key.
type registerState [3]int

// apply executes a transaction, and reports whether it reads what it did. Values that are
// ignored may be read at any time.
func (s *registerState) apply(t *txn, ignored map[int]bool) bool {
	for _, x := range t.steps {
		if x.element != 0 {
			s[x.key] = x.element
		} else if t.outcome == histories.OK && s[x.key] != last(x.list) && !ignored[last(x.list)] {
			return false
		}
	}
	return true
}

// hasOrder tries every order that real time allows.
func hasOrder(txns []*txn, ignored map[int]bool) bool {
	type point struct {
		done  uint32
		state registerState
	}
	seen := map[point]bool{}
	var from func(point) bool
	from = func(p point) bool {
		if seen[p] {
			return false
		}
		seen[p] = true
		due := never
		for n, t := range txns {
			if p.done>>n&1 == 0 {
				due = min(due, t.ended)
			}
		}
		for n, t := range txns {
			if next := (point{p.done | 1<<n, p.state}); next.done != p.done && t.invoked < due && next.state.apply(t, ignored) && from(next) {
				return true
			}
		}
		return due == never
	}
	return from(point{})
}

// part returns some transactions, and the values that the others wrote.
func part(txns []*txn, ops []int32) (some []*txn, ignored map[int]bool) {
	ignored = map[int]bool{}
	for n, t := range txns {
		if slices.Contains(ops, int32(n)) {
			some = append(some, t)
			continue
		}
		for _, x := range t.steps {
			ignored[x.element] = x.element != 0
		}
	}
	return some, ignored
}

// checkWitness sees that a witness has no order, and that each of its transactions is needed.
func checkWitness(t *testing.T, txns []*txn, witness []int32) {
	t.Helper()
	if len(witness) > 20 || hasOrder(part(txns, witness)) {
		t.Fatalf("%v is no short witness of\n%.5000s", witness, show(txns))
	}
	for n := range witness {
		if !hasOrder(part(txns, slices.Delete(slices.Clone(witness), n, n+1))) {
			t.Fatalf("%v does not need %d\n%.5000s", witness, witness[n], show(txns))
		}
	}
}

func TestTheSearchAgreesWithEveryOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(18, 10))
	counts := map[verdicts.Answer]int{}
	for range max(300, tries(t)/3) {
		store := registerStore{clients: 2 + r.IntN(7), keys: 1 + r.IntN(3), unknown: 0.15 * float64(r.IntN(2)), old: 0.15 * float64(r.IntN(3))}
		txns := store.run(r, 4+r.IntN(22))
		h, want := record(t, txns, registerValue), verdicts.Violated
		if hasOrder(txns, nil) {
			want = verdicts.Holds
		}
		if got, err := isolation.CheckRegisters(h, nil); err != nil || got.Levels[verdicts.StrictSerializable] != want {
			t.Fatalf("%v, %v; but %s by every order\n%s", got, err, want, show(txns))
		}
		positions, witness, ok := isolation.Serialize(h)
		if !ok {
			continue
		}
		counts[want]++
		if (positions != nil) != (want == verdicts.Holds) || (witness != nil) != (want == verdicts.Violated) {
			t.Fatalf("the order %v and the witness %v, but %s by every order\n%s", positions, witness, want, show(txns))
		}
		if witness != nil {
			checkWitness(t, txns, witness)
		}
	}
	if counts[verdicts.Holds] < 100 || counts[verdicts.Violated] < 15 {
		t.Errorf("the search saw only %v", counts)
	}
}

func TestLongHistoriesOfRegistersAreDecided(t *testing.T) {
	r := rand.New(rand.NewPCG(18, 11))
	for _, store := range []registerStore{{clients: 2, keys: 1}, {clients: 3, keys: 3}, {clients: 30, keys: 3, unknown: 0.02}} {
		txns := store.run(r, 3000)
		got, err := isolation.CheckRegisters(record(t, txns, registerValue), nil)
		if err != nil || got.Levels[verdicts.StrictSerializable] != verdicts.Holds || !got.Measured {
			t.Errorf("%+v: %v, %v", store, got, err)
		}
	}
}

// Two transactions write two keys, and are over before two others each read one of the keys.
// Whichever came last wrote both values, but nothing shows which that is.
func TestAViolationLateInALongHistoryHasAShortWitness(t *testing.T) {
	txns := registerStore{clients: 10, keys: 3}.run(rand.New(rand.NewPCG(18, 12)), 1000)
	end, want := 0, []int32{1000, 1001, 1002, 1003}
	for _, x := range txns {
		end = max(end, x.ended)
	}
	const a, b = 100_000, 200_000
	for n, steps := range [][]step{
		{{key: 0, element: a}, {key: 1, element: a + 1}}, {{key: 0, element: b}, {key: 1, element: b + 1}},
		{{key: 0, list: []int{a}}}, {{key: 1, list: []int{b + 1}}},
	} {
		at := end + 1 + n%2 + n/2*4
		txns = append(txns, &txn{client: n, node: noNode, invoked: at, ended: at + 2, outcome: histories.OK, steps: steps})
	}
	h := record(t, txns, registerValue)
	got, err := isolation.CheckRegisters(h, nil)
	if err != nil || got.Levels[verdicts.StrictSerializable] != verdicts.Violated || len(got.Anomalies) != 1 || !slices.Equal(got.Anomalies[0].Ops, want) {
		t.Fatalf("%v, %v; want the witness %v", got, err, want)
	}
	checkWitness(t, txns, want)
	// The search does not say which kind of anomaly it found, so it may be an allowed one.
	got, err = isolation.Apart{Level: verdicts.StrictSerializable, Allowed: []verdicts.Kind{verdicts.KindWriteSkew}}.CheckRegisters(h, nil)
	if err != nil || got.Levels[verdicts.StrictSerializable] != verdicts.Undecided {
		t.Errorf("apart from write skew: %v, %v", got, err)
	}
}

// crowd is transactions that overlap, and each write a key of their own.
func crowd(size int) string {
	var all []string
	for key := range size {
		all = append(all, fmt.Sprintf("txn [[:w %d 1]]", key))
	}
	return strings.Join(all, "; ")
}

func TestASearchThatPausesProvesNothing(t *testing.T) {
	for steps, want := range map[int]verdicts.Answer{10: verdicts.Undecided, 1000: verdicts.Holds} {
		if got, err := isolation.Search(atOnce(t, crowd(10)), steps); err != nil || got != want {
			t.Errorf("with %d steps: %s, %v; want %s", steps, got, err, want)
		}
	}
	// So many take more steps than the search first has patience for.
	if positions, witness, _ := isolation.Serialize(atOnce(t, crowd(500))); positions == nil || witness != nil {
		t.Errorf("found the witness %v in a history that has an order", witness)
	}
}

func TestOnlyAnOrderThatCanBeReplayedHolds(t *testing.T) {
	h := atOnce(t, "txn [[:w x 1] [:w y 1]]; txn [[:w x 2]]; txn [[:r x 2] [:r y 1]]")
	if r, err := isolation.Verify(h, 0, 1, 2); err != nil || r.Levels[verdicts.StrictSerializable] != verdicts.Holds {
		t.Errorf("the right order: %+v, %v", r, err)
	}
	if r, err := isolation.Verify(h, 1, 0, 2); err == nil || r.Levels[verdicts.StrictSerializable] == verdicts.Holds {
		t.Errorf("a wrong order: %+v, %v", r, err)
	}
}

func TestAWitnessSaysWhetherItTrustsVersions(t *testing.T) {
	const torn = "1s 0: txn [[:w x 1] [:w y 1]]; 1: txn [[:w x 2] [:w y 2]]; 2s 0: txn [[:r x 1]]; 1: txn [[:r y 2]]"
	for history, want := range map[string]bool{torn: false, "0: txn [[:w z 1 1]]; 1: txn [[:w z 2 2]]; " + torn: true} {
		r, err := isolation.CheckRegisters(atOnce(t, history), nil)
		if err != nil || len(r.Anomalies) != 1 || strings.Contains(r.Anomalies[0].Text, "if versions give the order") != want {
			t.Errorf("%s: %+v, %v", history, r, err)
		}
	}
}
