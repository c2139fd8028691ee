package linear

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// written returns the history of a story, and the specification to check it against.
func written(t *testing.T, m *model.Model, initial, operations string) (*histories.History, model.Spec) {
	t.Helper()
	h := script.History(t, script.Untimed, operations)
	v, err := histories.ParseEDN(initial)
	if err != nil {
		t.Fatal(err)
	}
	return h, model.Spec{Model: m, Fallback: h.Data.Pack(v), NilReads: model.NilAbsent}
}

// Each answer follows from the description of the model. Every engine must give it, and some order
// must be a certificate iff the history is linearizable.
func TestCornersOfTheModels(t *testing.T) {
	const (
		ruled    = "holds, by the rule"
		holds    = "holds"
		violated = "violated" // anything else is the beginning of the kind of violation that the rule finds
	)
	pay := func(from, to, amount int) string {
		return fmt.Sprintf("transfer {:from %d :to %d :amount %d}", from, to, amount)
	}
	type corner struct {
		initial, history, want string
		witness                []int32
	}
	for m, corners := range map[*model.Model][]corner{
		model.UniqueIDs: {
			{"nil", "generate 1; generate 2", ruled, nil},
			{"nil", "generate nil pending; generate nil pending; generate 1", ruled, nil},
			{"nil", "generate 1; generate 2; generate 1", violated, []int32{0, 2}},
			{"nil", `generate 7; generate "7"`, violated, []int32{0, 1}},
			{"[1]", "generate 2; generate 1", violated, []int32{1}},
		},
		model.VersionedRegister: {
			{"0", "write 1 version=1; write 1 version=1", holds, nil},
			{"0", "write 1 version=1; write 2 version=1", violated, nil},
			{"0", "write 1 version=1; cas [1 1] version=1", holds, nil},
			{"0", "write 1 version=1; cas [1 2] version=1", violated, nil},
		},
		model.Set: {
			{"nil", "add 1; add 2; add 3; read [1 2 3]", ruled, nil},
			{"nil", "add 1; add 2; read [1]", "element missing", []int32{1, 2}},
		},
		model.AckQueue: {
			{"nil", "dequeue 1", "message that had not been enqueued", []int32{0}},
			{"nil", "dequeue nil pending; ack 1", "message that had not been enqueued", []int32{1}},
			{"nil", "enqueue 1; ack 1", "ack of a message", []int32{0, 1}},
			{"nil", "enqueue 1; ack 1; dequeue nil pending", "ack of a message", []int32{0, 1}},
			{"nil", "enqueue 1; dequeue nil pending; ack 1; dequeue nil", ruled, nil},
			{"nil", "enqueue 1; dequeue 1; dequeue nil; dequeue 1", ruled, nil},
			{"nil", "enqueue 1; ack 1 pending; dequeue 1; ack 1", ruled, nil},
			{"[1,2]", "dequeue nil pending; ack 1; ack 2", "ack of a message", []int32{0, 1, 2}},
			{"[1,2]", "dequeue nil pending; dequeue nil", "dequeue found nothing", []int32{0, 1}},
			{"[1]", "dequeue nil pending; dequeue 1; ack 1; ack 1", "message acknowledged more often", nil},
			{"[1]", "dequeue 1; ack 1; dequeue 1", "message delivered after its ack", nil},
			{"[1,1]", "dequeue 1; ack 1; dequeue 1; ack 1; dequeue nil", holds, nil},
			{"[1,1]", "dequeue 1; ack 1; ack 1", violated, nil},
			// One message waits until after the next has come.
			{"[1]", "0s..5s dequeue nil; 1s..2s enqueue 2; 3s..4s dequeue 1; 6s..7s dequeue 2", "dequeue found nothing", []int32{0, 1, 2, 3}},
			{"[1]", "0s..5s dequeue nil; 1s..2s enqueue 2; 3s..4s dequeue 1; 6s..7s dequeue 2; 8s dequeue nil pending", "dequeue found nothing", []int32{0, 1, 2, 3}},
			{"[1]", "0s..6s dequeue nil; 1s..2s enqueue 2; 3s..4s dequeue 1; 5s dequeue nil pending; 7s..8s dequeue 2", ruled, nil},
			// The same, but an ack needs the dequeue of unknown outcome.
			{"[1,3]", "0s dequeue nil pending; 1s..2s ack 3; 3s..8s dequeue nil; 4s..5s enqueue 2; 6s..7s dequeue 1; 9s..10s dequeue 2", violated, nil},
		},
		model.FencedLock: {
			{"5", "release 5; acquire 6", ruled, nil},
			{"5", "acquire nil pending; release 9", ruled, nil},
			{"5", "acquire 5", "a token was used after a higher one", []int32{0}},
			{"5", "acquire 6; release 5", "a token was used after a higher one", []int32{0, 1}},
			{"nil", "acquire 1; acquire 2; release 1", "a token was used after a higher one", []int32{0, 1, 2}},
			{"nil", "release 1; acquire 1", "release of a token", []int32{0, 1}},
			{"nil", "acquire 1; release 1; acquire 1", "a token was handed out twice", []int32{0, 2}},
		},
		model.KeyValue: {
			{"nil", `write 1; write "a"; read "a"`, ruled, nil},
			{"nil", `write 1; read 2`, "value that was never written", []int32{1}},
			{"nil", `append "a"; append "b"; read "ab"`, ruled, nil},
			{"nil", `append "a"; append "b"; read ["a" "b"]`, ruled, nil},
			{"nil", "append 1; append 2; read [1 2]", ruled, nil},
			{"nil", "append 1; append 2; read [2 1]", violated, []int32{0, 1, 2}},
			{"nil", `append "a"; append "b"; read "ab"; read "ba"`, "one append was seen in two places", []int32{1, 2, 3}},
			{"nil", `append "a"; read "a"; read ["a"]`, holds, nil},
			{"nil", `write "x"; append "a"; read ["a"]`, violated, nil},
			{`"z"`, `write 1; append "a"; read "a"`, violated, nil},
			{"nil", `append ""; read ""`, holds, nil},
			{"nil", `write "a"; append ""; read "a"`, holds, nil},
		},
		model.Registers: {
			{"nil", "txn [[:r 1 3]]", "value that had not been written", []int32{0}},
			{"nil", "txn [[:w 1 1]]; txn [[:w 1 2]]; txn [[:r 1 1]]", "stale read", []int32{0, 1, 2}},
			{"{1,5}", "txn [[:w 1 1]]; txn [[:r 1 5]]", "stale read", []int32{0, 1}},
			{"{1,5}", "txn [[:w 1 1]]; txn [[:w 1 5]]; txn [[:r 1 5]]", holds, nil},
			{"nil", "txn [[:w 1 1]]; txn [[:w 1 2]]; txn [[:w 1 1]]; txn [[:r 1 1]]", holds, nil},
			{"nil", "0s..5s txn [[:w 1 1]]; 1s..2s txn [[:w 1 2]]; 3s..4s txn [[:w 1 3]]; 6s..7s txn [[:r 1 2]]", "stale read", []int32{1, 2, 3}},
			{"nil", "0s..5s txn [[:w 1 1]]; 1s..2s txn [[:w 1 1]]; 3s..4s txn [[:w 1 3]]; 6s..7s txn [[:r 1 1]]", holds, nil},
			{"nil", "txn [[:w 1 1] [:r 1 1] [:w 1 2]]; txn [[:r 1 2]]", holds, nil},
			{"nil", "0s..3s txn [[:w 1 1] [:w 2 1]]; 1s..2s txn [[:r 1 1] [:r 2 nil]]", violated, nil},
		},
		model.Bank: {
			{"{0,3,1,0}", pay(0, 1, 3) + "; " + pay(1, 0, 3) + "; read {0 3 1 0}", ruled, nil},
			{"{0,3,1,0}", pay(0, 1, 5) + " pending; read {0 3 1 0}", ruled, nil},
			{"{0,3,1,0}", pay(1, 0, 1) + "; " + pay(0, 1, 1) + "; read {0 3 1 0}", violated, nil},
			{"{0,3,1,0}", pay(0, 1, 1) + "; read {0 3 1 0}", "update missing", []int32{0, 1}},
			{"{0,3,1,0}", "read {0 2 1 1}", "read outside the range", []int32{0}},
			{"{0,3,1,0}", "read {0 3}", violated, nil},
			{"{0,3,1,0}", "read {0 3 1 1}", "the total", []int32{0}},
			{"{0,3,1,0}", "transfer {:from 0 :to 1 :amount 9223372036854775807}; read {0 3 1 0}", violated, nil},
			{"nil", pay(0, 0, 5) + "; read {0 1}", holds, nil},
			{"nil", "read {0 -1 1 2}", "negative balance", []int32{0}},
			{"nil", pay(0, 1, 2) + "; read {0 0 1 2}", ruled, nil},
			{"nil", pay(0, 1, 2) + "; read {0 1 1 1}", violated, nil},
			{"nil", "read {0 1 1 1}; read {0 0 1 2}", "read outside the range", []int32{0, 1}},
		},
		model.Counter: {
			{"nil", "add 2; add 3; read 6", "read of more than had been added", []int32{2}},
			{"nil", "add 1; read 9223372036854775807", "read of more than had been added", []int32{1}},
			{"nil", "add 2; add 4; read 3", "value that no set", []int32{2}},
			{"nil", "add 2; add 3; read 2", "update missing", []int32{1, 2}},
			{"nil", "add 2; add -3; read 2", "update missing", nil},
			{"nil", "add 2; add -3; read -1; read 0", "read outside the range", []int32{2, 3}},
			{"nil", "add 2 pending; add 3 pending; read 5; read 2", "counter went back", []int32{2, 3}},
			{"nil", "add 2 pending; add 5 pending; read 3", "no set of the updates", []int32{0, 1, 2}},
			{"nil", "add 2 pending; add 5 pending; add 2 pending; read 4; read 9", ruled, nil},
			{"nil", "add 2; read 2; add 3 pending; add 5 pending; read 6", "no set of the updates", []int32{1, 2, 3, 4}},
			{"nil", "0s..4s add 2; 1s..5s add 5; 2s..3s read 3", "no set of the updates", []int32{0, 1, 2}},
		},
	} {
		for _, c := range corners {
			h, s := written(t, m, c.initial, c.history)
			name, want := fmt.Sprintf("%s from %s: %s", m, c.initial, c.history), Violated
			if c.want == holds || c.want == ruled {
				want = Holds
			}
			if got := byDefinition(t, h, s); got != want {
				t.Errorf("%s: %s by the definition, want %s", name, got, want)
			}
			if got := certifiable(h, oneKey(h)[0], &s); got != (want == Holds) {
				t.Errorf("%s: has a certificate: %v, want %s", name, got, want)
			}
			for _, engine := range []verdicts.Engine{verdicts.EngineWindowed, verdicts.EnginePorcupine} {
				if got := Check(context.Background(), h, oneKey(h), s, Options{Engine: engine}); got.Answer != want {
					t.Errorf("%s: %s by %s (%s), want %s", name, got.Answer, engine, got.Reason, want)
				}
			}
			got := Check(context.Background(), h, oneKey(h), s, Options{})
			if got.Answer != want || (c.want != holds && c.want != violated && got.Engine != verdicts.EngineFast) {
				t.Errorf("%s: %s by %s (%s), want %s", name, got.Answer, got.Engine, got.Reason, c.want)
				continue
			}
			for _, f := range got.Failures {
				if (c.want != violated && !strings.HasPrefix(f.Kind, c.want)) || (c.witness != nil && !slices.Equal(f.Witness, c.witness)) {
					t.Errorf("%s: %q with the witness %v, want %q with %v", name, f.Kind, f.Witness, c.want, c.witness)
				}
			}
		}
	}
}

