package leaders_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

const (
	// In watched, no term can be missing. bare is what a user first records.
	watched = "0s members a b c; 0s a leads epoch=1 earliest=0s; 1s a write 1; 1.5s a read 1 path=start; "
	bare    = "0s a leads epoch=1; 1s a write 1; 1.5s a read 1 path=start; "

	failedOver     = watched + "4s b leads epoch=2 earliest=3.9s; 5s b write 2; "
	bareFailedOver = bare + "4s b leads epoch=2; 5s b write 2; "

	declared = "0s leader-only primary writes=true; "
	follows  = "0s guarantees returns-following up-to-date-follows; "
	forwards = "0.5s c write 9; "
	killed   = "2s start-kill a; 6s stop-kill a; "
	paused   = "2s start-pause a; 7s stop-pause a; "
	cutOff   = "2s start-isolate a; 9s stop-isolate a; "
	// A second failover, after which b lags.
	thenKilled = "12s start-kill b; 14s c leads epoch=3 earliest=13.9s; 15s c write 5; 16s stop-kill b; 17s b read 2"
)

type rule struct{ name, script, staleLeader, overlap string }

func tryRules(t *testing.T, rules []rule) {
	t.Helper()
	for _, r := range rules {
		v := check(t, historyOf(t, r.script))
		for about, want := range map[verdicts.About]string{verdicts.AboutStaleLeader: r.staleLeader, verdicts.AboutOverlap: r.overlap} {
			if got := answerTo(v, about); got != want {
				_, why, _ := v.JudgeLeaders(about, time.Second)
				t.Errorf("%s: %s is %q, want %q: %s", r.name, about, got, want, why)
			}
		}
	}
}

func TestFacts(t *testing.T) {
	tryRules(t, []rule{
		{"nothing shows the role", failedOver + "7s a read 1", "open", "open"},
		{"a claim", bareFailedOver + "7s a read 1; 8s a claims", "yes", "yes"},
		{"a claim in its old epoch", bareFailedOver + "7s a read 1; 8s a leads epoch=1", "yes", "yes"},
		{"a claim that was asked for before the read", failedOver + "7s a read 1; 8s a claims earliest=6.9s", "open", "open"},
		{"a resignation", failedOver + "6s a resigns; 7s a read 1", "no", "no"},
		{"a later resignation", bareFailedOver + "7s a read 1; 8s a resigns earliest=7.9s", "yes", "yes"},
		{"a leader's answer", declared + failedOver + "7s a read 1 path=primary", "yes", "yes"},
		{"a later leader's answer", declared + failedOver + "5.5s a read 1; 5.6s a write 3; 5.7s a resigns earliest=2s", "yes", "no"},
		{"a leader's answer after a fresh one", declared + failedOver + "5.1s a read 2; 7s a read 2 path=primary", "no", "yes"},
		{"a claim after fresh answers", failedOver + "5.1s a read 2; 7s a read 2; 8s a claims", "no", "yes"},
		{"a write", declared + failedOver + "7s a write 3", "no", "yes"},
		{"a death", failedOver + "2s start-kill a; 7s a read 0 fail", "no", "no"},
		{"a claim after a restart", failedOver + killed + "7s a read 1; 8s a claims", "yes", "yes"},
		{"found dead, and back as leader", failedOver + killed + "3s a resigns earliest=1.9s; 7s a read 1; 8s a claims", "yes", "yes"},
		{"a role that is resumed", declared + failedOver + "4.5s a resigns; 7s a read 1 path=primary", "yes", "yes"},
		{"or a term that is missing", declared + bareFailedOver + "4.5s a resigns; 7s a read 1 path=primary", "open", "open"},
		{"a read before the role was seen again", failedOver + "4.5s a resigns; 7s a read 1; 8s a claims", "open", "open"},
		{"a read before the restart that brought it back", failedOver + "4.5s a resigns; 7s a read 1; 8s start-kill a; 9s stop-kill a; 10s a claims", "no", "no"},
		{"an answer just before its earliest", declared + failedOver + "4.5s a resigns; 7s a write 3; 8s a leads epoch=3 earliest=7.5s", "no", "no"},
		{"an answer long before its earliest", declared + failedOver + "4.5s a resigns; 7s a write 3; 12s a leads epoch=3 earliest=11.5s", "no", "open"},
		{"a leader without a term", declared + failedOver + "7s c read 1 path=primary", "open", "open"},
	})
}

