package load

import (
	"context"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/workloads/data"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// This workload has two parts. The clients of one part move the leaders of their partitions, and ask who leads.
// The clients of the other part produce to their partitions, and fetch. The workloads leadership and data give
// all partitions to one part, and mixed gives half of them to each.

func beginLeadership(ctx context.Context, e *Env) (Work, error) {
	c, err := newBrokerWorkload(ctx, e, true)
	if err != nil {
		return nil, err
	}
	c.dividePartitions(len(c.options.Partitions))
	return c, nil
}

// producerWorkload is a brokerWorkload whose clients do all the writing: there is nothing to add to
// what they saw.
type producerWorkload struct{ *brokerWorkload }

func (producerWorkload) Committed(context.Context) (map[string]int64, error) { return nil, nil }

func beginData(ctx context.Context, e *Env) (Work, error) {
	c, err := newBrokerWorkload(ctx, e, false)
	if err != nil {
		return nil, err
	}
	c.dividePartitions(0)
	return producerWorkload{c}, nil
}

func beginMixed(ctx context.Context, e *Env) (Work, error) {
	c, err := newBrokerWorkload(ctx, e, true)
	if err != nil {
		return nil, err
	}
	c.dividePartitions((len(c.options.Partitions) + 1) / 2)
	return c, nil
}

// dividePartitions gives the first moved partitions to the clients that move leaders, and the rest to
// the clients that produce.
func (c *brokerWorkload) dividePartitions(moved int) {
	c.moved = c.options.Partitions[:moved]
	c.produced = c.options.Partitions[moved:]
	// Each part names its working clients, and then its final readers.
	names := c.Clients + max(1, len(c.options.Paths))*len(c.options.Brokers)
	parts := func(o leadership.Options) (movers, producers leadership.Options) {
		movers = o
		producers = o
		movers.Partitions = c.moved
		producers.Partitions = c.produced
		if moved > 0 {
			producers.First = names
		}
		return movers, producers
	}
	c.named = 2 * names
	c.working = func(o leadership.Options, record func() leadership.Recording) (all []protocol.Client, err error) {
		movers, producers := parts(o)
		if len(c.moved) > 0 {
			all, err = leadership.NewClients(movers, record)
		}
		if err != nil || len(c.produced) == 0 {
			return all, err
		}
		more, err := data.NewClients(producers, record)
		return append(all, more...), err
	}
	c.last = func(o leadership.Options, record func() leadership.Recording) (all []protocol.Client) {
		movers, producers := parts(o)
		if len(c.moved) > 0 {
			all = leadership.NewFinalClients(movers, record)
		}
		if len(c.produced) > 0 {
			all = append(all, data.NewFinalClients(producers, record)...)
		}
		return all
	}
	c.addSpares()
}

// newName returns a name that no other client has.
func (c *brokerWorkload) newName() protocol.ID {
	c.named++
	return c.options.Name(c.named - 1)
}

// followPartitions records who leads the partitions that clients produce to, until end is called. The
// leaders of the others are what their clients write.
func (c *brokerWorkload) followPartitions() (end func()) {
	if len(c.produced) == 0 {
		return func() {}
	}
	keys := xslices.ConvertAll(c.produced, func(p protocol.Partition) histories.Value { return histories.String(p.String()) })
	return roles.FollowKeys(c.Recorder, keys, roles.OfTopic(c.topic, len(c.moved)))
}
