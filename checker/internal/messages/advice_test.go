package messages_test

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func TestConsumersAreToldToReadOnOnlyIfTheyStoppedEarly(t *testing.T) {
	const (
		readOn = "have consumers read up to the end"
		queue  = "enqueue 1; dequeue 1; enqueue 2; "
		log    = "send [[:send :t 1]] -> [[:send :t [0 1]]]; 1: poll [[:poll]] -> [[:poll {:t [[0 1]]}]]; send [[:send :t 2]] -> [[:send :t [1 2]]]; "
	)
	for story, want := range map[string]string{
		queue + "drain nil fail":                                readOn,
		queue + "dequeue nil info; drain nil fail":              readOn,
		queue + "dequeue nil info; drain []":                    "a dequeue of unknown outcome may have taken",
		"enqueue 1; dequeue nil info; drain []":                 "a dequeue of unknown outcome may have taken",
		log + "1: poll [[:poll]] fail":                          readOn,
		log + "1: poll [[:poll]] -> [[:poll {}]]":               "send one more message",
		log + "1: txn [[:poll]] -> [[:poll {:t [[1 2]]}]] fail": "only by operations that failed",
	} {
		var said string
		if v, err := checker.Check(t.Context(), script.History(t, script.Untimed, story), checker.Options{}); err != nil {
			said = err.Error()
		} else {
			said = v.Reason
		}
		if !strings.Contains(said, want) || (want != readOn && strings.Contains(said, readOn)) {
			t.Errorf("%s: got %q, want %q", story, said, want)
		}
	}
}
