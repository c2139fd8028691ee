package coordination

import (
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/workloads"
)

// play runs the workload on a store, one operation at a time and without a clock.
func play(t *testing.T, s *store, seed uint64, operations int) (h *histories.History, settled bool) {
	t.Helper()
	rec, ctx := histories.NewRecorder(nil), t.Context()
	w, err := New(s, rec, workloads.Options{
		Keys: 1 + int(seed%3), Clients: 1, Paths: []string{"get"}, Rate: 1, Writes: 0.5, Seed: seed, Timeout: time.Hour, Settle: time.Nanosecond,
	})
	if err == nil {
		err = w.Setup(ctx)
	}
	if err != nil {
		t.Fatal(err)
	}
	for range operations {
		w.clients[s.rng.IntN(len(w.clients))].Sender.Send(ctx, undrawnOperation(nil))
	}
	s.heal()
	settled = w.Settle(ctx) == nil
	w.Final(ctx, settled)
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	if h, err = rec.History(); err != nil {
		t.Fatal(err)
	}
	return h, settled
}

func judge(t *testing.T, h *histories.History, allowed ...verdicts.Kind) *verdicts.Verdict {
	t.Helper()
	v, err := checker.Check(t.Context(), h, checker.Options{Promise: verdicts.OrderedLag, Allowed: allowed})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestAnHonestStorePasses(t *testing.T) {
	stale, unknown := 0, 0
	for seed := range uint64(40) {
		h, settled := play(t, newStore(seed, honest), seed, 400)
		v := judge(t, h)
		if !settled || v.Kept != verdicts.Holds {
			t.Fatalf("seed %d: settled %v, %s: %+v", seed, settled, v.Reason, v.Anomalies)
		}
		for _, about := range []verdicts.About{verdicts.AboutLevel, verdicts.AboutLostWrites, verdicts.AboutDivergence} {
			if answer, wasAsked := v.Verification(about); !wasAsked || answer.Refusal != "" {
				t.Errorf("seed %d: the verifier was asked about %s: %v, and says %q", seed, about, wasAsked, answer.Refusal)
			}
		}
		stale, unknown = stale+v.StaleReads, unknown+v.Unknown
	}
	if stale == 0 || unknown == 0 {
		t.Errorf("%d stale reads and %d unknown outcomes, want some of each", stale, unknown)
	}
}

func TestEachBugIsCaught(t *testing.T) {
	for b, kind := range map[bug]verdicts.Kind{
		keepsEphemeral: "orphan", keepsLeader: "orphan", neverExpires: "orphan", skipsEnd: "orphan",
		skipsCreate: "lost", skipsDelete: "undeleted", dropsEphemeral: "lost", forgetsCreate: "lost", appliesRefused: "phantom",
		electsTwice: "two-leaders", repeatsEpoch: "dual-leader", ignoresEpoch: "unfenced", forgetsWatches: "missed-watch",
		servesNewer: "regress", reusesZxid: "conflict", corruptsData: "conflict", stopsReplicating: "stuck",
	} {
		t.Run(string(b), func(t *testing.T) {
			for seed := range uint64(10) {
				h, _ := play(t, newStore(seed, b), seed, 600)
				v := judge(t, h)
				n := slices.IndexFunc(v.Anomalies, func(a verdicts.Anomaly) bool { return a.Kind == kind })
				if n < 0 {
					continue
				}
				if proof := len(v.Anomalies[n].Witness); v.Kept != verdicts.Violated || proof < 2 || proof > 4 {
					t.Errorf("the promise is %s, with a proof of %d operations", v.Kept, proof)
				}
				others := slices.ContainsFunc(v.Anomalies, func(a verdicts.Anomaly) bool { return a.Kind != kind && a.Kind != verdicts.KindStale })
				if rest := judge(t, h, kind); (rest.Kept == verdicts.Violated) != others {
					t.Errorf("apart from %s, the promise is %s with %v", kind, rest.Kept, v.AnomalyCounts)
				}
				return
			}
			t.Errorf("no run shows %s", kind)
		})
	}
}

func TestSessionsGetTheirTimeToExpire(t *testing.T) {
	s := newStore(0, keepsLeader)
	s.expiry = time.Nanosecond // longer than any connection has lasted
	h, settled := play(t, s, 0, 600)
	if v := judge(t, h); settled || v.AnomalyCounts["orphan"] > 0 {
		t.Errorf("settled %v with %v, want neither agreement nor an orphan", settled, v.AnomalyCounts)
	}
}
