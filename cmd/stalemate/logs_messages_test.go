package main

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
	"github.com/stalemate-io/stalemate/internal/runs"
)

func TestLogsMergeMessages(t *testing.T) {
	t.Parallel()
	run, err := runs.Create(t.TempDir(), runs.Info{Name: "play", System: "in-process"})
	if err != nil {
		t.Fatal(err)
	}
	expect := func(want, complaint string, flags ...string) {
		t.Helper()
		out, said, code := outcome(t, program(t, append([]string{"logs", run.Dir, "--messages"}, flags...)...))
		if out != want || !strings.Contains(said, complaint) || (code == exitHolds) != (complaint == "") {
			t.Errorf("%v: exit code %d, %s\n%s\nexpected %s\n%s", flags, code, said, out, complaint, want)
		}
	}
	const (
		first   = "1\t1.0004\tn1\tn2\ttcp\t7000\t4\tab\t0\tpartition\tdelivered\t3\t\tvote\x1b[2J\n"
		second  = "2\t2.5\tn1\tn3\tudp\t0\t17\tcd\t0\t\tdropped\t2.5\tloss\t\n"
		held    = "   1.000 n1  → n2 tcp/7000 (held by a partition, delivered at 3.000 s): vote?[2J\n"
		logged  = "   3.000 n2  voted\n"
		dropped = "   2.500 n1  → n3 udp (dropped by packet loss): 17 bytes\n"
		arrived = "   3.000 n2  ← n1 tcp/7000 (sent at 1.000 s): vote?[2J\n"
	)
	expect("", "has no messages")
	write(t, run.Dir, messagelog.File, messagelog.Header+first+second)
	expect(held+dropped+arrived, "")
	write(t, run.Dir, runs.ServersFile, "3.000\tn2\t\tvoted\n")
	expect(held+dropped+arrived+logged, "")
	expect(dropped, "", "--node", "n3")
	expect(held, "", "--from", "1", "--to", "1")
	expect(held+dropped, "", "--grep", "held|dropped")
	write(t, run.Dir, messagelog.File, messagelog.Header+"damaged\n"+first+second[:9])
	expect(held+arrived+logged, messagelog.File+":2: ")
}
