package storytest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A mishap is what the culprit of a riddle does to its victim.
type mishap int

const (
	fallsBehind mishap = iota // until the fault ends
	staysBehind               // for good
	losesLeader               // the fault hits the leader, which goes on alone
	replaysLog                // it goes back for a moment after a restart
	mishaps
)

// A riddle is a scripted cluster in which one fault does harm, and others do none. Node 0 leads, and
// node 1 is the victim. Times are milliseconds.
type riddle struct {
	scriptedCluster
	mishap   mishap
	from, to int64 // of the culprit
	delay    int64 // of replication without a fault
}

const (
	riddleEnd  = 6000
	riddleStep = 40 // between two writes
)

// shown returns up to when the victim has the writes, at some time.
func (r *riddle) shown(at int64) int64 {
	switch {
	case r.mishap == replaysLog && at > r.to && at < r.to+300:
		return (at - r.to) * 2
	case r.mishap != replaysLog && at > r.from && (at < r.to || r.mishap == staysBehind):
		return r.from - r.delay
	}
	return at - r.delay
}

func newRiddle(t *testing.T, seed uint64) (*riddle, *histories.History) {
	t.Helper()
	r := &riddle{mishap: mishap(seed % uint64(mishaps))}
	r.Rand = rand.New(rand.NewPCG(seed, 2))
	r.from = 2000 + r.Int64N(1000)
	r.to = r.from + 1200 + r.Int64N(500)
	r.delay = r.Int64N(2) * r.Int64N(90)
	// The last event shows that no decoy led to a takeover. Otherwise the victim may be a deposed leader, which ranks first.
	for _, at := range []int64{0, riddleEnd} {
		r.add(at, histories.Leads(r.name(0), histories.At(1), histories.UnknownTime))
	}
	switch r.mishap {
	case losesLeader:
		r.fault("culprit-isolate", 0, r.from, r.to)
	case replaysLog:
		r.fault("culprit-kill", 1, r.from, r.to)
	default:
		r.fault("culprit-isolate", 1, r.from, r.to)
	}
	// Decoys hit the victim and the leader well before and after, and a bystander at any time.
	for n := range 6 {
		name := fmt.Sprint([]string{"pause", "power-loss", "slow"}[r.IntN(3)], n)
		node := r.IntN(3)
		from := 300 + r.Int64N(riddleEnd-600)
		if node != 2 && from > r.from-500 && from < r.to+500 {
			continue
		}
		r.fault(name, node, from, from+20+r.Int64N(100))
	}
	for at := int64(riddleStep); at < riddleEnd; at += riddleStep {
		r.write(r.IntN(2)*2, at)
		call := at + 5 + r.Int64N(25)
		down := r.mishap == replaysLog && call >= r.from-2 && call <= r.to
		if value := r.shown(call) / riddleStep; value > 0 && !down {
			r.do("read", 1, call, call+1, histories.OK, value)
		}
		r.do("read", 0, at+33, at+34, histories.OK, r.value)
	}
	slices.SortStableFunc(r.events, func(a, b histories.Event) int { return cmp.Compare(a.Time, b.Time) })
	h, err := histories.FromEvents(r.events)
	if err != nil {
		t.Fatal(err)
	}
	return r, h
}

func TestTheCulpritIsNamedAmongDecoys(t *testing.T) {
	for seed := range uint64(scale.Count(t, 600)) {
		r, h := newRiddle(t, seed)
		v, err := checker.Check(t.Context(), h, checker.Options{})
		if err != nil || len(v.Episodes) == 0 {
			t.Fatalf("seed %d: %v, %+v", seed, err, v)
		}
		worst := v.Episodes[0]
		if worst.Fault == nil || *worst.Fault.FromMS != float64(r.from) || !strings.Contains(v.Anomalies[0].Text, " the fault culprit") {
			t.Fatalf("seed %d, mishap %d at %d: %s\n%s", seed, r.mishap, r.from, worst.Text, v.Anomalies[0].Text)
		}
		if hasHealed := worst.Divergence.IsTold() && worst.Divergence.Outcome == divergence.Healed; (r.mishap == replaysLog && !hasHealed) || v.Warns(verdicts.CodeMaybeLost) {
			t.Fatalf("seed %d, mishap %d: %s\n%v", seed, r.mishap, worst.Text, v.Warnings())
		}
		for _, e := range v.Episodes {
			// A decoy that meets the usual lag cannot be told from its cause.
			harm := *e.StalenessMS > float64(2*r.delay+100)
			for _, f := range e.Faults() {
				if f.Targets[0] == r.name(2) || (harm && *f.FromMS != float64(r.from)) {
					t.Fatalf("seed %d, mishap %d at %d: a decoy is named: %s", seed, r.mishap, r.from, e.Text)
				}
			}
		}
	}
}

