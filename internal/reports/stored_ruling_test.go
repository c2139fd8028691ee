package reports

import (
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestARestoredRulingHasTheStoredRequirements(t *testing.T) {
	stored := []verdicts.Requirement{
		{About: verdicts.AboutOneLeader, Asked: "one leader, by work", ByWork: true, Status: verdicts.StatusMet, Answer: verdicts.Holds},
		{About: verdicts.AboutOverlap, Limit: time.Second, ByWork: true, Status: verdicts.StatusBroken, Answer: verdicts.Violated, Why: "2 s"},
		{About: verdicts.AboutLostWrites, Status: verdicts.StatusNotChecked, Answer: verdicts.Holds, Why: "allowed"},
	}
	v := &verdicts.Verdict{Final: &verdicts.Final{Answer: verdicts.Violated, Requirements: stored}}
	if got := ByStoredAnswer("", v).Ruling.Requirements(); !slices.Equal(got, stored) {
		t.Errorf("got %+v, want %+v", got, stored)
	}
}
