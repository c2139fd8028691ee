package prepare_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// oneAfterAnother returns a history of one client.
func oneAfterAnother(t *testing.T, operations ...string) *histories.History {
	t.Helper()
	return script.History(t, script.Untimed, "default process=0", strings.Join(operations, "; "))
}

func TestKeysThatDifferOnlyInTypeAreRefused(t *testing.T) {
	for keys, twins := range map[[2]string]bool{{`1`, `"1"`}: true, {`1`, `1.0`}: true, {`:a`, `"a"`}: true, {`1`, `"01"`}: false, {`:a`, `"b"`}: false} {
		for _, operations := range [][2]string{
			{"write %s 1", "read %s nil"},
			{"txn [[:append %s 1]] -> [[:append %[1]s 1]]", "txn [[:r %s nil]] -> [[:r %[1]s []]]"},
		} {
			_, err := checker.Check(t.Context(), oneAfterAnother(t, fmt.Sprintf(operations[0], keys[0]), fmt.Sprintf(operations[1], keys[1])), checker.Options{})
			if (err != nil) != twins || (twins && !strings.HasPrefix(err.Error(), "event 2: expected each key in one type")) {
				t.Errorf("%q in %q: %v", keys, operations, err)
			}
		}
	}
	initial := histories.Map(histories.Pair{Key: histories.Keyword("x"), Value: histories.Int(1)})
	_, err := checker.Check(t.Context(), oneAfterAnother(t, `txn [[:r "x" nil]]`), checker.Options{Model: checker.Registers, Default: initial})
	if err == nil || !strings.HasPrefix(err.Error(), "initial value: expected each key in one type") {
		t.Errorf("an initial value with another type of key: %v", err)
	}
}

func TestALogMayHaveKeysOfAnotherType(t *testing.T) {
	h := oneAfterAnother(t, "write :a 1", "read :a 1")
	for value, want := range map[int64]checker.Answer{1: checker.Holds, 2: checker.Violated} {
		log := &histories.Log{Writes: []histories.LogWrite{{Key: histories.String("a"), Value: histories.Int(value)}}}
		if v, err := checker.CheckWithLog(context.Background(), h, log, checker.Options{}); err != nil || v.Answer() != want || log.Writes[0].Key != histories.String("a") {
			t.Errorf("the log holds %d: %+v, %v; want %s, and the log unchanged", value, v, err, want)
		}
	}
}

func TestWhatLogsOfMessagesDoNotIgnore(t *testing.T) {
	const send = "send [[:send 3 0] [:send 3 1] [:send 3 2]] -> [[:send 3 [0 0]] [:send 3 [1 1]] [:send 3 [2 2]]]"
	poll := func(n int) string { return fmt.Sprintf("poll [[:poll]] -> [[:poll {3 [[%d %[1]d]]}]]", n) }
	for assign, skips := range map[string]int{"[3]": 1, "3": 1, "nil -> [3]": 1, "[4]": 0} {
		v, err := checker.Check(t.Context(), oneAfterAnother(t, send, poll(1), "assign []", poll(0), "assign "+assign, poll(2)), checker.Options{})
		if err != nil || v.AnomalyCounts["poll-skip"] != skips {
			t.Errorf("assign of %s: %+v, %v; want %d skips", assign, v, err, skips)
		}
	}
	_, err := checker.Check(t.Context(), oneAfterAnother(t, send, "txn [[:w 3 7]]", poll(7)), checker.Options{})
	if err == nil || !strings.HasPrefix(err.Error(), "event 2: expected only steps that send or poll") {
		t.Errorf("a write among messages: %v", err)
	}
}
