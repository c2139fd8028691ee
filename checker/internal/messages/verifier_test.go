package messages_test

import (
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// requireConfirmed fails unless the verifier has confirmed each claim that the verdict lets hold, and refused none.
func requireConfirmed(t *testing.T, h *histories.History, v *checker.Verdict) {
	t.Helper()
	hasOrder := v.Levels[checker.OrderedLag] == checker.Holds
	for about, holds := range map[verdicts.About]bool{
		verdicts.AboutLevel:      hasOrder,
		verdicts.AboutDivergence: hasOrder && v.JudgeLoss().Status != verdicts.LossProven,
		verdicts.AboutLostWrites: v.JudgeLoss().Status == verdicts.LossNone,
	} {
		if answer, wasAsked := v.Verification(about); answer.Refusal != "" || wasAsked != holds {
			t.Fatalf("%s: the verifier was asked: %v, and says %q; found %v in\n%s", about, wasAsked, answer.Refusal, v.AnomalyCounts, modeltest.Show(h))
		}
	}
}

func TestTheVerifierConfirmsEachPassOfALog(t *testing.T) {
	for fault := range logFaults {
		for seed := range uint64(scale.Count(t, 200)) {
			h := simulateLog(t, seed, fault, 0)
			v, err := checker.Check(t.Context(), h, checker.Options{})
			if err != nil {
				t.Fatal(err)
			}
			requireConfirmed(t, h, v)
		}
	}
}

func TestTheVerifierConfirmsEachPassOfAQueue(t *testing.T) {
	r := rand.New(rand.NewPCG(21, 2))
	for range scale.Count(t, 15000) {
		h := queueEvents(t, r)
		v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.MessageQueue})
		if errors.Is(err, checker.ErrNothingChecked) {
			continue
		} else if err != nil {
			t.Fatal(err)
		}
		requireConfirmed(t, h, v)
	}
}

// eachCertificate visits all lists of takings that the verifier accepts, with at most one taker for each acknowledged
// enqueue from the operation next on.
func eachCertificate(h *histories.History, takings []verify.Taking, next int32, visit func(*verify.Queues)) {
	queues, refusal := verify.ReplayQueues(h, takings)
	if refusal != nil {
		return
	}
	visit(queues)
	for enqueue := next; int(enqueue) < len(h.Operations); enqueue++ {
		if op := &h.Operations[enqueue]; op.F != histories.Enqueue || op.Outcome != histories.Happened {
			continue
		}
		for taker := range int32(len(h.Operations)) {
			eachCertificate(h, append(takings, verify.Taking{Enqueue: enqueue, Taker: taker}), enqueue+1, visit)
		}
	}
}

func TestSomeCertificateOfAQueueIsAcceptedExactlyIfTheDefinitionHolds(t *testing.T) {
	r := rand.New(rand.NewPCG(22, 2))
	seen := map[checker.Answer]int{}
	for range scale.Count(t, 30000) {
		h := queueEvents(t, r)
		var hasOrder, losesNone, deliversAll bool
		eachCertificate(h, nil, 0, func(queues *verify.Queues) {
			hasOrder = true
			losesNone = losesNone || queues.NoneLost() == nil
			deliversAll = deliversAll || queues.AllDelivered() == nil
		})
		want := queueLevels(h)
		atLeastOnce := want[checker.AtLeastOnce]
		seen[atLeastOnce]++
		if hasOrder != (want[checker.OrderedLag] == checker.Holds) || losesNone != (atLeastOnce != checker.Violated) || deliversAll != (atLeastOnce == checker.Holds) {
			t.Fatalf("confirmed an order: %v, no loss: %v, all deliveries: %v; want %v in\n%s", hasOrder, losesNone, deliversAll, want, modeltest.Show(h))
		}
	}
	if min(seen[checker.Holds], seen[checker.Undecided], seen[checker.Violated]) < scale.Floor(t, 50) {
		t.Errorf("some answer came too seldom: %v", seen)
	}
}
