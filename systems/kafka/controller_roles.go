package kafka

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/protocol"
)

// Leadership implements systems.Governed: it is that of the active controller.
func (c *Cluster) Leadership() systems.Leadership {
	return systems.Leadership{
		Leaders: roles.FromReign(c.Reign), Nodes: c.NodesOf(systems.Controller),
		Roles: func(ctx context.Context, node string) ([]systems.OwnRole, error) {
			b := c.askers.get(protocol.ID(node), c.at[protocol.ID(node)].client, nil)
			if c.options.Mode == KRaft {
				return b.queryQuorumRole(ctx)
			}
			return b.queryControllerRole(ctx)
		},
	}
}

// Leadership implements systems.Governed.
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

// Leadership implements systems.Governed.
func (q *adoptedQuorum) Leadership() systems.Leadership {
	return systems.Leadership{
		Leaders: roles.FromReign(q.Reign), Nodes: slices.Sorted(maps.Keys(q.voters)),
		Roles: func(ctx context.Context, node string) ([]systems.OwnRole, error) {
			if !q.votersArePlaintext { // the login of clients is not meant for that listener
				return q.roleFromQuorumState(ctx, node)
			}
			return q.roleConnections.get(protocol.ID(node), q.voters[node], &Access{site: q.site}).queryQuorumRole(ctx)
		},
	}
}

// roleFromQuorumState reads what a controller that is also a broker has stored of the last election. That can only show
// that it does not lead, since the file stays as it is when a leader resigns or is paused.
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
	return []systems.OwnRole{{Known: q.containers[int32(state.LeaderID)] != node}}, err
}

// queryQuorumRole asks a controller of KRaft to describe the quorum, which only its leader does.
func (b *broker) queryQuorumRole(ctx context.Context) ([]systems.OwnRole, error) {
	p, err := b.describeQuorum(ctx)
	switch {
	case errors.Is(err, kerr.NotLeaderForPartition):
		return []systems.OwnRole{{Known: true}}, nil
	case err != nil:
		return nil, denied(err)
	}
	return []systems.OwnRole{{Known: true, Leads: true, Epoch: histories.At(int64(p.LeaderEpoch))}}, nil
}

// queryControllerRole asks a broker with ZooKeeper whether it is the active controller. Its metadata would only name
// the last one that it has heard from. So it is asked to validate a request that names a topic twice. Only the
// controller looks far enough to find that mistake, and it does so without ZooKeeper. A request that
// needs ZooKeeper, such as CreatePartitions, would block all threads of a controller that is cut off.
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

// forwardsToController reports whether a broker may have passed on the controller's answer as its own. All do so
// once the migration to KRaft is enabled. If the user may not read the setting, its default counts.
func (b *broker) forwardsToController(ctx context.Context) bool {
	const setting = "zookeeper.metadata.migration.enable"
	config, _ := b.describeConfig(ctx, b.to.Number(), setting)
	return config[setting] == "true"
}
