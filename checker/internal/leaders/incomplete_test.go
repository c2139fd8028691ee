package leaders_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestTracesOfAMissingTerm(t *testing.T) {
	const assumed = "no all-takeovers"
	const thenLags = "10s b leads; 11s b write 8; 13s c read 1"
	tryRules(t, []rule{
		{"none", bare + "3s a write 2; " + thenLags, assumed, assumed},
		{"one forwarded write", bare + "3s c write 2; 4s a write 3; " + thenLags, assumed, assumed},
		{"the writes moved", bare + "3s c write 2; 5s c write 3; 6s a write 4; " + thenLags, "open", "open"},
		{"the last write moved", bare + "3s c write 2; " + thenLags, "open", "open"},
		{"but the epochs are consecutive", bare + "3s c write 2; 10s b leads epoch=2; 11s b write 8; 13s c read 1", assumed, assumed},
		{"an epoch is skipped", bare + "3s b write 2; 10s b leads epoch=3; 11s b write 8; 13s c read 1", "open", "open"},
		{"writes without the leader", bare + cutOff + "4s b write 2; " + thenLags, "open", "open"},
		{"just before the successor is noticed", bare + cutOff + "9.5s b write 2; " + thenLags, assumed, assumed},
		{"the leader served nothing", bare + "2s a read 0 fail; 3.5s a read 0 fail; 4s b write 2; " + thenLags, "open", "open"},
		{"the node has caught up since", follows + bare + "3s c write 2; 10s b leads; 11s b write 8; 12s c read 8; 12.5s b write 9; 13s c read 8",
			assumed, "no all-takeovers rightful-writes"},
		{"the leader lacks a write", bare + "3s b write 2; 5s a read 1; 6s a write 3", "open", "open"},
		{"it lacks its own", bare + "3s a write 2; 5s a read 1", assumed, "no"},
		{"the first leader", "1s a write 1; 4s b leads; 5s b write 2; 7s a read 1", "open", "open"},
		{"a break in its service", declared + bareFailedOver + "6s a read 0 path=primary fail; 7s a read 1 path=primary", "open", "open"},
		{"a break, but it speaks of its old term", declared + bareFailedOver + "6s a read 0 path=primary fail; 7s a read 1 path=primary; 9s a resigns earliest=2s", "yes", "yes"},
		{"no election while it is cut off", declared + bareFailedOver + cutOff + "8.9s a read 1 path=primary; 9.5s a leads epoch=3", "yes isolation", "yes isolation"},
		{"a claim of a node without a term", failedOver + "7s c read 1; 8s c claims", "open", "open"},
		{"its resignation", bareFailedOver + "2s c read 1; 7s c read 1; 8s c resigns", "open", "open"},
		{"a read without a node", failedOver + "7s read 1", "open", "open"},
		{"when no node can be deposed", failedOver + "4.5s a resigns; 7s read 1", "no", "no"},
	})
}

func TestAnElectionWithoutAnEpochMayBeAnOldClaim(t *testing.T) {
	const begun = "0s a leads; 1s a write 1; 4s b leads; 5s b write 2; 9s a write 3; 11s b read 2; 12s b claims; "
	tryRules(t, []rule{
		{"nothing tells", begun + "8s a leads", "open", "open"},
		{"it had resigned", begun + "6s a resigns; 8s a leads", "yes", "yes"},
		{"its earliest is after the other's election", begun + "8s a leads earliest=7s", "yes", "yes"},
		{"its earliest is before that", begun + "8s a leads earliest=3s", "open", "open"},
		{"a fault had hit the other", begun + "6s start-isolate b; 8s a leads", "yes", "yes"},
	})
}

