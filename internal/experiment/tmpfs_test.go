package experiment

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestWhatFollowsAnEmptiedTmpfsIsNotBlamedOnTheSystem(t *testing.T) {
	for _, test := range []struct {
		name, fault, node string
		read              int64
		crashed           bool
		want              verdicts.Answer
		warned            bool
	}{
		{"a lost write", "kill", "n1", 1, false, verdicts.Undecided, true},
		{"a crash", "kill", "n1", 2, true, verdicts.Undecided, true},
		{"nothing wrong", "kill", "n1", 2, false, verdicts.Holds, true},
		{"a kill of another node", "kill", "n2", 1, false, verdicts.Violated, false},
		{"a pause", "pause", "n1", 1, false, verdicts.Violated, false},
	} {
		path := filepath.Join(t.TempDir(), "history.jsonl")
		must(t, os.WriteFile(path, fmt.Appendf(nil, `{"process": 0, "type": "invoke", "f": "write", "value": 1}
{"process": 0, "type": "ok", "f": "write", "value": 1}
{"process": 0, "type": "invoke", "f": "write", "value": 2}
{"process": 0, "type": "ok", "f": "write", "value": 2}
{"process": "nemesis", "type": "info", "f": "start-%[1]s", "value": [%[2]q]}
{"process": "nemesis", "type": "info", "f": "stop-%[1]s", "value": [%[2]q]}
{"process": 0, "type": "invoke", "f": "read"}
{"process": 0, "type": "ok", "f": "read", "value": %[3]d}
`, test.fault, test.node, test.read), 0o644))
		h, err := histories.ReadFile(path, histories.ReadOptions{})
		must(t, err)
		info := &runs.Info{Model: "register", Outcome: runs.Finished, Tmpfs: map[string][]string{"n1": {"/data"}}}
		if test.crashed {
			info.Crashes = []runs.Crash{{Node: "n1", Fault: "kill"}}
			info.NotRestarted = []runs.NotRestarted{{Node: "n1", Fault: "kill", Ended: true}}
		}
		v, err := runcheck.JudgeHistory(t.Context(), info, h, nil, checker.Options{})
		must(t, err)
		if v.Answer() != test.want || v.Warns(verdicts.CodeTmpfsEmptied) != test.warned {
			t.Errorf("%s: %s, with the warnings %q", test.name, v.Answer(), v.Warnings())
		}
		opening := reports.ByPromises("run", v).Opening()
		blamesSystem := opening.Result != "UNDECIDED" || opening.Proof != nil || len(opening.OtherFindings) > 0
		if test.want == verdicts.Undecided && (blamesSystem || !strings.Contains(opening.Finding, "tmpfs /data of n1")) {
			t.Errorf("%s: %+v", test.name, opening)
		}
	}
}
