package main

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestWhatOperatorsPaste(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		arguments string
		code      int
		reason    string
		incident  verdicts.EpisodeKind
	}{
		{"zk-two-leaders", exitUndecided, "zk3.txt is a stale leader of epoch 4", verdicts.EpisodeDeposedLeader},
		{"zk-two-leaders --fail-on stale-leader", exitViolated, "two leaders", verdicts.EpisodeDeposedLeader},
		{"keeper-standalone", exitUndecided, "k1.txt is standalone", ""},
		{"zk-not-serving", exitUndecided, "zk1.txt does not serve", ""},
		{"zk-down", exitUndecided, "zk1.txt did not answer", ""},
		{"zk-refusal-beside-kafka", exitUndecided, "lost data", verdicts.EpisodeLag},
		{"crashed-leader-grep", exitHolds, "broker 1 dropped 240 records", ""},
		{"crashed-leader-whole", exitHolds, "broker 1 dropped 240 records", ""},
		{"crashed-leader-whole --fail-on lost-writes", exitUndecided, "which writes were acknowledged", ""},
		{"former-controller --fail-on divergence", exitHolds, "one order of changes explains", ""},
		{"truncation-not-allowed.log", exitViolated, "leader 1 of orders-0 lacks 90 records that broker 3 has", verdicts.EpisodeRolledBack},
		{"truncation-only.log", exitUndecided, `"starts at leader epoch" of broker 1, broker 2, from state-change.log`, ""},
		{"epoch-refused-first-last.log", exitUndecided, "40s apart", ""},
		{"../unchecked/logs-deposed --max-overlap 1s", exitViolated, "stayed leader", verdicts.EpisodeDeposedLeader},
	} {
		dir := t.TempDir()
		expectOutcome(t, "check testdata/pasted/"+test.arguments+" --report json="+filepath.Join(dir, "j"), test.code, "")
		var got struct {
			Final    verdicts.Final
			Incident verdicts.Incident
		}
		if err := json.Unmarshal([]byte(fileIn(t, dir, "j")), &got); err != nil {
			t.Fatal(err)
		}
		if got.Final.ExitCode != test.code || !strings.Contains(got.Final.Reason, test.reason) || got.Incident.Kind != test.incident {
			t.Errorf("%s: %+v", test.arguments, got)
		}
	}
}

func TestAnAllowedLossHidesNoDoubt(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write(t, dir, "p.yaml", "version: 1\nallow: [{anomaly: lost-records, reason: r, expires: 2099-01-01}]")
	check := "check --policy " + filepath.Join(dir, "p.yaml") + " testdata/pasted/truncation-not-allowed.log testdata/pasted/former-controller"
	expectOutcome(t, check, exitHolds, "allowed")
	expectOutcome(t, check+" --fail-on lost-writes", exitViolated, "no lost writes")
	expectOutcome(t, check+" testdata/pasted/zk-down", exitUndecided, "zk1.txt")
}
