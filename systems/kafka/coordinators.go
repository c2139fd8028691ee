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

// coordinator is a kind of coordinator. Kafka creates an internal topic for it when it is asked for
// one for the first time, unless it has fewer brokers than that topic needs.
type coordinator struct {
	of     string
	kind   int8   // in FindCoordinator
	factor string // the setting with the replication factor of its topic
}

var (
	groupCoordinator       = coordinator{"groups", 0, "offsets.topic.replication.factor"}
	transactionCoordinator = coordinator{"transactions", 1, "transaction.state.log.replication.factor"}
)

const (
	// usualFactor is the default of both settings.
	usualFactor = 3
	// coordinatorTime is how long an existing cluster may take to create the topic, and doubtTime how long
	// one is waited for that may have too few brokers.
	coordinatorTime = time.Minute
	doubtTime       = 10 * time.Second
)

// requesting is a function that sends a request to the broker that is in charge of it.
type requesting func(context.Context, kmsg.Request) (kmsg.Response, error)

// find returns nil if a broker is such a coordinator.
func (c coordinator) find(ctx context.Context, request requesting) error {
	q := kmsg.NewPtrFindCoordinatorRequest()
	q.CoordinatorKey = ownPrefix + "any"
	q.CoordinatorType = c.kind
	r, err := request(ctx, q)
	if err != nil {
		return err
	}
	return denied(kerr.ErrorForCode(r.(*kmsg.FindCoordinatorResponse).ErrorCode))
}

// await waits until a broker is such a coordinator.
func (c coordinator) await(ctx context.Context, cluster interface{ Died() error }, request requesting) error {
	return systems.Await(ctx, cluster, "a coordinator of "+c.of, func() error { return c.find(ctx, request) })
}

// tooFewBrokers says why a cluster cannot have a coordinator.
type tooFewBrokers string

func (e tooFewBrokers) Error() string { return string(e) }

// awaitCoordinator returns tooFewBrokers if waiting is of no use. config are the settings of a broker,
// as far as it tells them.
func (e *existing) awaitCoordinator(ctx context.Context, c coordinator, config map[string]string) error {
	brokers := len(e.at)
	advice := fmt.Sprintf("set %s=%d in the brokers", c.factor, brokers)
	factor, unknown := strconv.Atoi(config[c.factor])
	if unknown == nil && factor > brokers {
		err := c.find(ctx, e.request) // the topic may be from a time with more brokers
		if errors.Is(err, kerr.CoordinatorNotAvailable) {
			return tooFewBrokers(fmt.Sprintf("the topic for %s needs %d brokers, and the cluster has %d; %s", c.of, factor, brokers, advice))
		}
	}
	inDoubt := unknown != nil && brokers < usualFactor
	patience := coordinatorTime
	if inDoubt {
		patience = e.access.limit(doubtTime)
	}
	patient, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	err := c.await(patient, e, e.request)
	if inDoubt && ctx.Err() == nil && errors.Is(err, kerr.CoordinatorNotAvailable) {
		return tooFewBrokers(fmt.Sprintf("the topic for %s needs %d brokers by default, and the cluster has %d; %s", c.of, usualFactor, brokers, advice))
	}
	return err
}

// coordinate waits for the coordinators that the topic's clients need. What the cluster is too small for
// is left out, unless the user has asked for it.
func (t *ownTopic) coordinate(ctx context.Context) error {
	e := t.cluster
	config, _ := e.config(ctx, slices.Min(slices.Collect(maps.Keys(e.at)))) // the user may lack the permission
	err := e.awaitCoordinator(ctx, groupCoordinator, config)
	lacking := "groups and transactions" // which commit the offsets of a group
	t.noGroups = err != nil
	if err == nil {
		t.groups = []string{t.group(systems.GroupMember), t.group(systems.Transactor)}
	}
	if err == nil && t.settings.Transactions == "true" {
		err = e.awaitCoordinator(ctx, transactionCoordinator, config)
		lacking = "transactions"
	}
	if _, tooFew := errors.AsType[tooFewBrokers](err); !tooFew {
		return err
	}
	if e.insistsOnTransactions {
		return fmt.Errorf("--transactions true: %w", err)
	}
	t.settings.Transactions = "false"
	t.leftOut = fmt.Sprintf("%s were not tested: %v", lacking, err)
	return nil
}
