package leaders_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
)

const (
	// In watched, no term can be missing. bare is what a user first records.
	watched = "0 - members a b c; 0 a leads #1 @0; 1 a write 1; 1.5 a read 1 /start; "
	bare    = "0 a leads #1; 1 a write 1; 1.5 a read 1 /start; "

	failedOver     = watched + "4 b leads #2 @3.9; 5 b write 2; "
	bareFailedOver = bare + "4 b leads #2; 5 b write 2; "

	declared = "0 - leader-only primary writes; "
	forwards = "0.5 c write 9; "
	killed   = "2 a start-kill; 6 a stop-kill; "
	paused   = "2 a start-pause; 7 a stop-pause; "
	cutOff   = "2 a start-isolate; 9 a stop-isolate; "
	// A second failover, after which b lags.
	thenKilled = "12 b start-kill; 14 c leads #3 @13.9; 15 c write 5; 16 b stop-kill; 17 b read 2"
)

type rule struct{ name, script, staleLeader, overlap string }

func tryRules(t *testing.T, rules []rule) {
	t.Helper()
	for _, r := range rules {
		v := check(t, historyOf(t, r.script))
		for about, want := range map[checker.About]string{checker.AboutStaleLeader: r.staleLeader, checker.AboutOverlap: r.overlap} {
			if got := answerTo(v, about); got != want {
				_, why, _ := v.JudgeLeaders(about, time.Second)
				t.Errorf("%s: %s is %q, want %q: %s", r.name, about, got, want, why)
			}
		}
	}
}

func TestFacts(t *testing.T) {
	tryRules(t, []rule{
		{"nothing shows the role", failedOver + "7 a read 1", "open", "open"},
		{"a claim", bareFailedOver + "7 a read 1; 8 a claims", "yes", "yes"},
		{"a claim in its old epoch", bareFailedOver + "7 a read 1; 8 a leads #1", "yes", "yes"},
		{"a claim that was asked for before the read", failedOver + "7 a read 1; 8 a claims @6.9", "open", "open"},
		{"a resignation", failedOver + "6 a resigns; 7 a read 1", "no", "no"},
		{"a later resignation", bareFailedOver + "7 a read 1; 8 a resigns @7.9", "yes", "yes"},
		{"a leader's answer", declared + failedOver + "7 a read 1 /primary", "yes", "yes"},
		{"a later leader's answer", declared + failedOver + "5.5 a read 1; 5.6 a write 3", "yes", "no"},
		{"a leader's answer after a fresh one", declared + failedOver + "5.1 a read 2; 7 a read 2 /primary", "no", "yes"},
		{"a claim after fresh answers", failedOver + "5.1 a read 2; 7 a read 2; 8 a claims", "no", "yes"},
		{"a write", declared + failedOver + "7 a write 3", "no", "yes"},
		{"a death", failedOver + "2 a start-kill; 7 a read 0 fail", "no", "no"},
		{"a claim after a restart", failedOver + killed + "7 a read 1; 8 a claims", "yes", "yes"},
		{"found dead, and back as leader", failedOver + killed + "3 a resigns @1.9; 7 a read 1; 8 a claims", "yes", "yes"},
		{"a role that is resumed", declared + failedOver + "4.5 a resigns; 7 a read 1 /primary", "yes", "yes"},
		{"or a term that is missing", declared + bareFailedOver + "4.5 a resigns; 7 a read 1 /primary", "open", "open"},
		{"a read before the role was seen again", failedOver + "4.5 a resigns; 7 a read 1; 8 a claims", "open", "open"},
		{"a read before the restart that brought it back", failedOver + "4.5 a resigns; 7 a read 1; 8 a start-kill; 9 a stop-kill; 10 a claims", "no", "no"},
		{"an answer just before its earliest", declared + failedOver + "4.5 a resigns; 7 a write 3; 8 a leads #3 @7.5", "no", "no"},
		{"an answer long before its earliest", declared + failedOver + "4.5 a resigns; 7 a write 3; 12 a leads #3 @11.5", "no", "open"},
		{"a leader without a term", declared + failedOver + "7 c read 1 /primary", "open", "open"},
	})
}