// No search passes a history whose initial value or operations the model cannot have.
func TestWhatAModelCannotHaveIsUndecided(t *testing.T) {
	for _, c := range []struct {
		model            *model.Model
		initial, history string
	}{
		{model.AckQueue, "1", "dequeue nil"},
		{model.UniqueIDs, "1", "generate 2"},
		{model.FencedLock, "[1]", "acquire 2"},
		{model.Registers, "1", "txn [[:r 1 nil]]"},
		{model.Bank, "1", "read {0 1}"},
		{model.Counter, "[1]", "read 0"},
		{model.Counter, "nil", `add "1"; read 0`},
		{model.Set, "nil", "read 1"},
		{model.Set, "1", "read []"},
		{model.Queue, "1", "dequeue nil"},
		{model.Counter, "nil", "write 0; read 0"},
		{model.KeyValue, "nil", "add 0; read nil"},
	} {
		h, s := written(t, c.model, c.initial, c.history)
		for _, engine := range []verdicts.Engine{verdicts.EngineAuto, verdicts.EngineWindowed, verdicts.EnginePorcupine} {
			if engine == verdicts.EngineAuto && slices.Contains([]*model.Model{model.UniqueIDs, model.AckQueue, model.Bank}, c.model) {
				continue // their rules rely on package checker to refuse the initial value
			}
			if got := Check(context.Background(), h, oneKey(h), s, Options{Engine: engine}); got.Answer != Undecided || got.Reason == "" {
				t.Errorf("%s from %s: %s: %s by %s, want undecided with a reason", c.model, c.initial, c.history, got.Answer, engine)
			}
		}
	}
}

