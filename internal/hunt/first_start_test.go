package hunt

import (
	"errors"
	"testing"

	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/runs"
)

func TestAClusterThatDoesNotFormIsAFindingOnlyOnRequest(t *testing.T) {
	chosen := Flag{Name: lab.FirstStartSetting, Value: "kill n2 1"}
	requested := Flag{Name: lab.FailOnFirstStartSetting, Value: "true"}
	for name, c := range map[string]struct {
		flags        []Flag
		gaveUpOnPeer bool
		want         string
	}{
		"a node that cannot join again": {},
		"a peer that gives up":          {gaveUpOnPeer: true},
		"a chosen crash":                {flags: []Flag{chosen}, want: exited},
		"a peer after a chosen crash":   {flags: []Flag{chosen}, gaveUpOnPeer: true, want: noRecovery},
		"any crash on request":          {flags: []Flag{requested}, want: exited},
	} {
		run := &runs.Run{Dir: t.TempDir(), Info: runs.Info{Crashes: []runs.Crash{{Node: "n2", Line: "cannot join: already a member"}}}}
		h := &Hunt{Subject: Subject{Flags: c.flags}}
		var o trialOutcome
		h.assessTrial(t.Context(), &o, lab.Experiment{}, lab.Ended{Run: run, Failure: errors.New("n2 exited"), Unformed: true, GaveUpOnPeer: c.gaveUpOnPeer})
		switch {
		case c.want == "" && (o.result != unformed || o.symptoms != nil):
			t.Errorf("%s: the trial is one %s: %v", name, o.result, o.symptoms)
		case c.want != "" && (o.result != found || o.symptoms[0].What != c.want):
			t.Errorf("%s: the trial is one %s: %v, want %s", name, o.result, o.symptoms, c.want)
		}
	}
}
