package inprocess_test

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestAnElectionOfProgramsIsReadFromTheirLines(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for habit, want := range map[string]checker.Answer{"take turns": checker.Holds, "overstay": checker.Violated} {
		t.Run(habit, func(t *testing.T) {
			c := serverWith("variable", habit)
			c.Nodes = []string{"n1", "n2"}
			c.Do = nil
			c.Settings = map[string]string{"time": "10s"}
			c.Patterns = inprocess.Patterns{Leads: "became leader", Resigns: "lost leadership"}
			result := c.Run(t, "none")
			if result.Verdict.Final.Answer != want {
				t.Fatalf("expected %s, found\n%s", want, result)
			}
			if incident := result.Verdict.Incident; incident != nil && (incident.Takeover.OverlapMS < 900 || incident.Takeover.OverlapMS > 1100) {
				t.Errorf("expected an overlap of about 1 s, found\n%s", result)
			}
		})
	}
}
