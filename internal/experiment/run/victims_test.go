package run_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/experiment/run"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// slowToRejoin is a place whose nodes show no role, or are not ready, for some time after each fault.
type slowToRejoin struct {
	memory
	rejoin time.Duration
	byRole bool
}

func (s slowToRejoin) Start(ctx context.Context, needs place.Needs) (*place.Cluster, error) {
	c, err := s.memory.Start(ctx, needs)
	var mu sync.Mutex
	var changed time.Time
	c.Can.NoteFaults = func(bool) {
		mu.Lock()
		defer mu.Unlock()
		changed = time.Now()
	}
	isBack := func(context.Context, string) bool {
		mu.Lock()
		defer mu.Unlock()
		return time.Since(changed) >= s.rejoin
	}
	if !s.byRole {
		c.Can.IsReady = isBack
		return c, err
	}
	c.Can.Claim = func(ctx context.Context, node string) (int64, bool, error) {
		if !isBack(ctx, node) {
			return 0, false, errors.New("it is recovering")
		}
		return 1, node == "n1", nil
	}
	return c, err
}

func TestTheNextFaultWaitsForTheLastVictim(t *testing.T) {
	for _, in := range []slowToRejoin{{rejoin: 7 * time.Second}, {rejoin: 7 * time.Second, byRole: true}, {rejoin: time.Hour}} {
		synctest.Test(t, func(t *testing.T) {
			asked := settings
			asked.Faults = "pause-follower"
			asked.Healthy = time.Second
			asked.Rate = 10
			asked.Load = 20 * time.Second
			p, err := plan.Make(asked, in)
			if err != nil {
				t.Fatal(err)
			}
			info := func(*plan.Plan) runs.Info {
				return runs.Info{Name: "store", Versions: map[string]string{}, Settings: map[string]string{"faults": asked.Faults, "fault-rest": "0s"}}
			}
			r, err := run.Record(t.Context(), run.Job{Plan: p, Place: in, Store: t.TempDir(), Info: info})
			if err != nil {
				t.Fatal(err)
			}
			h, err := r.Run.History()
			if err != nil {
				t.Fatal(err)
			}
			faults := h.FaultSpans()
			waited := min(in.rejoin, 15*time.Second)
			if rest := time.Duration(faults[1].From-faults[0].To) - waited; rest < 0 || rest > 2*time.Second {
				t.Errorf("%+v: the second fault came %v after a wait of %v", in, rest, waited)
			}
			gaveUp := slices.ContainsFunc(r.Run.Info.Notes, func(n verdicts.Note) bool {
				return n.Code == verdicts.CodeNotBack && strings.Contains(n.Text, "weakened cluster; raise --fault-rest")
			})
			if gaveUp != (in.rejoin == time.Hour) {
				t.Errorf("%+v: the warnings are %v", in, r.Run.Info.Notes)
			}
		})
	}
}
