package checker_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A model of one's own: an account that is never overdrawn.
func ExampleNewModel() {
	account := checker.NewModel(checker.Definition[int64]{
		Name:  "account",
		Reads: []string{"balance"}, Updates: []string{"deposit", "withdraw"},
		Step: func(balance int64, op checker.Op) (int64, bool) {
			n, _ := op.Input.AsInt()
			switch op.F {
			case "deposit":
				return balance + n, true
			case "withdraw":
				return balance - n, balance >= n
			}
			seen, _ := op.Output.AsInt()
			return balance, seen == balance
		},
	})
	h, err := histories.ReadHistory(strings.NewReader(`
		{"process": 0, "type": "invoke", "f": "deposit", "value": 10}
		{"process": 0, "type": "ok", "f": "deposit", "value": 10}
		{"process": 1, "type": "invoke", "f": "withdraw", "value": 7}
		{"process": 2, "type": "invoke", "f": "withdraw", "value": 7}
		{"process": 1, "type": "ok", "f": "withdraw", "value": 7}
		{"process": 2, "type": "ok", "f": "withdraw", "value": 7}
	`), histories.ReadOptions{})
	if err != nil {
		fmt.Println(err)
		return
	}
	v, err := checker.Check(context.Background(), h, checker.Options{Model: account})
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(v.Answer())
	for _, w := range v.Anomalies[0].Witness {
		fmt.Println(w.Text)
	}
	// Output:
	// violated
	// deposit of 10 by client 0, acknowledged at event 1; only its invocation matters
	// withdraw of 7 by client 1, acknowledged at event 4
	// withdraw of 7 by client 2, acknowledged at event 5
}

func TestWhatAModelRefuses(t *testing.T) {
	for _, c := range []struct {
		history, want string
		model         checker.Model
	}{
		{`txn [[:append :x 1]]`, "reads [:r key value] and writes", checker.Registers},
		{`acquire "me"`, "expected a successful acquire to return its token", checker.FencedLock},
		{"acquire 1; release {:token 1}", "release at event 2: expected a release to have its token, an integer, or no value", checker.FencedLock},
		{"acquire 1; release 1.5", "expected a release to have its token", checker.FencedLock},
		{`read {:a 1 "a" 2}`, "one integer for each account", checker.Bank},
		{"txn [[:w :x 1]] -> #{[:r :x nil]}", "reads [:r key value] and writes", checker.Registers},
		{`append 1; ack 1`, `no model has all of the operations ["append" "ack"]; see "stalemate help models"`, checker.Model{}},
		{`append 1`, `model fenced-lock has no operation "append"`, checker.FencedLock},
	} {
		if _, err := checker.Check(t.Context(), script.History(t, script.Untimed, c.history), checker.Options{Model: c.model}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v; want %q", c.history, err, c.want)
		}
	}
}