// withFaults returns a story in which each event of the nemesis was changed.
func withFaults(t *testing.T, steps string, change func(*histories.Event)) *histories.History {
	t.Helper()
	h := script.History(t, script.Instant, steps)
	for i := range h.Faults {
		if h.Faults[i].F != "leads" {
			change(&h.Faults[i])
		}
	}
	return h
}

func TestWhatAFaultTouches(t *testing.T) {
	const (
		behind = "1s a leads; 2s a write x; 2.5s start-FAULT b; 3s a write y; 3.5s stop-FAULT b; 4s b read x"
		late   = "1s a leads; 1.5s start-early b; 1.5s stop-early b; 2s a write x; 2s start-FAULT b; 2s stop-FAULT b; 3s a write y; 4s b read y; 5s b read x"
	)
	for _, test := range []struct {
		name, steps string
		fault       histories.Fault
		failed      bool
		want        string
	}{
		{"no targets", behind, histories.Fault{}, false, "FAULT"},
		{"a partition of others", behind, histories.Fault{Targets: []string{"c", "d"}, Traits: histories.Cuts}, false, ""},
		{"a partition with the leader", behind, histories.Fault{Targets: []string{"a", "d"}, Traits: histories.Cuts}, false, "FAULT"},
		{"no effect", behind, histories.Fault{Targets: []string{"b"}, Traits: histories.Cuts, NoEffect: "no traffic"}, false, ""},
		{"only a kill", behind, histories.Fault{Targets: []string{"b"}, Traits: histories.CutsPower, NoEffect: "nothing to drop"}, false, "FAULT"},
		{"it could not begin", behind, histories.Fault{Targets: []string{"b"}, Traits: histories.CutsPower}, true, ""},
		{"a late message", late, histories.Fault{Targets: []string{"a", "b"}}, false, "FAULT"},
		{"a late message to another node", late, histories.Fault{Targets: []string{"a", "c"}}, false, ""},
	} {
		h := withFaults(t, test.steps, func(e *histories.Event) {
			recorded := test.fault.Event(e.F, nil)
			e.Value = recorded.Value
			e.Extra = recorded.Extra
			if test.failed {
				e.Error = "refused"
			}
		})
		e, anomaly := worstEpisode(t, h)
		if namesOf(e.Faults()) != test.want || strings.Contains(anomaly, "fault") != (test.want != "") {
			t.Errorf("%s: expected %q, found %s\n%s", test.name, test.want, e.Text, anomaly)
		}
	}
}

func TestEarlyLagIsNotPartOfALaterContradiction(t *testing.T) {
	v, err := checker.Check(t.Context(), script.History(t, script.Instant, "1s a write x; 1.9s start-pause b; 2s a write y; 2.1s stop-pause b; 2.2s b read x; 2.4s b read y; 2.5s start-kill b; 2.7s stop-kill b; 2.8s b read x"), checker.Options{})
	if err != nil || len(v.Episodes) != 2 || namesOf(v.Episodes[0].Faults()) != "kill" || namesOf(v.Episodes[1].Faults()) != "pause" {
		t.Errorf("%v, %+v", err, v.Episodes)
	}
}

