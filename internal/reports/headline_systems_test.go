package reports_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/text/known"
)

// reportsOfRun returns the terminal's text, without its line breaks, and the job summary of a run with some steps.
func reportsOfRun(t *testing.T, info runs.Info, steps ...string) (text, summary string) {
	t.Helper()
	info.Outcome = runs.Finished
	v, err := runcheck.JudgeHistory(t.Context(), &info, script.History(t, steps...), nil, checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	j := reports.ByPromises("run", v)
	j.System = info.System
	j.Run = &info
	var terminal, markdown strings.Builder
	if err := j.Text(&terminal, reports.TextOptions{Width: 100, Brief: true}); err != nil {
		t.Fatal(err)
	}
	if err := reports.Markdown(&markdown, []reports.Judged{*j}); err != nil {
		t.Fatal(err)
	}
	t.Log(terminal.String())
	return strings.Join(strings.Fields(terminal.String()), " "), markdown.String()
}

// In uncleanElection, k1 is cut off and lags. It then becomes leader without message 173, and uses its offset again.
var uncleanElection = []string{
	"default every=1s key=t-1",
	"k1 leads; 0: k1 write 100 version=9; start-isolate k1; k2 leads",
	"1: k2 write 173 version=10; 2: k2 read 173 version=10 path=fetch; 3: k1 read 100 version=9 path=fetch",
	"start-isolate k2; stop-isolate k1; k1 leads; 3: k1 read 100 version=9 path=fetch",
	"0: k1 write 245 version=10; 3: k1 read 245 version=10 path=fetch; stop-isolate k2",
}

func TestKafkasLostMessageIsShownByTheOtherMessageAtItsOffset(t *testing.T) {
	text, summary := reportsOfRun(t, runs.Info{
		System: "kafka", Model: "register", Topic: "t", Promises: map[string]string{"fetch": "ordered-lag"},
		Settings:  map[string]string{"workload": "data", "acks": "all", "min-insync-replicas": "1", known.UncleanElectionFlag: ""},
		Inherited: map[string]string{known.UncleanElectionFlag: "true"},
	}, uncleanElection...)
	for _, report := range []string{text, summary} {
		for _, want := range []string{
			"message 173 was acknowledged at offset 10 of partition 1, which now has message 245",
			"Set unclean.leader.election.enable", "send 173 to partition 1", "fetch partition 1 up to 173", "send 245 to partition 1",
			"1 of 3 acknowledged messages", " offset ",
		} {
			if !strings.Contains(report, want) {
				t.Errorf("no %q in:\n%s", want, report)
			}
		}
		if strings.Contains(report, "acks") || strings.Contains(report, "min.insync") {
			t.Errorf("the advice names a setting of our own:\n%s", report)
		}
	}
	if strings.Contains(text, "read partition 1 -> 100") {
		t.Errorf("the proof has a read that lag allows:\n%s", text)
	}
}

func TestNoServerIsBlamedForAClientsCache(t *testing.T) {
	const writes = "default every=1s; s2 leads; 0: s2 write x 1 version=1; 0: s2 write x 2 version=2"
	blamesServer := regexp.MustCompile(`(fed by (the deposed leader )?)?\bs2 (served|was behind|went back|had |still |never |skipped|lacked|gave)|logs of s2|node s2`)
	for name, steps := range map[string]string{
		"lag":            "1: s2 read x 1 version=1 path=watch; 1: s2 read x 2 version=2 path=watch",
		"going back":     "1: s2 read x 2 version=2 path=watch; 1: s2 read x 1 version=1 path=watch; 1: s2 read x 2 version=2 path=watch",
		"being stuck":    "final-reads; 1: s2 read x 1 version=1 path=watch; 2: s1 read x 2 version=2 path=watch",
		"an old leader":  "start-isolate s2; s1 leads; 2: s1 write x 3 version=3; 1: s2 read x 2 version=2 path=watch; s2 claims; stop-isolate s2; 1: s2 read x 3 version=3 path=watch",
		"an unknown one": "1: s2 read x 7 version=3 path=watch",
	} {
		for _, system := range []string{"zookeeper", "etcd", "nats"} {
			info := runs.Info{System: system, Model: "cas-register", Promises: map[string]string{"watch": "linearizable"}}
			text, summary := reportsOfRun(t, info, writes, steps)
			if !strings.Contains(text, "the client cache fed by") {
				t.Errorf("%s, %s: the cache is not named:\n%s", system, name, text)
			}
			for _, found := range blamesServer.FindAllStringSubmatch(text+summary, -1) {
				if found[1] == "" {
					t.Errorf("%s, %s: the server is blamed with %q:\n%s", system, name, found[0], text)
				}
			}
		}
	}
}

// powerLoss takes k1's power, and drops a file that it had not synced.
const powerLoss = `start-power-loss-node k1; stop-power-loss-node k1 disks=[{"node" "k1" "dropped" {"files" 1 "bytes" 9}}]`

func TestTheAdviceAfterAPowerLossIsAboutDisks(t *testing.T) {
	for _, c := range []struct {
		info          runs.Info
		before, after string
		want          []string
	}{
		{
			runs.Info{System: "own", Model: "register"},
			"0: k1 write x 1; 0: k1 write x 2 info; 1: k1 read x 1; 1: k1 read x 2", "1: k1 read x 1; 1: k1 read x 2",
			[]string{"The power loss dropped data that k1 had not synced."},
		},
		{
			runs.Info{System: "kafka-kraft", Model: "log", Settings: map[string]string{"workload": "log"}},
			"0: k1 send [[:send 0 13]] -> [[:send 0 [1 13]]]; 2: k1 send [[:send 0 20]] -> [[:send 0 [2 20]]]; 1: k1 poll [[:poll]] -> [[:poll {0 [[1 13] [2 20]]}]]",
			"3: k1 send [[:send 0 14]] -> [[:send 0 [1 14]]]; 1: k1 poll [[:poll]] -> [[:poll {0 [[1 14]]}]]",
			[]string{"two messages, 13 and 14", "a power loss of all in-sync replicas can lose it", "went back (poll 0 14, node k1, at 6.0 s)"},
		},
	} {
		text, _ := reportsOfRun(t, c.info, "default every=1s", c.before, powerLoss, c.after)
		for _, want := range c.want {
			if !strings.Contains(text, want) {
				t.Errorf("%s: no %q in:\n%s", c.info.System, want, text)
			}
		}
	}
}

func TestKafkasSummaryFitsOneScreen(t *testing.T) {
	info := runs.Info{System: "kafka", Model: "register", Topic: "t", Promises: map[string]string{"fetch": "ordered-lag"}}
	_, summary := reportsOfRun(t, info, uncleanElection...)
	screen, details, _ := strings.Cut(summary, "<details>")
	if words := len(strings.Fields(screen)); words > 300 {
		t.Errorf("%d words before the fold:\n%s", words, screen)
	}
	for _, want := range []string{"## FAIL", "k2 was cut off", "send 245 to partition 1"} {
		if !strings.Contains(screen, want) {
			t.Errorf("no %q before the fold:\n%s", want, screen)
		}
	}
	if strings.Contains(screen, "|---") || !strings.Contains(details, "|---") || strings.Contains(summary, "version") {
		t.Errorf("the tables are not folded, or an offset is called a version:\n%s", summary)
	}
}

func TestInAMixedRunOnlyTheKeysWithMessagesHaveOffsets(t *testing.T) {
	info := runs.Info{System: "kafka", Model: "leadership", Topic: "t", Promises: map[string]string{"fetch": "ordered-lag", "broker": "ordered-lag"}}
	const start = "default every=1s; 0: k1 write t-0 k1/1 version=1; 0: k1 write t-0 k2/2 version=2; 0: k1 write t-1 7 version=0; 0: k1 write t-1 8 version=1"
	for story, want := range map[string]string{
		"1: k2 read t-0 k2/2 version=2 path=broker; 1: k2 read t-0 k1/1 version=1 path=broker": "operation version .* read partition 0 -> k1/1",
		"1: k2 read t-1 8 version=1 path=fetch; 1: k2 read t-1 7 version=0 path=fetch":         "operation offset .* fetch partition 1 up to 7",
	} {
		if text, _ := reportsOfRun(t, info, start, story); !regexp.MustCompile(want).MatchString(text) {
			t.Errorf("no %q in:\n%s", want, text)
		}
	}
}

func TestAPassOfKafkaSaysThatNoMessageWasLostOnlyIfThatIsShown(t *testing.T) {
	info := runs.Info{System: "kafka", Model: "register", Topic: "t", Promises: map[string]string{"fetch": "ordered-lag"}}
	const claim = "o acknowledged message was lost"
	text, summary := reportsOfRun(t, info, "default key=t-1 every=1s; 0: k1 write 7 version=0; 1: k2 read 7 version=0 path=fetch")
	if screen, _, _ := strings.Cut(summary, "<details>"); !strings.Contains(text, claim) || !strings.Contains(screen, claim) {
		t.Errorf("a pass does not rule out a loss:\n%s\n%s", text, summary)
	}
	if text, summary := reportsOfRun(t, info, uncleanElection...); strings.Contains(text+summary, claim) {
		t.Errorf("a loss is denied:\n%s", text)
	}
}
