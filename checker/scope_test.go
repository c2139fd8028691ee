package checker

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/histories"
)

// partitioned returns a history with one step in each second. A step is "leads NODE [KEY]", "start-F NODE",
// "stop-F NODE", "final-reads -", "write NODE KEY N", or "PATH NODE KEY N" for a read. N is value and version.
func partitioned(t *testing.T, steps string) *histories.History {
	t.Helper()
	var events []histories.Event
	for i, step := range strings.Split(steps, "; ") {
		w := strings.Fields(step)
		e := histories.Event{Time: int64(i+1) * 1e9, F: w[0], Node: w[1], Process: histories.Nemesis, Type: histories.Info}
		if len(w) > 2 {
			e.Key = histories.String(w[2])
		}
		if len(w) < 4 {
			events = append(events, e)
			continue
		}
		n, _ := strconv.ParseInt(w[3], 10, 64)
		e.Process = histories.Process{Client: i}
		e.Type = histories.Invoke
		if e.F == "write" {
			e.Value = histories.Int(n)
		} else {
			e.F, e.Path = "read", w[0]
		}
		answer := e
		answer.Type = histories.OK
		answer.Value, answer.Version = histories.Int(n), histories.At(n)
		events = append(events, e, answer)
	}
	h, err := histories.FromEvents(events)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestALeaderIsDeposedOnlyForWhatItLed(t *testing.T) {
	const begun = "leads a; leads a x; leads a y; leads b z; write a x 1; write a y 1; write b z 1; write a m 1; start-isolate a; "
	for _, test := range []struct{ name, steps, episodes, changes string }{
		{"a key that it still leads", "leads b; write b m 2; fetch a x 1", "", "a>b  0"},
		{"a key that it never led", "leads b; write b m 2; write b z 2; fetch a z 1", "a  lag 1", "a>b  0"},
		{"a key without a leader of its own", "leads b; write b m 2; leader a m 1", "a  deposed-leader 1", "a>b  1"},
		{"as a broker", "leads b; write b m 2; broker a m 1", "a  lag 1", "a>b  0"},
		{
			"each key by itself", "leads b x; leads c y; write b x 2; write c y 2; fetch a y 1; fetch a x 1; fetch a x 1",
			"a x deposed-leader 2, a y deposed-leader 1", "a>b x 2, a>c y 1",
		},
	} {
		h := partitioned(t, begun+test.steps)
		v, err := Check(h, Options{Model: Leadership, Promise: OrderedLag})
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
		tested := Leadership.Tested(h)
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
	const steps = "leads a x; write a x 1; write a m 1; fetch a x 1; broker a m 1; broker b m 1; leads b x; final-reads -; fetch b x 1; broker b m 1"
	for more, want := range map[string]Answer{"; broker a m 1": Holds, "": Undecided} {
		v, err := Check(partitioned(t, steps+more), Options{Model: Leadership})
		if err != nil || v.Answer() != want {
			t.Errorf("with %q: got %+v, %v; want %s", more, v, err, want)
		}
	}
}

func TestTwoValuesAtOneOffsetAreNoDualLeader(t *testing.T) {
	for key, want := range map[string]Kind{"x": KindConflict, "m": KindDualLeader} {
		h := partitioned(t, strings.ReplaceAll("leads a x; write a KEY 1; write a KEY 2; fetch a KEY 2", "KEY", key))
		h.Operations[1].Version, h.Operations[2].Version = 1, 1
		v, err := Check(h, Options{Model: Leadership})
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
	c := Log.Tested(h).LeaderChanges
	if len(c) != 2 || c[0].FirstWriteEvent != nil || c[0].Reads != 0 || c[1].Key != "0" || c[1].FirstWriteEvent == nil || c[1].Reads != 1 {
		t.Errorf("got %+v", c)
	}
}
