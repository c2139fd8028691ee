package listappend

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// Resume makes the workload go on with the lists of an earlier run, which has recorded some events. It appends only to new lists.
func (w *Workload) Resume(earlier []histories.Event) {
	for _, e := range earlier {
		steps, _ := e.Value.AsTransaction()
		for _, s := range steps {
			w.lists.count = max(w.lists.count, workloads.KeyNumber(s.Key)+1)
		}
	}
	for i := range w.lists.places {
		w.lists.renew(&w.lists.places[i])
	}
	w.lists.elements = workloads.NextNumber(earlier)
}

// Probe returns once one of some nodes has committed a transaction. It must follow Resume.
func (w *Workload) Probe(ctx context.Context, running []string, _ string) error {
	nodes := xslices.Filter(w.options.WritingNodes(w.system.Nodes()), func(node string) bool { return slices.Contains(running, node) })
	rng := workloads.Rand(w.options.Seed, "probe")
	return w.load.WriteThroughAny(ctx, w.system.Open, nodes, func(systems.Client) systems.Op { return w.nextWrite(0)(rng) })
}

// Reconnect takes the place of Setup after Resume, once all nodes run. It prepares Settle and Final.
func (w *Workload) Reconnect(ctx context.Context) error {
	w.options.Clients = 1
	return w.Setup(ctx)
}
