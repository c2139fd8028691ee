package nemesis

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/systems"
)

// This file has the faults that change a cluster's membership or version, as an operator would:
// remove, replace, upgrade and rolling-upgrade. The first three are actions, which are combined
// with a target, as in remove-leader.
//
// One use of a fault is a Disruption, whose Begin makes the change, and whose End brings the node
// back. systems.AbilitiesOf returns the optional operations of a cluster, which are nil if it lacks
// them.

const (
	// nodeChangeTimeout limits one call of changeNode.
	nodeChangeTimeout = time.Minute
)

func memberActions() []action {
	return Members.assignTo(
		action{name: "remove", traits: histories.Removes, onRequest: true, available: membersNeeded, deposes: true, exclusive: true, disrupt: removeMember},
		action{name: "replace", traits: killTraits | histories.Wipes | histories.Removes, onRequest: true, available: membersNeeded, deposes: true, exclusive: true, disrupt: replaceMember},
		action{name: "upgrade", traits: histories.Restarts, onRequest: true, available: upgradeNeeded, deposes: true, stopsNodes: true, disrupt: upgradeNodes},
	)
}

// membersNeeded returns an error unless the membership of a cluster of this shape can be changed.
func membersNeeded(s systems.Shape) error {
	if !s.Reconfigurable {
		return errors.New("members can be changed only in etcd, and in ZooKeeper with --set reconfigEnabled=true; a Go test needs Cluster.AddMember and RemoveMember")
	}
	return nodesNeeded(3)(s)
}

// upgradeNeeded returns an error unless the user has named a version to upgrade to.
func upgradeNeeded(s systems.Shape) error {
	if !s.Upgradable {
		return errors.New("it needs --upgrade-to, which etcd and ZooKeeper have")
	}
	return nil
}

// changeNode calls an optional operation of the cluster, such as RemoveMember, for one node. do is
// nil if the cluster lacks it. The call is completed even if the run is cancelled. If it fails, the
// state of the cluster is unknown, so the error includes ErrLeftBroken, which stops all further
// faults.
func changeNode(ctx context.Context, do func(ctx context.Context, node string) error, node string) error {
	if do == nil {
		return errors.ErrUnsupported
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), nodeChangeTimeout)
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
			return changeNode(ctx, systems.AbilitiesOf(c).RemoveMember, args.nodes[0])
		},
		End: func(ctx context.Context) error {
			return changeNode(ctx, systems.AbilitiesOf(c).AddMember, args.nodes[0])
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
	return d
}

// upgradeNodes shuts nodes down. The end of the fault starts them in the version of --upgrade-to.
func upgradeNodes(c systems.Cluster, args actionArgs) Disruption {
	d := killNodes(c, args)
	d.What = args.describeAs("shut down, to be started in the other version")
	d.Begin = func(ctx context.Context) error {
		return forEachNode(args.nodes, func(node string) error { return changeNode(ctx, systems.AbilitiesOf(c).Upgrade, node) })
	}
	return d
}

// rollingUpgrade returns the fault that upgrades one node after another, the leader last. All of
// that happens in Begin, so End has nothing to undo.
func rollingUpgrade() Fault {
	plan := func(ctx context.Context, c systems.Cluster, a aim) (Disruption, error) {
		leaderName, err := a.leader(ctx)
		nodes := restartOrder(c, leaderName)
		upgraded := 0
		return Disruption{
			Targets: nodes,
			What:    actionArgs{nodes: nodes, subject: english.List(nodes)}.describeAs("restarted in turn, in the other version"),
			Begin: func(ctx context.Context) error {
				for i, node := range nodes {
					if i > 0 && !sleepUntil(ctx, time.Now().Add(restBetweenNodes)) {
						break // the run has ended, which NoEffect reports
					}
					if err := upgradeAndRestart(ctx, c, node); err != nil {
						return err
					}
					upgraded++
				}
				return nil
			},
			End: func(context.Context) error { return nil },
			NoEffect: func() string {
				if upgraded < len(nodes) {
					return fmt.Sprintf("the run ended after %d of %d nodes were upgraded", upgraded, len(nodes))
				}
				return ""
			},
		}, err
	}
	upgradeAction := action{name: "upgrade", family: Members, traits: histories.Restarts, onRequest: true, exclusive: true}
	return Fault{name: "rolling-upgrade", available: upgradeNeeded, plan: plan, action: upgradeAction}
}

// upgradeAndRestart upgrades one node, and waits until it serves again.
func upgradeAndRestart(ctx context.Context, c systems.Cluster, node string) error {
	if err := changeNode(ctx, systems.AbilitiesOf(c).Upgrade, node); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), healTimeout)
	defer cancel()
	return restartNodes(ctx, c, []string{node})
}
