package checker

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func warningOfApparentLoss(h *histories.History, v *Verdict) string {
	loss := findApparentLoss(h, Register.d, &Options{}, checkState{}, v)
	if len(loss.Writes) == 0 {
		return ""
	}
	return describeApparentLoss(h, loss)
}

func TestWritesThatAppearToBeLost(t *testing.T) {
	// Client 0 uses the node a, and client 1 uses b.
	for _, test := range []struct{ rule, steps, want string }{
		{"a rollback", "a write 1; start-isolate; a write 2; a write 3; 1: b read 3; 1: b read 1; a write 4; 1: b read 4", "2 acknowledged writes appear to be lost. At 0 ms, k went back from 3 to 1"},
		{"no fault", "a write 1; a write 2; a write 3; 1: b read 3; 1: b read 1; a write 4; 1: b read 4", ""},
		{"lag", "a write 1; start-isolate; a write 2; a write 3; a read 3; 1: b read 1; a write 4; 1: b read 4", ""},
		{"the newer value returns", "a write 1; start-isolate; a write 2; a write 3; 1: b read 3; 1: b read 1; a read 3", ""},
		{"a replay", "a write 1; a write 2; start-isolate; a write 3; 1: b read 3; 1: b read 1; 1: b read 2; a write 4; 1: b read 4", ""},
		{"a replay from the start", "a write 1; start-isolate; a write 2; a write 3; 1: b read 3; 1: b read 1; 1: b read 1; 1: b read 0; a write 4; 1: b read 4", ""},
		{"a replay after the oldest value", "a write 1; a write 2; start-isolate; a write 3; 1: b read 3; 1: b read 1; 1: b read 1; a read 2; a write 4; 1: b read 4", ""},
		{"the old value is read twice", "a write 1; start-isolate; a write 2; 1: b read 2; 1: b read 1; a read 1; a write 4; 1: b read 4", "1 acknowledged write appears to be lost"},
		{"a node is stuck", "a write 1; start-isolate; a write 2; 1: b read 2; 1: b read 1; a write 4; a read 4; 1: b read 1", ""},
		{"the first node and client", "a write 1; start-isolate; a write 2; a read 2; a read 1; a write 4; a read 4", "1 acknowledged write appears to be lost"},
		{"the first of two is named", "a write 1; start-isolate; a write 2; 1: b read 2; 1: b read 1; a write 3; a write 4; 1: b read 4; 1: b read 3; a write 5; 1: b read 5", "2 acknowledged writes appear to be lost. At 0 ms, k went back from 2 to 1"},
		{"unless it undid nothing", "a write 1; start-isolate; a write 2; 1: b read 2; a write 3; 1: b read 1; a read 3; a write 4; a write 5; 1: b read 5; 1: b read 4; a write 6; 1: b read 6", "1 acknowledged write appears to be lost. At 0 ms, k went back from 5 to 4"},
		{"another node replays", "a write 1; a write 2; start-isolate; a write 3; 1: b read 3; a read 2; 1: b read 1; a write 4; 1: b read 4", ""},
		{"some value is written twice", "a write 5; a write 5; a write 1; start-isolate; a write 2; 1: b read 2; 1: b read 1; a write 4; 1: b read 4", "1 acknowledged write appears to be lost"},
		{"a value is written again", "a write 1; start-isolate; a write 2; 1: b read 2; a write 1; 1: b read 1", ""},
	} {
		t.Run(test.rule, func(t *testing.T) {
			h := script.History(t, "default process=0 key=k every=0s lasts=0s", test.steps)
			got := warningOfApparentLoss(h, &Verdict{Kept: Violated, Model: "register"})
			if !strings.HasPrefix(got, test.want) || (got == "") != (test.want == "") {
				t.Error(got)
			}
		})
	}
}

func TestOnlyPathsThatWentBackAppearToLoseWrites(t *testing.T) {
	const script = "write 1; start-kill a; write 2; 1: read 2 path=p; 1: read 1 path=p; write 3"
	checkScripts(t, []scriptCase{{script, Options{}, "violated, warning maybe-lost"}})
	for _, c := range []struct {
		lag, monotonic, path Answer
		warns                bool
	}{
		{Holds, Holds, Violated, false}, {Holds, Violated, Violated, true}, {Violated, Holds, Violated, true}, {Violated, Violated, Holds, false},
	} {
		v := &Verdict{Kept: Violated, Levels: map[Level]Answer{OrderedLag: c.lag, MonotonicReads: c.monotonic}, Paths: map[string]*Verdict{"p": {Kept: c.path}}}
		if got := warningOfApparentLoss(scripted(t, script), v); (got != "") != c.warns {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestTheUnnamedPathAppearsToLoseWritesOnlyIfItBrokeItsPromise(t *testing.T) {
	h := scripted(t, "write 1; start-kill a; write 2; 1: read 2; 1: read 1; write 3")
	for _, kept := range []Answer{Holds, Violated} {
		v := &Verdict{Kept: Violated, Paths: map[string]*Verdict{"unnamed": {Kept: kept}, "p": {Kept: Violated}}}
		if got := warningOfApparentLoss(h, v); (got != "") != (kept == Violated) {
			t.Errorf("%s: got %q", kept, got)
		}
	}
}
