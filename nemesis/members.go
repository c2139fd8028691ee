package nemesis

import (
	"context"
	"errors"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file has the faults that change a cluster's membership or version, as an operator would:
// remove, replace and upgrade. They are actions, which are combined with a target, as in
// remove-leader. rolling-upgrade is in rolling_restart.go.
//
// One use of a fault is a Disruption, whose Begin makes the change, and whose End brings the node
// back. systems.AbilitiesOf returns the optional operations of a cluster, which are nil if it lacks
// them.

const (
	// nodeChangeTimeout limits one call of changeNode.
	nodeChangeTimeout = time.Minute
)

func memberActions() []action {
	remove := action{
		name: "remove", family: Members, traits: histories.Removes, onRequest: true, available: membersNeeded,
		deposes: true, exclusive: true, hitsOnlyVoters: true, disrupt: removeMember,
	}
	replace := remove
	replace.name = "replace"
	replace.traits |= killTraits | histories.Wipes
	replace.disrupt = replaceMember
	return []action{remove, replace, upgradeAction()}
}

func upgradeAction() action {
	return action{
		name: "upgrade", family: Members, traits: histories.Restarts, onRequest: true, available: upgradeNeeded,
		deposes: true, stopsNodes: true, disrupt: upgradeNodes,
	}
}

// membersNeeded returns an error unless the membership of a cluster of this shape can be changed.
func membersNeeded(s systems.Shape) error {
	if !s.Reconfigurable {
		return errors.New("members can be changed only in etcd, in kafka-kraft, and in ZooKeeper with --set reconfigEnabled=true; a Go test needs Cluster.AddMember and RemoveMember")
	}
	if s.Roles.Controllers > 0 {
		return roleNeeded(s, systems.Controller, 3)
	}
	return nodesNeeded(3)(s)
}

// votersNeeded returns the check for an action that hits only voters, at a target. If a cluster has
// controllers, only these vote.
func votersNeeded(t target, otherCheck func(systems.Shape) error) func(systems.Shape) error {
	hitsOtherRole := t.name == AtKeyLeader || (t.role != "" && t.role != systems.Controller)
	return func(s systems.Shape) error {
		if err := otherCheck(s); err != nil {
			return err
		}
		if hitsOtherRole && s.Roles.Controllers > 0 {
			return errors.New("only controllers are members of the quorum; use the target controller or controller-leader")
		}
		return nil
	}
}

// voters returns the nodes that remove and replace can hit.
func voters(c systems.Cluster) []string {
	if controllers := systems.NodesOf(c, systems.Controller); len(controllers) > 0 {
		return controllers
	}
	return c.Nodes()
}

// upgradeNeeded returns an error unless the user has named a version to upgrade to.
func upgradeNeeded(s systems.Shape) error {
	if !s.Upgradable {
		return errors.New("it needs --upgrade-to, which etcd, ZooKeeper and kafka-kraft have")
	}
	return nil
}

// changeNode calls an optional operation of the cluster, such as RemoveMember, for one node. do is
// nil if the cluster lacks it. The call is completed even if the run is cancelled. If it fails, the
// state of the cluster is unknown, so the error includes ErrLeftBroken, which stops all further
// faults.
func changeNode(ctx context.Context, do func(ctx context.Context, node string) error, node string) error {
	return changeNodeWithin(ctx, nodeChangeTimeout, do, node)
}

// changeNodeWithin is like changeNode, with another time limit.
func changeNodeWithin(ctx context.Context, limit time.Duration, do func(ctx context.Context, node string) error, node string) error {
	if do == nil {
		return errors.ErrUnsupported
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit)
	defer cancel()
	if err := do(ctx, node); err != nil {
		return errors.Join(err, ErrLeftBroken)
	}
	return nil
}

// removeMember takes a running node out of the configuration, while clients go on using it. The end
// of the fault adds it again.
func removeMember(c systems.Cluster, args actionArgs) Disruption {
	return Disruption{
		Targets: args.nodes,
		What:    args.describeAs("removed from the cluster, to be added again"),
		Begin: func(ctx context.Context) error {
			return changeNode(ctx, c.Abilities().RemoveMember, args.nodes[0])
		},
		End: func(ctx context.Context) error {
			return changeNode(ctx, c.Abilities().AddMember, args.nodes[0])
		},
	}
}

// replaceMember does what an operator does about a lost machine. The node is killed and removed,
// and the end of the fault adds it again without its data.
func replaceMember(c systems.Cluster, args actionArgs) Disruption {
	d := removeMember(c, args)
	removal := d.Begin
	d.What = args.describeAs("killed and removed, to be replaced by an empty member")
	d.Begin = func(ctx context.Context) error {
		if err := c.Kill(ctx, args.nodes[0]); err != nil {
			return err
		}
		return removal(ctx)
	}
	// The new member has as long to start as any restarted node, and then the usual time to join.
	d.restarts = func() []string { return args.nodes }
	d.Healing = healTimeout + nodeChangeTimeout
	d.End = func(ctx context.Context) error {
		limit := d.Healing
		if deadline, ok := ctx.Deadline(); ok {
			limit = max(limit, time.Until(deadline))
		}
		return changeNodeWithin(ctx, limit, c.Abilities().AddMember, args.nodes[0])
	}
	return d
}

// upgradeNodes shuts nodes down. The end of the fault starts them in the version of --upgrade-to.
func upgradeNodes(c systems.Cluster, args actionArgs) Disruption {
	d := killNodes(c, args)
	d.What = args.describeAs("shut down, to be started in the other version")
	d.Begin = func(ctx context.Context) error {
		return forEachNode(args.nodes, func(node string) error { return changeNode(ctx, c.Abilities().Upgrade, node) })
	}
	return d
}
