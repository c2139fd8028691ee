package migrationtest

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const batchQuotaPath = "/config/clients/" + batchClientID

// removeOnlyQuota removes the only quota of batchClientID in the hybrid phase. Kafka 3.9.2 acknowledges
// that, but its controller throws a NullPointerException instead of writing the change to ZooKeeper.
//
// It confirms that ZooKeeper and all brokers keep the quota although /migration has passed the
// removal. It returns the line of the controller's log that names the exception.
func (c *cluster) removeOnlyQuota() string {
	c.t.Helper()
	defer c.logDuration("removeOnlyQuota", time.Now())
	const exception = "java.lang.NullPointerException"
	earlierExceptions := len(c.controllerLogLines(exception))
	c.await("the removal of the quota", func(ctx context.Context) error {
		return c.tryAlterQuotas(ctx, clientIDEntity(batchClientID), kadm.AlterClientQuotaOp{Key: producerByteRate, Remove: true})
	})
	c.awaitZooKeeperCaughtUp()

	if _, kept := awaitZnode[configZnode](c, batchQuotaPath).Config[producerByteRate]; !kept {
		c.t.Fatalf("Kafka %s removed the quota from ZooKeeper, so it does not have the bug", c.installation.Version)
	}
	c.awaitBatchQuotaOnAllBrokers(true)
	exceptions := c.controllerLogLines(exception)
	if len(exceptions) == earlierExceptions {
		c.t.Fatal("ZooKeeper keeps the quota, but no controller has logged a NullPointerException")
	}
	return exceptions[earlierExceptions]
}

// repairQuota undoes the damage of removeOnlyQuota. It restarts the active controller, because a
// controller that becomes active compares all of ZooKeeper with its log.
func (c *cluster) repairQuota() {
	c.t.Helper()
	defer c.logDuration("repairQuota", time.Now())
	c.restartController(c.awaitQuorum().leaderID)
	c.awaitZooKeeperCaughtUp()
	c.await("the quota to leave ZooKeeper", func(context.Context) error {
		stored, err := readZnode[configZnode](c, batchQuotaPath)
		if errors.Is(err, zk.ErrNoNode) {
			return nil
		}
		if err != nil {
			return err
		}
		if len(stored.Config) > 0 {
			return fmt.Errorf("%s has %v", batchQuotaPath, stored.Config)
		}
		return nil
	})
	c.awaitBatchQuotaOnAllBrokers(false)
}

func (c *cluster) awaitBatchQuotaOnAllBrokers(wantQuota bool) {
	c.t.Helper()
	c.awaitOnAllBrokers("the expected quotas of "+batchClientID, func(ctx context.Context, b *broker) error {
		count, err := b.countQuotasOfClientID(ctx, batchClientID)
		if err != nil {
			return err
		}
		hasQuota := count > 0
		if hasQuota != wantQuota {
			return fmt.Errorf("it describes %d quotas", count)
		}
		return nil
	})
}

func (b *broker) countQuotasOfClientID(ctx context.Context, clientID string) (int, error) {
	filter := kmsg.NewDescribeClientQuotasRequestComponent()
	filter.EntityType = "client-id"
	filter.MatchType = kmsg.QuotasMatchTypeExact
	filter.Match = &clientID
	request := kmsg.NewPtrDescribeClientQuotasRequest()
	request.Components = append(request.Components, filter)
	request.Strict = true
	response, err := request.RequestWith(ctx, b.direct)
	if err != nil {
		return 0, err
	}
	count := 0
	for _, entry := range response.Entries {
		count += len(entry.Values)
	}
	return count, kerr.ErrorForCode(response.ErrorCode)
}
