package register

import (
	"context"
	"math/rand/v2"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// Spares opens spare clients: count readers for each node and path, and count writers for each node
// that accepts writes. They stay idle during the ordinary load. The caller sends their operations,
// to query the old and the new leader during a failover, when the ordinary clients may be blocked.
// Call Spares after Setup. Close closes the clients.
//
// Their writes are unconditional, so that they need no read first. If each register may have only
// one writer, each spare writer gets a new register of its own. A queue has no spare readers, since
// they would empty it.
func (w *Workload) Spares(ctx context.Context, count int, paths []string, open workloads.Opener) ([]workloads.Agent, error) {
	o := w.options.Options // a copy
	writingNodes := w.writingNodes()
	o.Clients = count
	o.Paths = paths
	writers := count * len(writingNodes)
	if w.options.NoSpareWriters {
		writers = 0
	}
	hasOwnRegister := w.oneWriter()
	if hasOwnRegister {
		if err := w.create(ctx, writers); err != nil {
			return nil, err
		}
	}
	// Each writer gets a function that generates its next operation.
	w.spares = o.WritingAgents(writers, writingNodes, func(i int) func(*rand.Rand) systems.Op {
		next := w.options.nextKey(0, 1) // chooses among all ordinary registers
		return func(rng *rand.Rand) systems.Op {
			key := o.Keys + i // the new registers follow the ordinary ones
			if !hasOwnRegister {
				key = next(rng)
			}
			return systems.Op{F: w.kind.write, Key: workloads.KeyName(key)}
		}
	})
	if !w.kind.consumes { // not a queue
		w.spares = append(w.spares, o.ReadingAgents(w.readingNodes(), w.options.nextRead)...)
	}
	return w.spares, w.load.Connect(ctx, open, w.spares)
}
