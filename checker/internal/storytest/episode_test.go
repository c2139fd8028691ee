package storytest

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestEpisodesTellWhoWasStaleWhen(t *testing.T) {
	const begun = "1s a leads; 2s a write x; "
	const follows = "0s guarantees returns-following up-to-date-follows; " + begun
	for _, test := range []struct{ name, steps, kinds, worst string }{
		{"fresh reads", begun + "3s b read x", "", ""},
		{
			"a deposed leader, who then lags as a follower",
			begun + "4s start-isolate a; 6s b leads; 7s b write y; 8s a read x; 10s a read x; 11s stop-isolate a; 12s a resigns; 12s a read x",
			"deposed-leader lag", "At 4.0 s a was cut off from the other nodes. At 6.0 s b took over as leader. From 8.0 s to 10.0 s a still answered as leader: 2 of the 3 stale reads, up to 3000 ms old.",
		},
		{
			"a leader that is not seen to resign",
			follows + "4s start-pause a; 6s b leads; 7s b write y; 8s stop-pause a; 9s a read x; 10s a read y; 20s b write z; 25s a read y",
			"lag lag", "At 4.0 s a was paused. At 9.0 s a was behind: 1 of the 2 stale reads, 2000 ms old. At 9.0 s a may have been a deposed leader: b had taken over, and nothing shows when a gave up the lead.",
		},
		{
			"a new leader that answers before it has applied its log",
			begun + "3s a write y; 4s start-isolate a; 6s b leads; 6.01s b read x; 6.02s b read y; 8s stop-isolate a",
			"lag", "At 4.0 s a was cut off from the other nodes. At 6.0 s b had just been elected, and was behind: 1 stale read, 3010 ms old.",
		},
		{
			"a follower that was behind long before it led",
			begun + "3s a write y; 4s start-isolate a; 5s b read x; 6s b leads; 8s stop-isolate a",
			"lag", "At 4.0 s a was cut off from the other nodes. At 5.0 s b was behind: 1 stale read, 2000 ms old.",
		},
		{
			"a removed leader does not answer as one",
			follows + "4s start-remove a; 6s b leads; 7s b write y; 9s a read x; 10s stop-remove a",
			"lag", "At 4.0 s the fault remove hit a. At 9.0 s a was behind: 1 stale read, 2000 ms old.",
		},
		{
			"a killed leader returns as a follower",
			follows + "4s start-kill a; 6s b leads; 7s b write y; 8s stop-kill a; 9s a read x",
			"lag", "At 4.0 s a was killed. At 9.0 s a was behind: 1 stale read, 2000 ms old.",
		},
		{
			"that is not assumed unless it is declared",
			begun + "4s start-kill a; 6s b leads; 7s b write y; 8s stop-kill a; 9s a read x",
			"lag", "At 4.0 s a was killed. At 9.0 s a was behind: 1 stale read, 2000 ms old. At 9.0 s a may have been a deposed leader: b had taken over, and nothing shows when a gave up the lead.",
		},
		{
			"a leader that lost power returns as a follower", follows + "4s start-power-loss a; 6s b leads; 7s b write y; 8s stop-power-loss a; 9s a read x",
			"lag", "At 4.0 s a lost power. At 9.0 s a was behind: 1 stale read, 2000 ms old.",
		},
		{
			"a fault that had healed may have begun the lag",
			"2s a write x; 2.9s start-pause b; 3s a write y; 3.1s stop-pause b; 3.2s start-slow b; 3.5s start-pause c; 4s b read x",
			"lag", "At 2.9 s b was paused, which is one of two possible causes. At 3.2 s the fault slow hit b, which is one of two possible causes. At 4.0 s b was behind: 1 stale read, 1000 ms old.",
		},
		{
			"one that came after the first stale read is no cause",
			"2s a write x; 2.5s start-slow b; 3s a write y; 3.5s b read x; 3.6s start-pause b; 3.7s stop-pause b; 4s b read x",
			"lag", "At 2.5 s the fault slow hit b. From 3.5 s to 4.0 s b was behind: 2 stale reads, up to 1000 ms old.",
		},
		{
			"a message that is delayed later is no cause",
			"2s a write x; 3s a write y; 3s start-delay b; 3s stop-delay b; 4s b read x; 4.2s start-drop b; 4.2s stop-drop b; 4.5s b read x",
			"lag", "At 3.0 s the fault delay hit b. From 4.0 s to 4.5 s b was behind: 2 stale reads, up to 1500 ms old.",
		},
		{"a leader that still leads", begun + "3s b write y; 4s a read x; 5s a leads; 6s a leads; 7s a leads", "lag", "At 4.0 s a was behind: 1 stale read, 1000 ms old."},
		{
			"two periods without leaders", "2s a write x; 3s a write y; 4s b read x; 8s b read x; 20s a write z; 21s b read y",
			"lag lag", "From 4.0 s to 8.0 s b was behind: 2 of the 3 stale reads, up to 5000 ms old.",
		},
		{
			"a node that goes back", "2s a write x; 3s a write y; 4s b read y; 5s b read x; 9s c read x", "contradiction lag",
			"At 2.0 s a acknowledged the change of the register to x. At 3.0 s a acknowledged the change of the register to y. " +
				"At 4.0 s b had y. At 5.0 s b had gone back: it had x.",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			v, err := checker.Check(t.Context(), script.History(t, script.Instant, test.steps), checker.Options{})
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
	got, err := json.Marshal(checker.NewTested(script.History(t, script.Instant, "1s a leads; 2s a write x; 2s a read x; 3s start-kill a; 4s b write y fail; 4s b read x; 5s b leads; "+
		"6s b write z; 7s stop-kill a; 7s b read z; 8s b write u; 9s start-kill c; 10s b write v fail; 11s stop-kill c; 15s b write w fail; 15s b read u"), checker.Model{}))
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
	v, err := checker.Check(t.Context(), script.History(t, script.Instant, "1s n write x; 2s start-a n; 3s start-b n; 4s stop-b n; 5s stop-a n; 8s n write y; 9s m read x"), checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(v.Anomalies[0].Text, "fault") || v.Convergence[0].ConvergedMS != 4000 || v.Convergence[1].ConvergedMS != 5000 {
		t.Errorf("%s\n%+v", v.Anomalies[0].Text, v.Convergence)
	}
}

// A stale final read is contradictory, but a history with deletes has no order of writes in which to find the proof.
func TestStaleFinalReadsAmongDeletesHaveEpisodes(t *testing.T) {
	const story = "a write 1; a delete; a write 2; final-reads; a read 2; b read 1; c read 1; c read 1"
	v, err := checker.Check(t.Context(), script.History(t, story), checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if v.Warns(verdicts.CodeInternalError) || len(v.Episodes) != 2 {
		t.Errorf("%d episodes, with the warnings %v", len(v.Episodes), v.Warnings())
	}
}
