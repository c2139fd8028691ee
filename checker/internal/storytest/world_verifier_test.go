package storytest

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestTheVerifierRefusesNoRightPassOfAWorld(t *testing.T) {
	confirmed := map[verdicts.About]int{}
	for _, seed := range scale.Seeds(t, 5000, 737, 2142, 2779, 4172, 4647) {
		w := NewForgetfulWorld(t, seed)
		for name, h := range map[string]*histories.History{"complete": w.Complete, "partial": w.Partial} {
			v := verdictOfWorld(t, seed, h)
			if refusals := checktest.Refusals(v); len(refusals) > 0 {
				t.Errorf("seed %d, %s: %q; %s\n%s", seed, name, refusals, w.About, faultsAndLeaders(h.Faults))
			}
			for _, verification := range v.Facts.Verifications {
				confirmed[verification.About]++
			}
		}
	}
	t.Logf("confirmed: %v", confirmed)
	if min(confirmed[verdicts.AboutOutages], confirmed[verdicts.AboutUntested], confirmed[verdicts.AboutOverlap]) < scale.Floor(t, 1000) {
		t.Errorf("too few claims of some kind: %v", confirmed)
	}
}

func TestTheVerifierRefusesForgedPassesOfAWorld(t *testing.T) {
	accepted := map[verdicts.About]int{}
	forged := map[verdicts.About]int{}
	for _, seed := range scale.Seeds(t, 1000, 455) {
		w := NewForgetfulWorld(t, seed)
		for name, h := range map[string]*histories.History{"complete": w.Complete, "partial": w.Partial} {
			verifier := checktest.NewLeaderVerifier(t, h)
			if verifier == nil {
				continue
			}
			v := verdictOfWorld(t, seed, h)
			for r := range truthsOf(w, seed) {
				if policy.Measure(r, v) != checker.Violated {
					continue
				}
				forged[r.About]++
				var isAccepted bool
				if r.About == verdicts.AboutOverlap {
					isAccepted = verifier.CanForgeOverlap(r.Limit)
				} else {
					isAccepted = verifier.CanForgeNoStaleLeader()
				}
				if !isAccepted {
					continue
				}
				accepted[r.About]++
				// The verifier uses no assumption against a pass, and a partial history may need some.
				if _, why, assumes := v.JudgeLeaders(r.About, r.Limit); assumes == 0 || h == w.Complete {
					t.Errorf("seed %d, %s: a forged pass of %s %v is accepted, although %s; %s\n%s", seed, name, r.About, r.Limit, why, w.About, faultsAndLeaders(h.Faults))
				}
			}
		}
	}
	t.Logf("forged: %v; of these accepted: %v", forged, accepted)
	if min(forged[verdicts.AboutStaleLeader], forged[verdicts.AboutOverlap]) < scale.Floor(t, 200) {
		t.Errorf("too few violations of some kind: %v", forged)
	}
}
