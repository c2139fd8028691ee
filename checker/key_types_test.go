package checker

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/histories"
)

// oneAfterAnother reads a history of one client. Each operation is "fields|request|answer".
func oneAfterAnother(t *testing.T, operations ...string) *histories.History {
	t.Helper()
	var b strings.Builder
	for _, op := range operations {
		parts := strings.Split(op, "|")
		fmt.Fprintf(&b, "{:process 0 :type :invoke %[1]s :value %[2]s}\n{:process 0 :type :ok %[1]s :value %[3]s}\n", parts[0], parts[1], parts[2])
	}
	h, err := histories.ReadHistory(strings.NewReader(b.String()), histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestKeysThatDifferOnlyInTypeAreRefused(t *testing.T) {
	for keys, twins := range map[[2]string]bool{{`1`, `"1"`}: true, {`1`, `1.0`}: true, {`:a`, `"a"`}: true, {`1`, `"01"`}: false, {`:a`, `"b"`}: false} {
		for _, operations := range [][2]string{
			{":f :write :key %s|1|1", ":f :read :key %s|nil|nil"},
			{":f :txn|[[:append %s 1]]|[[:append %[1]s 1]]", ":f :txn|[[:r %s nil]]|[[:r %[1]s []]]"},
		} {
			_, err := Check(oneAfterAnother(t, fmt.Sprintf(operations[0], keys[0]), fmt.Sprintf(operations[1], keys[1])), Options{})
			if (err != nil) != twins || (twins && !strings.HasPrefix(err.Error(), "event 2: expected each key in one type")) {
				t.Errorf("%q in %q: %v", keys, operations, err)
			}
		}
	}
	initial := histories.Map(histories.Pair{Key: histories.Keyword("x"), Value: histories.Int(1)})
	_, err := Check(oneAfterAnother(t, `:f :txn|[[:r "x" nil]]|[[:r "x" nil]]`), Options{Model: Registers, Default: initial})
	if err == nil || !strings.HasPrefix(err.Error(), "initial value: expected each key in one type") {
		t.Errorf("an initial value with another type of key: %v", err)
	}
}

func TestALogMayHaveKeysOfAnotherType(t *testing.T) {
	h := oneAfterAnother(t, ":f :write :key :a|1|1", ":f :read :key :a|nil|1")
	for value, want := range map[int64]Answer{1: Holds, 2: Violated} {
		log := &histories.Log{Writes: []histories.LogWrite{{Key: histories.String("a"), Value: histories.Int(value)}}}
		if v, err := CheckWithLog(context.Background(), h, log, Options{}); err != nil || v.Answer() != want || log.Writes[0].Key != histories.String("a") {
			t.Errorf("the log holds %d: %+v, %v; want %s, and the log unchanged", value, v, err, want)
		}
	}
}

func TestWhatLogsOfMessagesDoNotIgnore(t *testing.T) {
	const send = ":f :send|[[:send 3 0] [:send 3 1] [:send 3 2]]|[[:send 3 [0 0]] [:send 3 [1 1]] [:send 3 [2 2]]]"
	poll := func(n int) string { return fmt.Sprintf(":f :poll|[[:poll]]|[[:poll {3 [[%d %[1]d]]}]]", n) }
	for assign, skips := range map[string]int{"[3]|[3]": 1, "3|3": 1, "nil|[3]": 1, "[4]|[4]": 0} {
		v, err := Check(oneAfterAnother(t, send, poll(1), ":f :assign|[]|[]", poll(0), ":f :assign|"+assign, poll(2)), Options{})
		if err != nil || v.AnomalyCounts["poll-skip"] != skips {
			t.Errorf("assign of %s: %+v, %v; want %d skips", assign, v, err, skips)
		}
	}
	_, err := Check(oneAfterAnother(t, send, ":f :txn|[[:w 3 7]]|[[:w 3 7]]", poll(7)), Options{})
	if err == nil || !strings.HasPrefix(err.Error(), "event 2: expected only steps that send or poll") {
		t.Errorf("a write among messages: %v", err)
	}
}
