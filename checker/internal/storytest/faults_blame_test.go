package storytest

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
)

func worstEpisode(t *testing.T, h *histories.History) (checker.Episode, string) {
	t.Helper()
	v, err := checker.Check(h, checker.Options{})
	if err != nil || len(v.Episodes) == 0 {
		t.Fatal(v, err)
	}
	return v.Episodes[0], v.Anomalies[0].Text
}

func TestBlameAmongSeveralFaults(t *testing.T) {
	const led, replaced = "0 leads a; 0.5 write a x; ", "; 6 leads b; 7 write b y; 9 read a x"
	for _, test := range []struct {
		name, steps, fault string
		kind               checker.EpisodeKind
	}{
		{"a pause that had healed", led + "3 start-pause a; 5.15 stop-pause a; 5.3 write a x2; 5.5 start-isolate a" + replaced, "isolate", checker.EpisodeDeposedLeader},
		{"one that was shorter than the cut", led + "5.1 start-pause a; 5.15 stop-pause a; 5.5 start-isolate a" + replaced, "isolate", checker.EpisodeDeposedLeader},
		{"one that was longer", led + "3 start-pause a; 5.4 stop-pause a; 5.5 start-isolate a" + replaced, "pause isolate", checker.EpisodeDeposedLeader},
		{"one that healed as the cut began", led + "4 start-pause a; 5.5 start-isolate a; 5.6 stop-pause a" + replaced, "pause isolate", checker.EpisodeDeposedLeader},
		{"one within the cut", led + "4 start-isolate a; 5.1 start-pause a; 5.2 stop-pause a" + replaced, "isolate pause", checker.EpisodeDeposedLeader},
		{"one long before the takeover", led + "1 start-pause a; 2 stop-pause a" + replaced + "; 10 resigns a", "", checker.EpisodeDeposedLeader},
		{"a write during the election", led + "4 start-pause a; 5.5 stop-pause a; 5.6 write a x2" + replaced + "; 10 resigns a", "pause", checker.EpisodeDeposedLeader},
		{"a cut that had just healed", led + "4 start-isolate a; 5.9 stop-isolate a; 5.95 start-slow a; 6 leads b; 6.5 write b y; 6.6 read a x; 7 resigns a", "isolate slow", checker.EpisodeDeposedLeader},
		{"a slow disk does not hide a kill", led + "1 start-slow-disk a; 4 start-kill a; 5.9 stop-kill a" + replaced, "slow-disk kill", checker.EpisodeLag},
		{"a kill during the cut", led + "4 start-isolate a; 5.5 start-kill a; 6 leads b; 7 write b y; 8 stop-kill a; 9 read a x", "isolate kill", checker.EpisodeLag},
		{"a kill after the takeover", led + "4 start-isolate a; 6 leads b; 7 write b y; 7.5 start-kill a; 8 stop-kill a; 9 read a x", "isolate kill", checker.EpisodeLag},
		{"a kill after the read", led + "4 start-isolate a" + replaced + "; 10 start-kill a", "isolate", checker.EpisodeDeposedLeader},
		{"lag that outlasts a pause", "2 write a x; 2.9 start-pause b; 3 write a y; 3.05 start-isolate b; 3.1 stop-pause b; 4 read b x", "pause isolate", checker.EpisodeLag},
		{"lag after a restart", "2 write a x; 2.5 start-kill b; 2.9 stop-kill b; 3 write a y; 4 read b x", "kill", checker.EpisodeLag},
		{"a right answer since the restart", "2 write a x; 2.5 start-kill b; 2.8 stop-kill b; 2.9 read b x; 3 write a y; 4 read b x", "", checker.EpisodeLag},
		{"a value that came since the restart", "1 start-kill b; 1.5 stop-kill b; 2 write a x; 3 write a y; 4 read b x", "", checker.EpisodeLag},
		{"an earlier fault at another node", "2 write a x; 2.5 start-isolate c; 2.6 start-slow b; 3 write a y; 4 read b x", "slow", checker.EpisodeLag},
		{"only a fault at another node", "2 write a x; 2.5 start-isolate c; 3 write a y; 4 read b x", "", checker.EpisodeLag},
		{"the leader is cut off", led + "2.5 start-isolate a; 3 write a y; 4 read b x", "isolate", checker.EpisodeLag},
		{"a follower has not found the successor", led + "2 start-kill a; 3 leads b; 4 write b y; 5 read c x", "kill", checker.EpisodeLag},
		{"it has", led + "2 start-kill a; 3 leads b; 4 write b y; 4.5 write b z; 5 read c y", "", checker.EpisodeLag},
		{"the writer is, and no leader is known", "2 write a x; 2.5 start-isolate a; 3 write a y; 4 read b x", "isolate", checker.EpisodeLag},
		{"a follower that passed the write on", led + "3 write c y; 3.5 start-kill c; 4 read b x", "", checker.EpisodeLag},
		{"slight lag before the cut", "2 write a x; 3 write a y; 3.01 read b x; 3.02 start-isolate b; 4 read b x", "isolate", checker.EpisodeLag},
		{"a node that never catches up", "2 write a x; 2.5 start-isolate b; 3 write a y; 4 read b x; 5 stop-isolate b; 9 start-power-loss b; 10 stop-power-loss b; 11 read b x", "isolate", checker.EpisodeLag},
		{"a loss after a harmless pause", "0.5 write a x; 1 start-pause a; 1.1 write a y; 1.3 stop-pause a; 2 read a y; 3 start-kill a; 4 stop-kill a; 5 read a x", "kill", checker.EpisodeContradiction},
		{"a cut on the deposed leader", led + "1 start-isolate a; 2 leads b; 3 write b y; 4 read c y; 4.5 stop-isolate a; 5 read c x; 6 resigns a", "isolate", checker.EpisodeContradiction},
		{"a follower drops the write of a dead leader", led + "1 write a y; 2 start-kill a; 3 leads b; 4 read c y; 5 read c x", "kill", checker.EpisodeContradiction},
		{"a write that was doomed by a cut", "0.5 write a x; 1 start-isolate a; 2 write a y; 3 stop-isolate a; 4 read a y; 5 read a x", "isolate", checker.EpisodeContradiction},
	} {
		e, _ := worstEpisode(t, FromTimedSteps(t, test.steps))
		if namesOf(e.Faults()) != test.fault || e.Kind != test.kind || (e.Fault != nil) != (len(e.Faults()) == 1) {
			t.Errorf("%s: expected %q and %s, found %s: %s", test.name, test.fault, test.kind, e.Kind, e.Text)
		}
	}
}

