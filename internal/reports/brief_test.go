package reports

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// staleAtOldLeader is a run in which the paths get and sync are both stale, and nothing shows the
// order of the writes to x.
const staleAtOldLeader = "a leads; 1: a invoke write x 1; 2: a invoke write x 2; 1: a ok write x 1; 2: a ok write x 2; 1: a invoke write y 3; 1: a ok write y 3; " +
	"start-isolate a; b leads; 1: b invoke write y 4; 1: b ok write y 4; 3: a invoke read y nil path=get; 3: a ok read y 3 path=get; " +
	"3: a invoke read x nil path=get; 3: a ok read x 1 path=get; 4: a invoke read y nil path=sync; 4: a ok read y 3 path=sync; 4: a invoke read x nil path=sync; 4: a ok read x 1 path=sync"

func briefText(t *testing.T, v *verdicts.Verdict) string {
	t.Helper()
	var b strings.Builder
	if err := Text(&b, "run", v, TextOptions{Width: 100, Brief: true}); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestABriefTextFitsAScreenAndKeepsWhatBearsOnTheVerdict(t *testing.T) {
	v := judgedSteps(t, staleAtOldLeader)
	for i := range 50 {
		v.Tested.Faults = append(v.Tested.Faults, verdicts.TestedFault{Fault: verdicts.Fault{Name: "pause"}, Why: fmt.Sprint("reason ", i)})
	}
	v.Tested.Faults = append(v.Tested.Faults, verdicts.TestedFault{Fault: verdicts.Fault{Name: "halves"}, Leaked: true, Why: "a reached b"})
	v.Warn(verdicts.CodeOther, "some data was spared")
	v.Advice = []string{"use sync", strings.Repeat("or wait ", 99), "or give up"}
	text := briefText(t, v)
	if lines := strings.Count(text, "\n"); lines > 35 {
		t.Errorf("%d lines:\n%s", lines, text)
	}
	for _, want := range []string{
		"FAIL: the deposed leader a served stale reads.\nUse sync.\n", "a was cut off", "stale/reads",
		"verdict ordered lag; required and broken: linearizable on paths get and sync",
		"1 of 52 took effect", "pause had no effect: reason 0", "halves did not separate the nodes: a reached b", "warning: some data was spared",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in:\n%s", want, text)
		}
	}
}

func TestTheHeadlineOfAViolationIsNotUndecided(t *testing.T) {
	staleBound := verdicttest.OfHistory(verdicts.HistoryResult{
		PathResult: verdicts.PathResult{
			Class: verdicts.ClassUndecided, Kept: verdicts.Violated, Promise: verdicts.Eventual,
			Reason: "path open: the search was not decided",
		},
		Paths: map[string]*verdicts.PathResult{
			"open": {Class: verdicts.ClassUndecided, Kept: verdicts.Undecided, Promise: verdicts.Linearizable, Reason: "the search was not decided"},
			"late": {Class: verdicts.ClassUndecided, Kept: verdicts.Violated, Promise: verdicts.Eventual, Reason: "a read was too old",
				AnomalyCounts: map[verdicts.Kind]int{verdicts.KindTooStale: 1}},
		},
	})
	for _, v := range []*verdicts.Verdict{judgedSteps(t, staleAtOldLeader), staleBound} {
		headline, _, _ := strings.Cut(briefText(t, v), "\n\n")
		if all := headline + " " + VerdictWord(&v.PathResult) + " " + Reason(v); !strings.HasPrefix(all, "FAIL") || strings.Contains(all, "decided") {
			t.Error(all)
		}
	}
}

func TestPathsDoNotRepeatAWarning(t *testing.T) {
	get, sync := &verdicts.Verdict{}, &verdicts.Verdict{}
	get.Warn(verdicts.CodeOpenClass, "no order: key a")
	get.Warn(verdicts.CodeNotMeasured, "not measured: no order: key a")
	sync.Warn(verdicts.CodeOpenClass, "no order: key b")
	sync.Warn(verdicts.CodeLateWrite, "late")
	v := verdicttest.OfHistory(verdicts.HistoryResult{
		PathResult: verdicts.PathResult{Notes: []verdicts.Note{{Code: verdicts.CodeOther, Text: "run: one"}, {Code: verdicts.CodeOther, Text: "run: two"}}},
		Paths:      map[string]*verdicts.PathResult{"get": &get.PathResult, "sync": &sync.PathResult},
	})
	if got := strings.Join(warnings(v), "|"); got != "run: one|run: two|not measured: no order: key a|late" {
		t.Error(got)
	}
}

func TestEveryReportSaysThatARunWasInterrupted(t *testing.T) {
	v := judgedSteps(t, staleAtOldLeader)
	v.Unfinished = &verdicts.Unfinished{RanMS: 4120, PlannedMS: 30000}
	all := everyReport(t, v)
	all["headline"], _, _ = strings.Cut(briefText(t, v), "\n\n")
	all["ending"] = ByPromises("", v).Ending(TextOptions{})
	for name, text := range all {
		if !strings.Contains(strings.Join(strings.Fields(text), " "), "run was interrupted after 4.1 s of 30 s") {
			t.Errorf("%s: %s", name, text)
		}
	}
	if !strings.HasPrefix(all["markdown"], "## FAIL: ") || !strings.Contains(all["junit"], `name="a complete run"`) {
		t.Errorf("%s\n%s", all["markdown"], all["junit"])
	}
}

