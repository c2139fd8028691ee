package main

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestScriptLogsNeedNoMapping(t *testing.T) {
	t.Parallel()
	const gate = "--require ordered-lag --fail-on stale-leader"
	for _, test := range []struct {
		file, flags string
		code        int
		says        string
	}{
		{"server.csv", "--require ordered-lag --verbose", exitHolds, "through db2"},
		{"latency.csv", "--require ordered-lag --verbose", exitHolds, "answered at 0.312 s"},
		{"role.jsonl", gate, exitViolated, "db1 still answered as leader"},
		{"role.jsonl", gate + " --strict-input --leader-per key", exitViolated, "db1 still answered as leader"},
		{"role-follower.jsonl", gate, exitHolds, "db1 was behind"},
		{"server.csv", gate, exitUndecided, "server=db1 role=leader"},
	} {
		out, code := stalemate(t, "", append([]string{"check", filepath.Join("testdata", "own-logs", test.file)}, strings.Fields(test.flags)...)...)
		if code != test.code || !strings.Contains(strings.Join(strings.Fields(out), " "), test.says) {
			t.Errorf("%s %s: expected exit code %d and %q, found %d:\n%s", test.file, test.flags, test.code, test.says, code, out)
		}
	}
}

func TestReadingsThatDisagreeOnLagClaimNeither(t *testing.T) {
	t.Parallel()
	const writes = "client,op,key,value,start_ms,end_ms,host\n0,write,k,1,0,5,a\n0,write,k,2,10,15,a\n"
	// If host is the server, b goes back. If it is the client's machine, client 2 only lags.
	const text = writes + "1,read,k,2,20,25,b\n2,read,k,1,30,35,b\n1,read,k,2,40,45,b\n"

	out, code := stalemate(t, text, "check", "-")
	out = strings.Join(strings.Fields(out), " ")
	namesFlags := strings.Contains(out, "--field node=host") && strings.Contains(out, "--ignore host")
	if code != exitViolated || !namesFlags || strings.Contains(out, "divergent") || strings.Contains(out, "ordered lag") {
		t.Errorf("exit code %d: %s", code, out)
	}

	out, _ = stalemate(t, text, "check", "-", "--json")
	var v verdicts.Verdict
	if err := json.Unmarshal([]byte(out), &v); err != nil || v.Final.Class != verdicts.ClassUndecided || v.ClassDispute == "" {
		t.Errorf("%v: %s", err, out)
	}

	if out, code := stalemate(t, text, "check", "-", "--require", "ordered-lag"); code != exitUsage || !strings.Contains(out, "--field node=host") {
		t.Errorf("exit code %d: %s", code, out)
	}
	// A client stays on its machine, so one that uses two hosts decides it.
	if out, code := stalemate(t, writes+"1,read,k,2,20,25,a\n1,read,k,1,30,35,b\n", "check", "-", "--require", "ordered-lag"); code != exitHolds {
		t.Errorf("exit code %d: %s", code, out)
	}
}

func TestTextThatIsNoHistoryGetsItsOwnHint(t *testing.T) {
	t.Parallel()
	for text, hint := range map[string]string{
		"```json\n" + `{"process":0,"type":"invoke","f":"read"}` + "\n```\n": "Markdown code fence",
		"the drill went well\n": "for each change of",
	} {
		if out, code := stalemate(t, text, "check", "-"); code != exitUsage || !strings.Contains(out, hint) {
			t.Errorf("exit code %d: %s", code, out)
		}
	}
}
