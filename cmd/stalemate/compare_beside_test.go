package main

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems"
)

func TestADivergenceThatTheTableLeavesOutGetsANote(t *testing.T) {
	t.Parallel()
	run := newTroubleRun(troubles.ZombieController, "kafka-zk", systems.Processes, 1, nil)
	r := experiment.Result{Run: &runs.Run{Dir: "the-run"}, Verdict: brokersSaw(checker.ClassOrderedLag, true)}
	if notes := notesOnOtherDivergentPaths(run, r); notes != nil {
		t.Errorf("without a divergence, got %q", notes)
	}
	r.Verdict.Paths["role"] = &checker.Verdict{Verdict: checker.ClassDivergent}
	if notes := notesOnOtherDivergentPaths(run, r); len(notes) != 1 || !strings.HasSuffix(notes[0], "the path role diverged; see the-run") {
		t.Errorf("got %q", notes)
	}
}
