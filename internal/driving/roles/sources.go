package roles

import (
	"context"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// OfCluster returns the best questions that a cluster has.
func OfCluster(c systems.ClusterWithAbilities) systems.Leadership {
	if c.Can.Leadership != nil {
		return c.Can.Leadership()
	}
	if c.Can.Claim != nil {
		var terms Terms
		return systems.Leadership{Nodes: c.Nodes(), Roles: func(ctx context.Context, node string) ([]systems.OwnRole, error) {
			epoch, leads, err := c.Can.Claim(ctx, node)
			return []systems.OwnRole{{Known: true, Leads: leads, Epoch: terms.Epoch(epoch)}}, err
		}}
	}
	l := systems.Leadership{Leaders: FromLeader(c.Leader), LongestReign: c.Can.LongestReign}
	if c.Can.Reign != nil {
		l.Leaders = FromReign(c.Can.Reign)
	}
	return l
}

// OfKeys is like OfCluster for registers. It has no questions if they have no leaders of their own.
func OfKeys(can systems.DataAbilities, keys []string) systems.Leadership {
	if can.KeyLeadership != nil {
		return can.KeyLeadership(keys)
	}
	if can.KeyLeaders == nil {
		return systems.Leadership{}
	}
	ask := func(ctx context.Context) ([]string, error) { return can.KeyLeaders(ctx, keys) }
	return systems.Leadership{Leaders: FromNames(ask), LongestReign: can.LongestReign}
}

// OfLogs is like OfKeys for logs.
func OfLogs(can systems.DataAbilities) systems.Leadership {
	if can.LogLeadership != nil {
		return can.LogLeadership()
	}
	return systems.Leadership{Leaders: FromNames(can.LogLeaders), LongestReign: can.LongestReign}
}

// OfTopic is like OfKeys for the partitions of a topic, from the one at index first on.
func OfTopic(t systems.Topic, first int) systems.Leadership {
	if t.Leadership != nil {
		return t.Leadership(t.Partitions[first:])
	}
	if t.Leaders == nil {
		return systems.Leadership{}
	}
	return systems.Leadership{Leaders: FromNames(func(ctx context.Context) ([]string, error) {
		all, err := t.Leaders(ctx)
		if err != nil {
			return nil, err
		}
		return all[first:], nil
	})}
}

// Naming is the question Leaders of a systems.Leadership.
type Naming = func(context.Context) ([]systems.Leader, error)

// FromLeader adapts systems.Cluster.Leader.
func FromLeader(ask func(context.Context) (string, error)) Naming {
	return func(ctx context.Context) ([]systems.Leader, error) {
		node, err := ask(ctx)
		return []systems.Leader{{Node: node}}, err
	}
}

// FromReign adapts systems.ClusterAbilities.Reign.
func FromReign(ask func(context.Context) (string, int64, error)) Naming {
	var terms Terms
	return func(ctx context.Context) ([]systems.Leader, error) {
		node, epoch, err := ask(ctx)
		return []systems.Leader{{Node: node, Epoch: terms.Epoch(epoch)}}, err
	}
}

// FromNames adapts systems.DataAbilities.LogLeaders. It returns nil for nil.
func FromNames(ask func(context.Context) ([]string, error)) Naming {
	if ask == nil {
		return nil
	}
	return func(ctx context.Context) ([]systems.Leader, error) {
		nodes, err := ask(ctx)
		leaders := make([]systems.Leader, len(nodes))
		for i, node := range nodes {
			leaders[i].Node = node
		}
		return leaders, err
	}
}
