package checker_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// partitioned returns a history with one step in each second. Each value is also its version.
func partitioned(t *testing.T, story string) *histories.History {
	t.Helper()
	events := script.Events(t, "default every=1s lasts=0s", "1s "+story)
	for i, e := range events {
		if n, isNumber := e.Value.AsInt(); isNumber && e.Type == histories.OK {
			events[i].Version = histories.At(n)
		}
	}
	h, err := histories.FromEvents(events)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestALeaderIsDeposedOnlyForWhatItLed(t *testing.T) {
	const begun = "a leads; a leads key=x; a leads key=y; b leads key=z; a write x 1; a write y 1; b write z 1; a write m 1; start-isolate a; "
	for _, test := range []struct{ name, steps, episodes, changes string }{
		{"a key that it still leads", "b leads; b write m 2; a read x 1 path=fetch", "", "a>b  0"},
		{"a key that it never led", "b leads; b write m 2; b write z 2; a read z 1 path=fetch", "a  lag 1", "a>b  0"},
		{"a key without a leader of its own", "b leads; b write m 2; a read m 1 path=leader", "a  deposed-leader 1", "a>b  1"},
		{"as a broker", "b leads; b write m 2; a read m 1 path=broker", "a  lag 1", "a>b  0"},
		{
			"each key by itself", "b leads key=x; c leads key=y; b write x 2; c write y 2; a read y 1 path=fetch; a read x 1 path=fetch; a read x 1 path=fetch",
			"a x deposed-leader 2, a y deposed-leader 1", "a>b x 2, a>c y 1",
		},
	} {
		h := partitioned(t, begun+test.steps)
		v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.Leadership, Promise: checker.OrderedLag})
		if err != nil {
			t.Fatalf("%s: %v", test.name, err)
		}
		var episodes, changes []string
		for _, e := range v.Episodes {
			episodes = append(episodes, fmt.Sprintf("%s %s %s %d", e.Node, e.Key, e.Kind, e.StaleReads))
			if e.Key != "" && !strings.Contains(e.Text, "a still answered for "+e.Key) {
				t.Errorf("%s: the text is %q", test.name, e.Text)
			}
		}
		tested := checker.NewTested(h, checker.Leadership)
		for _, c := range tested.LeaderChanges {
			changes = append(changes, fmt.Sprintf("%s>%s %s %d", c.Old, c.New, c.Key, c.Reads))
		}
		if got := strings.Join(episodes, ", "); got != test.episodes {
			t.Errorf("%s: got the episodes %q, want %q", test.name, got, test.episodes)
		}
		if got := strings.Join(changes, ", "); got != test.changes || tested.LedKeys != 3 || !*tested.Faults[0].LeaderChanged {
			t.Errorf("%s: got the changes %q, want %q, in %+v", test.name, got, test.changes, tested)
		}
	}
}

func TestOnlyItsLastLeaderHasToAnswerForAKeyWithData(t *testing.T) {
	// The nemesis may record leaders too.
	const steps = "nemesis: a leads key=x; a write x 1; a write m 1; a read x 1 path=fetch; " +
		"a read m 1 path=broker; b read m 1 path=broker; " +
		"nemesis: b leads key=x; final-reads; b read x 1 path=fetch; b read m 1 path=broker"
	for more, want := range map[string]checker.Answer{"; a read m 1 path=broker": checker.Holds, "": checker.Undecided} {
		v, err := checker.Check(t.Context(), partitioned(t, steps+more), checker.Options{Model: checker.Leadership})
		if err != nil || v.Answer() != want {
			t.Errorf("with %q: got %+v, %v; want %s", more, v, err, want)
		}
	}
}

func TestTwoValuesAtOneOffsetAreNoDualLeader(t *testing.T) {
	for key, want := range map[string]checker.Kind{"x": verdicts.KindConflict, "m": verdicts.KindDualLeader} {
		h := partitioned(t, strings.ReplaceAll("a leads key=x; a write KEY 1; a write KEY 2; a read KEY 2 path=fetch", "KEY", key))
		h.Operations[1].Version, h.Operations[2].Version = 1, 1
		v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.Leadership})
		if err != nil || v.AnomalyCounts[want] == 0 {
			t.Errorf("%s: got %v, %v; want %s", key, v.AnomalyCounts, err, want)
		}
	}
}

func TestMessagesBelongToTheLeadersOfTheirLogs(t *testing.T) {
	h, err := histories.ReadHistory(strings.NewReader(`{"time":1,"process":"cluster","type":"info","f":"leads","node":"a"}
{"time":2,"process":"cluster","type":"info","f":"leads","node":"a","key":0}
{"time":3,"process":"nemesis","type":"info","f":"start-isolate","value":["a"]}
{"time":4,"process":"cluster","type":"info","f":"leads","node":"b"}
{"time":5,"process":"cluster","type":"info","f":"leads","node":"c","key":0}
{"time":6,"process":0,"type":"invoke","f":"send","value":[["send",0,7]]}
{"time":7,"process":0,"type":"ok","f":"send","value":[["send",0,[0,7]]],"node":"c"}
{"time":8,"process":1,"type":"invoke","f":"poll","value":[["poll"]]}
{"time":9,"process":1,"type":"ok","f":"poll","value":[["poll",{"0":[[0,7]]}]],"node":"a"}
`), histories.ReadOptions{Format: histories.JSONL})
	if err != nil {
		t.Fatal(err)
	}
	c := checker.NewTested(h, checker.Log).LeaderChanges
	if len(c) != 2 || c[0].FirstWriteEvent != nil || c[0].Reads != 0 || c[1].Key != "0" || c[1].FirstWriteEvent == nil || c[1].Reads != 1 {
		t.Errorf("got %+v", c)
	}
}
