package objects_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// sumStore simulates a bank or a counter. Its operations take effect one after the other, and reads go to two replicas.
type sumStore struct {
	// update is "transfer", "add" or "add-and-get". A counter is the first account.
	update              string
	subtracts           bool
	accounts, balance   int
	clients, operations int
	// timeouts is the share of updates of unknown outcome, of which half take effect.
	timeouts float64
	// maxLag is by how many updates a replica may be behind.
	maxLag int
	// defects is the share of reads that return any earlier state, and of updates that are acknowledged and lost.
	defects float64
}

func (s sumStore) start() []int64 { return slices.Repeat([]int64{int64(s.balance)}, s.accounts) }

func (s sumStore) valueOf(state []int64) histories.Value {
	if s.update != "transfer" {
		return histories.Int(state[0])
	}
	var pairs []histories.Pair
	for account, balance := range state {
		pairs = append(pairs, histories.Pair{Key: histories.Int(int64(account)), Value: histories.Int(balance)})
	}
	return histories.Map(pairs...)
}

func (s sumStore) randomRequest(r *rand.Rand) histories.Value {
	amount := 1 + r.Int64N(5)
	if s.subtracts && r.IntN(2) == 0 {
		amount = -amount
	}
	if s.update != "transfer" {
		return histories.Int(amount)
	}
	accounts := r.Perm(s.accounts)
	field := func(name string, n int) histories.Pair {
		return histories.Pair{Key: histories.Keyword(name), Value: histories.Int(int64(n))}
	}
	return histories.Map(field("amount", int(amount)), field("from", accounts[0]), field("to", accounts[1]))
}

// apply returns the state after an update, and whether that is allowed.
func (s sumStore) apply(state []int64, request histories.Value) ([]int64, bool) {
	next := slices.Clone(state)
	if amount, isAddition := request.AsInt(); isAddition {
		next[0] += amount
		return next, true
	}
	fields, _ := request.Pairs()
	amount, _ := fields[0].Value.AsInt()
	from, _ := fields[1].Value.AsInt()
	to, _ := fields[2].Value.AsInt()
	next[from] -= amount
	next[to] += amount
	return next, slices.Min(next) >= 0
}

