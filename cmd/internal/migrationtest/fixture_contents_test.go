package migrationtest

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
)

// This file reads all that a remedy must not lose or widen.

const consumerGroup = "billing"

// contents is what a cluster holds for its users, as sorted lines.
type contents struct {
	Messages, Offsets []string
	// Settings has the ACLs and the dynamic configs that broker 1 knows. No test breaks that broker.
	Settings []string
}

// fill gives a cluster messages, a committed offset, a config of the brokers, and an ACL that denies.
func (c *cluster) fill(replicas ...int32) {
	c.t.Helper()
	c.createPartition("invoices", replicas...)
	for size := 1; size <= 10; size++ {
		c.produce(c.broker(1), "invoices", kgo.AllISRAcks(), size)
	}
	c.createInternalTopic(groupKey)
	var offsets kadm.Offsets
	offsets.AddOffset("invoices", 0, 7, -1)
	c.await("a commit", func(ctx context.Context) error { return c.admin.CommitAllOffsets(ctx, consumerGroup, offsets) })
	c.setDefaultConfig("log.retention.ms", "99999999")
	c.createACLs(kadm.NewACLs().Deny("User:guest").DenyHosts("*").Operations(kadm.OpAll).ResourcePatternType(kadm.ACLPatternLiteral).Topics("invoices"))
	c.awaitOnAllBrokers("the ACL", func(ctx context.Context, b *broker) error { return b.errUnlessACLOf(ctx, "User:guest", true) })
}

func (c *cluster) readContents() (read contents) {
	c.t.Helper()
	c.await("the contents", func(ctx context.Context) error {
		var errs [3]error
		read.Messages, errs[0] = c.readMessages(ctx)
		read.Offsets, errs[1] = c.readOffsets(ctx)
		read.Settings, errs[2] = c.broker(1).readSettings(ctx)
		return errors.Join(errs[:]...)
	})
	if read.Messages == nil || read.Offsets == nil || read.Settings == nil {
		c.t.Fatalf("a part of the contents is empty: %+v", read)
	}
	return read
}

// expectContents also checks that all brokers now have the settings that broker 1 had.
func (c *cluster) expectContents(before contents) {
	c.t.Helper()
	if diff := cmp.Diff(before, c.readContents()); diff != "" {
		c.t.Errorf("the contents have changed:\n%s", diff)
	}
	for _, b := range c.runningBrokers() {
		settings, err := b.readSettings(c.t.Context())
		c.must("read the settings of "+b.name, err)
		if diff := cmp.Diff(before.Settings, settings); diff != "" {
			c.t.Errorf("%s has other settings:\n%s", b.name, diff)
		}
	}
}

// guardSettings fails the test if the settings of broker 1 change before stop is called, however briefly.
func (c *cluster) guardSettings() (stop func()) {
	t := c.t
	witness := c.broker(1)
	before, err := witness.readSettings(t.Context())
	c.must("read the settings", err)
	return background.Start(t.Context(), func(ctx context.Context) {
		for sleep.For(ctx, pollInterval) {
			now, err := witness.readSettings(ctx)
			if err == nil && !slices.Equal(before, now) {
				t.Errorf("the settings have changed on the way:\n%s", cmp.Diff(before, now))
				return
			}
		}
	})
}

func (c *cluster) readMessages(ctx context.Context) (lines []string, err error) {
	ends, err := c.admin.ListEndOffsets(ctx)
	if err = errors.Join(err, ends.Error()); err != nil {
		return nil, err
	}
	count := 0
	starts := map[string]map[int32]kgo.Offset{}
	for topic, partitions := range ends {
		starts[topic] = map[int32]kgo.Offset{}
		for index, end := range partitions {
			starts[topic][index] = kgo.NewOffset().AtStart()
			count += int(end.Offset)
		}
	}
	consumer, err := kgo.NewClient(kgo.SeedBrokers(c.broker(1).address), kgo.ConsumePartitions(starts))
	if err != nil {
		return nil, err
	}
	defer consumer.Close()
	for len(lines) < count && err == nil {
		fetches := consumer.PollFetches(ctx)
		err = fetches.Err()
		for _, record := range fetches.Records() {
			lines = append(lines, fmt.Sprintf("%s-%d at %d: %x", record.Topic, record.Partition, record.Offset, record.Value))
		}
	}
	slices.Sort(lines)
	return lines, err
}

func (c *cluster) readOffsets(ctx context.Context) (lines []string, err error) {
	offsets, err := c.admin.FetchOffsets(ctx, consumerGroup)
	for _, offset := range offsets.Sorted() {
		lines = append(lines, fmt.Sprintf("%s-%d at %d", offset.Topic, offset.Partition, offset.At))
	}
	return lines, errors.Join(err, offsets.Error())
}

func (b *broker) readSettings(ctx context.Context) ([]string, error) {
	acls, aclErr := b.readACLs(ctx)
	configs, configErr := b.readConfigs(ctx)
	return slices.Sorted(slices.Values(slices.Concat(acls, configs))), errors.Join(aclErr, configErr)
}

func (b *broker) readACLs(ctx context.Context) (lines []string, err error) {
	request := &kmsg.DescribeACLsRequest{
		ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	}
	response, err := request.RequestWith(ctx, b.direct)
	if err != nil {
		return nil, err
	}
	for _, resource := range response.Resources {
		for _, acl := range resource.ACLs {
			lines = append(lines, fmt.Sprintf("%v %s to %v %s", acl.PermissionType, acl.Principal, acl.Operation, resource.ResourceName))
		}
	}
	return lines, kerr.ErrorForCode(response.ErrorCode)
}

// readConfigs returns the dynamic configs of all topics, and the dynamic defaults of the brokers.
func (b *broker) readConfigs(ctx context.Context) (lines []string, err error) {
	metadata, err := b.metadata(ctx)
	if err != nil {
		return nil, err
	}
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeBroker}}
	for _, topic := range metadata.Topics {
		request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: *topic.Topic})
	}
	response, err := request.RequestWith(ctx, b.direct)
	if err != nil {
		return nil, err
	}
	for _, resource := range response.Resources {
		err = errors.Join(err, kerr.ErrorForCode(resource.ErrorCode))
		for _, config := range resource.Configs {
			isDynamic := config.Source == kmsg.ConfigSourceDynamicTopicConfig || config.Source == kmsg.ConfigSourceDynamicDefaultBrokerConfig
			if isDynamic && config.Value != nil {
				lines = append(lines, fmt.Sprintf("%q has %s=%s", resource.ResourceName, config.Name, *config.Value))
			}
		}
	}
	return lines, err
}
