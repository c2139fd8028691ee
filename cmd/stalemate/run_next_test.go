package main

import (
	"testing"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/runs"
)

func TestNextNamesTheTimeoutThatLetsPushesOvertake(t *testing.T) {
	v := &checker.Verdict{Tested: &checker.Tested{Faults: make([]checker.TestedFault, 1)}}
	v.Tested.Faults[0].Name = "late-push"
	v.Warn(checker.CodeSystemRemark, "a remark")
	for timeout, want := range map[string]string{"30s": "stalemate run kafka-zk --push-timeout 3s", "3s": "", "": ""} {
		info := &runs.Info{Settings: map[string]string{"fault-for": "6s", "push-timeout": timeout}}
		if got := reorderingCommand(&cobra.Command{Use: "kafka-zk"}, info, v); got != want {
			t.Errorf("with the timeout %q: got %q, want %q", timeout, got, want)
		}
	}
}
