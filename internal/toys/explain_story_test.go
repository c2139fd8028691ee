package toys

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestTheCauseAndTheTroubleAgreeWithTheStory(t *testing.T) {
	for _, family := range Families() {
		for seed := range uint64(scale.Count(t, 150)) {
			trial := Trial{
				Config: Config{Seed: seed, Trace: true, Settings: processes.Settings{System: "push", Controllers: 3, Brokers: 3, Partitions: 3, Off: family.Off}},
				Warmup: 6 * time.Second, Load: 8 * time.Second, Settle: 6 * time.Second,
				Schedule: func(k *Cluster) []sim.Fault { return family.Schedule(k, 6*time.Second, 14*time.Second) },
			}
			o, err := trial.Run(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			v := o.Verdict
			trouble := family.Confirm(o)
			if trouble == nil || v.Incident == nil || witnessOf(&v.Incident.Episode, divergence.WrongRead) == nil {
				continue
			}
			wrong := witnessOf(&v.Incident.Episode, divergence.WrongRead)
			if newer := witnessOf(&v.Incident.Episode, divergence.EarlierRead); newer != nil && newer.Key == wrong.Key {
				cause := v.Incident.Proof.Cause
				if !strings.Contains(cause, fmt.Sprintf("%s applied epoch %d ", wrong.Node, *wrong.Version)) || !strings.Contains(cause, fmt.Sprintf("after epoch %d,", *newer.Version)) {
					t.Errorf("%s, seed %d: the cause %q does not fit: %s", family.Name, seed, cause, v.Incident.Text)
				}
			}
			v.Tested = &verdicts.Tested{Trouble: &verdicts.TestedTrouble{Name: trouble.Name, MomentCame: true}}
			matchTroubleToStory(v, o)
			if text := v.Tested.Trouble.Text; text != "" && !strings.Contains(text, wrong.Key) {
				t.Errorf("%s, seed %d: the trouble %q does not fit: %s", family.Name, seed, text, v.Incident.Text)
			}
		}
	}
}