func TestWhereAnOverlapBeginsAndEnds(t *testing.T) {
	const answers = "7s a read 1; 8s a resigns earliest=7.9s"
	tryRules(t, []rule{
		{"just at the limit", failedOver + "6s a read 1; 7s a resigns earliest=6.9s", "yes", "no"},
		{"an old leader that is not asked again", failedOver + "6s a read 1; 8s a resigns earliest=7.9s", "yes", "open"},
		{"a silent successor", watched + "3s b leads epoch=2 earliest=3s; 4s c leads epoch=3 earliest=4s; 5s c write 2; " + answers, "yes", "yes"},
		{"a write of unknown outcome that is read", watched + "3s b leads epoch=2 earliest=3s; 4s b write 2 info; 5s b read 2; " + answers, "yes", "yes"},
		{"one that is sent before the takeover is noticed", watched + "4s b write 2 info; 4.5s b leads epoch=2 earliest=3s; 5s b read 2; " + answers, "yes", "yes rightful-writes"},
		{"one that is read long before the first acknowledgement", watched + killed + "3s b leads epoch=2 earliest=3s; 4s b write 2 info; 5s b read 2; 7s a read 1; 9s b write 3",
			"open", "open"},
		{"one that nobody reads", watched + "3s b leads epoch=2 earliest=3s; 4s b write 2 info; " + answers, "no", "no"},
		{"a stale leader, and no write to measure from", watched + "2s a write 2; 3s b leads epoch=2 earliest=3s; " + answers, "yes", "open"},
		{"a write of an older leader", declared + watched + "2s b leads epoch=2 earliest=2s; 3s c leads epoch=3 earliest=3s; 4s a write 2; 7s b read 2 path=primary", "no", "no"},
		{"a write before the successor is noticed", declared + watched + "5s b write 2; 6.5s b leads epoch=2 earliest=3s; " + answers, "yes", "yes"},
		{"a write that may have been forwarded", watched + forwards + "5s b write 2; 6.5s b leads epoch=2 earliest=3s; 6.6s b write 3; " + answers, "yes", "open"},
		{"an answer after the resignation", failedOver + paused + "3s..7.2s a read 1; 7.1s a resigns earliest=1.9s", "no", "no"},
		{"a stale one", failedOver + paused + "6s..7.2s a read 1; 7.1s a resigns earliest=1.9s", "open", "no"},
		{"stale answers before it", failedOver + "7s a read 1; 7.05s..7.2s a read 1; 7.1s a resigns earliest=2s", "open", "open"},
		{"an old answer that waited, but is not stale", failedOver + paused + "3s..7.05s a read 1; 7.1s a resigns earliest=1.9s", "no", "open"},
		{"a write", failedOver + paused + "6s..7.2s a write 3; 7.1s a resigns earliest=1.9s", "no", "no"},
		{"a leader's answer counts until the resignation", declared + failedOver + "5.2s..9s a read 1 path=primary; 5.5s a resigns earliest=5.1s", "yes", "no"},
		{"an answer that the pause held", failedOver + paused + "1.999s..7.01s a read 1; 7.1s a resigns earliest=7.05s", "no", "no up-to-date-follows"},
	})
}

