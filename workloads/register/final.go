package register

import (
	"context"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// borrowedClient is a reader of the load that makes final reads too. It remembers which keys it was
// served, since a path need not serve every key on every node.
type borrowedClient struct {
	systems.Client
	servedKeys map[string]bool
}

func (c *borrowedClient) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	o := c.Client.Invoke(ctx, op)
	if o.Type == histories.OK {
		c.servedKeys[op.Key] = true
	}
	return o
}

// wasNeverServed reports whether a client is borrowed, and none of its reads has succeeded.
func wasNeverServed(client systems.Client) bool {
	c, isBorrowed := client.(*borrowedClient)
	return isBorrowed && len(c.servedKeys) == 0
}

// borrowReaders chooses a reader of the load for each node and path that has no final reader yet.
func (w *Workload) borrowReaders() {
	for i := w.firstReader; i < len(w.agents); i++ {
		reader := &w.agents[i]
		hasSameNodeAndPath := func(a workloads.Agent) bool { return a.Node == reader.Node && a.Path == reader.Path }
		if !slices.ContainsFunc(w.finalReaders(), hasSameNodeAndPath) {
			reader.Client = &borrowedClient{Client: reader.Client, servedKeys: map[string]bool{}}
			w.borrowed = append(w.borrowed, *reader)
		}
	}
}

func (w *Workload) finalReaders() []workloads.Agent { return slices.Concat(w.finals, w.borrowed) }

// Final reads every register on every node and path, and records these as the run's last
// operations. settled reports whether Settle succeeded.
func (w *Workload) Final(ctx context.Context, settled bool) {
	w.agreement.ReadFinally(ctx, settled, w.Settle, func(settled bool, fields ...histories.Field) { w.recordFinalReads(ctx, settled, fields) })
}

func (w *Workload) recordFinalReads(ctx context.Context, settled bool, fields []histories.Field) {
	event := workloads.FinalReads(settled)
	event.Extra = append(event.Extra, fields...)
	w.load.Recorder.Note(event)
	var wait sync.WaitGroup
	for _, reader := range w.finalReaders() {
		wait.Go(func() {
			sender := w.load.Sender(reader.Client, reader.Node)
			send := func(op systems.Op) systems.Outcome { return sender.Send(ctx, op, workloads.Final) }
			for k := range w.keys {
				w.readFromOwnNode(reader, k, send)
				if wasNeverServed(reader.Client) {
					return
				}
			}
		})
	}
	wait.Wait()
}

// readFromOwnNode reads a register. A borrowed reader may take the nodes in turn, so it reads again until its
// own node answers, or another one does for the second time.
func (w *Workload) readFromOwnNode(reader workloads.Agent, k int, send func(systems.Op) systems.Outcome) systems.Outcome {
	_, isBorrowed := reader.Client.(*borrowedClient)
	var others []string
	for {
		o := send(systems.Op{F: w.kind.read, Key: workloads.KeyName(k), Path: reader.Path})
		isElsewhere := o.Node != reader.Node && slices.Contains(w.system.Nodes(), o.Node)
		if !isBorrowed || !isElsewhere || slices.Contains(others, o.Node) {
			return o
		}
		others = append(others, o.Node)
	}
}
