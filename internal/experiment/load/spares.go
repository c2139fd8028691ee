package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/experiment/failover"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/workloads"
	"github.com/stalemate-io/stalemate/workloads/data"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// keyDraws is how often a spare writer draws its operation again, to avoid the key that readers check for a loss.
const keyDraws = 5

// Spares are the clients of a run that work only while the leader changes.
type Spares struct {
	Clients []failover.Client
	Probe   failover.Probe
}

// workloadWithSpares is a workload on keys that has spare clients.
type workloadWithSpares interface {
	Spares(ctx context.Context, count int, paths []string, open workloads.Opener) ([]workloads.Agent, error)
}

// openSpares opens the spare clients of a workload on keys. A cache has none, since its reads do not
// reach a node.
func (k *onKeys) openSpares(ctx context.Context) error {
	w, ok := k.workloadPhases.(workloadWithSpares)
	if !ok || !k.NeedsSpares {
		return nil
	}
	uncached := xslices.Filter(k.Paths, func(path systems.Path) bool { return !path.Cached })
	paths := xslices.ConvertAll(uncached, func(path systems.Path) string { return path.Name })
	keys, ok := k.keys.(systems.Keys)
	if !ok {
		return errors.New("the system has no keys")
	}
	open := keys.Open
	can := keys.DataAbilities()
	if can.OpenAt != nil {
		open = can.OpenAt
	}
	k.Spares.Probe = can.Accepts
	agents, err := w.Spares(ctx, k.SpareClients, paths, open)
	if err != nil {
		return fmt.Errorf("spare clients (--spare-clients 0 does without them): %w", err)
	}
	followers := map[[2]string]int{} // by node and path
	for _, a := range agents {
		followed := ""
		if k.Offer.KeyLeaders { // the clients of a node follow the first keys, one each
			at := [2]string{a.Node, a.Path}
			followed = workloads.KeyName(followers[at] % k.Keys)
			followers[at]++
		}
		rng := workloads.Rand(uint64(k.Seed), "spare "+a.Name)
		k.Spares.Clients = append(k.Spares.Clients, failover.Client{Node: a.Node, Path: a.Path, Key: followed, Do: func(ctx context.Context, key string) histories.Type {
			op := a.Next(rng)
			if a.Path != "" && op.Key != "" && key != "" {
				op.Key = key
			}
			for range keyDraws {
				if a.Path == "" && op.Key == key {
					op = a.Next(rng)
				}
			}
			if followed != "" {
				op.Key = followed
			}
			return a.Sender.Send(ctx, op).Type
		}})
	}
	return nil
}

// addSpares adds the spare clients of the workload. Clients that follow the cluster's leader wait at each node
// that clients take for a controller. Clients that follow the leader of a partition wait at each broker.
func (c *brokerWorkload) addSpares() {
	if !c.NeedsSpares {
		return
	}
	for _, node := range c.options.Controllers {
		for _, path := range append([]protocol.ReadPath{""}, c.options.Paths...) {
			if len(c.moved) == 0 || (path.OfBroker() && !slices.Contains(c.options.Brokers, node)) {
				continue
			}
			for range c.SpareClients {
				c.Spares.Clients = append(c.Spares.Clients, c.spareClient(node, path))
			}
		}
	}
	if c.topic.Leaders == nil {
		return
	}
	// Kafka gives its brokers the partitions in turn, so that each leads two of these at first.
	for _, p := range c.produced[:min(len(c.produced), 2*len(c.options.Brokers))] {
		for _, node := range c.options.Brokers {
			c.Spares.Clients = append(c.Spares.Clients, c.dataSpare(node, p, leadership.Produce), c.dataSpare(node, p, leadership.Fetch))
		}
	}
}

// sparePerformer returns a function that has a spare client do an operation, and the client's source of chance.
func (c *brokerWorkload) sparePerformer(newClient func(leadership.Recording) leadership.Performer) (func(context.Context, leadership.Op) histories.Type, *rand.Rand) {
	v := c.newClientEnv(c.newName())
	c.callers = append(c.callers, v.caller)
	var outcome histories.Type
	client := newClient(c.recordTo(func(end histories.Type) { outcome = end }))
	client.Boot(v)
	return func(ctx context.Context, op leadership.Op) histories.Type {
		v.ctx = ctx
		client.Do(op, func() {})
		v.run()
		return outcome
	}, v.rand
}

// spareClient returns a client that asks a node who leads a partition, or moves leaders there if path is
// empty.
func (c *brokerWorkload) spareClient(node protocol.ID, path protocol.ReadPath) failover.Client {
	o := c.loadOptions()
	do, rng := c.sparePerformer(func(r leadership.Recording) leadership.Performer { return leadership.NewPerformer(o, r) })
	return failover.Client{Node: c.nodeNamed(string(node)), Path: string(path), Do: func(ctx context.Context, key string) histories.Type {
		op := leadership.Op{Do: leadership.Ask, Node: node, Path: path}
		at := slices.IndexFunc(c.moved, func(p protocol.Partition) bool { return p.String() == key })
		if path == "" {
			op.Do = leadership.Elect
			op.Brokers = []int32{o.Brokers[rng.IntN(len(o.Brokers))].Number()}
			at += 1 + rng.IntN(max(1, len(c.moved)-1))
		}
		op.Partition = c.moved[max(0, at)%len(c.moved)]
		return do(ctx, op)
	}}
}

// dataSpare returns a client that produces to a partition, or fetches from it, at one broker.
func (c *brokerWorkload) dataSpare(node protocol.ID, p protocol.Partition, action leadership.Action) failover.Client {
	do, _ := c.sparePerformer(func(r leadership.Recording) leadership.Performer {
		return data.NewDirectPerformer(c.loadOptions(), r, c.named)
	})
	client := failover.Client{Node: c.nodeNamed(string(node)), Key: p.String(), Do: func(ctx context.Context, _ string) histories.Type {
		return do(ctx, leadership.Op{Do: action, Node: node, Partition: p})
	}}
	if action == leadership.Fetch {
		client.Path = protocol.FetchPath
	}
	return client
}

// nodeNamed returns the node that clients know by a name.
func (c *brokerWorkload) nodeNamed(name string) string {
	if aliases := c.Cluster.Can.Aliases; aliases != nil {
		return cmp.Or(aliases()[name], name)
	}
	return name
}