func TestAssumptions(t *testing.T) {
	tryRules(t, []rule{
		{"a node that never led", bareFailedOver + "7s c read 1", "no all-takeovers", "no all-takeovers"},
		{"the same, watched", failedOver + "7s c read 1", "no", "no"},
		{"a leader's answer", declared + bareFailedOver + "7s a read 1 path=primary", "yes all-takeovers", "yes all-takeovers"},
		{"a leader's write", declared + bareFailedOver + "7s a write 3; 8s b write 4", "no", "yes all-takeovers"},
		{"an undated resignation", failedOver + "7s a read 1; 7.1s a resigns", "yes timely-resignation", "yes timely-resignation"},
		{"one from a poller", failedOver + "6s a claims; 7s a read 1; 7.1s a resigns", "open", "open"},
		{"a stale read after a restart", failedOver + killed + "7s a read 1", "open", "open"},
		{"the same, with a guarantee", follows + failedOver + killed + "7s a read 1", "no", "no"},
		{"a read that is not stale after a restart", failedOver + killed + "4.5s..7s a read 1", "no", "no returns-following"},
		{"a refusal is no restart", follows + failedOver + "6s a read 0 fail; 7s a read 1; 7.1s a resigns earliest=2s", "open", "open"},
		{"a stale read after a later write", failedOver + "6s a read 2; 6.5s b write 3; 7s a read 2", "open", "open"},
		{"the same, with a guarantee", follows + failedOver + "6s a read 2; 6.5s b write 3; 7s a read 2", "no", "no"},
		{"a fresh answer after a pause", failedOver + paused + "3s..7.05s a read 2; 7.1s a resigns earliest=1.9s", "no", "no up-to-date-follows"},
		{"a path that followers refuse", failedOver + "3s c read 0 fail; 7s a read 1", "yes leader-only", "yes leader-only"},
		{"a leader that is cut off", failedOver + cutOff + "7s a read 1", "yes leader-only", "yes leader-only"},
		{"one that stops while it is cut off", failedOver + cutOff + "7s a read 1; 8s a read 0 fail; 10s a read 2", "yes leader-only", "yes leader-only"},
		{"a request that waited", failedOver + paused + "6s..7.01s a read 1", "yes held-request", "yes held-request"},
		{"a write without the leader", bare + cutOff + "4s b write 2; 6s a read 1; 7s a claims; 8s b leads epoch=2", "yes isolation", "yes all-takeovers isolation"},
		{"a write that names no node", watched + "4s b leads epoch=2 earliest=4s; 5s write 2; 7s a read 1; 8s a claims", "yes", "yes rightful-writes"},
		{"a write that may have been forwarded", failedOver + forwards + "7s a write 3", "no", "no rightful-writes"},
		{"nobody is seen to forward", failedOver + "7s a write 3", "no", "open"},
		{"a node that is cut off cannot forward", failedOver + forwards + cutOff + "7s a write 3", "no", "open"},
	})
}

func TestAContradictedAssumptionIsUsedNowhere(t *testing.T) {
	const thenLags = "14s c leads epoch=3 earliest=13.9s; 15s c write 5; 16s b read 5; 16.5s c write 6; 17s b read 5"
	const thenResigns = "14s c leads epoch=3 earliest=13.9s; 15s c write 5; 17s b read 2; 17.1s b resigns"
	tryRules(t, []rule{
		{"no counterexample", follows + failedOver + killed + thenKilled, "no", "no"},
		{"a leader came back with its role", follows + failedOver + killed + "7s a claims; " + thenKilled, "open", "open"},
		{"it had resigned before", follows + failedOver + killed + "1.9s a resigns; 7s a claims; " + thenKilled, "open", "open"},
		{"it accepted a write", follows + failedOver + killed + "7s a read 1; 8s a write 3", "open", "open"},
		{"it resigned soon after it served", follows + failedOver + killed + "7s a read 1; 7.5s a resigns", "open", "open"},
		{"a leader was up to date", follows + failedOver + "5.1s a read 2; 5.2s a claims; " + thenLags, "open", "open"},
		{"on a leader-only path", follows + declared + failedOver + "5.1s a read 2 path=primary; " + thenLags, "open", "open"},
		{"on a path that followers refuse", failedOver + "3s c read 0 fail; 7s a read 2", "no", "open"},
		{"long before it resigned", failedOver + "7s a read 2; 9s a resigns", "no", "open"},
		{"only just before", failedOver + "7s a read 2; 7.1s a resigns", "no", "no up-to-date-follows"},
		{"a refusal before a resignation", declared + failedOver + "6s a read 0 path=primary fail; 6.5s a resigns; " + thenResigns, "open", "open"},
		{"a refusal that was a timeout", declared + failedOver + "4.1s a read 0 path=primary fail; 4.2s a read 1 path=primary; 6.5s a resigns; " + thenResigns, "yes timely-resignation", "yes timely-resignation"},
		{"a follower serves the path", failedOver + cutOff + "3s c read 1; 7s a read 1", "open", "open"},
		{"the old leader serves it as a follower", failedOver + cutOff + "7s a read 1; 10s a read 2", "open", "open"},
		{"it had stopped serving", failedOver + cutOff + "3s a read 0 fail; 7s a read 1", "open", "open"},
		{"a deposed leader took a write", failedOver + forwards + "5.1s a write 3; 5.2s a claims; 7s a write 4", "no", "open"},
		{"a term is missing", bare + cutOff + "4s c write 2; 14s b leads epoch=3 earliest=13s; 15s c resigns; 16s b write 3; 17s c read 2", "open", "open"},
	})
}

