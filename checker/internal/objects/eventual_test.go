package objects_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// The oracle applies every subset of the additions of unknown outcome.
func TestEventualAgainstEverySubset(t *testing.T) {
	seen := map[checker.Answer]int{}
	for seed := range uint64(scale.Count(t, 600)) {
		random := rand.New(rand.NewPCG(seed, 0))
		m, marked := []checker.Model{checker.Counter, checker.Set}[seed%2], seed%3 > 0
		var events []histories.Event
		do := func(client int, f string, outcome histories.Type, asked, told histories.Value) {
			p := histories.Process{Client: client}
			events = append(events, histories.Event{Process: p, Type: histories.Invoke, F: f, Value: asked}, histories.Event{Process: p, Type: outcome, F: f, Value: told})
		}
		var amounts [4]int64
		masks := map[histories.Type]int{}
		for i := range amounts {
			outcome := histories.OK + histories.Type(random.IntN(3))
			amounts[i], masks[outcome] = random.Int64N(9)-4, masks[outcome]|1<<i
			do(2+i, "add", outcome, histories.Int(amounts[i]), histories.Nil)
		}
		state := func(mask int) histories.Value {
			var sum int64
			var all []histories.Value
			for i, n := range amounts {
				if mask>>i&1 == 1 {
					sum, all = sum+n, append(all, histories.Int(n))
				}
			}
			return map[checker.Model]histories.Value{checker.Counter: histories.Int(sum), checker.Set: histories.Set(all...)}[m]
		}
		legal := map[histories.Value]bool{}
		for mask := range 16 {
			legal[state(masks[histories.OK]|mask&masks[histories.Info])] = true
		}
		early := state(random.IntN(16))
		do(0, "read", histories.OK, histories.Nil, early)
		if marked {
			events = append(events, histories.Event{Process: histories.Nemesis, Type: histories.Info, F: "final-reads"})
		}
		var last [2]histories.Value
		for i := range last {
			last[i] = state(masks[histories.OK] ^ 1<<random.IntN(8))
			do(i, "read", histories.OK, histories.Nil, last[i])
		}
		want := checker.Undecided
		arrived := masks[histories.OK] != 0 || early != state(0) || last[0] != state(0)
		if both := legal[last[0]] && legal[last[1]]; both && last[0] == last[1] && arrived {
			want = checker.Holds
		} else if !both && marked {
			want = checker.Violated
		}
		h, err := histories.FromEvents(events)
		if err != nil {
			t.Fatal(err)
		}
		if v, err := checker.Check(t.Context(), h, checker.Options{Model: m, Promise: checker.Eventual}); err != nil || v.Kept != want {
			t.Fatalf("seed %d: want %s, got %+v, %v", seed, want, v, err)
		}
		seen[want]++
	}
	if len(seen) < 3 {
		t.Errorf("only %v", seen)
	}
}

func TestEventualNeedsEveryNodeAndEveryChange(t *testing.T) {
	const final = "{:process :nemesis :type :info :f :final-reads}\n"
	event := func(process int, kind, f, value, node string) string {
		return fmt.Sprintf("{:process %d :type :%s :f :%s :value %s :node %q}\n", process, kind, f, value, node)
	}
	for _, m := range []struct {
		model                checker.Model
		f, none, first, both string
	}{{checker.Set, "add", "[]", "[1]", "[1 2]"}, {checker.Counter, "add", "0", "1", "3"}, {checker.Register, "write", "nil", "1", "2"}} {
		change := func(value, node, outcome string) string {
			return event(0, "invoke", m.f, value, node) + event(0, outcome, m.f, value, node)
		}
		read := func(value, node string) string {
			return event(1, "invoke", "read", "nil", node) + event(1, "ok", "read", value, node)
		}
		late := func(value string) string {
			return event(0, "invoke", m.f, "1", "n1") + final + read(value, "n1") + event(0, "ok", m.f, "1", "n1") + read(value, "n1")
		}
		two := change("1", "n1", "ok") + change("2", "n2", "ok")
		for _, c := range []struct {
			name, history string
			want          checker.Answer
		}{
			{"all are read", two + final + read(m.both, "n1") + read(m.both, "n2"), checker.Holds},
			{"all are read, without the event", two + read(m.both, "n1") + read(m.both, "n2"), checker.Holds},
			{"one is never read", two + final + read(m.both, "n1"), checker.Undecided},
			{"one is never read, without the event", two + read(m.both, "n1"), checker.Undecided},
			{"one may have taken a change", change("1", "n1", "ok") + change("2", "n2", "info") + final + read(m.first, "n1"), checker.Undecided},
			{"a late change is there", late(m.first), checker.Holds},
			{"a late change is missing", late(m.none), checker.Undecided},
		} {
			h, err := histories.ReadHistory(strings.NewReader(c.history), histories.ReadOptions{})
			if err != nil {
				t.Fatal(err)
			}
			if v, err := checker.Check(t.Context(), h, checker.Options{Model: m.model, Promise: checker.Eventual}); err != nil || v.Kept != c.want {
				t.Errorf("%s, %s: want %s, got %+v, %v", m.model, c.name, c.want, v, err)
			}
		}
	}
}