func TestABriefTextHasTheWarningsOfPaths(t *testing.T) {
	v := judgedSteps(t, staleAtOldLeader)
	v.Paths["get"].Warn(verdicts.CodeLateWrite, "a write was late")
	if text := briefText(t, v); !strings.Contains(text, "warning: a write was late") {
		t.Error(text)
	}
}

func TestOnlyAnOrdinaryElectionIsNotToldAsAnOutage(t *testing.T) {
	for name, test := range map[string]struct {
		hit                         string
		takeoverMS, toMS, sessionMS float64
		isOutage                    bool
	}{
		"ordinary":          {"a", 11_000, 13_000, 0, false},
		"a long session":    {"a", 23_000, 24_000, 18_000, false},
		"slow takeover":     {"a", 40_000, 41_000, 18_000, true},
		"slow recovery":     {"a", 3_000, 13_000, 0, true},
		"a follower is hit": {"c", 11_000, 13_000, 0, true},
	} {
		v := judgedSteps(t, staleAtOldLeader)
		v.Tested.LeaderChanges[0].AtMS = &test.takeoverMS
		v.Tested.SessionTimeoutMS = test.sessionMS
		fault := verdicts.OutageFault{Fault: verdicts.Fault{Name: "isolate", Targets: []string{test.hit}}, Majority: verdicts.MajoritySpared}
		v.Outages = []verdicts.Outage{{
			Of: verdicts.Writes, FromMS: new(1000.0), ToMS: &test.toMS, LengthMS: test.toMS - 1000, Faults: []verdicts.OutageFault{fault}, Text: "its story",
		}}
		text := strings.Join(strings.Fields(briefText(t, v)), " ")
		if more := ByPromises("run", v).Opening().Scope; strings.Contains(more, "No write succeeded") != test.isOutage {
			t.Errorf("%s: the opening of a report says %q", name, more)
		}
		for words, want := range map[string]bool{"write succeeded": false, "outage its story": test.isOutage, "for a new leader": !test.isOutage} {
			if strings.Contains(text, words) != want {
				t.Errorf("%s: %q is expected: %v, in %s", name, words, want, text)
			}
		}
	}
}

func TestABriefTextCountsTheUnplayedLinesOfALongSchedule(t *testing.T) {
	v := judgedSteps(t, staleAtOldLeader)
	for line := range 30 {
		v.Warn(verdicts.CodeScheduleUnplayed, fmt.Sprint("skipped line ", 10+line))
	}
	v.Warn(verdicts.CodeSystemRemark, "the topic stays")
	text := briefText(t, v)
	if strings.Count(text, "skipped line") != 1 || !strings.Contains(text, "skipped line 10; and 29 more") || !strings.Contains(text, "the topic stays") {
		t.Error(text)
	}
}

func TestABriefTextShowsAnOutageWithoutExcuseBeforeLongerOnes(t *testing.T) {
	v := judgedSteps(t, staleAtOldLeader)
	noMajority := []verdicts.OutageFault{{Fault: verdicts.Fault{Name: "kill-all"}, Majority: verdicts.MajorityNo}}
	for range briefOutages {
		v.Outages = append(v.Outages, verdicts.Outage{Of: verdicts.Writes, LengthMS: 60_000, Faults: noMajority, Text: "all were down"})
	}
	v.Outages = append(v.Outages, verdicts.Outage{Of: verdicts.Writes, LengthMS: 20_000, Text: "nothing was broken"})
	if text := briefText(t, v); !strings.Contains(text, "outage  nothing was broken") {
		t.Error(text)
	}
}

func TestAMedianThatEqualsTheWorstIsNotRepeated(t *testing.T) {
	for want, overlaps := range map[string][]float64{
		"overlap 900 ms":                              {900},
		"worst overlap 900 ms":                        {300, 900},
		"worst overlap 900 ms, median overlap 500 ms": {300, 900, 500},
	} {
		v := &verdicts.Verdict{}
		for _, ms := range overlaps {
			v.Failovers = append(v.Failovers, verdicts.Failover{OverlapMS: &ms})
		}
		if got := overlapsByPath(v)[0].text; got != want {
			t.Errorf("%v: got %q, want %q", overlaps, got, want)
		}
	}
}

func TestAUnitOfTimeStaysOnTheLineOfItsNumber(t *testing.T) {
	for _, unit := range []string{"s", "ms", "ms,"} {
		words := strings.Repeat("word ", 15)
		got := Wrap(words+"9012 "+unit, TextOptions{Width: 80})
		if want := strings.TrimSpace(words) + "\n9012 " + unit + "\n"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
