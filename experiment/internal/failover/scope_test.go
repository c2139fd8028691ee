package failover

import (
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/histories"
)

// tell gives a Watch events such as "leads NODE [KEY]", "write NODE KEY" and "send NODE LOG".
func tell(w *Watch, steps string) {
	for step := range strings.SplitSeq(steps, "; ") {
		time.Sleep(ms)
		words := append(strings.Fields(step), "")
		e := histories.Event{F: words[0], Node: words[1], Type: histories.Invoke}
		if e.F == "leads" {
			e = histories.Leads(e.Node, histories.Version{}, 0)
		}
		if e.F == "send" {
			e.Value = histories.List(histories.List(histories.String("send"), histories.String(words[2]), histories.Int(1)))
		} else if words[2] != "" {
			e.Key = histories.String(words[2])
		}
		w.Observe(e)
		if e.Type == histories.Invoke {
			e.Type = histories.OK
			w.Observe(e)
		}
	}
}

func TestANodeIsReplacedWhenAllThatItLedHasASuccessorThatWrote(t *testing.T) {
	const begun = "leads a; leads a x; leads a y; leads b z; write a x; write a y; write b z"
	for _, test := range []struct {
		name, steps string
		want        bool
	}{
		{"only the cluster has a new leader", "leads b; write b z", false},
		{"one key is left", "leads b; leads b x; write b x", false},
		{"a successor has not written", "leads b; leads b x; leads c y; write b x; write b z", false},
		{"the cluster is left", "leads b x; leads c y; write b x; write c y", false},
		{"all, and nothing is written through the cluster's leader", "leads b; leads b x; leads c y; write b x; write c y", true},
		{"messages count for their logs", "leads b; leads b x; leads c y; send b x; send c y", true},
		{"the cluster's successor has not written", "write a m; leads b; leads b x; leads c y; write b x; write c y", false},
		{"all have written", "write a m; leads b; leads b x; leads c y; write b x; write c y; write b m", true},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := NewWatch(time.Second)
			tell(w, begun+"; "+test.steps)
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
		tell(w, "write a x; leads a x; leads b y; leads c x; write c x")
		if got := w.KeyLeaders(); !maps.Equal(got, map[string]string{"x": "c", "y": "b"}) || !w.Replaced("a") || w.Replaced("b") {
			t.Errorf("got %v; want a replaced, and b not", got)
		}
	})
}
