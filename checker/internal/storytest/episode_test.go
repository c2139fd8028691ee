package storytest

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
)

func TestEpisodesTellWhoWasStaleWhen(t *testing.T) {
	const begun = "1 leads a; 2 write a x; "
	for _, test := range []struct{ name, steps, kinds, worst string }{
		{"fresh reads", begun + "3 read b x", "", ""},
		{
			"a deposed leader, who then lags as a follower",
			begun + "4 start-isolate a; 6 leads b; 7 write b y; 8 read a x; 10 read a x; 11 stop-isolate a; 12 resigns a; 12 read a x",
			"deposed-leader lag", "a was cut off at 4.0 s. b took over at 6.0 s. From 8.0 s to 10.0 s a still answered as leader: 2 stale reads, up to 3.0 s old.",
		},
		{
			"a leader that is not seen to resign",
			begun + "4 start-pause a; 6 leads b; 7 write b y; 8 stop-pause a; 9 read a x; 10 read a y; 20 write b z; 25 read a y",
			"lag lag", "a was paused at 4.0 s. At 9.0 s a was behind: 1 stale read, 2.0 s old. It may have been a deposed leader: b had taken over, and nothing shows when a gave up the lead.",
		},
		{
			"a new leader that answers before it has applied its log",
			begun + "3 write a y; 4 start-isolate a; 6 leads b; 6.01 read b x; 6.02 read b y; 8 stop-isolate a",
			"lag", "a was cut off at 4.0 s. At 6.0 s b was behind: 1 stale read, 3.0 s old. It had just been elected.",
		},
		{
			"a follower that was behind long before it led",
			begun + "3 write a y; 4 start-isolate a; 5 read b x; 6 leads b; 8 stop-isolate a",
			"lag", "a was cut off at 4.0 s. At 5.0 s b was behind: 1 stale read, 2.0 s old.",
		},
		{
			"a removed leader does not answer as one",
			begun + "4 start-remove a; 6 leads b; 7 write b y; 9 read a x; 10 stop-remove a",
			"lag", "The fault remove hit a at 4.0 s. At 9.0 s a was behind: 1 stale read, 2.0 s old.",
		},
		{
			"a killed leader returns as a follower",
			begun + "4 start-kill a; 6 leads b; 7 write b y; 8 stop-kill a; 9 read a x",
			"lag", "a was killed at 4.0 s. At 9.0 s a was behind: 1 stale read, 2.0 s old.",
		},
		{
			"so does one that lost power", begun + "4 start-power-loss a; 6 leads b; 7 write b y; 8 stop-power-loss a; 9 read a x",
			"lag", "a lost power at 4.0 s. At 9.0 s a was behind: 1 stale read, 2.0 s old.",
		},
		{
			"a fault that had healed may have begun the lag",
			"2 write a x; 2.9 start-pause b; 3 write a y; 3.1 stop-pause b; 3.2 start-slow b; 3.5 start-pause c; 4 read b x",
			"lag", "At 4.0 s b was behind: 1 stale read, 1.0 s old. Either of two faults may be the cause: pause b (2.900 s - 3.100 s), slow b (from 3.200 s on).",
		},
		{
			"one that came after the first stale read is no cause",
			"2 write a x; 2.5 start-slow b; 3 write a y; 3.5 read b x; 3.6 start-pause b; 3.7 stop-pause b; 4 read b x",
			"lag", "The fault slow hit b at 2.5 s. From 3.5 s to 4.0 s b was behind: 2 stale reads, up to 1.0 s old.",
		},
		{
			"a message that is delayed later is no cause",
			"2 write a x; 3 write a y; 3 start-delay b; 3 stop-delay b; 4 read b x; 4.2 start-drop b; 4.2 stop-drop b; 4.5 read b x",
			"lag", "The fault delay hit b at 3.0 s. From 4.0 s to 4.5 s b was behind: 2 stale reads, up to 1.5 s old.",
		},
		{"a leader that still leads", begun + "3 write b y; 4 read a x; 5 leads a; 6 leads a; 7 leads a", "lag", "At 4.0 s a was behind: 1 stale read, 1.0 s old."},
		{
			"two periods without leaders", "2 write a x; 3 write a y; 4 read b x; 8 read b x; 20 write a z; 21 read b y",
			"lag lag", "From 4.0 s to 8.0 s b was behind: 2 stale reads, up to 5.0 s old.",
		},
		{
			"a node that goes back", "2 write a x; 3 write a y; 4 read b y; 5 read b x; 9 read c x", "contradiction lag",
			"At 5.0 s b gave answers that no single order explains: 1 contradictory read and 1 stale read, at least 2000 ms old.",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			v, err := checker.Check(FromTimedSteps(t, test.steps), checker.Options{})
			if err != nil {
				t.Fatal(err)
			}
			var kinds []string
			for _, e := range v.Episodes {
				kinds = append(kinds, string(e.Kind))
			}
			if strings.Join(kinds, " ") != test.kinds || (test.worst != "" && v.Episodes[0].Text != test.worst) {
				t.Errorf("got %+v\nwant %s: %s", v.Episodes, test.kinds, test.worst)
			}
		})
	}
}

func TestWhatAHistoryTested(t *testing.T) {
	got, err := json.Marshal(checker.NewTested(FromTimedSteps(t, "1 leads a; 2 write a x; 2 read a x; 3 start-kill a; 4 refused b y; 4 read b x; 5 leads b; "+
		"6 write b z; 7 stop-kill a; 7 read b z; 8 write b u; 9 start-kill c; 10 refused b v; 11 stop-kill c; 15 refused b w; 15 read b u")))
	want := `{"writes":{"ok":3,"failed":3,"unknown":0},"reads":{"ok":4,"failed":0,"unknown":0},"faults":[` +
		`{"name":"kill","targets":["a"],"from_ms":3000,"to_ms":7000,"traits":["restarts","kills"],"took_effect":true,"aimed_at_leader":false,"leader_changed":true,"writes_unavailable_ms":4000,"reads_unavailable_ms":3000},` +
		`{"name":"kill","targets":["c"],"from_ms":9000,"to_ms":11000,"traits":["restarts","kills"],"took_effect":true,"aimed_at_leader":false,"leader_changed":false,"writes_unavailable_ms":7000,"reads_unavailable_ms":8000}],` +
		`"leader_changes":[{"old":"a","new":"b","at_ms":5000,"first_write_event":12,"first_write_ms":6000,"reads":0,"answered":0}],` +
		`"stalled":{"from_ms":8000,"to_ms":15000,"attempts":2,"healthy_ms":5000}}`
	if err != nil || string(got) != want {
		t.Errorf("got  %s, %v\nwant %s", got, err, want)
	}
}

func TestFaultsOnAnotherNodeAreMeasuredButNotNamed(t *testing.T) {
	v, err := checker.Check(FromTimedSteps(t, "1 write n x; 2 start-a n; 3 start-b n; 4 stop-b n; 5 stop-a n; 8 write n y; 9 read m x"), checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(v.Anomalies[0].Text, "fault") || v.Convergence[0].ConvergedMS != 4000 || v.Convergence[1].ConvergedMS != 5000 {
		t.Errorf("%s\n%+v", v.Anomalies[0].Text, v.Convergence)
	}
}