func TestAReplayIsNoLoss(t *testing.T) {
	const (
		begun    = "1s a write x; 2s a write y; 3s b read y; "
		restart  = "4s start-kill b; 5s stop-kill b; 6s b read x; "
		caughtUp = "7s a write z; 8s b read z"
	)
	for _, test := range []struct {
		name, steps string
		lost        bool
	}{
		{"the writer has it", begun + restart + caughtUp, false},
		{"only a follower returns it", "0s b leads; " + begun + restart + "6.5s c read y; " + caughtUp, true},
		{"it comes back", "1s b write x; 2s b write y; 3s b read y; " + restart + "7s b read y", false},
		{"no restart", begun + "4s start-pause b; 5s stop-pause b; 6s b read x; " + caughtUp, false},
		{"the writer was cut off", begun + "4s start-isolate a; 5s stop-isolate a; 6s b read x; " + caughtUp, true},
		{"a third node was killed", begun + "4s start-kill c; 5s stop-kill c; 6s b read x; " + caughtUp, false},
		{"another leader", "0s a leads; " + begun + "4s start-pause b; 5s stop-pause b; 5.5s c leads; 6s b read x; " + caughtUp, true},
		{"both went back", begun + "4s start-pause b; 5s stop-pause b; 6s b read x; 6.5s a read x; " + caughtUp, true},
		{"the writer restarted too", begun + "3.5s start-kill a; 3.6s stop-kill a; " + restart + caughtUp, true},
		{"the writer went back too", begun + restart + "6.5s a read x; " + caughtUp, true},
		{"the leader went back", "0s b leads; " + begun + restart + caughtUp, true},
		{"only it had the last write", begun + "3.5s b write u; " + restart + caughtUp, true},
		{"it never catches up", begun + restart + "7s a read y; 8s b read x", false},
	} {
		v, err := checker.Check(t.Context(), script.History(t, script.Instant, test.steps), checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if v.Warns(verdicts.CodeMaybeLost) != test.lost {
			t.Errorf("%s: %s\n%v", test.name, v.Episodes[0].Text, v.Warnings())
		}
	}
}

func TestALostElementNamesTheFaultThatTookIt(t *testing.T) {
	var lines []string
	add := func(format string, args ...any) {
		lines = append(lines, fmt.Sprintf(`{"time":%d,`, (len(lines)+1)*2e8)+fmt.Sprintf(format, args...)+"}")
	}
	do := func(f, value string) {
		add(`"process":0,"type":"invoke","f":%q,"value":%s,"node":"a"`, f, value)
		add(`"process":0,"type":"ok","f":%q,"value":%s,"node":"a"`, f, value)
	}
	fault := func(name, node string) {
		add(`"process":"nemesis","type":"info","f":"start-%s","value":[%q]`, name, node)
		add(`"process":"nemesis","type":"info","f":"stop-%s","value":[%q]`, name, node)
	}
	do("add", "1")
	fault("pause", "a")
	do("read", "[1]")
	fault("power-loss", "a")
	fault("isolate", "b")
	do("read", "[]")
	fault("kill", "a")
	do("read", "[]")
	h, err := histories.ReadHistory(strings.NewReader(strings.Join(lines, "\n")), histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	v, err := checker.Check(t.Context(), h, checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	lost := slices.IndexFunc(v.Anomalies, func(a checker.Anomaly) bool { return a.Kind == verdicts.KindLost })
	if lost < 0 || !strings.Contains(v.Anomalies[lost].Text, "; after the fault power-loss a") {
		t.Errorf("%+v", v.Anomalies)
	}
}

func TestAShardHasTheSameCausesAsAKey(t *testing.T) {
	for name, steps := range map[string]string{
		"a stale read": "1s a write x 1; 1.5s b read x 1; 2s start-isolate a; 3s c write x 2; 5s b read x 1; 6s stop-isolate a",
		"a takeover": "1s start-slow a; 1.2s stop-slow a; 1.5s a write x 1; 1.6s start-isolate a; 2s b leads key=LED earliest=1.7s; " +
			"3s b write x 2; 4s a read x 1; 5s a claims key=LED; 6s stop-isolate a",
	} {
		for led, defaults := range map[string]string{"x": "", "s": "default shard=s"} {
			story := strings.ReplaceAll("0s a leads key=LED; "+steps, "LED", led)
			e, anomaly := worstEpisode(t, script.History(t, defaults, story))
			if namesOf(e.Faults()) != "isolate" || !strings.Contains(anomaly, "isolate") {
				t.Errorf("%s, with a leader of %s: %s\n%s", name, led, e.Text, anomaly)
			}
		}
	}
}

func TestATakeoverOfItsShardMayHaveLostTheLastWrite(t *testing.T) {
	const story = "default shard=s; 0s a leads key=s; 1s a write x 1; 2s a write x 2; 4s b read x 1"
	for takeover, warns := range map[string]bool{"3s b leads key=s": true, "3s b leads key=other": false} {
		v, err := checker.Check(t.Context(), script.History(t, story, takeover), checker.Options{Promise: checker.OrderedLag})
		if err != nil {
			t.Fatal(err)
		}
		if v.Warns(verdicts.CodeMaybeLost) != warns {
			t.Errorf("%s: %v", takeover, v.Warnings())
		}
	}
}
