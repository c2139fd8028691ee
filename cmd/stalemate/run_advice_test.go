package main

import (
	"strings"
	"testing"
)

// Brokers answer from a cache, so no Kafka can meet --require linearizable.
func TestARunIsNotAdvisedToRequireWhatItsSystemDoesNotPromise(t *testing.T) {
	t.Parallel()
	out, code := stalemate(t, "", append(strings.Fields("run kraft --trouble lost-push --store"), t.TempDir())...)
	if code != 0 || strings.Contains(out, "--require") || strings.Contains(out, "not tested") {
		t.Errorf("exit code %d: %s", code, out)
	}
}

func TestATroubleThatWasNotTestedNamesASeedThatTestsIt(t *testing.T) {
	t.Parallel()
	out, code := stalemate(t, "", append(strings.Fields("run kraft --trouble cut-off-leader --seed 23 --store"), t.TempDir())...)
	if code != exitUndecided || !strings.Contains(strings.Join(strings.Fields(out), " "), "try --seed 24") {
		t.Errorf("exit code %d: %s", code, out)
	}
	if out, code := stalemate(t, "", append(strings.Fields("run kraft --trouble cut-off-leader --seed 24 --fail-on untested --store"), t.TempDir())...); code != 0 {
		t.Errorf("exit code %d: %s", code, out)
	}
}
