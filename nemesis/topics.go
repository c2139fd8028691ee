package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file has the faults that do what an operator of Kafka does to topics. They break nothing by
// themselves, and find bugs when they overlap with another fault. For example, a broker that is
// down misses the deletion of a topic.
//
// One use of a fault is a Disruption. Its Begin makes the change, its End undoes it, and its
// NoEffect returns the reason if the change did not happen. A systems.TopicAdmin sends the requests
// to Kafka.

// The names of the faults that change topics.
const (
	RecreateTopic      = "recreate-topic"
	ReassignPartitions = "reassign-partitions"
	CancelReassignment = "cancel-reassignment"
)

// Topics is the family of these faults.
const Topics Family = "topics"

const (
	// topicChangeTimeout is how long the start of a fault waits for a controller. All later lines
	// of a script wait too, so other faults stay in force meanwhile.
	topicChangeTimeout = 45 * time.Second
	// topicRestoreTimeout is how long the end of a fault may take. Kafka with ZooKeeper neither
	// deletes a replica nor adds one on a broker that is down, so this includes the restart of a
	// broker.
	topicRestoreTimeout = 3 * time.Minute
)

// topicFaults returns the three faults. Each needs some number of brokers, and is used only if the
// user names it (onRequest).
func topicFaults() []Fault {
	topicFault := func(name string, brokers int, plan func(context.Context, systems.Cluster, aim) (Disruption, error)) Fault {
		return Fault{name: name, available: topicAdminNeeded(brokers), plan: plan, action: action{name: name, family: Topics, onRequest: true}}
	}
	recreate := topicFault(RecreateTopic, 1, planRecreation)
	reassign := topicFault(ReassignPartitions, 2, planReassignment)
	reassign.takes = oneNode // a script may name the broker
	cancel := topicFault(CancelReassignment, 2, planCancellation)
	cancel.takes = oneNode
	return []Fault{recreate, reassign, cancel}
}

var errNoTopicAdmin = errors.New("only real Kafka has topics that can be changed")

// topicAdminNeeded returns a check that the cluster is a real Kafka with at least this many
// brokers.
func topicAdminNeeded(brokers int) func(systems.Shape) error {
	return func(s systems.Shape) error {
		switch {
		case s.Foreign: // somebody else runs the cluster, for which nodesNeeded has the error
			return nodesNeeded(brokers)(s)
		case !s.Administered:
			return errNoTopicAdmin
		case s.Roles.Brokers < brokers:
			return fmt.Errorf("needs at least %d brokers, the cluster has %d", brokers, s.Roles.Brokers)
		}
		return nil
	}
}

// Prepare creates what some faults need in a cluster before the first fault begins. For example, a
// broker can only miss the deletion of a topic that it knew before it was cut off.
func Prepare(ctx context.Context, c systems.Cluster, faults []Fault) error {
	if !slices.ContainsFunc(faults, func(f Fault) bool { return f.Family() == Topics }) {
		return nil
	}
	admin, err := topicAdminOf(c)
	if err != nil {
		return err
	}
	return admin.Prepare(ctx)
}

func topicAdminOf(c systems.Cluster) (systems.TopicAdmin, error) {
	get := c.Abilities().TopicAdmin
	if get == nil {
		return nil, errNoTopicAdmin
	}
	return get(), nil
}

// planRecreation plans recreate-topic. It deletes only the idle topics, which Prepare has created
// and no client uses, since a deletion of the clients' topic would look like lost data.
func planRecreation(_ context.Context, c systems.Cluster, _ aim) (Disruption, error) {
	admin, err := topicAdminOf(c)
	if err != nil {
		return Disruption{}, err
	}
	d := topicChange("the run's idle topics are deleted, and then created again", admin.DeleteIdleTopics)
	d.End = func(ctx context.Context) error {
		if d.NoEffect() != "" { // the deletion was not accepted
			return nil
		}
		return admin.CreateIdleTopics(ctx)
	}
	return d, nil
}

// planReassignment plans reassign-partitions, which moves all replicas off one broker. If no other
// broker can take a replica, it is dropped, and the end of the fault adds it again.
func planReassignment(_ context.Context, c systems.Cluster, a aim) (Disruption, error) {
	admin, broker, err := topicAdminAndBroker(c, a)
	if err != nil {
		return Disruption{}, err
	}
	var restore func(context.Context) error
	d := topicChange("the replicas on "+broker+" are reassigned to other brokers", func(ctx context.Context) (err error) {
		restore, err = admin.MoveReplicas(ctx, broker)
		return err
	})
	d.Targets = []string{broker}
	d.End = func(ctx context.Context) error { return restore(ctx) }
	return d, nil
}

// planCancellation plans cancel-reassignment, which starts to move the replicas off one broker and
// cancels that at once.
func planCancellation(_ context.Context, c systems.Cluster, a aim) (Disruption, error) {
	admin, broker, err := topicAdminAndBroker(c, a)
	if err != nil {
		return Disruption{}, err
	}
	d := topicChange("a reassignment of the replicas on "+broker+" is started and cancelled", func(ctx context.Context) error {
		return admin.MoveReplicasAndCancel(ctx, broker)
	})
	d.Targets = []string{broker}
	return d, nil
}

// topicAdminAndBroker returns the cluster's TopicAdmin, and chooses the broker whose replicas are
// moved.
func topicAdminAndBroker(c systems.Cluster, a aim) (admin systems.TopicAdmin, broker string, err error) {
	admin, err = topicAdminOf(c)
	if err != nil {
		return nil, "", err
	}
	chosen := a.one(systems.NodesOf(c, systems.Broker))
	if len(chosen) == 0 {
		return nil, "", errNoTarget
	}
	return admin, chosen[0], nil
}

// topicChange returns a disruption that begins by calling change. If the cluster does not accept
// the change, as when another fault has left it without a controller, the disruption has no effect
// and the run goes on. Only a systems.DeniedError, such as for a missing permission, is an error of
// the fault.
func topicChange(what string, change func(context.Context) error) Disruption {
	var whyNoEffect string
	return Disruption{
		What:    what,
		Healing: topicRestoreTimeout,
		Begin: func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, topicChangeTimeout)
			defer cancel()
			err := change(ctx)
			if _, denied := errors.AsType[*systems.DeniedError](err); denied {
				return err
			}
			if err != nil {
				whyNoEffect = err.Error()
			}
			return nil
		},
		NoEffect: func() string { return whyNoEffect },
		End:      func(context.Context) error { return nil },
	}
}
