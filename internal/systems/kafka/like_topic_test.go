package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestWhichConfigsOfATopicAreCopied(t *testing.T) {
	own := func(name, value string) kmsg.DescribeConfigsResponseResourceConfig {
		return kmsg.DescribeConfigsResponseResourceConfig{Name: name, Value: &value, Source: kmsg.ConfigSourceDynamicTopicConfig}
	}
	inherited := kmsg.DescribeConfigsResponseResourceConfig{Name: minInSyncSetting, Value: new("2"), Source: kmsg.ConfigSourceStaticBrokerConfig}
	configs := []kmsg.DescribeConfigsResponseResourceConfig{
		own("retention.ms", "1"), own("cleanup.policy", "compact"), own("flush.messages", "1"), own(uncleanElectionSetting, "true"), inherited,
	}
	model, err := newModelTopic("orders", 3, &kmsg.DescribeConfigsResponse{Resources: []kmsg.DescribeConfigsResponseResource{{Configs: configs}}})
	must(t, err)
	if model.inForce.minInSync != "2" || !slices.Equal(model.notCopied, []string{"cleanup.policy", "retention.ms"}) {
		t.Errorf("got %+v", model)
	}
	for flag, want := range map[string]string{"": "true", "false": "false"} {
		e := &existing{model: model, options: Options{UncleanElection: flag}}
		var got []string
		for _, config := range e.topicConfigs() {
			got = append(got, config.Name+"="+*config.Value)
		}
		slices.Sort(got)
		if !slices.Equal(got, []string{"flush.messages=1", uncleanElectionSetting + "=" + want}) {
			t.Errorf("with the flag %q, the run's topic gets %q", flag, got)
		}
	}
}

func TestATopicHasTheReplicationOfItsWeakestPartition(t *testing.T) {
	partitions := []kmsg.MetadataResponseTopicPartition{{Replicas: []int32{1, 2, 3}}, {Replicas: []int32{2}}}
	replicas, err := lowestReplication(&kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{{Partitions: partitions}}})
	if replicas != 1 || err != nil {
		t.Errorf("got %d and %v", replicas, err)
	}
	denied := &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{{ErrorCode: kerr.TopicAuthorizationFailed.Code}}}
	if _, err := lowestReplication(denied); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("got %v", err)
	}
}

func TestHowTheTestedTopicDiffersFromTheDefaults(t *testing.T) {
	job := durability{replicas: "2", minInSync: "1"}
	for _, test := range []struct {
		chosen, defaults durability
		want             string
	}{
		{job, durability{"2", "1", "true"}, ""},
		{durability{replicas: "3"}, durability{"3", "2", "false"}, ""},
		{job, durability{"1", "1", "false"}, "replication factor 2 (the cluster's default is 1). A topic with one replica loses"},
		{job, durability{"3", "2", "false"}, "2 (the cluster's default is 3) and min.insync.replicas=1 (the cluster's default is 2)"},
		{job, durability{minInSync: "1"}, "replication factor 2 (the cluster's default could not be read)"},
		{durability{replicas: "3", unclean: "false"}, durability{"3", "1", "true"}, fmt.Sprint(uncleanElectionSetting, "=false (the cluster's default is true)")},
	} {
		got := describeDifference(test.chosen, test.defaults, "the cluster's default")
		if !strings.Contains(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

// copyATopic creates a topic in a real cluster, and checks the run's topic that is like it.
func copyATopic(ctx context.Context, t *testing.T, c *Cluster) {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: "orders", NumPartitions: 1, ReplicationFactor: 1, Configs: []kmsg.CreateTopicsRequestTopicConfig{
		{Name: "compression.type", Value: new("gzip")}, {Name: "retention.ms", Value: new("1")},
	}}}
	_, err := c.request(ctx, request)
	must(t, err)
	k := NewExisting()
	k.bootstrap = []string{c.ClientAddr("b1")}
	k.likeTopic = "orders"
	var e *existing
	must(t, systems.Await(ctx, c, "the brokers to know the topic", func() error {
		running, err := k.Start(ctx, systems.Connected, "", systems.Needs{})
		if err != nil {
			return errors.New(err.Error()) // a missing topic would end the wait
		}
		e = running.(*existing)
		return nil
	}))
	_, err = e.Topic(ctx, "copy", 1, false)
	must(t, err)
	copied, err := e.readModelTopic(ctx, e.topic.topic)
	must(t, err)
	if copied.replicas != 1 || copied.configs["compression.type"] != "gzip" || copied.notCopied != nil {
		t.Errorf("the run's topic is %+v", copied)
	}
	must(t, e.Remove(ctx))
}
