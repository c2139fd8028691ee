package run

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/workloads"
)

func TestClientsOutlastASlowRecovery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		recovered := time.Now().Add(20 * time.Second)
		awaitService(t.Context(), func() workloads.Counts {
			return workloads.Counts{OK: 5 + max(0, time.Since(recovered).Milliseconds())}
		}, time.Second)
		if served := time.Since(recovered); served != 2*time.Second {
			t.Errorf("clients stopped %v after the recovery", served)
		}
	})
}
