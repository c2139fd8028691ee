package checker_test

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// electionRecorder records an election of a, b and c, in milliseconds.
type electionRecorder struct {
	*histories.Recorder
	text bytes.Buffer
	now  int64
}

func newElectionRecorder() *electionRecorder {
	r := new(electionRecorder)
	r.Recorder = histories.NewRecorderAt(&r.text, func() int64 { return r.now * 1e6 })
	r.Note(histories.Group{Role: histories.InstanceRole, Nodes: []string{"a", "b", "c"}}.Event())
	return r
}

// note records an event of a role, of work or of a fault.
func (r *electionRecorder) note(node, what string, token histories.Version, earliest int64) {
	switch what {
	case "leads":
		r.Note(histories.Leads(node, histories.Version{}, earliest))
	case "claims":
		r.Note(histories.Claims(node, earliest))
	case "resigns":
		r.Note(histories.Resigns(node, earliest))
	case "works":
		r.Note(histories.Works(node, token, earliest))
	default:
		r.Note(histories.Fault{Targets: []string{node}}.Event(what, nil))
	}
}

func (r *electionRecorder) verdict(t *testing.T) *checker.Verdict {
	t.Helper()
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	h, err := histories.ReadHistory(bytes.NewReader(r.text.Bytes()), histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	v, err := checker.Check(t.Context(), h, checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// toldElection checks the story of an election among a, b and c.
func toldElection(t *testing.T, story string) *checker.Verdict {
	t.Helper()
	return checktest.VerdictOf(t, "members a b c role=instance; "+story, checker.Options{})
}

func TestElections(t *testing.T) {
	const cutOff = "0s a leads; 3s start-isolate a; 4.3s b leads; "
	const paused = "0s a leads earliest=0s; 1s start-pause a; 5s b leads earliest=4.99s; 9s stop-pause a; "
	const fenced = "0s a leads; 0.01s a works token=7; 4.3s b leads; "
	for _, c := range []struct {
		story               string
		byDefault, within2s checker.Answer
		says                string
	}{
		{cutOff + "5.4s a resigns", checker.Violated, checker.Holds, "At 3.0 s a was cut off from the other nodes. At 4.3 s b took over as leader. From 4.3 s to 5.4 s a went on as leader: two leaders for 1.1 s."},
		{cutOff + "4.3s a resigns", checker.Holds, checker.Holds, "no two instances"},
		{cutOff + "5s stop-isolate a; 5.01s a resigns", checker.Violated, checker.Undecided, "for at least 710 ms"},
		{cutOff + "9s a resigns earliest=3s", checker.Undecided, checker.Undecided, "for up to 4.7 s"},
		{cutOff + "9s a claims; 9s b claims", checker.Violated, checker.Violated, "a never gave up the lead"},
		{cutOff + "9s stop-isolate a", checker.Undecided, checker.Undecided, "record when nodes resign"},
		{"0s a leads; 1s a resigns; 2s a leads", checker.Undecided, checker.Holds, "the lead never moved"},
		{"0s a leads; 1s start-kill a; 1.5s stop-kill a; 5s b leads; 9s b resigns", checker.Holds, checker.Holds, "no two instances"},
		{"0s a leads; 1s start-kill a; 2s b leads; 3s stop-kill a; 4s a leads; 9s b resigns", checker.Violated, checker.Violated, "for 5.0 s"},

		{paused + "9.005s a resigns earliest=0.99s; 12s b claims", checker.Holds, checker.Holds, "none can have lasted over 5 ms"},
		{paused + "9.5s a resigns earliest=9.5s; 12s b claims", checker.Violated, checker.Holds, "From 9.0 s to 9.5 s a was awake again, and went on as leader: two leaders for 500 ms"},
		{paused + "9.005s a works earliest=8.999s; 9.005s a resigns earliest=0.99s; 12s b claims", checker.Violated, checker.Holds, "for a moment"},
		{paused + "9.005s a claims earliest=2s; 9.01s a resigns earliest=2s; 12s b claims", checker.Violated, checker.Holds, "for a moment"},

		{fenced + "4.4s b works token=8; 5s a works token=7; 9s a resigns", checker.Holds, checker.Violated, "so a resource could refuse"},
		{fenced + "4.4s b works token=8; 5.4s a resigns", checker.Holds, checker.Holds, "a had last worked with token 7"},
		{fenced + "4.4s b works token=7; 5.4s a resigns", checker.Violated, checker.Holds, "no resource could refuse"},
		{fenced + "4.4s b works token=8; 5s a works token=9; 5.1s b works token=10; 5.4s a resigns", checker.Violated, checker.Holds, "with token 9, and b had 8"},
		{fenced + "4.4s b works token=8; 5s a works; 5.4s a resigns", checker.Violated, checker.Holds, "had worked without a token"},
		{fenced + "5s a works token=7; 5.4s a resigns", checker.Undecided, checker.Holds, "their tokens do not show"},
		{fenced + "4.4s b works token=1; 5s a works token=7; 5.4s a resigns; 9s b resigns", checker.Violated, checker.Holds, "no resource could refuse"},
		{fenced + "4.4s b works token=6; 4.5s b resigns; 9s a resigns", checker.Holds, checker.Holds, "so b was the old leader"},

		{"0s a leads; 1s a resigns; 2s b leads; 5s a works; 9s b resigns", checker.Violated, checker.Violated, "a had given up at 1.0 s, but still worked as leader at 5.0 s"},
		{"0s a leads; 1s a resigns; 2s b leads; 4s b resigns; 5s a works; 5.5s a leads", checker.Holds, checker.Holds, "no two instances"},
		{"0s a leads; 1s c works; 2s a resigns; 3s b leads", checker.Violated, checker.Undecided, "c worked as leader, without having said that it leads"},
	} {
		v := toldElection(t, c.story)
		said := v.Reason
		if v.Incident != nil {
			said += " " + v.Incident.Text
		}
		if within, _, _ := v.JudgeLeaders(verdicts.AboutOverlap, 2*time.Second); v.Kept != c.byDefault || within != c.within2s || !strings.Contains(said, c.says) {
			t.Errorf("%s:\nexpected %s, %s and %q\nfound %s, %s: %s", c.story, c.byDefault, c.within2s, c.says, v.Kept, within, said)
		}
	}
}

// drawnInstance is the true state of an instance, and what a recorder that polls it has seen.
type drawnInstance struct {
	name, fault    string
	leads, seen    bool
	lastSeen       int64
	hasUnseenState bool
}

// step changes the instance now and then, but its role at most once between two looks.
func (in *drawnInstance) step(r *electionRecorder, rng *rand.Rand) {
	switch chance := rng.IntN(100); {
	case in.fault != "" && chance < 4:
		r.note(in.name, "stop-"+in.fault, histories.Version{}, 0)
		in.fault = ""
	case in.fault != "" || in.hasUnseenState:
	case chance < 1 || (in.leads && chance < 4):
		in.leads = !in.leads
		in.hasUnseenState = true
	case chance == 99:
		in.fault = []string{"pause", "kill"}[rng.IntN(2)]
		r.note(in.name, "start-"+in.fault, histories.Version{}, 0)
		in.hasUnseenState = in.leads && in.fault == "kill"
		in.leads = in.leads && in.fault == "pause"
	}
}

func (in *drawnInstance) look(r *electionRecorder, isExact bool) {
	earliest := in.lastSeen * 1e6
	if isExact {
		earliest = r.now * 1e6
	}
	switch {
	case in.fault == "pause":
		return
	case in.leads && in.seen:
		r.note(in.name, "claims", histories.Version{}, r.now*1e6)
	case in.leads:
		r.note(in.name, "leads", histories.Version{}, earliest)
	case in.seen:
		r.note(in.name, "resigns", histories.Version{}, earliest)
	}
	in.seen = in.leads
	in.lastSeen = r.now
	in.hasUnseenState = false
}

// The truth is counted here millisecond by millisecond, from the states themselves.
func TestTheBoundsOfAnElectionHoldItsTruth(t *testing.T) {
	const length = 300
	for seed := range scale.Count(t, 5000) {
		rng := rand.New(rand.NewPCG(uint64(seed), 0))
		lookEvery := []int{1, 3, 20}[seed%3]
		r := newElectionRecorder()
		all := []*drawnInstance{{name: "a", leads: true}, {name: "b"}, {name: "c"}}
		all[0].look(r, true)
		var together, unbroken, overlap, vacant, vacancy float64
		for r.now = 1; r.now < length; r.now++ {
			acting := 0
			for _, in := range all {
				in.step(r, rng)
				if rng.IntN(lookEvery) == 0 {
					in.look(r, lookEvery == 1)
				}
				if in.leads && in.fault == "" {
					acting++
				}
			}
			vacant++
			unbroken++
			if acting > 0 {
				vacant = 0
			}
			if acting > 1 {
				together++
			} else {
				unbroken = 0
			}
			overlap = max(overlap, unbroken)
			vacancy = max(vacancy, vacant)
		}
		for _, in := range all {
			in.look(r, lookEvery == 1)
		}
		r.Note(histories.Guarantees()) // which marks the end
		v := r.verdict(t)
		var least, most float64
		for _, c := range v.Election.Takeovers {
			least = max(least, c.OverlapMS)
			most = max(most, c.MostOverlapMS)
		}
		outage := v.LongestOutage
		isOutside := least > together || most < overlap || outage.MS > vacancy || outage.MostMS < vacancy
		isLoose := lookEvery == 1 && (least < overlap-1 || most > together || outage.MS < vacancy)
		if isOutside || isLoose || (v.Kept == checker.Violated && overlap == 0) {
			t.Fatalf("seed %d: an overlap of %v was measured as %v to %v, and an outage of %v as %+v: %s", seed, overlap, least, most, vacancy, outage, v.Reason)
		}
	}
}
