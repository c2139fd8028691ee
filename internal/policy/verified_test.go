package policy_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// cleanFailover has an old leader that refuses a read after its successor's first write.
const cleanFailover = `0s members a b c; 0s a leads epoch=1; 1s a write x 1; 2s start-isolate a; 2.5s a resigns; 3s b leads epoch=2
	4s b write x 2; 5s a read x nil fail; 6s stop-isolate a; 7s b write x 3`

func TestAConditionOnStaleReadsHoldsOnlyIfTheVerifierConfirmedIt(t *testing.T) {
	t.Parallel()
	for read, want := range map[string]verdicts.Answer{"7.1s c read x 2": verdicts.Undecided, "7.1s c read x 3": verdicts.Holds} {
		h := script.History(t, cleanFailover, read, "9s final-reads; a read x 3; b read x 3; c read x 3")
		v, err := checker.Check(t.Context(), h, checker.Options{Promise: checker.OrderedLag})
		if err != nil {
			t.Fatal(err)
		}
		conditions := append(policy.Conditions(), verdicts.AboutOverlap)
		for _, about := range conditions {
			requirement := verdicts.Requirement{About: about, Limit: time.Minute}
			if got := policy.Measure(requirement, v); got != verdicts.Holds {
				t.Errorf("%s: %s is %s, want it to hold", read, about, got)
			}
			isAboutIt := func(answer verdicts.Verification) bool { return answer.About == about }
			v.Facts.Verifications = slices.DeleteFunc(v.Facts.Verifications, isAboutIt)
			if got := policy.Measure(requirement, v); got != want {
				t.Errorf("%s: without the verifier's answer, %s is %s, want %s", read, about, got, want)
			}
		}
	}
}