func (s sumStore) history(t *testing.T, r *rand.Rand) *histories.History {
	states := [][]int64{s.start()}
	var applied [2]int
	var events []histories.Event
	for i := range s.operations {
		request := histories.Event{Type: histories.Invoke, Process: histories.Process{Client: i}, F: "read"}
		response := request
		response.Type = histories.OK
		if i > 0 && r.IntN(2) == 0 {
			replica := r.IntN(len(applied))
			applied[replica] = max(applied[replica], len(states)-1-r.IntN(s.maxLag+1))
			response.Node = fmt.Sprint("n", replica)
			response.Value = s.valueOf(states[applied[replica]])
			if r.Float64() < s.defects {
				response.Value = s.valueOf(states[r.IntN(len(states))])
			}
		} else {
			request.F, response.F = s.update, s.update
			request.Value = s.randomRequest(r)
			response.Value = request.Value
			next, takesEffect := s.apply(states[len(states)-1], request.Value)
			switch {
			case !takesEffect:
				response.Type = histories.Fail
			case r.Float64() < s.timeouts:
				response.Type = histories.Info
				takesEffect = r.IntN(2) == 0
			case s.update == "add-and-get":
				response.Value = s.valueOf(next)
			}
			if takesEffect && r.Float64() >= s.defects {
				states = append(states, next)
			}
		}
		const tick = 1_000_000
		at := int64(i+s.clients) * tick
		request.Time = at - 1 - r.Int64N(int64(s.clients)*tick/2)
		response.Time = at + 1 + r.Int64N(int64(s.clients)*tick/2)
		events = append(events, request, response)
	}
	slices.SortFunc(events, func(a, b histories.Event) int { return cmp.Compare(a.Time, b.Time) })
	h, err := histories.FromEvents(events)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// hasOrder tries every order of the operations that are left, in which a comes before b whenever precedes says so.
func (s sumStore) hasOrder(h *histories.History, state []int64, left []*histories.Operation, precedes func(a, b *histories.Operation) bool) bool {
	for n, op := range left {
		if slices.ContainsFunc(left, func(other *histories.Operation) bool { return precedes(other, op) }) {
			continue
		}
		next, fits := state, true
		if op.F != histories.Read {
			next, fits = s.apply(state, h.Data.Unpack(op.Argument))
		}
		returnsState := op.Outcome == histories.Happened && (op.F == histories.Read || s.update == "add-and-get")
		fits = fits && (!returnsState || h.Data.Unpack(op.Result) == s.valueOf(next))
		if fits && s.hasOrder(h, next, slices.Concat(left[:n], left[n+1:]), precedes) {
			return true
		}
	}
	return !slices.ContainsFunc(left, func(op *histories.Operation) bool { return op.Outcome == histories.Happened })
}

var sumStores = []sumStore{
	{update: "transfer"}, {update: "add"}, {update: "add-and-get"}, {update: "add", subtracts: true}, {update: "add-and-get", subtracts: true},
}

func TestLevelsOfBanksAndCountersAgreeWithEveryOrder(t *testing.T) {
	for _, s := range sumStores {
		classes := map[checker.Class]int{}
		for seed := range uint64(scale.Count(t, 400)) {
			r := rand.New(rand.NewPCG(seed, 166))
			s.accounts, s.balance, s.clients, s.operations = 3, 5, 1+r.IntN(5), 5+r.IntN(5)
			s.timeouts, s.maxLag, s.defects = 0.2, r.IntN(4), 0.15
			h := s.history(t, r)
			v, err := checker.Check(t.Context(), h, checker.Options{Default: s.valueOf(s.start())})
			if err != nil {
				continue // such as a history without reads
			}
			var ops []*histories.Operation
			for i := range h.Operations {
				if h.Operations[i].Outcome != histories.Failed {
					ops = append(ops, &h.Operations[i])
				}
			}
			want := checker.ClassDivergent
			if s.hasOrder(h, s.start(), ops, modeltest.RealTime) {
				want = checker.ClassLinearizable
			} else if s.hasOrder(h, s.start(), ops, modeltest.Lagging) {
				want = checker.ClassOrderedLag
			}
			if v.Class != want {
				t.Fatalf("%+v, seed %d: got %s (%s), want %s:\n%s", s, seed, v.Class, v.Reason, want, modeltest.Show(h))
			}
			classes[want]++
		}
		if min(classes[checker.ClassLinearizable], classes[checker.ClassOrderedLag], classes[checker.ClassDivergent]) < scale.Floor(t, 10) {
			t.Errorf("%+v: too few of one kind: %v", s, classes)
		}
	}
}

func TestLongBanksAndCountersWithTimeoutsAreDecided(t *testing.T) {
	for _, s := range sumStores {
		for _, want := range []checker.Class{checker.ClassLinearizable, checker.ClassOrderedLag} {
			s.accounts, s.balance, s.clients, s.operations, s.timeouts = 8, 50, 8, 2000, 0.05
			if want == checker.ClassOrderedLag {
				s.maxLag = 20
			}
			if s.subtracts && s.maxLag > 0 {
				s.timeouts = 0 // see docs/reference/limits.md
			}
			v, err := checker.Check(t.Context(), s.history(t, rand.New(rand.NewPCG(1, 166))), checker.Options{Default: s.valueOf(s.start())})
			if err != nil {
				t.Fatal(err)
			}
			if v.Class != want {
				t.Errorf("%+v: got %s (%s), want %s", s, v.Class, v.Reason, want)
			}
		}
	}
}

func TestUndecidedLagOfAShortBankDoesNotBlameALimit(t *testing.T) {
	s := sumStore{update: "transfer", accounts: 2, balance: 5}
	var events []histories.Event
	record := func(f string, value histories.Value) {
		for _, eventType := range []histories.Type{histories.Invoke, histories.OK} {
			events = append(events, histories.Event{Type: eventType, F: f, Value: value})
		}
	}
	record("transfer", s.randomRequest(rand.New(rand.NewPCG(1, 166))))
	record("read", histories.Map())
	h, err := histories.FromEvents(events)
	if err != nil {
		t.Fatal(err)
	}
	v, err := checker.Check(t.Context(), h, checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasSuffix(v.Reason, "were only old is not decided") {
		t.Errorf("got the reason %q, want one that names no limit", v.Reason)
	}
}
