package toys

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// troubled runs a toy under a trouble, and keeps its trace.
func troubled(t *testing.T, system, trouble string, seed int) (Family, *Outcome) {
	t.Helper()
	f := Families()[slices.IndexFunc(Families(), func(f Family) bool { return f.Name == trouble })]
	trial := Trial{
		Config: Config{Settings: processes.Settings{System: system, Controllers: 3, Brokers: 3, Partitions: 4, Off: f.OffIn(system)}, Seed: uint64(seed), Trace: true},
		Warmup: 6 * time.Second, Load: 20 * time.Second, Settle: 12 * time.Second,
		Schedule: func(k *Cluster) []sim.Fault { return f.Schedule(k, 6*time.Second, 20*time.Second) },
	}
	o, err := trial.Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return f, o
}

// The moment is found in what clients saw. The simulator's trace shows what the nodes really had.
func TestNoBrokerHadTheChangeThatTheMomentOfACrashNames(t *testing.T) {
	t.Parallel()
	for _, system := range processes.Systems() {
		came := 0
		for seed := range max(4, scale.Count(t, 100)) {
			f, o := troubled(t, system, troubles.WriteThenCrash, seed)
			moment := f.Confirm(o)
			if !moment.MomentCame {
				continue
			}
			came++
			var controller, partition string
			var seconds float64
			var epoch int32
			if _, err := fmt.Sscanf(strings.ReplaceAll(moment.Text, ",", ""), "the controller %s died at %f s and no broker had epoch %d of %s", &controller, &seconds, &epoch, &partition); err != nil {
				t.Fatalf("%s: %v", moment.Text, err)
			}
			crash := slices.IndexFunc(o.Trace, func(e sim.Entry) bool {
				return e.Kind == sim.Crashed && string(e.Node) == controller && fmt.Sprintf("%.1f", e.At.Seconds()) == fmt.Sprintf("%.1f", seconds)
			})
			committed := func(c protocol.Change) bool {
				return c.Partition.String() == partition && c.Epoch == epoch && c.At <= o.Trace[crash].At
			}
			reachedBroker := func(e sim.Entry) bool {
				applied := e.Trace.What == "applied" || (e.Trace.What == "push-applied" && e.Trace.Why == "UpdateMetadata")
				return applied && e.Node == protocol.Broker(e.Node.Number()) && e.Trace.Key == partition && e.Trace.Epoch >= epoch
			}
			if crash < 0 || !slices.ContainsFunc(o.Truth, committed) || slices.ContainsFunc(o.Trace[:crash], reachedBroker) {
				t.Errorf("%s, seed %d: the trace contradicts that %s", system, seed, moment.Text)
			}
		}
		if came == 0 {
			t.Errorf("%s: the moment never came", system)
		}
	}
}

// A trouble cannot make brokers diverge without its moment.
func TestTheMomentCameIfBrokersDiverged(t *testing.T) {
	t.Parallel()
	for _, trouble := range []string{troubles.WriteThenCrash, troubles.LostPush, troubles.ReorderedPush, troubles.FailoverSkew, troubles.ZombieController} {
		for seed := range max(2, scale.Count(t, 40)) {
			f, o := troubled(t, "push", trouble, seed)
			if o.Verdict.Paths["broker"].Class == verdicts.ClassDivergent && !f.Confirm(o).MomentCame {
				t.Errorf("%s, seed %d: brokers diverged, and the moment was not found", trouble, seed)
			}
		}
	}
}

func TestFamiliesSwitchOffTheGuardsOfTheirTroubles(t *testing.T) {
	for _, f := range Families() {
		if trouble, _ := troubles.Named(f.Name); strings.Join(f.Off, ",") != trouble.Guard {
			t.Errorf("%s switches off %q, and its guard is %q", f.Name, f.Off, trouble.Guard)
		}
	}
}
