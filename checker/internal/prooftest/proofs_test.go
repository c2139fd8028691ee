package prooftest

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

var generators = []struct {
	name      string
	histories int
	draw      func(dice) input
}{
	{"registers", 40_000, dice.registers},
	{"sessions", 5_000, dice.sessions},
	{"failovers", 10_000, dice.failovers},
	{"objects", 15_000, dice.objects},
	{"replicas", 10_000, dice.replicatedObjects},
	{"transactions", 40_000, dice.transactions},
	{"snapshots", 2_000, dice.snapshots},
	{"logs", 10_000, dice.messageLogs},
	{"queues", 5_000, dice.messageQueues},
	{"coordination", 10_000, dice.coordination},
}

func TestEveryKindHasAConfirmer(t *testing.T) {
	var all []confirmer
	for _, model := range checker.Models() {
		all = append(all, confirmersOf(model)...)
	}
	for _, kind := range verdicts.Kinds() {
		if !some(all, func(c confirmer) bool { return c.isFor(kind) }) {
			t.Errorf("%s has no confirmer", kind)
		}
	}
}

// rareSeeds give kinds of proofs that the smaller scales would not reach.
var rareSeeds = map[string][]uint64{
	"registers": {4521, 9509, 12299, 12663, 20382, 27357},
	"objects":   {10542},
	"replicas":  {1138},
}

func TestEveryProofIsTrue(t *testing.T) {
	kinds := map[checker.Kind]int{}
	models := map[checker.Model]int{}
	ran := 0
	for _, generator := range generators {
		t.Run(generator.name, func(t *testing.T) {
			ran++
			outcomes := map[string]int{}
			for _, seed := range scale.Seeds(t, generator.histories, rareSeeds[generator.name]...) {
				for _, p := range proofsOf(t, generator.draw(dice{rand.New(rand.NewPCG(seed, 1)), t})) {
					kinds[p.Kind]++
					models[p.options.Model]++
					confirmAndCount(t, p, seed, outcomes)
				}
			}
			for _, outcome := range slices.Sorted(maps.Keys(outcomes)) {
				t.Logf("%6d times %s", outcomes[outcome], outcome)
			}
		})
	}
	if !scale.HasFloors(t) || ran < len(generators) {
		return
	}
	for _, kind := range verdicts.Kinds() {
		if kinds[kind] == 0 {
			t.Errorf("no history had an anomaly of the kind %s", kind)
		}
	}
	for _, model := range checker.Models() {
		if models[model] == 0 {
			t.Errorf("no history of the model %v had an anomaly", model)
		}
	}
}

// confirmAndCount reports only the first proof with each outcome, since one bug makes hundreds of false ones.
func confirmAndCount(t *testing.T, p *proof, seed uint64, outcomes map[string]int) {
	patterns, err := p.confirm()
	outcome := fmt.Sprintf("true %s %q", p.Kind, patterns)
	if err != nil {
		outcome = fmt.Sprintf("false %s: %v", p.Kind, err)
	}
	outcomes[outcome]++
	switch {
	case outcomes[outcome] > 1:
	case err != nil:
		t.Errorf("seed %d: %v\n%v", seed, err, p)
	default:
		t.Logf("example of %s: %s", p.Kind, p.Text)
	}
}

// proofsOf checks a history, and returns the anomalies from all parts of its verdict.
func proofsOf(t *testing.T, in input) (proofs []*proof) {
	v, err := checker.CheckWithLog(t.Context(), in.history, in.log, in.options)
	if errors.Is(err, checker.ErrNothingChecked) {
		return nil
	}
	if err != nil {
		t.Fatalf("%v in %v", err, operationsOf(in.history))
	}
	add := func(anomalies []checker.Anomaly, all []*operation) {
		for _, a := range anomalies {
			proofs = append(proofs, &proof{input: in, Anomaly: a, all: all})
		}
	}
	seen := operationsOf(in.history)
	if hasNote(v, verdicts.CodeLostAsFailed) {
		in.failLostWrites(seen)
	}
	add(anomaliesOf(t, v), seen)
	for _, e := range slices.Concat(v.Episodes, v.OtherDivergences) {
		if isMadeFromStory(e) { // stories take lost writes as acknowledged
			proofs = append(proofs, &proof{input: in, Anomaly: *e.Proof, all: operationsOf(in.history), story: e.Divergence})
		}
	}
	if v.WithLog != nil {
		add(v.WithLog.Anomalies, operationsOf(in.history))
	}
	if v.WithLog != nil && v.WithLog.Judgement != nil {
		add(anomaliesOf(t, verdicttest.OfHistory(*v.WithLog.Judgement)), in.settledByLog())
	}
	return proofs
}

// isMadeFromStory reports whether the proof of an episode only repeats its story, which may also introduce names.
func isMadeFromStory(e checker.Episode) bool {
	withoutNouns := strings.NewReplacer("broker ", "", "controller ", "", "partition ", "").Replace
	return e.Proof != nil && e.Divergence.IsTold() && withoutNouns(e.Proof.Text) == withoutNouns(e.Divergence.Summary)
}

func hasNote(v *checker.Verdict, code verdicts.Code) bool {
	return some(v.Notes, func(note verdicts.Note) bool { return note.Code == code })
}

func anomaliesOf(t *testing.T, v *checker.Verdict) []checker.Anomaly {
	if hasNote(v, verdicts.CodeInternalError) {
		t.Fatal(v.Warnings())
	}
	all := slices.Clone(v.Anomalies)
	for _, path := range slices.Sorted(maps.Keys(v.Paths)) {
		all = append(all, anomaliesOf(t, verdicttest.OfReads(*v.Paths[path]))...)
	}
	for _, episode := range v.Episodes {
		if episode.Proof != nil && !isMadeFromStory(episode) && !some(all, func(a checker.Anomaly) bool { return a.Text == episode.Proof.Text }) {
			all = append(all, *episode.Proof)
		}
	}
	return all
}
