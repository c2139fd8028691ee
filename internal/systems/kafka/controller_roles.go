package kafka

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// This file lets a run query each node for whether it believes that it is the active controller. A
// node that still believes so after a successor was elected is a deposed leader. Each kind of
// cluster provides a systems.Leadership with two functions: Leaders returns the real controller,
// and Roles returns one node's own belief.
//
// A belief is a systems.OwnRole. Its field Leads says whether the node believes that it leads, and
// its field Known is false if the node's response does not show that.

// Leadership implements systems.ClusterAbilities.Leadership for a cluster that the run has started.
func (c *Cluster) Leadership() systems.Leadership {
	return systems.Leadership{
		Leaders: roles.FromReign(c.Reign), Nodes: c.NodesOf(systems.Controller),
		Roles: func(ctx context.Context, node string) ([]systems.OwnRole, error) {
			// get returns the node's cached client, as roleConnections.get does below.
			b := c.askers.get(protocol.ID(node), c.at[protocol.ID(node)].client, nil)
			if c.options.Mode == KRaft {
				return b.queryQuorumRole(ctx)
			}
			return b.queryControllerRole(ctx)
		},
	}
}

// Leadership implements systems.ClusterAbilities.Leadership for the user's containers with ZooKeeper.
func (a *adopted) Leadership() systems.Leadership {
	ids := map[string]protocol.ID{}
	for id := range a.at {
		ids[a.containers[id.Number()]] = id
	}
	return systems.Leadership{
		Leaders: roles.FromLeader(a.Leader), Nodes: slices.Sorted(maps.Keys(ids)),
		Roles: func(ctx context.Context, node string) ([]systems.OwnRole, error) {
			return a.roleConnections.get(ids[node], a.at[ids[node]], a.access).queryControllerRole(ctx)
		},
	}
}

// Leadership implements systems.ClusterAbilities.Leadership for the user's containers with KRaft.
func (q *adoptedQuorum) Leadership() systems.Leadership {
	return systems.Leadership{
		Leaders: roles.FromReign(q.Reign), Nodes: slices.Sorted(maps.Keys(q.voters)),
		Roles: func(ctx context.Context, node string) ([]systems.OwnRole, error) {
			if !q.votersArePlaintext { // the clients' credentials are not meant for that listener
				return q.roleFromQuorumState(ctx, node)
			}
			return q.roleConnections.get(protocol.ID(node), q.voters[node], &Access{site: q.site}).queryQuorumRole(ctx)
		},
	}
}

// roleFromQuorumState reads the quorum-state file of a node that is both controller and broker. The
// file can only show that the node does not lead. If it names the node itself, the role is unknown,
// since the file does not change when a leader resigns or is paused.
func (q *adoptedQuorum) roleFromQuorumState(ctx context.Context, node string) ([]systems.OwnRole, error) {
	if q.quorumStateFiles[node] == "" {
		return nil, errors.ErrUnsupported
	}
	text, err := q.ReadFile(ctx, node, q.quorumStateFiles[node])
	if err != nil {
		return nil, err
	}
	var state quorumState
	err = json.Unmarshal(text, &state)
	namesAnotherLeader := q.containers[int32(state.LeaderID)] != node
	return []systems.OwnRole{{Known: namesAnotherLeader, Leads: false}}, err
}

// queryQuorumRole sends DescribeQuorum to a KRaft controller. Only a controller that believes it
// leads answers without an error.
func (b *broker) queryQuorumRole(ctx context.Context) ([]systems.OwnRole, error) {
	p, err := b.describeQuorum(ctx, 0)
	switch {
	case errors.Is(err, kerr.NotLeaderForPartition):
		return []systems.OwnRole{{Known: true}}, nil
	case err != nil:
		return nil, denied(err)
	}
	return []systems.OwnRole{{Known: true, Leads: true, Epoch: histories.At(int64(p.LeaderEpoch))}}, nil
}

// queryControllerRole finds out whether a ZooKeeper-based broker believes that it is the active
// controller. Its metadata would only name the last controller that it has heard from.
//
// So this sends a validate-only CreateTopics request that names one topic twice. The controller
// rejects the duplicate with INVALID_REQUEST, and any other broker answers NOT_CONTROLLER. Neither
// needs ZooKeeper for that. A request that does, such as CreatePartitions, would block all request
// threads of a controller that is cut off.
func (b *broker) queryControllerRole(ctx context.Context) ([]systems.OwnRole, error) {
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic = "stalemate-role"
	q := kmsg.NewPtrCreateTopicsRequest()
	q.Version = 2
	q.ValidateOnly = true
	q.Topics = append(q.Topics, t, t)
	r, err := q.RequestWith(ctx, b)
	if err != nil || len(r.Topics) == 0 {
		return nil, err
	}
	code := r.Topics[0].ErrorCode
	leads := code == kerr.InvalidRequest.Code
	if leads && b.forwardsToController(ctx) {
		return nil, errors.ErrUnsupported
	}
	return []systems.OwnRole{{Known: leads || code == kerr.NotController.Code, Leads: leads}}, nil
}

// forwardsToController reports whether the broker forwards requests to the controller, so that its
// response says nothing about its own role. Every broker does once the migration to KRaft is
// enabled. If the setting cannot be read, the result is false, which is Kafka's default.
func (b *broker) forwardsToController(ctx context.Context) bool {
	const setting = "zookeeper.metadata.migration.enable"
	config, _ := b.describeConfig(ctx, b.to.Number(), setting)
	return config[setting] == "true"
}
