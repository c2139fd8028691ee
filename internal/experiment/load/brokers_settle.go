package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

var errNoController = errors.New("no controller answers")

// Settle waits until all nodes name the same leader and epoch for each partition. Its questions are
// not recorded. If the time is up, the final reads show who differs.
func (c *brokerWorkload) Settle(ctx context.Context) error {
	defer c.openObservers()()
	return c.awaitAgreement(ctx)
}

func (c *brokerWorkload) awaitAgreement(ctx context.Context) error {
	err := c.agreement.Await(ctx)
	if err == nil || ctx.Err() == nil { // a wait that was cut short may have got no answers
		c.difference = err
	}
	return err
}

// openObservers lets the agreement look at the nodes, until end is called.
func (c *brokerWorkload) openObservers() (end func()) {
	observers := c.newObservers()
	c.agreement.Limit = c.Env.Settle
	c.agreement.Look = func(ctx context.Context) (string, error) {
		// A live cluster goes on writing to its log, so nodes that have caught up once need not stay so.
		if caughtUp := c.Cluster.Can.CaughtUp; caughtUp != nil && !c.lastLookAgreed {
			if err := caughtUp(ctx); err != nil {
				return "", err
			}
		}
		leaders, err := agreedLeaders(ctx, observers, c.options.Partitions)
		c.lastLookAgreed = err == nil
		return fmt.Sprint(leaders), err
	}
	return func() {
		for _, o := range observers {
			_ = o.caller.Close() // it has only read
		}
	}
}

// observer asks one node on one path.
type observer struct {
	caller  protocol.Caller
	node    protocol.ID
	path    protocol.ReadPath
	timeout time.Duration
}

// leaderAnswer is the leader of a partition with its epoch, as in leadership.Text.
type leaderAnswer string

// newObservers returns one for each path and each node that may answer on it.
func (c *brokerWorkload) newObservers() (all []observer) {
	for _, path := range c.options.Paths {
		nodes := c.options.Controllers
		if path.OfBroker() {
			nodes = c.options.Brokers
		}
		for _, node := range nodes {
			all = append(all, observer{c.Cluster.Can.Client(c.newName()), node, path, c.options.Timeout})
		}
	}
	return all
}

// askLeaders returns what the node says of each partition. Only on the path broker must it know them all: it
// may have no replica of a partition, or not be the controller.
func (o observer) askLeaders(ctx context.Context, partitions []protocol.Partition) (map[protocol.Partition]leaderAnswer, error) {
	answers := map[protocol.Partition]leaderAnswer{}
	for _, p := range partitions {
		m, err := o.caller.Call(ctx, o.node, &protocol.MetadataRequest{Partition: p, Path: o.path}, o.timeout)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", o.node, err)
		}
		switch a := m.(*protocol.MetadataResponse); {
		case a.Error == protocol.None:
			answers[p] = leaderAnswer(leadership.Text(a.Leader, a.LeaderEpoch))
		case o.path == protocol.ReadBroker:
			return nil, fmt.Errorf("%s answers %s for %s", o.node, a.Error, p)
		}
	}
	return answers, nil
}

// agreedLeaders returns the leaders of the partitions, or the first difference between two observers.
func agreedLeaders(ctx context.Context, observers []observer, partitions []protocol.Partition) (map[protocol.Partition]leaderAnswer, error) {
	answers := make([]map[protocol.Partition]leaderAnswer, len(observers))
	errs := make([]error, len(observers))
	var wait sync.WaitGroup
	for i, o := range observers {
		wait.Go(func() { answers[i], errs[i] = o.askLeaders(ctx, partitions) })
	}
	wait.Wait()
	// Without an answer from the controller, brokers that agree may all be behind.
	answered := map[protocol.ReadPath]bool{}
	for i, o := range observers {
		answered[o.path] = answered[o.path] || o.path.OfBroker() || len(answers[i]) > 0
	}
	for path, some := range answered {
		if !some {
			return nil, fmt.Errorf("%w on the path %s", errNoController, path)
		}
	}
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	agreed := map[protocol.Partition]leaderAnswer{}
	for _, p := range partitions {
		var first observer
		for i, o := range observers {
			switch says := answers[i][p]; {
			case says == "":
			case agreed[p] == "":
				agreed[p] = says
				first = o
			case says != agreed[p]:
				return nil, fmt.Errorf("%s is led by %s according to %s (path %s), and by %s according to %s (path %s)",
					p, agreed[p], first.node, first.path, says, o.node, o.path)
			}
		}
	}
	return agreed, nil
}
