package main

import (
	"strings"
	"testing"
)

func TestLevelsAboutTheOrderOfClients(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		args string
		code int
		says string
	}{
		{"no-clients.csv --require sequential --strict-input", exitUndecided, "names no clients"},
		{"no-clients.csv --require causal --json", exitUndecided, `"doubts": [ { "code": "no-clients"`},
		{"no-clients.csv --require read-your-writes", exitUndecided, "names no clients"},
		{"no-clients.csv --require monotonic-writes", exitHolds, ""}, // follows from ordered lag
		{"no-clients.csv --require ordered-lag", exitHolds, "names no clients"},
		{"no-clients.csv --require strong-session-read-atomic", exitUsage, "is about transactions"},
		{"no-clients-no-invokes.edn --require sequential", exitUndecided, "each has only one operation"},
		{"clock-error --merge --clock-error 5ms --require causal", exitViolated, "wrote x=1, then y=2"},
		{"clock-error --merge --clock-error 5s", exitViolated, "was over before the same client began"},
		{"sequential-not-causal.jsonl --require sequential", exitViolated, ""},
		{"sequential-not-causal.jsonl --require strong-session-serializable", exitViolated, ""},
		{"sequential-not-causal.edn --require sequential", exitViolated, "missed that client 0 wrote"},
		{"sequential-not-causal.edn --require strong-session-snapshot-isolation", exitViolated, ""},
		{"sequential-not-causal.edn --require serializable", exitHolds, ""},
		{"read-atomic-own-write.edn --require read-atomic", exitHolds, ""},
		{"read-atomic-own-write.edn --require strong-session-read-atomic", exitViolated, "missed that client 0 wrote"},
	} {
		out, code := stalemate(t, "", strings.Fields("check testdata/levels/"+c.args)...)
		if code != c.code || !strings.Contains(strings.Join(strings.Fields(out), " "), c.says) {
			t.Errorf("%s: exit code %d, want %d and %q:\n%s", c.args, code, c.code, c.says, out)
		}
	}
}
