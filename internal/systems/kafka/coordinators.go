package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// Consumer groups and transactions each need a coordinator, which keeps its state in an internal
// topic. Kafka creates that topic on the first FindCoordinator request, but never if the cluster
// has fewer brokers than the topic's replication factor. This file waits for the coordinators of
// the user's cluster before clients start, and tells a slow cluster from one that is too small.
//
// The type existing is the user's cluster, whose field at has one entry for each broker. ownTopic
// is the topic that the run has created in it.

// coordinatorKind describes the group coordinator or the transaction coordinator.
type coordinatorKind struct {
	// subject is what it coordinates, for messages.
	subject string
	// keyType identifies it in a FindCoordinator request.
	keyType int8
	// factorSetting names the setting with the replication factor of its topic.
	factorSetting string
}

var (
	groupCoordinator       = coordinatorKind{"groups", 0, "offsets.topic.replication.factor"}
	transactionCoordinator = coordinatorKind{"transactions", 1, "transaction.state.log.replication.factor"}
)

const (
	// defaultReplicationFactor is Kafka's default for both internal topics.
	defaultReplicationFactor = 3
	// coordinatorTimeout is how long the cluster may take to create an internal topic.
	coordinatorTimeout = time.Minute
	// smallClusterTimeout replaces coordinatorTimeout if the replication factor cannot be read, and
	// the cluster is too small for the default.
	smallClusterTimeout = 10 * time.Second
)

// requestFunc sends a request to the broker that is responsible for it.
type requestFunc func(context.Context, kmsg.Request) (kmsg.Response, error)

// checkExists returns nil if the cluster has a coordinator of this kind.
func (c coordinatorKind) checkExists(ctx context.Context, request requestFunc) error {
	q := kmsg.NewPtrFindCoordinatorRequest()
	q.CoordinatorKey = ownPrefix + "any"
	q.CoordinatorType = c.keyType
	r, err := request(ctx, q)
	if err != nil {
		return err
	}
	return denied(kerr.ErrorForCode(r.(*kmsg.FindCoordinatorResponse).ErrorCode))
}

// awaitExists waits until the cluster has a coordinator of this kind.
func (c coordinatorKind) awaitExists(ctx context.Context, cluster interface{ Died() error }, request requestFunc) error {
	return systems.Await(ctx, cluster, "a coordinator of "+c.subject, func() error { return c.checkExists(ctx, request) })
}

// tooFewBrokersError says that the cluster is too small for a coordinator, and what to change.
type tooFewBrokersError string

func (e tooFewBrokersError) Error() string { return string(e) }

// awaitCoordinator waits for a coordinator. It returns a tooFewBrokersError if the cluster is too
// small ever to have one. config has a broker's settings, and is empty if they could not be read.
func (e *existing) awaitCoordinator(ctx context.Context, c coordinatorKind, config map[string]string) error {
	brokers := len(e.at)
	advice := fmt.Sprintf("set %s=%d in the brokers", c.factorSetting, brokers)
	factor, parseErr := strconv.Atoi(config[c.factorSetting])
	if parseErr == nil && factor > brokers {
		// Try once, since the topic may have been created when the cluster had more brokers.
		err := c.checkExists(ctx, e.request)
		if errors.Is(err, kerr.CoordinatorNotAvailable) {
			return tooFewBrokersError(fmt.Sprintf("the topic for %s needs %d brokers, and the cluster has %d; %s", c.subject, factor, brokers, advice))
		}
	}
	// If the factor is unknown, assume the default. The cluster may have a lower one, so still wait.
	mayBeTooSmall := parseErr != nil && brokers < defaultReplicationFactor
	timeout := coordinatorTimeout
	if mayBeTooSmall {
		timeout = e.access.scaleTimeout(smallClusterTimeout)
	}
	waitCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := c.awaitExists(waitCtx, e, e.request)
	if mayBeTooSmall && ctx.Err() == nil && errors.Is(err, kerr.CoordinatorNotAvailable) {
		return tooFewBrokersError(fmt.Sprintf("the topic for %s needs %d brokers by default, and the cluster has %d; %s", c.subject, defaultReplicationFactor, brokers, advice))
	}
	return err
}

// awaitCoordinators waits for the coordinators that the topic's clients need. If the cluster is too
// small for one, the clients that need it are left out, and the run's remarks say so. That is an
// error only if the user has explicitly asked for transactions.
func (t *ownTopic) awaitCoordinators(ctx context.Context) error {
	e := t.cluster
	config, _ := e.config(ctx, slices.Min(slices.Collect(maps.Keys(e.at)))) // the user may lack the permission
	err := e.awaitCoordinator(ctx, groupCoordinator, config)
	untested := "groups and transactions" // transactions commit a group's offsets
	t.noGroups = err != nil
	if err == nil {
		// Remember the names of the consumer groups that the clients will use.
		t.groups = []string{t.group(systems.GroupMember), t.group(systems.Transactor)}
	}
	if err == nil && t.settings.Transactions == "true" {
		err = e.awaitCoordinator(ctx, transactionCoordinator, config)
		untested = "transactions"
	}
	if _, tooFew := errors.AsType[tooFewBrokersError](err); !tooFew {
		return err
	}
	if e.insistsOnTransactions {
		return fmt.Errorf("--transactions true: %w", err)
	}
	t.settings.Transactions = "false"
	t.leftOut = fmt.Sprintf("%s were not tested: %v", untested, err)
	return nil
}
