package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// inSavedLogs makes a copy of some constructed logs and answers the working directory.
func inSavedLogs(t *testing.T) {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(root, "cmd", "stalemate", "testdata", "saved-logs"))); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
}

func TestTheFirstWordOnLogsIsTheAnswerInEachFormat(t *testing.T) {
	inSavedLogs(t)
	codes := map[string]int{"PASS": exitHolds, "FAIL": exitViolated, "UNDECIDED": exitUndecided}
	for args, headline := range map[string]string{
		"below-watermark-one-file.log":                  "FAIL: orders-0 lost 250 committed records",
		"new-topic-2x.log":                              "PASS: one order",
		"active-controller-35.log":                      "PASS: one order",
		"deleted-topic.log":                             "PASS: one order",
		"truncation-no-effect.log":                      "UNDECIDED: these files do not show",
		"unclean-election.log":                          "UNDECIDED: broker 2 took over orders-0 in an unclean election",
		"unclean-election-zk.log":                       "UNDECIDED: broker 2 took over orders-0 in an unclean election",
		"mode-with-remark.txt":                          "UNDECIDED: more than one leader: zk1 and zk2",
		"two-quorums":                                   "UNDECIDED: these files do not show",
		"follower-of-old-epoch":                         "UNDECIDED: follower-of-old-epoch/zk3.txt is still in epoch 1",
		"offset-reset.log":                              "UNDECIDED: a broker dropped 2500 records",
		"srvr-election":                                 "PASS: one order",
		"srvr-election --fail-on stale-leader":          "UNDECIDED: one order",
		"srvr-stepped-down --fail-on stale-leader":      "UNDECIDED: srvr-stepped-down/zk1.txt does not serve",
		"srvr-stale-then-healed --fail-on stale-leader": "FAIL: two leaders",
		"srvr-emptied":                                  "UNDECIDED: srvr-emptied/zk1.txt went back",
		"srvr-two-ensembles --fail-on divergence":       "UNDECIDED: more than one leader",
		"logs-deposed --timeout 1h":                     "UNDECIDED: broker 1 was a deposed leader",
		"logs-deposed --fail-on stale-leader":           "FAIL: broker 1 was a deposed leader",
		"logs-deposed --fail-on lost-writes":            "UNDECIDED: broker 1 was a deposed leader",
		"logs-still-leading --fail-on stale-leader":     "FAIL: broker 1 was a deposed leader of orders-0, and still leads",
	} {
		out, code := stalemate(t, "", strings.Fields("check --report junit=junit --report sarif=sarif --report markdown=markdown "+args)...)
		if word, _, _ := strings.Cut(headline, ":"); code != codes[word] || !strings.HasPrefix(out, headline) {
			t.Errorf("%s: exit code %d, want %s:\n%s", args, code, headline, out)
		}
		for report, before := range map[string]string{"junit": "<system-out>", "sarif": `"text": "`, "markdown": "## "} {
			if text, err := os.ReadFile(report); err != nil || !strings.Contains(string(text), before+headline) {
				t.Errorf("%s: the report in %s lacks %q: %v", args, report, headline, err)
			}
		}
	}
}

func TestWhatIsSaidOfOtherSavedFiles(t *testing.T) {
	inSavedLogs(t)
	for _, step := range []struct {
		command string
		code    int
		says    string
	}{
		{"check quorum-status.txt", exitFailed, "quorum-status.txt:2, the output of kafka-metadata-quorum is not read; bring server.log"},
		{"check line-without-time.log", exitFailed, "line-without-time.log:1; bring whole lines"},
		{"check phantom-sequential.jsonl --require sequential", exitViolated, "FAIL: client 1's view had 9, which nobody wrote."},
		{"check two-quorums --report json=logs.json", exitUndecided, "bring server.log and controller.log"},
		{"diff logs.json logs.json", exitUsage, "this is a report on servers' logs"},
	} {
		out, code := stalemate(t, "", strings.Fields(step.command)...)
		if code != step.code || !strings.Contains(strings.Join(strings.Fields(out), " "), step.says) {
			t.Errorf("%s: exit code %d:\n%s", step.command, code, out)
		}
	}
}
