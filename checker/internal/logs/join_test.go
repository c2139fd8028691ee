package logs

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// A message is sent once. Only what failed may be sent again.
func TestMessagesAreSentOnce(t *testing.T) {
	const (
		failed = "0: send [[:send 1 7]] fail\n"
		sent   = "1: send [[:send 1 7]] -> [[:send 1 [3 7]]]\n"
		again  = "2: send [[:send 1 7]] -> nil info\n"
		polled = "3: poll [[:poll]] -> [[:poll {1 [[3 7]]}]]\n"
	)
	for _, history := range []string{failed + sent + polled, sent + failed + polled} {
		if found, err := Check(script.History(t, script.Untimed, history)); err != nil || len(found.Counts) > 0 || found.Sent != 1 {
			t.Errorf("got %v and %+v for\n%s", err, found, history)
		}
	}
	if found, err := Check(script.History(t, script.Untimed, sent+again+polled)); err == nil || !strings.Contains(err.Error(), "event 2: expected every message to be sent to a log once, found 7 sent to 1 again; event 0 sent it before") {
		t.Errorf("got %v and %+v for a message that was sent twice", err, found)
	}
}

// Of a transaction that was polled in part, the rest is missing. A batch may be stored in
// part.
func TestOnlyTransactionsHaveHalves(t *testing.T) {
	for f, half := range map[string]int{"txn": 1, "batch": 0} {
		history := "0: invoke " + f + " [[:send 1 7] [:send 2 8]]\n0: info " + f + " nil\n1: poll [[:poll]] -> [[:poll {1 [[3 7]]}]]\n"
		if found, err := Check(script.History(t, script.Untimed, history)); err != nil || len(found.Counts) > 0 || found.Half != half {
			t.Errorf("got %v and %+v for a %s", err, found, f)
		}
	}
}
