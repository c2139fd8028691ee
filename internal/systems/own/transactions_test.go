package own

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/driving/keyops"
	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestAnswersToTransactions(t *testing.T) {
	const asked = `[["append","s1-k0",7],["r","s1-k1",null]]`
	for _, test := range []struct{ answer, read, odd string }{
		{`[["append","s1-k0",7],["r","s1-k1",[3,5]]]`, `[["append","s1-k0",7],["r","s1-k1",[3,5]]]`, ""},
		{`[["append","s1-k0","7"],["r","s1-k1",["3","5"]]]`, `[["append","s1-k0",7],["r","s1-k1",[3,5]]]`, ""},
		{`[["append","s1-k0",7],["r","s1-k1",null]]`, `[["append","s1-k0",7],["r","s1-k1",[]]]`, ""},
		{`[["append","s1-k0",7],["r","s1-k1",["x"]]]`, `[["append","s1-k0",7],["r","s1-k1",["x"]]]`, ""}, // for the verdict to say
		{`null`, "", "with the value null: expected the list of its steps"},
		{`{"s1-k1":[3]}`, "", `with the value {"s1-k1":[3]}: expected the list of its steps`},
		{`[["r","s1-k1",[3]]]`, "", "expected an answer with 2 steps, as many as in the request, found 1: [["},
		{`[["append","s1-k0",7],["r","s1-k0",[3]]]`, "", `answered ["r","s1-k0",[3]] to the step ["r","s1-k1",null]: expected the same step`},
		{`[["append","s1-k0",[7]],["r","s1-k1",[3]]]`, "", `answered ["append","s1-k0",[7]] to the step ["append","s1-k0",7]`},
		{`[["append","s1-k0",7],[3]]`, "", `answered [3] to the step`},
		{`[["append","s1-k0",7],["r","s1-k1",3]]`, "", `answered ["r","s1-k1",3] to the step ["r","s1-k1",null]: expected a list of all elements, or null`},
	} {
		var op, a histories.Value
		must(t, json.Unmarshal([]byte(asked), &op))
		must(t, json.Unmarshal([]byte(test.answer), &a))
		o := wordsOf("list-append").outcome(operation{F: "txn", Value: op}, answer{Type: "ok", Value: a}, nil)
		if test.odd == "" && (o.Type != histories.OK || keyops.AsJSON(o.Value) != test.read) || test.odd != "" && (o.Type != histories.Info || !strings.Contains(o.Err.Error(), test.odd)) {
			t.Errorf("%s is %v, %s, %v", test.answer, o.Type, keyops.AsJSON(o.Value), o.Err)
		}
	}
}

// What a client says of a transaction that only reads cannot have changed anything.
func TestATransactionThatOnlyReadsIsNeverOfUnknownOutcome(t *testing.T) {
	for f, want := range map[string]histories.Type{"r": histories.Fail, "append": histories.Info} {
		txn := histories.Transaction(histories.TxnStep{F: f, Key: histories.String("k"), Value: histories.Nil})
		if o := wordsOf("list-append").outcome(operation{F: "txn", Value: txn}, answer{Type: "info"}, nil); o.Type != want {
			t.Errorf("%s is %v", f, o.Type)
		}
	}
}

func TestACompareAndSetThatReturnedFalseFailed(t *testing.T) {
	op := operation{F: "cas", Value: histories.List(histories.Int(1), histories.Int(2))}
	for value, want := range map[histories.Value]histories.Type{histories.Bool(false): histories.Fail, histories.Bool(true): histories.OK, op.Value: histories.OK} {
		if o := wordsOf("cas-register").outcome(op, answer{Type: "ok", Value: value}, nil); o.Type != want || o.Err != nil {
			t.Errorf("with the value %v it is %v, %v", value, o.Type, o.Err)
		}
	}
}

func TestTheBuiltInClientsDoTransactions(t *testing.T) {
	txn := histories.Transaction(
		histories.TxnStep{F: "append", Key: histories.String("a"), Value: histories.Int(7)},
		histories.TxnStep{F: "r", Key: histories.String("b")},
	)
	op := operation{F: "txn", Value: txn}
	if got := command("list-append", op); strings.Join(append(got[:1:1], got[2:]...), "|") != "EVAL|2|a|b|7|" {
		t.Errorf("Redis is sent %q", got)
	}
	lists := histories.List(histories.List(), histories.List(histories.Int(3)))
	if got := keyops.AsJSON(withLists(txn, lists)); got != `[["append","a",7],["r","b",[3]]]` {
		t.Errorf("Redis answers %s", got)
	}
	if got := requestValues(op)["value"]; got != `[["append","a",7],["r","b",null]]` {
		t.Errorf("HTTP sends %s", got)
	}
}
