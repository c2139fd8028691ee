package failover

import (
	"maps"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// tell gives a Watch the events of a story, with a millisecond before each step.
func tell(t *testing.T, w *Watch, story string) {
	t.Helper()
	for _, e := range script.Events(t, "default every=0s lasts=0s", story) {
		if e.Type != histories.OK {
			time.Sleep(ms)
		}
		w.Observe(e)
	}
}

func TestANodeIsReplacedWhenAllThatItLedHasASuccessorThatWrote(t *testing.T) {
	const begun = "a leads; a leads key=x; a leads key=y; b leads key=z; a write key=x; a write key=y; b write key=z"
	for _, test := range []struct {
		name, steps string
		want        bool
	}{
		{"only the cluster has a new leader", "b leads; b write key=z", false},
		{"one key is left", "b leads; b leads key=x; b write key=x", false},
		{"a successor has not written", "b leads; b leads key=x; c leads key=y; b write key=x; b write key=z", false},
		{"the cluster is left", "b leads key=x; c leads key=y; b write key=x; c write key=y", false},
		{"all, and nothing is written through the cluster's leader", "b leads; b leads key=x; c leads key=y; b write key=x; c write key=y", true},
		{"messages count for their logs", "b leads; b leads key=x; c leads key=y; b send [[send x 1]]; c send [[send y 1]]", true},
		{"the cluster's successor has not written", "a write key=m; b leads; b leads key=x; c leads key=y; b write key=x; c write key=y", false},
		{"all have written", "a write key=m; b leads; b leads key=x; c leads key=y; b write key=x; c write key=y; b write key=m", true},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := NewWatch(time.Second)
			tell(t, w, begun+"; "+test.steps)
			if got := w.Replaced("a"); got != test.want {
				t.Errorf("%s: replaced is %t", test.name, got)
			}
			time.Sleep(ms)
			if steady := w.Steady() > 0; test.want && !steady {
				t.Errorf("%s: the leaders are not steady", test.name)
			}
		})
	}
}

func TestTheLeadersOfKeysAreKnownWithoutThatOfTheCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := NewWatch(time.Second)
		if w.Replaced("a") {
			t.Error("replaced before any leader is known")
		}
		tell(t, w, "a write key=x; a leads key=x; b leads key=y; c leads key=x; c write key=x")
		if got := w.KeyLeaders(); !maps.Equal(got, map[string]string{"x": "c", "y": "b"}) || !w.Replaced("a") || w.Replaced("b") {
			t.Errorf("got %v; want a replaced, and b not", got)
		}
	})
}