func TestWithoutTheTimesOfOperationsEarliestSaysNothing(t *testing.T) {
	for script, want := range map[string]string{
		failedOver + "7s a read 1; 8s a claims":                 "yes",
		failedOver + "7s a read 1; 8s a resigns":                "yes timely-resignation",
		failedOver + "7s a read 1; 8s a resigns earliest=7.9s":  "open",
		failedOver + "7s a read 1; 7.5s a read 2; 8s a resigns": "open",
		failedOver + "6s a resigns earliest=2s; 7s a read 1":    "no",
	} {
		h := historyOf(t, script)
		for i := range h.Operations {
			h.Operations[i].Call = histories.UnknownTime
			h.Operations[i].Return = histories.UnknownTime
		}
		v := check(t, h)
		_, why, _ := v.JudgeLeaders(verdicts.AboutStaleLeader, 0)
		if got := answerTo(v, verdicts.AboutStaleLeader); got != want || (got == "open" && !strings.Contains(why, "the field time")) {
			t.Errorf("%s: got %s, want %s: %s", script, got, want, why)
		}
	}
}

func TestTheErrorOfClocksWidensEachEvent(t *testing.T) {
	for resigned, want := range map[string]string{"6.4s": "no", "6.6s": "open"} {
		h := historyOf(t, failedOver+resigned+" a resigns; 7s a read 1")
		h.ClockError = 500 * time.Millisecond
		if got := answerTo(check(t, h), verdicts.AboutStaleLeader); got != want {
			t.Errorf("resigned at %s: got %s, want %s", resigned, got, want)
		}
	}
}

func TestEachAnswerSaysWhy(t *testing.T) {
	const stale, overlap, untested = verdicts.AboutStaleLeader, verdicts.AboutOverlap, verdicts.AboutUntested
	const otherNames = "0s a leads; 1s x write 1; 4s b leads; 5s y write 2; 7s x read 2"
	for _, test := range []struct {
		about        verdicts.About
		script, want string
	}{
		{stale, watched + "2s a write 2; 3s b read 1", "holds: the leader never changed"},
		{stale, failedOver + "7s c read 1", "holds: no deposed leader served"},
		{stale, failedOver + "7s a read 1; 8s a resigns earliest=2s", "undecided: the read at a that returned at 7.010 s (event 10) may have been a deposed leader's; to decide it, ask each node"},
		{stale, watched + forwards + "5s b write 2; 6s a read 1; 7s b leads epoch=2 earliest=3s", "is closer to its time"},
		{stale, failedOver + killed + "3s a resigns earliest=1.9s; 7s a read 1; 8s a write 3", "once the restarted node says that it follows"},
		{stale, failedOver + "7s read 1", "the field node; also record when nodes resign"},
		{stale, bareFailedOver + "7s read 1; 8s a resigns", "the field node; also record every leader"},
		{overlap, watched + "2s a write 2", "holds: the leader never changed"},
		{overlap, failedOver + "5.5s a read 1; 6s a resigns earliest=5.9s", "holds: a still answered 500 ms after"},
		{overlap, failedOver + "6s a read 1; 6.5s a resigns earliest=2s", "holds: an old leader may have answered"},
		{overlap, failedOver + "7s c read 2", "holds: no read reached an old leader"},
		{overlap, failedOver + cutOff + "3s a read 1; 4s a read 0 fail", "holds: no old leader answered as leader"},
		{overlap, failedOver + "2s start-isolate a; 5.5s a read 1; 5.6s stop-isolate a", "a longer fault may give a longer overlap"},
		{overlap, failedOver + "7s a write 3", "undecided: the write at a"},
		{overlap, declared + failedOver + "7s a write 3", "violated: a still answered a write as leader 2000 ms"},
		{overlap, otherNames, "undecided: no operation names a node that led"},
		{overlap, "1s a write 1; 4s b leads; 5s b read 1", "undecided: the history does not say who led before 4.0 s"},
		{untested, failedOver + cutOff + "7s a read 0 fail", "holds: reads reached"},
		{untested, failedOver + killed + "5.5s a read 0 fail", "violated: no read reached"},
		{untested, failedOver + "7s a read 1", "undecided: the history does not show whether a read reached a deposed leader; to decide it, record when"},
		{untested, otherNames, "undecided: no operation names a node that led"},
		{untested, "1s a write 1; 4s b leads; 5s b read 1", "to decide it, record every leader"},
	} {
		answer, why, _ := check(t, historyOf(t, test.script)).JudgeLeaders(test.about, time.Second)
		if got := string(answer) + ": " + why; !strings.Contains(got, test.want) {
			t.Errorf("%s, %s:\ngot  %s\nwant %s", test.about, test.script, got, test.want)
		}
	}
}
