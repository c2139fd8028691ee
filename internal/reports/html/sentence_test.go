package html

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestTheHeadlineOfAViolationOfNoClass(t *testing.T) {
	v := verdicttest.OfReads(verdicts.PathResult{
		Class: verdicts.ClassUndecided, Kept: verdicts.Violated,
		Levels: map[verdicts.Level]verdicts.Answer{verdicts.Linearizable: verdicts.Violated},
		Reason: "n1 served 1 stale read",
	})
	p := Input{Verdict: v}.judged().Opening()
	if !strings.Contains(p.Scope, "not linearizable") || !strings.Contains(p.Finding, v.Reason) {
		t.Errorf("%s %s", p.Finding, p.Scope)
	}
}
