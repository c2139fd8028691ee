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

	"github.com/stalemate-io/stalemate/systems"
)

// coordinatorKind is a kind of coordinator. Kafka creates an internal topic for it when it is asked for
// one for the first time, unless it has fewer brokers than that topic needs.
type coordinatorKind struct {
	subject       string
	keyType       int8   // in FindCoordinator
	factorSetting string // the setting with the replication factor of its topic
}

var (
	groupCoordinator       = coordinatorKind{"groups", 0, "offsets.topic.replication.factor"}
	transactionCoordinator = coordinatorKind{"transactions", 1, "transaction.state.log.replication.factor"}
)

const (
	// defaultReplicationFactor is the default of both settings.
	defaultReplicationFactor = 3
	// coordinatorTimeout is how long an existing cluster may take to create the topic, and doubtTime how long
	// one is waited for that may have too few brokers.
	coordinatorTimeout  = time.Minute
	smallClusterTimeout = 10 * time.Second
)

// requestFunc is a function that sends a request to the broker that is in charge of it.
type requestFunc func(context.Context, kmsg.Request) (kmsg.Response, error)

// checkExists returns nil if a broker is such a coordinator.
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

// awaitExists waits until a broker is such a coordinator.
func (c coordinatorKind) awaitExists(ctx context.Context, cluster interface{ Died() error }, request requestFunc) error {
	return systems.Await(ctx, cluster, "a coordinator of "+c.subject, func() error { return c.checkExists(ctx, request) })
}

// tooFewBrokersError says why a cluster cannot have a coordinator.
type tooFewBrokersError string

func (e tooFewBrokersError) Error() string { return string(e) }

// awaitCoordinator returns tooFewBrokers if waiting is of no use. config are the settings of a broker,
// as far as it tells them.
func (e *existing) awaitCoordinator(ctx context.Context, c coordinatorKind, config map[string]string) error {
	brokers := len(e.at)
	advice := fmt.Sprintf("set %s=%d in the brokers", c.factorSetting, brokers)
	factor, parseErr := strconv.Atoi(config[c.factorSetting])
	if parseErr == nil && factor > brokers {
		err := c.checkExists(ctx, e.request) // the topic may be from a time with more brokers
		if errors.Is(err, kerr.CoordinatorNotAvailable) {
			return tooFewBrokersError(fmt.Sprintf("the topic for %s needs %d brokers, and the cluster has %d; %s", c.subject, factor, brokers, advice))
		}
	}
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

// awaitCoordinators waits for the coordinators that the topic's clients need. What the cluster is too small for
// is left out, unless the user has asked for it.
func (t *ownTopic) awaitCoordinators(ctx context.Context) error {
	e := t.cluster
	config, _ := e.config(ctx, slices.Min(slices.Collect(maps.Keys(e.at)))) // the user may lack the permission
	err := e.awaitCoordinator(ctx, groupCoordinator, config)
	untested := "groups and transactions" // which commit the offsets of a group
	t.noGroups = err != nil
	if err == nil {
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