func TestWhereAnOverlapBeginsAndEnds(t *testing.T) {
	const answers = "7 a read 1; 8 a resigns @7.9"
	tryRules(t, []rule{
		{"just at the limit", failedOver + "6 a read 1; 8 a claims", "yes", "no"},
		{"a silent successor", watched + "3 b leads #2 @3; 4 c leads #3 @4; 5 c write 2; " + answers, "yes", "yes"},
		{"a write of unknown outcome that is read", watched + "3 b leads #2 @3; 4 b write 2 info; 5 b read 2; " + answers, "yes", "yes"},
		{"one that is sent before the takeover is noticed", watched + "4 b write 2 info; 4.5 b leads #2 @3; 5 b read 2; " + answers, "yes", "yes"},
		{"one that is read long before the first acknowledgement", watched + killed + "3 b leads #2 @3; 4 b write 2 info; 5 b read 2; 7 a read 1; 9 b write 3",
			"no returns-following", "no returns-following"},
		{"one that nobody reads", watched + "3 b leads #2 @3; 4 b write 2 info; " + answers, "no", "no"},
		{"a stale leader, and no write to measure from", watched + "2 a write 2; 3 b leads #2 @3; " + answers, "yes", "open"},
		{"a write of an older leader", declared + watched + "2 b leads #2 @2; 3 c leads #3 @3; 4 a write 2; 7 b read 2 /primary", "no", "no"},
		{"a write before the successor is noticed", declared + watched + "5 b write 2; 6.5 b leads #2 @3; " + answers, "yes", "yes"},
		{"a write that may have been forwarded", watched + forwards + "5 b write 2; 6.5 b leads #2 @3; 6.6 b write 3; " + answers, "yes", "open"},
		{"an answer after the resignation", failedOver + paused + "3 a read 1 >7.2; 7.1 a resigns @1.9", "no", "no"},
		{"a stale one", failedOver + paused + "6 a read 1 >7.2; 7.1 a resigns @1.9", "open", "no"},
		{"stale answers before it", failedOver + "7 a read 1; 7.05 a read 1 >7.2; 7.1 a resigns @2", "open", "open"},
		{"an old answer that waited, but is not stale", failedOver + paused + "3 a read 1 >7.05; 7.1 a resigns @1.9", "no", "open"},
		{"a write", failedOver + paused + "6 a write 3 >7.2; 7.1 a resigns @1.9", "no", "no"},
		{"a leader's answer counts until the resignation", declared + failedOver + "5.2 a read 1 /primary >9; 5.5 a resigns @5.1", "yes", "no"},
		{"an answer that the pause held", failedOver + paused + "1.999 a read 1 >7.01; 7.1 a resigns @7.05", "no", "no up-to-date-follows"},
	})
}

func TestAssumptions(t *testing.T) {
	tryRules(t, []rule{
		{"a node that never led", bareFailedOver + "7 c read 1", "no all-takeovers", "no all-takeovers"},
		{"the same, watched", failedOver + "7 c read 1", "no", "no"},
		{"a leader's answer", declared + bareFailedOver + "7 a read 1 /primary", "yes all-takeovers", "yes all-takeovers"},
		{"a leader's write", declared + bareFailedOver + "7 a write 3; 8 b write 4", "no", "yes all-takeovers"},
		{"an undated resignation", failedOver + "7 a read 1; 7.1 a resigns", "yes timely-resignation", "yes timely-resignation"},
		{"one from a poller", failedOver + "6 a claims; 7 a read 1; 7.1 a resigns", "open", "open"},
		{"a restart", failedOver + killed + "7 a read 1", "no returns-following", "no returns-following"},
		{"a guarantee", "0 - guarantees returns-following; " + failedOver + killed + "7 a read 1", "no", "no"},
		{"a long silence", failedOver + "6 a read 0 fail; 7 a read 1; 7.1 a resigns @2", "no returns-following", "no returns-following"},
		{"a later write", failedOver + "6 a read 2; 6.5 b write 3; 7 a read 2", "no up-to-date-follows", "no up-to-date-follows"},
		{"a fresh answer after a pause", failedOver + paused + "3 a read 2 >7.05; 7.1 a resigns @1.9", "no", "no up-to-date-follows"},
		{"a path that followers refuse", failedOver + "3 c read 0 fail; 7 a read 1", "yes leader-only", "yes leader-only"},
		{"a leader that is cut off", failedOver + cutOff + "7 a read 1", "yes leader-only", "yes leader-only"},
		{"one that stops while it is cut off", failedOver + cutOff + "7 a read 1; 8 a read 0 fail; 10 a read 2", "yes leader-only", "yes leader-only"},
		{"a request that waited", failedOver + paused + "6 a read 1 >7.01", "yes held-request", "yes held-request"},
		{"a write without the leader", bare + cutOff + "4 b write 2; 6 a read 1; 7 a claims; 8 b leads #2", "yes isolation", "yes all-takeovers isolation"},
		{"a write that names no node", watched + "4 b leads #2 @4; 5 - write 2; 7 a read 1; 8 a claims", "yes", "yes rightful-writes"},
		{"a write that may have been forwarded", failedOver + forwards + "7 a write 3", "no", "no rightful-writes"},
		{"nobody is seen to forward", failedOver + "7 a write 3", "no", "open"},
		{"a node that is cut off cannot forward", failedOver + forwards + cutOff + "7 a write 3", "no", "open"},
	})
}

