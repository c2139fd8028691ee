package leaders_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
)

func TestTracesOfAMissingTerm(t *testing.T) {
	const assumed = "no all-takeovers"
	const thenLags = "10 b leads; 11 b write 8; 13 c read 1"
	tryRules(t, []rule{
		{"none", bare + "3 a write 2; " + thenLags, assumed, assumed},
		{"one forwarded write", bare + "3 c write 2; 4 a write 3; " + thenLags, assumed, assumed},
		{"the writes moved", bare + "3 c write 2; 5 c write 3; 6 a write 4; " + thenLags, "open", "open"},
		{"the last write moved", bare + "3 c write 2; " + thenLags, "open", "open"},
		{"but the epochs are consecutive", bare + "3 c write 2; 10 b leads #2; 11 b write 8; 13 c read 1", assumed, assumed},
		{"an epoch is skipped", bare + "3 b write 2; 10 b leads #3; 11 b write 8; 13 c read 1", "open", "open"},
		{"writes without the leader", bare + cutOff + "4 b write 2; " + thenLags, "open", "open"},
		{"just before the successor is noticed", bare + cutOff + "9.5 b write 2; " + thenLags, assumed, assumed},
		{"the leader served nothing", bare + "2 a read 0 fail; 3.5 a read 0 fail; 4 b write 2; " + thenLags, "open", "open"},
		{"the node has caught up since", bare + "3 c write 2; 10 b leads; 11 b write 8; 12 c read 8; 12.5 b write 9; 13 c read 8",
			"no all-takeovers up-to-date-follows", "no all-takeovers up-to-date-follows rightful-writes"},
		{"the leader lacks a write", bare + "3 b write 2; 5 a read 1; 6 a write 3", "open", "open"},
		{"it lacks its own", bare + "3 a write 2; 5 a read 1", assumed, "no"},
		{"the first leader", "1 a write 1; 4 b leads; 5 b write 2; 7 a read 1", "open", "open"},
		{"a break in its service", declared + bareFailedOver + "6 a read 0 /primary fail; 7 a read 1 /primary", "open", "open"},
		{"a break, but it speaks of its old term", declared + bareFailedOver + "6 a read 0 /primary fail; 7 a read 1 /primary; 9 a resigns @2", "yes", "yes"},
		{"no election while it is cut off", declared + bareFailedOver + cutOff + "8.9 a read 1 /primary; 9.5 a leads #3", "yes isolation", "yes isolation"},
		{"a claim of a node without a term", failedOver + "7 c read 1; 8 c claims", "open", "open"},
		{"its resignation", bareFailedOver + "2 c read 1; 7 c read 1; 8 c resigns", "open", "open"},
		{"a read without a node", failedOver + "7 - read 1", "open", "open"},
		{"when no node can be deposed", failedOver + "4.5 a resigns; 7 - read 1", "no", "no"},
	})
}

func TestAnElectionWithoutAnEpochMayBeAnOldClaim(t *testing.T) {
	const begun = "0 a leads; 1 a write 1; 4 b leads; 5 b write 2; 9 a write 3; 11 b read 2; 12 b claims; "
	tryRules(t, []rule{
		{"nothing tells", begun + "8 a leads", "open", "open"},
		{"it had resigned", begun + "6 a resigns; 8 a leads", "yes", "yes"},
		{"its earliest is after the other's election", begun + "8 a leads @7", "yes", "yes"},
		{"its earliest is before that", begun + "8 a leads @3", "open", "open"},
		{"a fault had hit the other", begun + "6 b start-isolate; 8 a leads", "yes", "yes"},
	})
}

