package runcmd

import (
	"errors"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestARefusedTroubleNamesCommandsThatWork(t *testing.T) {
	t.Parallel()
	x := experiment.New(experiment.Named("kafka"))
	c := newRunOf(&x)
	if err := c.ParseFlags(strings.Fields("--compose c.yml --trouble write-then-crash")); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		refusal troubles.ImpossibleError
		want    []string
	}{
		{
			troubles.ImpossibleError{Shape: systems.Shape{Nodes: 3, Updates: systems.Updates{By: systems.ByFetch}}, Possible: []string{"lost-push", "cut-off-leader"}},
			[]string{"stalemate run kafka --compose c.yml --trouble lost-push", "stalemate run kafka-kraft --trouble write-then-crash"},
		},
		{
			troubles.ImpossibleError{Shape: systems.Shape{Nodes: 1}},
			[]string{"stalemate run kafka --compose c.yml", "stalemate run kafka-zk --trouble write-then-crash", "stalemate run kafka-kraft --trouble write-then-crash"},
		},
	} {
		test.refusal.Reason = errors.New("impossible")
		var got []string
		for _, match := range nextCommand.FindAllStringSubmatch(addAlternativesToRefusal(c, x, &test.refusal).Error(), -1) {
			got = append(got, match[1])
		}
		if strings.Join(got, "\n") != strings.Join(test.want, "\n") {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
	alone := verdicttest.OfHistory(verdicts.HistoryResult{Tested: &verdicts.Tested{LeaderChanges: []verdicts.LeaderChange{}}})
	alone.Warn(verdicts.CodeSingleBroker, "")
	if got := staleLeaderCommand(c, x, new(runs.Info), alone); got != "stalemate run kafka-zk" {
		t.Errorf("after a run of a single broker, got %q", got)
	}
}
