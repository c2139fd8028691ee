package leadership

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	notation "github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestWhichWritesAreLost(t *testing.T) {
	const (
		moved = `1s 1: invoke write t-0 nil; 1: ok write t-0 b2/2 version=2; start-kill c1; stop-kill c1; default path=broker`
		data  = `write t-1 1; write t-1 2`
	)
	stuck := "final-reads;" + readsOf("b1", "b1/1") + ";" + readsOf("b2", "b1/1")
	oneStuck := "final-reads;" + readsOf("b1", "b1/1") + ";" + readsOf("b2", "b2/2")
	kept := commitsOf("b1/1", "b2/2")
	for _, c := range []struct {
		name  string
		story []string
		truth []protocol.Change // nil for what the clients saw
		want  verdicts.Answer
	}{
		{"the store has what no broker got", []string{moved, stuck}, kept, verdicts.Holds},
		{"the store lacks it too", []string{moved, stuck}, commitsOf("b1/1"), verdicts.Violated},
		{"the store lacks what a later change hides", []string{moved, "final-reads", readsOf("b1", "b3/3")}, commitsOf("b1/1", "b3/3"), verdicts.Violated},
		{"the store was not read", []string{moved, stuck}, nil, verdicts.Undecided},
		{"but one broker still has the change", []string{moved, oneStuck}, nil, verdicts.Holds},
		{"data that is all there", []string{data, moved, stuck, `b1 read t-1 2 path=fetch`}, kept, verdicts.Holds},
		{"data that is gone", []string{data, moved, stuck, `b1 read t-1 1 path=fetch`}, kept, verdicts.Violated},
		{"data that goes back", []string{data, moved, `b1 read t-1 2 path=fetch; b1 read t-1 1 path=fetch`, stuck}, kept, verdicts.Undecided},
	} {
		t.Run(c.name, func(t *testing.T) {
			events := notation.Events(t, c.story...)
			truth := c.truth
			if truth == nil {
				truth = Observed(events)
			}
			if got, why := lostWritesAnswer(t, checkMerged(t, events, truth)); got != c.want {
				t.Errorf("got %s (%s), want %s", got, why, c.want)
			}
		})
	}
}

func lostWritesAnswer(t *testing.T, v *verdicts.Verdict) (verdicts.Answer, string) {
	t.Helper()
	request := policy.Request{Flags: policy.Flags{FailOn: []verdicts.About{verdicts.AboutLostWrites}}}
	for _, f := range new(policy.Policy).Rule(v, request).Findings {
		if f.About == verdicts.AboutLostWrites {
			return f.Answer, f.Why
		}
	}
	t.Fatal("the ruling says nothing about lost writes")
	return "", ""
}