func TestWithoutTheTimesOfOperationsEarliestSaysNothing(t *testing.T) {
	for script, want := range map[string]string{
		failedOver + "7 a read 1; 8 a claims":                "yes",
		failedOver + "7 a read 1; 8 a resigns":               "yes timely-resignation",
		failedOver + "7 a read 1; 8 a resigns @7.9":          "open",
		failedOver + "7 a read 1; 7.5 a read 2; 8 a resigns": "open",
		failedOver + "6 a resigns @2; 7 a read 1":            "no",
	} {
		h := historyOf(t, script)
		for i := range h.Operations {
			h.Operations[i].Call = histories.UnknownTime
			h.Operations[i].Return = histories.UnknownTime
		}
		v := check(t, h)
		_, why, _ := v.JudgeLeaders(checker.AboutStaleLeader, 0)
		if got := answerTo(v, checker.AboutStaleLeader); got != want || (got == "open" && !strings.Contains(why, "the field time")) {
			t.Errorf("%s: got %s, want %s: %s", script, got, want, why)
		}
	}
}

func TestTheErrorOfClocksWidensEachEvent(t *testing.T) {
	for resigned, want := range map[string]string{"6.4": "no", "6.6": "open"} {
		h := historyOf(t, failedOver+resigned+" a resigns; 7 a read 1")
		h.ClockError = 500 * time.Millisecond
		if got := answerTo(check(t, h), checker.AboutStaleLeader); got != want {
			t.Errorf("resigned at %s: got %s, want %s", resigned, got, want)
		}
	}
}

func TestEachAnswerSaysWhy(t *testing.T) {
	const stale, overlap, untested = checker.AboutStaleLeader, checker.AboutOverlap, checker.AboutUntested
	const otherNames = "0 a leads; 1 x write 1; 4 b leads; 5 y write 2; 7 x read 2"
	for _, test := range []struct {
		about        checker.About
		script, want string
	}{
		{stale, watched + "2 a write 2; 3 b read 1", "holds: the leader never changed"},
		{stale, failedOver + "7 c read 1", "holds: no deposed leader served"},
		{stale, failedOver + "7 a read 1; 8 a resigns @2", "undecided: the read at a that returned at 7.010 s (event 10) may have been a deposed leader's; to decide it, ask each node"},
		{stale, watched + forwards + "5 b write 2; 6 a read 1; 7 b leads #2 @3", "is closer to its time"},
		{stale, failedOver + killed + "3 a resigns @1.9; 7 a read 1; 8 a write 3", "once the restarted node says that it follows"},
		{stale, failedOver + "7 - read 1", "the field node; also record when nodes resign"},
		{stale, bareFailedOver + "7 - read 1; 8 a resigns", "the field node; also record every leader"},
		{overlap, watched + "2 a write 2", "holds: the leader never changed"},
		{overlap, failedOver + "5.5 a read 1; 6 a claims", "holds: a still answered 500 ms after"},
		{overlap, failedOver + "6 a read 1", "holds: an old leader may have answered"},
		{overlap, failedOver + "7 c read 2", "holds: no read reached an old leader"},
		{overlap, failedOver + cutOff + "3 a read 1; 4 a read 0 fail", "holds: no old leader answered as leader"},
		{overlap, failedOver + "2 a start-isolate; 5.5 a read 1; 5.6 a stop-isolate", "a longer fault may give a longer overlap"},
		{overlap, failedOver + "7 a write 3", "undecided: the write at a"},
		{overlap, declared + failedOver + "7 a write 3", "violated: a still acknowledged a write as leader 2000 ms"},
		{overlap, otherNames, "undecided: no operation names a node that led"},
		{overlap, "1 a write 1; 4 b leads; 5 b read 1", "undecided: the history does not say who led before 4.0 s"},
		{untested, failedOver + cutOff + "7 a read 0 fail", "holds: reads reached"},
		{untested, failedOver + killed + "5.5 a read 0 fail", "violated: no read reached"},
		{untested, failedOver + "7 a read 1", "undecided: the history does not show whether a read reached a deposed leader; to decide it, record when"},
		{untested, otherNames, "undecided: no operation names a node that led"},
		{untested, "1 a write 1; 4 b leads; 5 b read 1", "to decide it, record every leader"},
	} {
		answer, why, _ := check(t, historyOf(t, test.script)).JudgeLeaders(test.about, time.Second)
		if got := string(answer) + ": " + why; !strings.Contains(got, test.want) {
			t.Errorf("%s, %s:\ngot  %s\nwant %s", test.about, test.script, got, test.want)
		}
	}
}