func TestAdviceSuitsWhoeverAsks(t *testing.T) {
	for recorder, want := range map[verdicts.Recorder]string{
		verdicts.RecorderOfExperimentFile: "role: client ${key}",
		verdicts.RecorderOfGoTest:         "the function Leads",
		verdicts.RecorderOfBuiltInSystem:  "to decide it, run ",
	} {
		for _, script := range []string{failedOver + "7s a read 1", "1s a write 1; 2s a write 2; 3s b read 1", "1s a write 1; 4s b leads; 5s b write 2; 7s a read 1"} {
			v := check(t, historyOf(t, script))
			v.SetRecorder(recorder)
			for _, about := range []verdicts.About{verdicts.AboutStaleLeader, verdicts.AboutOverlap} {
				if _, why, _ := v.JudgeLeaders(about, time.Second); !strings.Contains(why, want) || strings.Contains(why, "earliest") {
					t.Errorf("%s, %s: %s", recorder, script, why)
				}
			}
		}
	}
}

func TestAStoredVerdictKeepsItsAssumptions(t *testing.T) {
	text, err := json.Marshal(check(t, historyOf(t, bareFailedOver+"7s c read 1")))
	if err != nil {
		t.Fatal(err)
	}
	v, err := migrate.ParseVerdict(text, "verdict.json")
	if err != nil {
		t.Fatal(err)
	}
	for _, about := range []verdicts.About{verdicts.AboutStaleLeader, verdicts.AboutOverlap} {
		if got := answerTo(v, about); got != "no all-takeovers" {
			t.Errorf("%s: %s", about, got)
		}
	}
}

func TestANodesOwnWriteHidesNoOtherThatItsReadMissed(t *testing.T) {
	const (
		waited   = "1.8s..7s a read 1; "
		replaced = "default key=x; " + watched + "4s b leads epoch=2 earliest=3.9s; "
	)
	for name, own := range map[string]string{"none": "", "one": "2s a write 5", "two": "2s a write 5; 3s a write 6"} {
		t.Run(name, func(t *testing.T) {
			tryRules(t, []rule{
				{"the successor's write", failedOver + waited + own, "no", "open"},
				{"one that only a read shows", replaced + "5s b write 2 info; 5.1s b read 2; " + waited + own, "no", "open"},
				{"one that the node shows first", replaced + "4.5s b write y 1; 5s..6.6s b write 2; 6.5s a read 2; " + waited + own, "no", "open"},
				{"the only trace of a takeover", bare + "5s b write 2; 8s a write 3; " + waited + own, "no", "open"},
				{"the same, and the read is stale", bare + "5s b write 2; 7s a read 1; 8s a write 3; " + own, "open", "open"},
				{"a write of another key", replaced + "5s b write y 2; " + waited + own, "no", "no up-to-date-follows"},
			})
		})
	}
}

// A shutdown lasts from the first event of its start to the second. KAFKA-14296 is a leader that keeps its role meanwhile.
func TestALeaderIsAliveDuringItsShutdown(t *testing.T) {
	const (
		fault    = `terminate a traits=[restarts] shuts-down=true what="a is shut down"; `
		shutDown = "2s start-" + fault + "9s start-" + fault + "10s stop-" + fault + "11s stop-" + fault
	)
	tryRules(t, []rule{
		{"it keeps its role", failedOver + shutDown + "7s a read 1; 8s a claims", "yes", "yes"},
		{"nothing shows its role", failedOver + shutDown + "7s a read 1", "open", "open"},
		{"it has resigned", failedOver + shutDown + "6s a resigns; 7s a read 1", "no", "no"},
		{"it lags after its restart", follows + failedOver + shutDown + "12s a read 1", "no", "no"},
	})
}