func namesOf(faults []checker.Fault) string {
	var names []string
	for _, f := range faults {
		names = append(names, f.Name)
	}
	return strings.Join(names, " ")
}

func TestAnAnomalyNamesTheFaultAtItsNode(t *testing.T) {
	_, text := worstEpisode(t, FromTimedSteps(t, "2 write a x; 2.5 start-isolate c; 2.6 start-slow b; 3 write a y; 4 read b x"))
	if !strings.Contains(text, "during the fault slow b") {
		t.Error(text)
	}
}

func TestEpisodesFollowTraitsAndNotNames(t *testing.T) {
	const open checker.EpisodeKind = "open"
	const cutOff, hit = "Node 1 was cut off at 2.0 s.", "The fault kill-switch hit 1 at 2.0 s."
	for _, test := range []struct {
		fields, begins string
		kind           checker.EpisodeKind
	}{
		{`"f":"start-isolate","value":[1]`, cutOff, checker.EpisodeDeposedLeader},
		{`"f":"start-partition","value":["isolated",{"1":[2,3],"2":[1],"3":[1]}]`, cutOff, checker.EpisodeDeposedLeader},
		{`"f":"start-kill-switch","value":[1],"traits":["cuts"]`, cutOff, checker.EpisodeDeposedLeader},
		{`"f":"start-kill-switch","value":[1],"traits":[]`, hit, open},
		{`"f":"start-kill-switch","node":1,"traits":["restarts"]`, hit, checker.EpisodeLag},
		{`"f":"start-kill-switch","value":[1]`, "Node 1 was killed", checker.EpisodeLag},
		{`"f":"start-boom","value":[1],"traits":["kills"]`, "Node 1 was killed", checker.EpisodeLag},
		{`"f":"start-skill-test","value":[1]`, "The fault skill-test hit 1", open},
	} {
		h, err := histories.ReadHistory(strings.NewReader(`{"time":0,"process":"cluster","type":"info","f":"leads","node":1}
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
