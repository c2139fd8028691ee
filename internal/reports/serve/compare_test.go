package serve

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
)

func TestAnUndecidedRunIsNotBetter(t *testing.T) {
	v := compareView{Sides: [2]*run{
		{Verdict: &checker.Verdict{Verdict: checker.ClassDivergent}},
		{Verdict: &checker.Verdict{Verdict: checker.ClassUndecided}},
	}}
	if got := v.sentence(); !strings.HasSuffix(got, "it is not known which is better.") {
		t.Errorf("got %q", got)
	}
}
