package storytest

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// successorLacksLostWrite reports whether some new leader answered a read without a write that was acknowledged and lost.
func (w *world) successorLacksLostWrite() bool {
	return slices.ContainsFunc(w.failovers, func(f *trueFailover) bool { return f.lostAcks > 0 && f.firstWrite > f.elected+w.step })
}

// withoutNodes returns a copy of events in which no operation names its node.
func withoutNodes(events []histories.Event) []histories.Event {
	events = slices.Clone(events)
	for i := range events {
		if events[i].Process.IsClient() {
			events[i].Node = ""
		}
	}
	return events
}

// A world that loses nothing is never accused, and is decided. A loss that the new leader shows is never ruled out.
func TestLossesOfWorlds(t *testing.T) {
	t.Parallel()
	withoutFaults := func(e histories.Event) bool { return e.Process == histories.Nemesis }
	withoutLeaders := func(e histories.Event) bool { return e.F == "leads" || e.F == "resigns" }
	for _, seed := range scale.Seeds(t, 400, 45, 182) {
		random := rand.New(rand.NewPCG(seed, 5))
		either := func() bool { return random.IntN(2) == 0 }
		w := playWorld(random, worldRules{
			keyed: either(), followersAnswer: either(), followersLag: either(), followersForward: either(), losesWrites: either(),
			step: 20, rounds: 1 + random.IntN(2), faults: []string{"isolate", "isolate", "kill", "pause", ""},
			recordsResignations: either(), recordsEpochs: either(), noticeWithin: 1 + 400*random.Int64N(2),
		})
		w.sorted(t)
		losesNothing := !slices.ContainsFunc(w.failovers, func(f *trueFailover) bool { return f.lostAcks > 0 || f.takesWrites == histories.Info })
		records := map[string][]histories.Event{
			"everything": w.events,
			"no faults":  slices.DeleteFunc(slices.Clone(w.events), withoutFaults),
			"no leaders": slices.DeleteFunc(slices.Clone(w.events), withoutLeaders),
		}
		for name, d := range dialects {
			if losesNothing && !strings.Contains(name, "transactions") && seed%8 == 0 {
				records[name] = d.rewrite(w.events)
			}
		}
		for name, events := range records {
			loss := verdictOfEvents(t, seed, events).JudgeLoss()
			isNone := loss.Status == verdicts.LossNone
			if (losesNothing && !isNone) || (isNone && w.successorLacksLostWrite()) {
				t.Errorf("seed %d, %s: %+v; %+v\n%s", seed, name, loss, w.worldRules, faultsAndLeaders(w.events))
			}
		}
		if !w.successorLacksLostWrite() {
			continue
		}
		// Without the names of nodes a healthy world may be undecided, but a loss must still not be ruled out.
		for name, events := range records {
			if loss := verdictOfEvents(t, seed, withoutNodes(events)).JudgeLoss(); loss.Status == verdicts.LossNone {
				t.Errorf("seed %d, %s, no nodes: %+v; %+v\n%s", seed, name, loss, w.worldRules, faultsAndLeaders(w.events))
			}
		}
	}
}