func TestModelsRefuseValuesOfTheWrongType(t *testing.T) {
	for _, c := range []struct {
		model   *model.Model
		history string
		refused bool
	}{
		{model.UniqueIDs, "generate nil pending", false},
		{model.Bank, "transfer {:from 0 :to 1}", true},
		{model.Bank, "read nil pending", false},
		{model.FencedLock, "release :a", true},
		{model.FencedLock, "release nil", false},
		{model.Registers, "txn [[:w 1 1 7]]", true},
		{model.Registers, "txn [[:w 1]]", true},
		{model.Registers, "txn [[:w 1 1]]", false},
		{model.Set, "read #{1}", false},
		{model.PriorityQueue, "enqueue nil", true},
		{model.PriorityQueue, "dequeue nil", false},
	} {
		h, s := written(t, c.model, "nil", c.history)
		if err := s.Refuse(h, 0, s.Actions(h)[h.Operations[0].F]); (err != nil) != c.refused {
			t.Errorf("%s: %s: got the error %v, want one: %v", c.model, c.history, err, c.refused)
		}
	}
}

// An order counts only if it can be replayed on the history as it was recorded.
func TestAnOrderThatCannotBeReplayedIsNoPass(t *testing.T) {
	steps := 0
	fickle := &model.Model{Name: "fickle", Own: &model.Definition[int]{
		Name: "fickle", Reads: []string{"read"},
		Step: func(int, model.Op) (int, bool) { steps++; return 0, steps == 1 },
	}}
	h, s := written(t, fickle, "nil", "read 1")
	if got := Check(context.Background(), h, oneKey(h), s, Options{Engine: verdicts.EngineWindowed}); got.Answer != Undecided {
		t.Errorf("a model that changes its mind: %s, want undecided", got.Answer)
	}

	legal, _ := written(t, model.KeyValue, "nil", "write 1; read 1")
	mistaken := *model.KeyValue
	mistaken.Rewrite = func(_ *histories.History, calls []model.Call, s *model.Spec, key int32) (*model.Rewritten, model.Ruling, error) {
		return model.AsRegister(legal, calls, s, key)
	}
	h, s = written(t, &mistaken, "nil", "write 1; read 2")
	if got := Check(context.Background(), h, oneKey(h), s, Options{}); got.Answer != Undecided {
		t.Errorf("a key that is rewritten wrongly: %s, want undecided", got.Answer)
	}
}

