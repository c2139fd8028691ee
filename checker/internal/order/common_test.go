package order

import (
	"math/rand/v2"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
)

// A check calls the search only for what the rules leave open. This test gives it every kind of history: with versions,
// compare-and-sets, repeated values, unknown outcomes and final reads.
func TestCommonOrderAgreesWithEveryOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(125, 2))
	spec := &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}
	answers := map[linear.Answer]int{}
	for range 10 * fuzzHistories(t) {
		mixture := reference.LaggingMixture(r)
		mixture.Operations = 6 + r.IntN(7)
		events, _ := mixture.Events(r)
		h, err := reference.Build(events)
		if err != nil {
			t.Fatal(err)
		}
		question := reference.Question{Lag: true, Path: -1}
		final := histories.Open
		if last := h.Operations[r.IntN(len(h.Operations))]; last.Completed != histories.Open && r.IntN(2) == 0 {
			final = last.Completed // any position at which no operation begins
			question.Final = final
		}
		want := linear.Violated
		if reference.Holds(h, question) {
			want = linear.Holds
		}
		v := NewView(h, EveryPath)
		got := FindCommonOrder(&v, spec, final, func(int64) bool { return false })
		if got.Answer != want {
			t.Fatalf("got %+v, want %s, with final reads after %d:\n%s", got, want, final, modeltest.Show(h))
		}
		if want == linear.Violated && reference.Holds(onlyProof(h, got.Proof), question) {
			t.Fatalf("the proof %v has an order, with final reads after %d:\n%s", got.Proof, final, modeltest.Show(h))
		}
		answers[want]++
	}
	if len(answers) < 2 {
		t.Errorf("the histories have only the answers %v", answers)
	}
}

// onlyProof returns a history in which all operations outside a proof have an unknown outcome.
func onlyProof(h *histories.History, proof []int32) *histories.History {
	part := *h
	part.Operations = nil
	for i, op := range h.Operations {
		if len(proof) > 0 && proof[0] == int32(i) {
			proof = proof[1:]
		} else if op.Outcome == histories.Happened {
			op.Outcome = histories.Unknown
			op.Completed = histories.Open
			op.Version = histories.UnknownVersion
		}
		part.Operations = append(part.Operations, op)
	}
	return &part
}
