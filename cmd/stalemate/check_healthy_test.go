package main

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func TestOneAnswerFollowsFromFactsDoubtsAndRequirements(t *testing.T) {
	t.Parallel()
	const (
		cutOff = "0s a leads; 1s a write x 1; 2s a write x 2; 2.1s start-isolate a; "
		// The caches at b and c show the writes of y and z in opposite orders.
		fork = "20s b write y 1; 21s b write z 1; 22s b read y 1 path=watch; 22s c read z 1 path=watch; " +
			"23s b read z nil path=watch; 23s c read y nil path=watch; 24s b read z 1 path=watch; 24s c read y 1 path=watch"
	)
	for name, c := range map[string]struct {
		story, flags string
		code         int
		says, avoids string
	}{
		"a follower that lagged leads later": {
			story: cutOff + "3s b read x 1; 12s b read x 1; 14s b leads; 15s b write x 3; 16s b read x 3",
			flags: "--require ordered-lag", code: exitHolds, avoids: "lost",
		},
		"a leader lacks the write": {
			story: cutOff + "14s b leads; 14.5s b read x 1; 15s b write x 3; 16s b read x 3",
			flags: "--require ordered-lag", code: exitUndecided, says: "appears to be lost", avoids: "--workload",
		},
		"an allowed fork sets no class": {
			story: "0s b leads; 1s b write x 1; 2s b read x 1 path=get; " + fork,
			flags: "--require ordered-lag --allow fork:watch", code: exitHolds, says: "verdict ordered lag, apart from what is allowed", avoids: "divergent",
		},
		"the next leader had lacked the write for a minute": {
			story: cutOff + "3s b read x 1; 62s b read x 1; 64s b leads; 65s b write x 3; 66s b read x 3",
			flags: "--require ordered-lag", code: exitUndecided, says: "appears to be lost",
		},
		"a fork that is not allowed": {
			story: "0s b leads; 1s b write x 1; 2s b read x 1 path=get; " + fork,
			flags: "--require ordered-lag --allow fork:get", code: exitViolated, says: "verdict divergent",
		},
		"the last read of a set is a little behind": {
			story: "1s a add s 1; 2s a add s 2; 2.01s a read s [1 2]; 2.02s b read s [1]",
			flags: "--require ordered-lag", code: exitHolds,
		},
		"a final read of a set is behind": {
			story: "1s a add s 1; 2s a add s 2; 2.01s a read s [1 2]; 3s final-reads; 4s b read s [1]",
			flags: "--require ordered-lag", code: exitViolated,
		},
		"two writers never meet": {
			story: "1s a write x 1; 2s b write x 2; 3s a read x 1; 4s a write x 3; 5s b read x 2; 6s b write x 4; 7s a read x 3; 8s a write x 5",
			flags: "--require ordered-lag", code: exitUndecided, says: "split brain",
		},
		"a doubt leaves the lag as it was seen": {
			story: "1s a write x 1; 2s a write x 2; 3s b read x 1; 4s final-reads settled=false; 5s b read x 2",
			flags: "--require ordered-lag", code: exitUndecided, says: "verdict ordered lag; required and undecided: a check without doubts",
		},
		"one read on a path, which failed": {
			story: "1s a write x 1; 2s a read x 1 path=local; 3s a read x nil fail path=quorum",
			code:  exitUndecided, says: "no read on path quorum succeeded",
		},
		"a client reads A, B, A": {
			story: "1s..9s 0: write x 1; 1s..9s 2: write x 2; 2s 1: read x 1; 3s 1: read x 2; 4s 1: read x 1",
			flags: "--require monotonic-reads", code: exitViolated, says: "required and broken: monotonic-reads",
		},
		"another client reads the older value": {
			story: "1s 0: write x 1; 2s 0: write x 2; 3s 1: read x 2; 4s 2: read x 1; 5s 2: read x 2",
			flags: "--require monotonic-reads", code: exitHolds,
		},
		"the required level is open, and another is broken": {
			story: "1s 0: add c 1; 2s 0: add c -1; 3s 0: add c 5; 4s 1: read c 0; 5s 1: read c 5",
			flags: "--model counter --require monotonic-reads", code: exitUndecided, says: "UNDECIDED: monotonic-reads is not decided: ",
		},
	} {
		out, code := stalemate(t, script.JSONL(t, c.story), strings.Fields("check - "+c.flags)...)
		text := inOneLine(out)
		saysTooMuch := c.avoids != "" && strings.Contains(text, c.avoids)
		if code != c.code || !strings.Contains(text, c.says) || saysTooMuch {
			t.Errorf("%s: exit code %d, want %d with %q and without %q in\n%s", name, code, c.code, c.says, c.avoids, out)
		}
	}
}
