package storytest

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func worstEpisode(t *testing.T, h *histories.History) (checker.Episode, string) {
	t.Helper()
	v, err := checker.Check(t.Context(), h, checker.Options{})
	if err != nil || len(v.Episodes) == 0 {
		t.Fatal(v, err)
	}
	return v.Episodes[0], v.Anomalies[0].Text
}

func TestBlameAmongSeveralFaults(t *testing.T) {
	const led, replaced = "0s a leads; 0.5s a write x; ", "; 6s b leads; 7s b write y; 9s a read x"
	for _, test := range []struct {
		name, steps, fault string
		kind               verdicts.EpisodeKind
	}{
		{"a pause that had healed", led + "3s start-pause a; 5.15s stop-pause a; 5.3s a write x2; 5.5s start-isolate a" + replaced, "isolate", verdicts.EpisodeDeposedLeader},
		{"one that was shorter than the cut", led + "5.1s start-pause a; 5.15s stop-pause a; 5.5s start-isolate a" + replaced, "isolate", verdicts.EpisodeDeposedLeader},
		{"one that was longer", led + "3s start-pause a; 5.4s stop-pause a; 5.5s start-isolate a" + replaced, "pause isolate", verdicts.EpisodeDeposedLeader},
		{"one that healed as the cut began", led + "4s start-pause a; 5.5s start-isolate a; 5.6s stop-pause a" + replaced, "pause isolate", verdicts.EpisodeDeposedLeader},
		{"one within the cut", led + "4s start-isolate a; 5.1s start-pause a; 5.2s stop-pause a" + replaced, "isolate pause", verdicts.EpisodeDeposedLeader},
		{"one long before the takeover", led + "1s start-pause a; 2s stop-pause a" + replaced + "; 10s a resigns", "", verdicts.EpisodeDeposedLeader},
		{"a write during the election", led + "4s start-pause a; 5.5s stop-pause a; 5.6s a write x2" + replaced + "; 10s a resigns", "pause", verdicts.EpisodeDeposedLeader},
		{"a cut that had just healed", led + "4s start-isolate a; 5.9s stop-isolate a; 5.95s start-slow a; 6s b leads; 6.5s b write y; 6.6s a read x; 7s a resigns", "isolate slow", verdicts.EpisodeDeposedLeader},
		{"a slow disk does not hide a kill", led + "1s start-slow-disk a; 4s start-kill a; 5.9s stop-kill a" + replaced, "slow-disk kill", verdicts.EpisodeLag},
		{"a kill during the cut", led + "4s start-isolate a; 5.5s start-kill a; 6s b leads; 7s b write y; 8s stop-kill a; 9s a read x", "isolate kill", verdicts.EpisodeLag},
		{"a kill after the takeover", led + "4s start-isolate a; 6s b leads; 7s b write y; 7.5s start-kill a; 8s stop-kill a; 9s a read x", "isolate kill", verdicts.EpisodeLag},
		{"a kill after the read", led + "4s start-isolate a" + replaced + "; 10s start-kill a", "isolate", verdicts.EpisodeDeposedLeader},
		{"lag that outlasts a pause", "2s a write x; 2.9s start-pause b; 3s a write y; 3.05s start-isolate b; 3.1s stop-pause b; 4s b read x", "pause isolate", verdicts.EpisodeLag},
		{"lag after a restart", "2s a write x; 2.5s start-kill b; 2.9s stop-kill b; 3s a write y; 4s b read x", "kill", verdicts.EpisodeLag},
		{"a right answer since the restart", "2s a write x; 2.5s start-kill b; 2.8s stop-kill b; 2.9s b read x; 3s a write y; 4s b read x", "", verdicts.EpisodeLag},
		{"a value that came since the restart", "1s start-kill b; 1.5s stop-kill b; 2s a write x; 3s a write y; 4s b read x", "", verdicts.EpisodeLag},
		{"an earlier fault at another node", "2s a write x; 2.5s start-isolate c; 2.6s start-slow b; 3s a write y; 4s b read x", "slow", verdicts.EpisodeLag},
		{"only a fault at another node", "2s a write x; 2.5s start-isolate c; 3s a write y; 4s b read x", "", verdicts.EpisodeLag},
		{"the leader is cut off", led + "2.5s start-isolate a; 3s a write y; 4s b read x", "isolate", verdicts.EpisodeLag},
		{"a follower has not found the successor", led + "2s start-kill a; 3s b leads; 4s b write y; 5s c read x", "kill", verdicts.EpisodeLag},
		{"it has", led + "2s start-kill a; 3s b leads; 4s b write y; 4.5s b write z; 5s c read y", "", verdicts.EpisodeLag},
		{"the writer is, and no leader is known", "2s a write x; 2.5s start-isolate a; 3s a write y; 4s b read x", "isolate", verdicts.EpisodeLag},
		{"a follower that passed the write on", led + "3s c write y; 3.5s start-kill c; 4s b read x", "", verdicts.EpisodeLag},
		{"slight lag before the cut", "2s a write x; 3s a write y; 3.01s b read x; 3.02s start-isolate b; 4s b read x", "isolate", verdicts.EpisodeLag},
		{"a node that never catches up", "2s a write x; 2.5s start-isolate b; 3s a write y; 4s b read x; 5s stop-isolate b; 9s start-power-loss b; 10s stop-power-loss b; 11s b read x", "isolate", verdicts.EpisodeLag},
		{"a loss after a harmless pause", "0.5s a write x; 1s start-pause a; 1.1s a write y; 1.3s stop-pause a; 2s a read y; 3s start-kill a; 4s stop-kill a; 5s a read x", "kill", verdicts.EpisodeContradiction},
		{"a cut on the deposed leader", led + "1s start-isolate a; 2s b leads; 3s b write y; 4s c read y; 4.5s stop-isolate a; 5s c read x; 6s a resigns", "isolate", verdicts.EpisodeContradiction},
		{"a follower drops the write of a dead leader", led + "1s a write y; 2s start-kill a; 3s b leads; 4s c read y; 5s c read x", "kill", verdicts.EpisodeContradiction},
		{"a write that was doomed by a cut", "0.5s a write x; 1s start-isolate a; 2s a write y; 3s stop-isolate a; 4s a read y; 5s a read x", "isolate", verdicts.EpisodeContradiction},
	} {
		e, _ := worstEpisode(t, script.History(t, script.Instant, test.steps))
		if namesOf(e.Faults()) != test.fault || e.Kind != test.kind || (e.Fault != nil) != (len(e.Faults()) == 1) {
			t.Errorf("%s: expected %q and %s, found %s: %s", test.name, test.fault, test.kind, e.Kind, e.Text)
		}
	}
}

