package messages

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// Resume makes the workload go on with the logs of an earlier run, which has recorded some events.
func (w *Workload) Resume(earlier []histories.Event) { w.value.Store(workloads.NextNumber(earlier)) }

// Probe returns once each log has taken a message through one of some nodes. It must follow Resume.
func (w *Workload) Probe(ctx context.Context, running []string, _ string) error {
	nodes := xslices.Filter(w.logs.Nodes(), func(node string) bool { return slices.Contains(running, node) })
	open := func(ctx context.Context, node, _ string) (systems.Client, error) {
		return w.open(ctx, node, systems.Sender)
	}
	for log := range w.ends {
		send := func(c systems.Client) systems.Op {
			return c.(*client).operation([]systems.Message{{Log: log, Value: w.number()}})
		}
		if err := w.load.WriteThroughAny(ctx, open, nodes, send); err != nil {
			return err
		}
	}
	return nil
}

// Reconnect takes the place of Setup after Resume, once all nodes run. It prepares Settle and Final.
func (w *Workload) Reconnect(ctx context.Context) error {
	w.options.Clients = 0 // Final has its own readers
	return w.connect(ctx)
}
