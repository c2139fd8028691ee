package main

import (
	"strings"
	"testing"
)

func TestAPassNeedsEvidence(t *testing.T) {
	t.Parallel()
	const (
		lostWrites  = " --require ordered-lag --fail-on lost-writes"
		divergence  = " --require ordered-lag --fail-on divergence"
		staleLeader = " --require none --fail-on stale-leader"
		policy      = " --policy testdata/evidence/"
		appearsLost = "1 acknowledged write appears to be lost"
		deposed     = "the deposed leader a served stale reads"
	)
	for _, test := range []struct {
		args string
		code int
		says string
	}{
		{"suspected-loss.jsonl" + divergence, exitUndecided, "appear to be lost"},
		{"suspected-loss.jsonl" + policy + "lag-no-divergence.yaml", exitUndecided, "appear to be lost"},
		{"leader-change.jsonl --model leadership --require none --fail-on lost-writes", exitUndecided, "whether the store behind the nodes"},
		{"leader-change.jsonl --model leadership" + policy + "none-no-loss.yaml", exitUndecided, "whether the store behind the nodes"},
		{"unread-node.jsonl --require none", exitHolds, "whether b caught up"},
		{"unread-node.jsonl" + policy + "none.yaml", exitHolds, "whether b caught up"},
		{"unread-node.jsonl --require ordered-lag", exitUndecided, "whether b caught up"},
		{"episodes-199.jsonl.gz" + staleLeader, exitViolated, deposed},
		{"episodes-200.jsonl.gz" + staleLeader, exitViolated, deposed},
		{"episodes-200-no-lag.jsonl.gz" + staleLeader, exitViolated, deposed},
		{"silent-path-control.jsonl --require sequential", exitUndecided, "path quorum"},
		{"silent-path-no-invokes.jsonl --require sequential", exitUndecided, "path quorum"},

		{"restart-loses-a-write.jsonl" + lostWrites, exitUndecided, appearsLost},
		{"lost-then-failback.jsonl" + lostWrites, exitUndecided, appearsLost},
		{"lost-in-a-fast-failover.jsonl" + lostWrites, exitUndecided, appearsLost},
		{"lost-but-old-node-has-it.jsonl" + lostWrites + " --allow stuck", exitUndecided, appearsLost},
		{"loss-unknown-no-divergence.jsonl" + divergence, exitUndecided, appearsLost},
		{"write-fail-over-verify.jsonl" + lostWrites, exitViolated, "is lost, such as the change of b to 2"},
		{"../roles/split-brain.jsonl --require ordered-lag", exitViolated, "lost, such as the change of k to 3"},
		{"split-brain-for-25-seconds.jsonl" + divergence, exitViolated, "at least 3 of 8 acknowledged writes are lost"},
		{"split-brain-without-roles.jsonl" + divergence + ",lost-writes", exitUndecided, "looks like a split brain"},
		{"split-brain-without-roles.jsonl --require ordered-lag", exitUndecided, "looks like a split brain"},
		{"stuck-after-a-kill.jsonl --require ordered-lag", exitViolated, "db3 had been behind for 58.0 s"},
		{"stuck-after-a-kill.jsonl" + divergence + " --allow stuck", exitUndecided, "db3 looks stuck"},
		{"stuck-replica-nothing-lost.jsonl --require none --fail-on lost-writes", exitHolds, "no lost writes --fail-on held"},
		// Without budgets for the searches that nobody required, these run until the test times out.
		{"queue-with-a-phantom.jsonl.gz --timeout 1h", exitViolated, "never enqueued"},
		{"slow-with-clock-error.csv --require ordered-lag --clock-error 30ms --timeout 1h", exitHolds, "verdict ordered lag"},
	} {
		out, code := stalemate(t, "", strings.Fields("check testdata/evidence/"+test.args)...)
		if code != test.code || !strings.Contains(strings.Join(strings.Fields(out), " "), test.says) {
			t.Errorf("%s: got exit code %d, want %d and %q\n%s", test.args, code, test.code, test.says, out)
		}
	}
}
