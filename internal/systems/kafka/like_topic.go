package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// A verdict on durability is about the run's own topic. This file relates that topic to the user's: --like-topic copies
// one of them, and otherwise the result says how the run's topic differs from those that the cluster would create.

// modelTopic is the user's topic that --like-topic names.
type modelTopic struct {
	name string
	// replicas is the lowest number of replicas of any of its partitions.
	replicas int
	// configs are those that are set on the topic itself, and notCopied the names of the others among them.
	configs   map[string]string
	notCopied []string
	// inForce has its own values, or else the brokers' defaults.
	inForce durability
}

// configsNotCopied has the beginnings of the names of configs that do not suit a test.
var configsNotCopied = []string{
	// These delete messages by design, which would look like a loss.
	"cleanup.policy", "retention.", "local.retention.",
	// These can refuse the test's messages.
	"max.message.bytes", "message.timestamp.", "confluent.key.", "confluent.value.",
	// These name the other topic's partitions, or would leave the test's messages in another storage.
	"leader.replication.throttled.", "follower.replication.throttled.", "remote.",
}

// readModelTopic reads the replication and the configs of a topic. It reads none of its messages.
func (e *existing) readModelTopic(ctx context.Context, name string) (*modelTopic, error) {
	metadata, err := e.request(ctx, metadataRequest(metadataVersion, name))
	if err != nil {
		return nil, err
	}
	replicas, err := lowestReplication(metadata.(*kmsg.MetadataResponse))
	if err != nil {
		return nil, adviseOnModelTopic(name, err)
	}
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name}}
	described, err := e.request(ctx, request)
	if err != nil {
		return nil, err
	}
	model, err := newModelTopic(name, replicas, described.(*kmsg.DescribeConfigsResponse))
	if err != nil {
		return nil, adviseOnModelTopic(name, err)
	}
	return model, nil
}

func lowestReplication(metadata *kmsg.MetadataResponse) (int, error) {
	var counts []int
	for _, topic := range metadata.Topics {
		if err := kerr.ErrorForCode(topic.ErrorCode); err != nil {
			return 0, err
		}
		for _, partition := range topic.Partitions {
			counts = append(counts, len(partition.Replicas))
		}
	}
	if counts == nil {
		return 0, kerr.UnknownTopicOrPartition
	}
	return slices.Min(counts), nil
}

func newModelTopic(name string, replicas int, described *kmsg.DescribeConfigsResponse) (*modelTopic, error) {
	inForce, err := settingsIn(described)
	if err != nil {
		return nil, err
	}
	model := &modelTopic{name: name, replicas: replicas, configs: map[string]string{}}
	model.inForce = durability{replicas: strconv.Itoa(replicas), minInSync: inForce[minInSyncSetting], unclean: inForce[uncleanElectionSetting]}
	for _, resource := range described.Resources {
		for _, config := range resource.Configs {
			isUnsuitable := slices.ContainsFunc(configsNotCopied, func(prefix string) bool { return strings.HasPrefix(config.Name, prefix) })
			switch {
			case config.Source != kmsg.ConfigSourceDynamicTopicConfig: // the run's topic inherits it too
			case isUnsuitable || config.Value == nil:
				model.notCopied = append(model.notCopied, config.Name)
			default:
				model.configs[config.Name] = *config.Value
			}
		}
	}
	slices.Sort(model.notCopied)
	return model, nil
}

// adviseOnModelTopic turns the errors that a retry would not change into advice.
func adviseOnModelTopic(name string, err error) error {
	switch {
	case errors.Is(err, kerr.UnknownTopicOrPartition), errors.Is(err, kerr.InvalidTopicException):
		return &systems.DeniedError{Err: errors.New("the cluster has no such topic"), Advice: "if a service of yours creates it, start the cluster before the run"}
	case errors.Is(err, kerr.TopicAuthorizationFailed):
		return &systems.DeniedError{Err: err, Advice: "this user needs the ACLs Describe and DescribeConfigs on the topic " + name}
	}
	return err
}

