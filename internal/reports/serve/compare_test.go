package serve

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestAnUndecidedRunIsNotBetter(t *testing.T) {
	v := compareView{Sides: [2]*run{
		{Verdict: verdicttest.OfReads(verdicts.PathResult{Class: verdicts.ClassDivergent})},
		{Verdict: verdicttest.OfReads(verdicts.PathResult{Class: verdicts.ClassUndecided})},
	}}
	if got := v.sentence(); !strings.HasSuffix(got, "it is not known which is better.") {
		t.Errorf("got %q", got)
	}
}
