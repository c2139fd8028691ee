package hunt

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestOneBugIsOneFindingAndHidesNoOther(t *testing.T) {
	get := []string{"get"}
	lost := Symptom{What: lostWrites, Culprit: presentLeader}
	diverged := Symptom{What: divergence, Paths: get}
	behind := Symptom{What: "not linearizable", Paths: get, Culprit: presentLeader}
	deposed := Symptom{What: "not linearizable", Paths: get, Culprit: deposedLeader}
	known := Symptom{What: "not linearizable", Paths: get, Known: true}
	for _, c := range []struct {
		seen []Symptom
		want string
	}{
		{[]Symptom{behind, diverged, lost, behind, lost}, "lost-writes 2 +2"},
		{[]Symptom{lost, diverged, behind, diverged}, "lost-writes 1 +2"},
		{[]Symptom{lost, deposed, behind, deposed}, "lost-writes 1 +1, not-linearizable-on-get 2 +0"},
		{[]Symptom{deposed, behind}, "not-linearizable-on-get 1 +1"},
		{[]Symptom{known, lost, {What: exited}}, "not-linearizable-on-get 1 +0, lost-writes 1 +0, a-node-exits 1 +0"},
	} {
		trials := 0
		h := fake(t.TempDir(), func(Trial) []Symptom {
			trials++
			return c.seen[trials-1 : trials]
		})
		h.For = time.Duration(len(c.seen)) * time.Minute
		h.ShrinkFor = 0
		h.Repeat = 0
		_, err := h.Run(t.Context())
		must(t, err)
		s, err := Merge(t.TempDir(), []string{h.Dir})
		must(t, err)
		summary := s.Summary(reports.TextOptions{})
		var got []string
		for _, f := range s.Findings {
			got = append(got, fmt.Sprintf("%s %d +%d", f.name(), f.Seen, len(f.Variants)))
			for _, v := range f.Variants {
				if _, err := os.Stat(s.runDir(v.Run)); err != nil || !strings.Contains(summary, v.Run) {
					t.Errorf("%v: %v\n%s", v, err, summary)
				}
			}
		}
		folders, _ := os.ReadDir(filepath.Join(h.Dir, findingsDir))
		if strings.Join(got, ", ") != c.want || len(folders) != len(got) {
			t.Errorf("got %v in %v, want %s", got, folders, c.want)
		}
	}
}

func TestTheCulpritIsWhoAnsweredWrongly(t *testing.T) {
	v := verdicttest.OfHistory(verdicts.HistoryResult{
		Leaders: []verdicts.Term{{Node: "n1"}, {Node: "n2", EarliestMS: new(9000.0), FromMS: new(9100.0)}},
	})
	for _, c := range []struct {
		node, path string
		at         float64
		deposed    bool
		want       Culprit
	}{
		{"n1", "get", 9150, true, deposedLeader},
		{"n2", "get", 8900, false, presentLeader},
		{"n2", "get", 50, false, otherNode},
		{"n1", "get", 9500, false, otherNode},
		{"n2", "local", 9150, false, ""},
	} {
		v.Episodes = []verdicts.Episode{{Node: c.node, Path: c.path, FromMS: &c.at, ToMS: &c.at, DeposedLeader: c.deposed}}
		if got := culpritOf(v, "get", false); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestTrialsAvoidWhatAFrequentBugNeeds(t *testing.T) {
	h := huntOf("zookeeper")
	h.Faults = "kill,pause"
	h.blameLastFaults(&Finding{Suspects: []Fault{{0, timeStep, "kill-leader"}}})
	const trials = 20
	killing := 0
	for n := range trials {
		trial, err := h.generateTrial(t.Context(), 1, n, scheduleSize{moves: 8}, true)
		must(t, err)
		if strings.Contains(trial.scheduleText(), "kill") {
			killing++
		}
	}
	if killing < trials/4 || killing > trials*3/4 {
		t.Errorf("%d of %d trials kill", killing, trials)
	}
}

func TestLostWritesRepeatADivergence(t *testing.T) {
	next := Symptom{What: divergence}
	h := fake(t.TempDir(), func(Trial) []Symptom {
		defer func() { next.What = lostWrites }()
		return []Symptom{next}
	})
	h.For = time.Minute
	s, err := h.Run(t.Context())
	must(t, err)
	if f := s.Findings[0]; f.Failures != h.Repeat || f.Trial.faultCount() == f.Drawn {
		t.Error(s.Summary(reports.TextOptions{}))
	}
}
