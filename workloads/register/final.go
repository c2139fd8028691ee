package register

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// This file makes the final reads: after the last fault has healed, it reads every register on
// every node and read path, and records the results. A path is a way to read, such as ZooKeeper's
// get or sync. A final read that is stale shows that a node is stuck, and not just lagging.
//
// Some paths have dedicated clients for this, in Workload.finals. For each other path and node, one
// of the ordinary readers is "borrowed": it takes part in the load, and makes the final reads
// afterwards. A workloads.Agent is a client together with its node and path.

// borrowedClient wraps an ordinary reader that also makes final reads. It remembers which keys it
// has read successfully, since a node need not serve every key on every path.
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

// borrowReaders chooses an ordinary reader for each node and path that has no final reader yet.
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

// finalReaders returns the dedicated final readers, followed by the borrowed ones.
func (w *Workload) finalReaders() []workloads.Agent { return slices.Concat(w.finals, w.borrowed) }

// Final reads every register on every node and path, and records these reads as the run's last
// operations. settled says whether the nodes agreed beforehand, which Settle waits for. If the
// state changes during the reads, ReadFinally has them repeated.
func (w *Workload) Final(ctx context.Context, settled bool) {
	w.agreement.ReadFinally(ctx, settled, w.Settle, func(settled bool, fields ...histories.Field) { w.recordFinalReads(ctx, settled, fields) })
}

// maxFinalTries is how often a register is read at the end if no node answers for it.
const maxFinalTries = 4

// recordFinalReads makes one round of final reads, after an event that marks their start and
// carries the given fields. It tries again for the registers that got no answer, unless none got
// one. Then the system is down, and more tries would only add timeouts.
func (w *Workload) recordFinalReads(ctx context.Context, settled bool, fields []histories.Field) {
	event := workloads.FinalReads(settled)
	event.Extra = append(event.Extra, fields...)
	w.load.Recorder.Note(event)
	isAnswered := make([]atomic.Bool, w.keys)
	var unanswered []int
	for k := range w.keys {
		unanswered = append(unanswered, k)
	}
	for range maxFinalTries {
		w.readOnEveryNode(ctx, unanswered, isAnswered)
		unanswered = slices.DeleteFunc(unanswered, func(k int) bool { return isAnswered[k].Load() })
		if len(unanswered) == 0 || len(unanswered) == w.keys {
			return
		}
	}
}

// readOnEveryNode has every final reader read the given registers, and marks those that got an
// answer. A borrowed reader that has never had a successful read gives up after the first key,
// since its node probably does not serve its path.
func (w *Workload) readOnEveryNode(ctx context.Context, keys []int, isAnswered []atomic.Bool) {
	var wait sync.WaitGroup
	for _, reader := range w.finalReaders() {
		wait.Go(func() {
			sender := w.load.Sender(reader.Client, reader.Node)
			send := func(op systems.Op) systems.Outcome { return sender.Send(ctx, op, workloads.Final) }
			for _, k := range keys {
				if w.readFromOwnNode(reader, k, send).Type == histories.OK {
					isAnswered[k].Store(true)
				}
				if wasNeverServed(reader.Client) {
					return
				}
			}
		})
	}
	wait.Wait()
}

// readFromOwnNode reads register k with send, if possible from the reader's own node. The client of
// a borrowed reader may rotate among nodes. So the read is repeated until the own node answers. It
// gives up, and returns the last outcome, when another node answers for the second time.
func (w *Workload) readFromOwnNode(reader workloads.Agent, k int, send func(systems.Op) systems.Outcome) systems.Outcome {
	_, isBorrowed := reader.Client.(*borrowedClient)
	var otherNodesSeen []string
	for {
		o := send(systems.Op{F: w.kind.read, Key: workloads.KeyName(k), Path: reader.Path})
		isElsewhere := o.Node != reader.Node && slices.Contains(w.system.Nodes(), o.Node)
		if !isBorrowed || !isElsewhere || slices.Contains(otherNodesSeen, o.Node) {
			return o
		}
		otherNodesSeen = append(otherNodesSeen, o.Node)
	}
}