func namesOf(faults []verdicts.Fault) string {
	var names []string
	for _, f := range faults {
		names = append(names, f.Name)
	}
	return strings.Join(names, " ")
}

func TestAnAnomalyNamesTheFaultAtItsNode(t *testing.T) {
	_, text := worstEpisode(t, script.History(t, script.Instant, "2s a write x; 2.5s start-isolate c; 2.6s start-slow b; 3s a write y; 4s b read x"))
	if !strings.Contains(text, "during the fault slow b") {
		t.Error(text)
	}
}

func TestEpisodesFollowTraitsAndNotNames(t *testing.T) {
	const open verdicts.EpisodeKind = "open"
	const cutOff, hit = "At 2.0 s node 1 was cut off", "At 2.0 s the fault kill-switch hit node 1."
	for _, test := range []struct {
		fields, begins string
		kind           verdicts.EpisodeKind
	}{
		{`"f":"start-isolate","value":[1]`, cutOff, verdicts.EpisodeDeposedLeader},
		{`"f":"start-partition","value":["isolated",{"1":[2,3],"2":[1],"3":[1]}]`, cutOff, verdicts.EpisodeDeposedLeader},
		{`"f":"start-kill-switch","value":[1],"traits":["cuts"]`, cutOff, verdicts.EpisodeDeposedLeader},
		{`"f":"start-kill-switch","value":[1],"traits":[]`, hit, open},
		{`"f":"start-kill-switch","node":1,"traits":["restarts"]`, hit, verdicts.EpisodeLag},
		{`"f":"start-kill-switch","value":[1]`, "At 2.0 s node 1 was killed", verdicts.EpisodeLag},
		{`"f":"start-boom","value":[1],"traits":["kills"]`, "At 2.0 s node 1 was killed", verdicts.EpisodeLag},
		{`"f":"start-skill-test","value":[1]`, "At 2.0 s the fault skill-test hit node 1", open},
	} {
		h, err := histories.ReadHistory(strings.NewReader(`{"time":0,"process":"cluster","type":"info","f":"leads","node":1}
{"time":0,"process":"cluster","type":"info","f":"guarantees","value":["returns-following"]}
{"time":500000000,"process":0,"type":"invoke","f":"write","value":1,"node":1}
{"time":510000000,"process":0,"type":"ok","f":"write"}
{"time":2000000000,"process":"nemesis","type":"info",`+test.fields+`}
{"time":2500000000,"process":"cluster","type":"info","f":"leads","node":"2"}
{"time":3000000000,"process":0,"type":"invoke","f":"write","value":2,"node":2}
{"time":3010000000,"process":0,"type":"ok","f":"write"}
{"time":4000000000,"process":1,"type":"invoke","f":"read","node":"1"}
{"time":4010000000,"process":1,"type":"ok","f":"read","value":1}
`), histories.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		e, _ := worstEpisode(t, h)
		if e.Open != nil {
			e.Kind = open
		}
		if !strings.HasPrefix(e.Text, test.begins) || e.Kind != test.kind {
			t.Errorf("%s: expected %s, %q; found %s, %q", test.fields, test.kind, test.begins, e.Kind, e.Text)
		}
	}
}