func TestTheModelsOfTheLibrary(t *testing.T) {
	// Operations are written as: function input [output]; they follow one another, but
	// those with a ? have an unknown outcome.
	for _, c := range []struct {
		model   checker.Model
		initial string
		history string
		want    checker.Answer
	}{
		{checker.KeyValue, `"a"`, `append "b"; read "ab"; delete nil; read nil; append "c"; read "c"`, checker.Holds},
		{checker.KeyValue, `"a"`, `append "b"; read "ba"`, checker.Violated},
		{checker.KeyValue, `nil`, "append 1; append 2; read [1 2]; cas [[1 2] 3]; read 3", checker.Holds},
		{checker.KeyValue, `nil`, "append 1; append 2; read [2 1]", checker.Violated},
		{checker.KeyValue, `nil`, `append "a"; append "b"; read ["a" "b"]; cas [["a" "b"] 3]; read 3`, checker.Holds},
		{checker.KeyValue, `nil`, `append "a"; append "b"; read ["b" "a"]`, checker.Violated},
		{checker.KeyValue, `nil`, `write "a"; append "b"; read ["a" "b"]`, checker.Violated},
		{checker.KeyValue, `nil`, `append "a"; append "b"; read "ab"; append 3; read ["a" "b" 3]`, checker.Holds},
		{checker.KeyValue, `nil`, `append "a"; read nil`, checker.Violated},
		{checker.KeyValue, `nil`, "write 1; delete nil info; read 1; read nil", checker.Holds},
		{checker.KeyValue, `nil`, "write 1; delete nil; read 1", checker.Violated},
		{checker.KeyValue, `nil`, `write "abc"; append 1; read [1]`, checker.Violated},
		{checker.KeyValue, `nil`, `write 5; append "x"; read ["x"]`, checker.Violated},
		{checker.KeyValue, `{:a 1}`, `append 1; append "x"; read "x"`, checker.Violated},
		{checker.KeyValue, `nil`, "write 5; append 1; read nil", checker.Violated},
		{checker.KeyValue, `nil`, "write 5; append 1 info; cas [[1] 2]", checker.Violated},
		{checker.KeyValue, `nil`, "write 5; append 1; write [2]; append 3; read [2 3]", checker.Holds},

		{checker.Counter, `nil`, "add -9223372036854775808; add -9223372036854775808; read 0", checker.Undecided},
		{checker.Counter, `9223372036854775807`, "add 1; read -9223372036854775808", checker.Undecided},
		{checker.Counter, `9223372036854775806`, "add 1; read 9223372036854775807", checker.Holds},

		{checker.UniqueIDs, `nil`, `generate 7; generate "7"`, checker.Violated},
		{checker.UniqueIDs, `["7"]`, "generate 7.0", checker.Violated},
		{checker.UniqueIDs, `nil`, `generate :a; generate "a"`, checker.Violated},
		{checker.UniqueIDs, `nil`, `generate 7; generate "07"`, checker.Holds},

		{checker.Registers, `{:x 0}`, "txn [[:w :x 1] [:w :y 2]]; txn [[:r :x nil] [:r :y nil]] -> [[:r :x 1] [:r :y 2]]", checker.Holds},
		{checker.Registers, `{:x 0}`, "txn [[:w :x 1] [:w :y 2]]; txn [[:r :x nil] [:r :y nil]] -> [[:r :x 1] [:r :y nil]]", checker.Violated},
		{checker.Registers, `nil`, "txn [[:w :x 1] [:r :x nil]] -> [[:w :x 1] [:r :x 1]]", checker.Holds},
		{checker.Registers, `nil`, "txn [[:w :x 1] [:w :y 1]] info; txn [[:r :x nil]] -> [[:r :x 1]]; txn [[:r :y nil]]", checker.Violated},

		{checker.Bank, `nil`, "transfer {:from :a :to :b :amount 3}; read {:a 7 :b 3}; transfer {:from :b :to :a :amount 3}; read {:a 10 :b 0}", checker.Holds},
		{checker.Bank, `{:a 10 :b 0}`, "transfer {:from :a :to :b :amount 3} info; read {:a 7 :b 3}", checker.Holds},
		{checker.Bank, `{:a 10 :b 0}`, "transfer {:from :a :to :b :amount 3}; read {:a 7 :b 0}", checker.Violated},
		{checker.Bank, `{:a 1 :b 0}`, "transfer {:from :a :to :b :amount 3}; read {:a -2 :b 3}", checker.Violated},
		{checker.Bank, `nil`, "read {:a -1 :b 3}", checker.Violated},
		{checker.Bank, `nil`, `read {"0" 9 "1" 0}; transfer {:from 0 :to 1 :amount 3}; read {"0" 6 "1" 3}`, checker.Holds}, // as in JSON
		{checker.Bank, `nil`, "transfer {:from :a :to :b :amount 3}; transfer {:from :b :to :a :amount 3}; read {:a 2 :b 0}; read {:a 2 :b 0}", checker.Violated},
		{checker.Bank, `nil`, "transfer {:from :a :to :b :amount 3}; transfer {:from :b :to :a :amount 3}; read {:a 3 :b 0}; read {:a 3 :b 0}", checker.Holds},
		{checker.Bank, `nil`, "transfer {:from :c :to :a :amount 3}; read {:a 3 :b 0}; read {:a 3 :b 0}", checker.Violated},
		{checker.Bank, `{:a -1 :b 3}`, "read {:a -1 :b 3}", checker.Violated},

		{checker.FencedLock, `nil`, "acquire 5; acquire 6; release 5 info; release 6", checker.Holds},
		{checker.FencedLock, `nil`, "acquire 5; acquire 5", checker.Violated},
		{checker.FencedLock, `7`, "acquire 7", checker.Violated},
		{checker.FencedLock, `nil`, "acquire 5; acquire 6; release 5", checker.Violated},
		{checker.FencedLock, `nil`, "acquire 5; acquire nil info; release 8; acquire 9", checker.Holds},
		{checker.FencedLock, `nil`, "acquire 5; acquire nil info; release 8; acquire 7", checker.Violated},
		{checker.FencedLock, `nil`, `acquire 5; acquire 6; release "5"`, checker.Violated},
		{checker.FencedLock, `nil`, "acquire 5; acquire 6; release 5.0", checker.Violated},
		{checker.FencedLock, `nil`, "acquire 5; acquire 6; release nil -> 5", checker.Violated},
		{checker.FencedLock, `nil`, `acquire 5; release "5"; acquire 6; release nil -> "OK"`, checker.Holds},
		{checker.FencedLock, `nil`, "acquire 9223372036854775807; acquire nil info; acquire 1", checker.Violated},

		{checker.AckQueue, `nil`, "enqueue 1; dequeue 1; dequeue nil info; ack 1; ack 1", checker.Holds},
		{checker.AckQueue, `nil`, "enqueue 1; dequeue nil info; dequeue nil info; ack 1; ack 1", checker.Holds},
		{checker.AckQueue, `nil`, "enqueue 1; dequeue 1; ack 1; dequeue nil info; ack 1", checker.Violated},
		{checker.AckQueue, `nil`, "enqueue 1; enqueue 2; dequeue 1; dequeue nil info; ack 1; ack 1; ack 2", checker.Violated},
		{checker.AckQueue, `nil`, "enqueue 1; enqueue 2; dequeue 2; dequeue 2; ack 2; dequeue 1; dequeue nil", checker.Holds},
		{checker.AckQueue, `nil`, "enqueue 1; dequeue 1; ack 1; dequeue 1", checker.Violated},
		{checker.AckQueue, `nil`, "enqueue 1; dequeue nil", checker.Violated},
		{checker.AckQueue, `nil`, "enqueue 1; dequeue nil info; dequeue nil; dequeue 1", checker.Holds},
		{checker.AckQueue, `nil`, `enqueue 1; ack 1`, checker.Violated},
		{checker.AckQueue, `nil`, "enqueue 1; dequeue nil info; ack 1", checker.Holds},
		{checker.AckQueue, `nil`, "enqueue 1; dequeue nil info; dequeue nil; enqueue 2; dequeue nil", checker.Violated},
	} {
		t.Run(fmt.Sprint(c.model, " ", c.history), func(t *testing.T) {
			initial, err := histories.ParseEDN(c.initial)
			if err != nil {
				t.Fatal(err)
			}
			for _, engine := range []verdicts.Engine{verdicts.EngineAuto, verdicts.EnginePorcupine} {
				v, err := checker.Check(t.Context(), script.History(t, script.Untimed, c.history), checker.Options{Model: c.model, Default: initial, Engine: engine})
				if err != nil {
					t.Fatal(err)
				}
				if v.Answer() != c.want {
					t.Errorf("engine %s: %s (%s), want %s", engine, v.Answer(), v.Reason, c.want)
				}
			}
		})
	}
}

func TestADrawingOfRegistersShowsTheirValues(t *testing.T) {
	h := script.History(t, script.Untimed, "txn [[:w :x 41]]; txn [[:r :x nil]] -> [[:r :x 41]]")
	page, err := checker.Visualize(h, checker.Options{Model: checker.Registers}, []int32{0, 1})
	if err != nil || !strings.Contains(string(page), "{:x 41}") {
		t.Errorf("the drawing lacks the state {:x 41}: %v", err)
	}
}