func TestAContradictedAssumptionIsUsedNowhere(t *testing.T) {
	const thenLags = "14 c leads #3 @13.9; 15 c write 5; 16 b read 5; 16.5 c write 6; 17 b read 5"
	const thenResigns = "14 c leads #3 @13.9; 15 c write 5; 17 b read 2; 17.1 b resigns"
	tryRules(t, []rule{
		{"no counterexample", failedOver + killed + thenKilled, "no returns-following", "no returns-following"},
		{"a leader came back with its role", failedOver + killed + "7 a claims; " + thenKilled, "open", "open"},
		{"it had resigned before", failedOver + killed + "1.9 a resigns; 7 a claims; " + thenKilled, "open", "open"},
		{"in spite of a guarantee", "0 - guarantees returns-following; " + failedOver + killed + "7 a claims; " + thenKilled, "open", "open"},
		{"it accepted a write", failedOver + killed + "7 a read 1; 8 a write 3", "open", "open"},
		{"it resigned soon after it served", failedOver + killed + "7 a read 1; 7.5 a resigns", "open", "open"},
		{"a leader was up to date", failedOver + "5.1 a read 2; 5.2 a claims; " + thenLags, "open", "open"},
		{"on a leader-only path", declared + failedOver + "5.1 a read 2 /primary; " + thenLags, "open", "open"},
		{"on a path that followers refuse", failedOver + "3 c read 0 fail; 7 a read 2", "no", "open"},
		{"long before it resigned", failedOver + "7 a read 2; 9 a resigns", "no", "open"},
		{"only just before", failedOver + "7 a read 2; 7.1 a resigns", "no", "no up-to-date-follows"},
		{"a refusal before a resignation", declared + failedOver + "6 a read 0 /primary fail; 6.5 a resigns; " + thenResigns, "open", "open"},
		{"a refusal that was a timeout", declared + failedOver + "4.1 a read 0 /primary fail; 4.2 a read 1 /primary; 6.5 a resigns; " + thenResigns, "yes timely-resignation", "yes timely-resignation"},
		{"a follower serves the path", failedOver + cutOff + "3 c read 1; 7 a read 1", "open", "open"},
		{"the old leader serves it as a follower", failedOver + cutOff + "7 a read 1; 10 a read 2", "open", "open"},
		{"it had stopped serving", failedOver + cutOff + "3 a read 0 fail; 7 a read 1", "open", "open"},
		{"a deposed leader took a write", failedOver + forwards + "5.1 a write 3; 5.2 a claims; 7 a write 4", "no", "open"},
		{"a term is missing", bare + cutOff + "4 c write 2; 14 b leads #3 @13; 15 c resigns; 16 b write 3; 17 c read 2", "open", "open"},
	})
}

func TestAdviceSuitsWhoeverAsks(t *testing.T) {
	for recorder, want := range map[checker.Recorder]string{
		checker.RecorderOfExperimentFile: "role: client ${key}",
		checker.RecorderOfGoTest:         "the function Leads",
		checker.RecorderOfBuiltInSystem:  "to decide it, run ",
	} {
		for _, script := range []string{failedOver + "7 a read 1", "1 a write 1; 2 a write 2; 3 b read 1", "1 a write 1; 4 b leads; 5 b write 2; 7 a read 1"} {
			v := check(t, historyOf(t, script))
			v.SetRecorder(recorder)
			for _, about := range []checker.About{checker.AboutStaleLeader, checker.AboutOverlap} {
				if _, why, _ := v.JudgeLeaders(about, time.Second); !strings.Contains(why, want) || strings.Contains(why, "earliest") {
					t.Errorf("%s, %s: %s", recorder, script, why)
				}
			}
		}
	}
}

func TestAStoredVerdictKeepsItsAssumptions(t *testing.T) {
	text, err := json.Marshal(check(t, historyOf(t, bareFailedOver+killed+"7 a read 1")))
	if err != nil {
		t.Fatal(err)
	}
	v, err := checker.ParseVerdict(text, "verdict.json")
	if err != nil {
		t.Fatal(err)
	}
	for _, about := range []checker.About{checker.AboutStaleLeader, checker.AboutOverlap} {
		if got := answerTo(v, about); got != "no all-takeovers returns-following" {
			t.Errorf("%s: %s", about, got)
		}
	}
}
