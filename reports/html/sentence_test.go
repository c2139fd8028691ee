package html

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
)

func TestTheHeadlineOfAViolationOfNoClass(t *testing.T) {
	v := &checker.Verdict{
		Verdict: checker.ClassUndecided, Kept: checker.Violated, Levels: map[checker.Level]checker.Answer{checker.Linearizable: checker.Violated},
		Reason: "n1 served 1 stale read",
	}
	p := Input{Verdict: v}.judged().Opening()
	if !strings.HasPrefix(p.Sentence, "It is not linearizable") || !strings.Contains(p.Sentence+p.More, v.Reason) {
		t.Errorf("%s %s", p.Sentence, p.More)
	}
}
