package reports

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestAnOffsetHasTwoMessagesOnlyOnceItHasTheSecond(t *testing.T) {
	story := &divergence.Story{
		Kind: divergence.TwoValues, Summary: "offset 19 of partition 2 had two messages, 114 and 344",
		Facts: []divergence.Fact{{Role: divergence.Conflicting, AtMS: new(26400.0)}, {Role: divergence.Conflicting, AtMS: new(55100.0)}},
	}
	f := &finding.Finding{Kind: finding.Divergence, Incident: &verdicts.Incident{Episode: verdicts.Episode{FromMS: new(27800.0), Divergence: story}}}
	if got := *timeOfFinding(f); got != 55100 {
		t.Errorf("it is dated at %v ms, want 55100", got)
	}
}
