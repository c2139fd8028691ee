package main

import (
	"strings"
	"testing"
)

func TestWhatSamplesShowAboutLostWrites(t *testing.T) {
	t.Parallel()
	const (
		withLag      = " --require ordered-lag --fail-on lost-writes"
		withNoLevel  = " --require none --fail-on lost-writes"
		appearsLost  = "1 acknowledged write appears to be lost"
		isProvenLost = "acknowledged writes is lost"
	)
	for _, test := range []struct {
		args string
		code int
		says string
	}{
		{"lost-without-a-fault.jsonl" + withLag, exitUndecided, appearsLost},
		{"lost-with-versions.jsonl" + withLag, exitUndecided, appearsLost},
		{"lost-after-a-retry.jsonl" + withLag, exitUndecided, appearsLost},
		{"lost-without-leaders.jsonl" + withLag, exitUndecided, appearsLost},
		{"lost-increments.jsonl" + withLag, exitUndecided, "too small a sum"},
		{"two-sets.jsonl --require eventual --fail-on lost-writes", exitHolds, "no lost writes"},
		{"loss-control.jsonl" + withNoLevel, exitUndecided, appearsLost},
		{"loss-after-retry.jsonl" + withNoLevel, exitUndecided, appearsLost},
		{"final-control.jsonl" + withNoLevel, exitViolated, isProvenLost},
		{"final-after-retry.jsonl" + withNoLevel, exitViolated, isProvenLost},
		{"final-beside-delete.jsonl" + withNoLevel, exitViolated, isProvenLost},
		{"late-attempt.jsonl --require none --max-staleness 1s", exitHolds, "ordered lag"},
		{"store-has-it.jsonl --model leadership" + withNoLevel, exitUndecided, "whether the store behind the nodes still has it"},
	} {
		out, code := stalemate(t, "", strings.Fields("check testdata/losses/"+test.args)...)
		if code != test.code || !strings.Contains(strings.Join(strings.Fields(out), " "), test.says) {
			t.Errorf("%s: got exit code %d, want %d and %q\n%s", test.args, code, test.code, test.says, out)
		}
	}
}