// copyTopic makes the run's topic like another. keepsReplicas means that a flag has set the replication factor.
func (e *existing) copyTopic(ctx context.Context, name string, keepsReplicas bool) (err error) {
	e.model, err = e.readModelTopic(ctx, name)
	if err != nil {
		return fmt.Errorf("--like-topic %s: %w", name, err)
	}
	if keepsReplicas {
		return nil
	}
	if e.model.replicas > len(e.at) {
		return fmt.Errorf("--like-topic %s: it has %d replicas, but the cluster has only %s up", name, e.model.replicas, english.Count(len(e.at), "broker"))
	}
	e.options.Replicas = e.model.replicas
	return nil
}

// topicConfigs returns the configs of the run's topic. A flag wins over the topic that is copied.
func (e *existing) topicConfigs() []kmsg.CreateTopicsRequestTopicConfig {
	all := e.options.topicSettings()
	if e.model == nil {
		return all
	}
	for _, name := range slices.Sorted(maps.Keys(e.model.configs)) {
		if !slices.ContainsFunc(all, func(given kmsg.CreateTopicsRequestTopicConfig) bool { return given.Name == name }) {
			all = append(all, kmsg.CreateTopicsRequestTopicConfig{Name: name, Value: new(e.model.configs[name])})
		}
	}
	return all
}

// durability has the settings that decide whether a topic can lose messages. A value that is not known is "".
type durability struct{ replicas, minInSync, unclean string }

// queryDefaults returns what a topic gets that is created without any settings. The controller decides its replicas and its
// elections, and the brokers enforce min.insync.replicas.
func (e *existing) queryDefaults(ctx context.Context) (defaults durability) {
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic = ownPrefix + "any"
	topic.NumPartitions = 1
	topic.ReplicationFactor = -1
	const validateOnly = true
	made, err := e.sendCreateTopic(ctx, topic, validateOnly)
	if err == nil && made.ReplicationFactor > 0 {
		defaults.replicas = strconv.Itoa(int(made.ReplicationFactor))
	}
	defaults.unclean = uncleanElectionOf(made)
	// Without the permission, the value stays unknown, and the result says so.
	config, _ := e.config(ctx, slices.Min(slices.Collect(maps.Keys(e.at))))
	defaults.minInSync = config[minInSyncSetting]
	return defaults
}

// DifferenceFromDefaults implements systems.ClusterAbilities.DifferenceFromDefaults. With --like-topic, that topic takes
// the place of the defaults, and only a flag makes a difference.
func (e *existing) DifferenceFromDefaults() string {
	chosen := durability{replicas: strconv.Itoa(e.copies()), unclean: e.options.UncleanElection}
	if e.options.MinInSync > 0 {
		chosen.minInSync = strconv.Itoa(e.options.MinInSync)
	}
	if e.model != nil {
		return describeDifference(chosen, e.model.inForce, "the value of "+e.model.name)
	}
	difference := describeDifference(chosen, e.defaults, "the cluster's default")
	if difference == "" {
		return ""
	}
	return difference + ". To test a topic like one of yours, add --like-topic NAME"
}

// describeDifference compares the settings that a run has chosen with the user's, or returns "" if they are the same. A
// setting that the run has not chosen is "". origin is what the text calls one of the user's values.
func describeDifference(chosen, users durability, origin string) string {
	var differences []string
	compare := func(prefix, value, usersValue string) {
		switch {
		case value == "" || value == usersValue:
		case usersValue == "":
			differences = append(differences, fmt.Sprintf("%s%s (%s could not be read)", prefix, value, origin))
		default:
			differences = append(differences, fmt.Sprintf("%s%s (%s is %s)", prefix, value, origin, usersValue))
		}
	}
	compare("replication factor ", chosen.replicas, users.replicas)
	compare(minInSyncSetting+"=", chosen.minInSync, users.minInSync)
	compare(uncleanElectionSetting+"=", chosen.unclean, users.unclean)
	if differences == nil {
		return ""
	}
	text := "the tested topic has " + english.List(differences)
	if users.replicas == "1" {
		text += ". A topic with one replica loses its messages with that broker's disk"
	}
	return text
}
