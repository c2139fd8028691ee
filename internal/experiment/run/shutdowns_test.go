package run

import (
	"errors"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

func TestWhichUnfinishedRollingRestartsAreReported(t *testing.T) {
	type rolls = []nemesis.RollingRestartResult
	for name, c := range map[string]struct {
		rolls rolls
		want  []verdicts.Code
	}{
		"complete":            {rolls{{Restarted: 3, Nodes: 3}}, nil},
		"the last of several": {rolls{{Restarted: 3, Nodes: 3}, {Nodes: 3}}, nil},
		"some nodes":          {rolls{{Restarted: 1, Nodes: 3}}, []verdicts.Code{verdicts.CodeFaultMissed}},
		"no node":             {rolls{{Nodes: 3}}, []verdicts.Code{verdicts.CodeScheduleUnplayed}},
		"a node lags":         {rolls{{Restarted: 3, Nodes: 3}, {Nodes: 3, NotInSync: errors.New("n1 lags")}}, []verdicts.Code{verdicts.CodeNotBack}},
	} {
		var got []verdicts.Code
		for _, warning := range unfinishedRolls(c.rolls) {
			got = append(got, warning.Code)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
