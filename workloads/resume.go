package workloads

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file has what workloads share that go on with the data of an earlier run, after a crash.

// NextNumber returns a number that is greater than all in the values of some events.
func NextNumber(events []histories.Event) (next int64) {
	var visit func(histories.Value)
	visit = func(v histories.Value) {
		if n, isInt := v.AsInt(); isInt {
			next = max(next, n+1)
		}
		v.EachElement(visit)
	}
	for i := range events {
		visit(events[i].Value)
	}
	return next
}

// retryInterval is the pause between two attempts of Retry.
const retryInterval = 50 * time.Millisecond

// Retry calls attempt until it succeeds. If ctx is over first, it returns the last error.
func Retry(ctx context.Context, attempt func() error) error {
	for {
		err := attempt()
		if err == nil || !sleep.For(ctx, retryInterval) {
			return err
		}
	}
}

// WriteThroughAny sends writes through the nodes in turn until one is acknowledged, or ctx is over.
func (l *Load) WriteThroughAny(ctx context.Context, open Opener, nodes []string, next func(systems.Client) systems.Op) error {
	if len(nodes) == 0 {
		return errors.New("no node runs that takes writes")
	}
	agents := make([]Agent, len(nodes))
	defer func() { _ = Disconnect(agents) }() // the write has its outcome by then
	turn := -1
	return Retry(ctx, func() error {
		turn = (turn + 1) % len(nodes)
		a := &agents[turn]
		if a.Client == nil {
			client, err := open(ctx, nodes[turn], "")
			if err != nil {
				return err
			}
			a.Client = client
			a.Sender = l.Sender(client, nodes[turn])
		}
		if o := a.Sender.Send(ctx, next(a.Client)); o.Type != histories.OK {
			return fmt.Errorf("a write through %s: %w", nodes[turn], o.Err)
		}
		return nil
	})
}
