package experiment

import (
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/kafka"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
)

func TestProducersAndSpareClientsShareOneCounter(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	x := New(shardedSystem{kafka.NewKRaft(), newSharded()})
	x.Store = runtest.Store(t)
	x.Workload = "mixed"
	x.Think = 10 * time.Millisecond
	x.Healthy = 100 * time.Millisecond
	x.Schedule = scheduleFile(t, "at 200ms await write\nat 300ms for 600ms isolate-key-leader t-4\nat 310ms await failover")
	x.FitLoad()
	r, err := Run(t.Context(), x, Watch{})
	must(t, err)
	events, err := folder.SeenByClients(r.Run)
	must(t, err)
	var values []int64
	for _, e := range events {
		if n, ok := e.Value.AsInt(); ok && e.Type == histories.Invoke {
			values = append(values, n)
		}
	}
	slices.Sort(values)
	if len(values) == 0 {
		t.Fatal("nothing was produced")
	}
	for i, value := range values {
		if value != int64(i+1) {
			t.Fatalf("value %d of %d is %d", i+1, len(values), value)
		}
	}

	began, err := folder.BeginningOf(r.Run)
	must(t, err)
	if !began.Wall.Equal(r.Run.Info.HistoryBegan) {
		t.Errorf("commits count from %v, and the history from %v", began.Wall, r.Run.Info.HistoryBegan)
	}
}
