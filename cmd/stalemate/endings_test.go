package main

import (
	"strings"
	"testing"
)

func TestWhatTheEndOfAHistoryLeavesOpen(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		args        string
		code        int
		says, omits string
	}{
		{"stuck-replica.jsonl.gz --require ordered-lag", exitUndecided, "whether r2 on path any caught up", "be lost"},
		{"couchdb.jsonl.gz --require none", exitHolds, "PASS: c3 went back", "be lost"},
		{"counter-one-short.jsonl --require ordered-lag --allow stuck", exitUndecided, "may be lost", "nil"},
		{"counter-one-short.jsonl --require ordered-lag", exitViolated, "may be lost", "nil"},
		{"lost-without-key.jsonl --require none --fail-on lost-writes", exitUndecided, "the value went back from 2 to 1", "nil"},
	} {
		out, code := stalemate(t, "", strings.Fields("check testdata/endings/"+test.args)...)
		text := strings.Join(strings.Fields(out), " ")
		if code != test.code || !strings.Contains(text, test.says) || strings.Contains(text, test.omits) {
			t.Errorf("%s: exit code %d\n%s", test.args, code, out)
		}
	}
}
