package checker

import (
	"bytes"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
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

func (r *electionRecorder) verdict(t *testing.T) *Verdict {
	t.Helper()
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	h, err := histories.ReadHistory(bytes.NewReader(r.text.Bytes()), histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	v, err := Check(h, Options{})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// toldElection checks steps such as "4300 b leads". A number after them is a token, or with < the field earliest.
func toldElection(t *testing.T, story string) *Verdict {
	r := newElectionRecorder()
	for step := range strings.SplitSeq(story, ";") {
		words := strings.Fields(step)
		r.now, _ = strconv.ParseInt(words[0], 10, 64)
		var token histories.Version
		earliest := histories.UnknownTime
		for _, word := range words[3:] {
			digits, isEarliest := strings.CutPrefix(word, "<")
			n, _ := strconv.ParseInt(digits, 10, 64)
			if isEarliest {
				earliest = n * 1e6
			} else {
				token = histories.At(n)
			}
		}
		r.note(words[1], words[2], token, earliest)
	}
	return r.verdict(t)
}

func TestElections(t *testing.T) {
	const cutOff = "0 a leads; 3000 a start-isolate; 4300 b leads; "
	const paused = "0 a leads <0; 1000 a start-pause; 5000 b leads <4990; 9000 a stop-pause; "
	const fenced = "0 a leads; 10 a works 7; 4300 b leads; "
	for _, c := range []struct {
		story               string
		byDefault, within2s Answer
		says                string
	}{
		{cutOff + "5400 a resigns", Violated, Holds, "a was cut off at 3.0 s. b took over at 4.3 s. a went on as leader until 5.4 s: two leaders for 1.1 s."},
		{cutOff + "4300 a resigns", Holds, Holds, "no two instances"},
		{cutOff + "5000 a stop-isolate; 5010 a resigns", Violated, Undecided, "for at least 710 ms"},
		{cutOff + "9000 a resigns <3000", Undecided, Undecided, "for up to 4.7 s"},
		{cutOff + "9000 a claims; 9000 b claims", Violated, Violated, "a never gave up the lead"},
		{cutOff + "9000 a stop-isolate", Undecided, Undecided, "record when nodes resign"},
		{"0 a leads; 1000 a resigns; 2000 a leads", Undecided, Holds, "the lead never moved"},
		{"0 a leads; 1000 a start-kill; 1500 a stop-kill; 5000 b leads; 9000 b resigns", Holds, Holds, "no two instances"},
		{"0 a leads; 1000 a start-kill; 2000 b leads; 3000 a stop-kill; 4000 a leads; 9000 b resigns", Violated, Violated, "for 5.0 s"},

		{paused + "9005 a resigns <990; 12000 b claims", Holds, Holds, "none can have lasted over 5 ms"},
		{paused + "9500 a resigns <9500; 12000 b claims", Violated, Holds, "a woke at 9.0 s, and went on as leader until 9.5 s: two leaders for 500 ms"},
		{paused + "9005 a works <8999; 9005 a resigns <990; 12000 b claims", Violated, Holds, "for a moment"},
		{paused + "9005 a claims <2000; 9010 a resigns <2000; 12000 b claims", Violated, Holds, "for a moment"},

		{fenced + "4400 b works 8; 5000 a works 7; 9000 a resigns", Holds, Violated, "so a resource could refuse"},
		{fenced + "4400 b works 8; 5400 a resigns", Holds, Holds, "a last worked with token 7"},
		{fenced + "4400 b works 7; 5400 a resigns", Violated, Holds, "no resource could refuse"},
		{fenced + "4400 b works 8; 5000 a works 9; 5100 b works 10; 5400 a resigns", Violated, Holds, "with token 9, and b had 8"},
		{fenced + "4400 b works 8; 5000 a works; 5400 a resigns", Violated, Holds, "had no token"},
		{fenced + "5000 a works 7; 5400 a resigns", Undecided, Holds, "their tokens do not show"},
		{fenced + "4400 b works 1; 5000 a works 7; 5400 a resigns; 9000 b resigns", Violated, Holds, "no resource could refuse"},
		{fenced + "4400 b works 6; 4500 b resigns; 9000 a resigns", Holds, Holds, "So b was the old leader"},

		{"0 a leads; 1000 a resigns; 2000 b leads; 5000 a works; 9000 b resigns", Violated, Violated, "a had given up at 1.0 s, but still worked as leader at 5.0 s"},
		{"0 a leads; 1000 a resigns; 2000 b leads; 4000 b resigns; 5000 a works; 5500 a leads", Holds, Holds, "no two instances"},
		{"0 a leads; 1000 c works; 2000 a resigns; 3000 b leads", Violated, Holds, "c worked as leader, without having said that it leads"},
	} {
		v := toldElection(t, c.story)
		said := v.Reason
		if v.Incident != nil {
			said += " " + v.Incident.Text
		}
		if within, _, _ := v.JudgeLeaders(AboutOverlap, 2*time.Second); v.Kept != c.byDefault || within != c.within2s || !strings.Contains(said, c.says) {
			t.Errorf("%s:\nexpected %s, %s and %q\nfound %s, %s: %s", c.story, c.byDefault, c.within2s, c.says, v.Kept, within, said)
		}
	}
}

// drawnInstance is the true state of an instance, and what a recorder that polls it has seen.
type drawnInstance struct {
	name, fault    string
	leads, seen    bool
	tenure         int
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
		in.tenure++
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
		together := map[[2]drawnInstance]float64{}
		var overlap, vacant, vacancy float64
		for r.now = 1; r.now < length; r.now++ {
			var acting []drawnInstance
			for _, in := range all {
				in.step(r, rng)
				if rng.IntN(lookEvery) == 0 {
					in.look(r, lookEvery == 1)
				}
				if in.leads && in.fault == "" {
					acting = append(acting, drawnInstance{name: in.name, tenure: in.tenure})
				}
			}
			vacant++
			for i, one := range acting {
				vacant = 0
				for _, other := range acting[:i] {
					together[[2]drawnInstance{one, other}]++
					overlap = max(overlap, together[[2]drawnInstance{one, other}])
				}
			}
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
		isOutside := least > overlap || most < overlap || outage.MS > vacancy || outage.MostMS < vacancy
		isLoose := lookEvery == 1 && (least < overlap-1 || most > overlap || outage.MS < vacancy)
		if isOutside || isLoose || (v.Kept == Violated && overlap == 0) {
			t.Fatalf("seed %d: an overlap of %v was measured as %v to %v, and an outage of %v as %+v: %s", seed, overlap, least, most, vacancy, outage, v.Reason)
		}
	}
}