func TestOnlyKeysWithOperationsAreAnswered(t *testing.T) {
	h, s := written(t, model.Counter, "nil", "add 1; read 1")
	got := Check(context.Background(), h, [][]int32{nil, {0, 1}}, s, Options{})
	if got.Answer != Holds || got.Keys != 1 || got.Outcomes[0].Answer() != "" {
		t.Errorf("%s for %d keys, and %q for the empty one", got.Answer, got.Keys, got.Outcomes[0].Answer())
	}
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	if got := Check(ended, h, oneKey(h), s, Options{}); got.Answer != Undecided {
		t.Errorf("after the end of the context: %s, want undecided", got.Answer)
	}
}

// Without its result, the acquire could have returned the token that is released.
func TestAWitnessKeepsTheResultsThatItNeeds(t *testing.T) {
	h, s := written(t, model.FencedLock, "nil", "acquire 5; release 6")
	got := Check(context.Background(), h, oneKey(h), s, Options{Engine: verdicts.EngineWindowed})
	if len(got.Failures) != 1 || !slices.Equal(got.Failures[0].Witness, []int32{0, 1}) || len(got.Failures[0].Loose) > 0 {
		t.Errorf("%s, %+v; want both operations with their results", got.Answer, got.Failures)
	}
}

// A key first gets a small share of the memory, and at last all of it.
func TestAKeyThatNeedsMoreMemoryGetsIt(t *testing.T) {
	large := &model.Model{Name: "large", Own: &model.Definition[string]{
		Name: "large", Updates: []string{"add"},
		Step: func(s string, _ model.Op) (string, bool) { return s + strings.Repeat("x", 1<<10), true },
	}}
	h, s := written(t, large, "nil", modeltest.InTurn(20, "add 1")) // 16 of these states have 136 KB
	for memory, want := range map[int64]Answer{100 << 10: Undecided, 400 << 10: Holds} {
		if got := Check(context.Background(), h, oneKey(h), s, Options{Memory: memory}); got.Answer != want {
			t.Errorf("with %d KB: %s (%s), want %s", memory>>10, got.Answer, got.Reason, want)
		}
	}
}
