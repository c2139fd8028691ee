package kafkacompare

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// No response says which broker has sent it. If a wrong DNS record leads from one broker's address to another broker, that
// one is asked twice, and seems to have the wrong roles and logs. This file finds out who answers.

// partitionsPerLeader is how many partitions of each leader CheckIdentity asks about.
const partitionsPerLeader = 2

// MisroutedError says that the address of a broker leads to another broker. AnsweredBy is -1 for one of another cluster.
type MisroutedError struct{ AnsweredBy int32 }

func (e MisroutedError) Error() string {
	if e.AnsweredBy < 0 {
		return "its address leads to another cluster"
	}
	return fmt.Sprint("its address leads to broker ", e.AnsweredBy)
}

// CheckIdentity returns a MisroutedError if a connection is seen to lead to another broker than the expected one. supported
// and metadata are that connection's responses. It prefers evidence that needs no further permission.
func CheckIdentity(ctx context.Context, broker kmsg.Requestor, expected int32, supported *kmsg.ApiVersionsResponse, metadata *kmsg.MetadataResponse) error {
	version := NewestVersion(supported, kmsg.ListOffsets)
	ledBy := sampleLeaderships(metadata)
	// An epoch has one leader, so a broker that serves a partition in the present epoch is that leader.
	roles, _ := ReadRoles(ctx, broker, version, ledBy[expected]) // the next two requests may still tell
	if countServed(roles, ledBy[expected]) > 0 {
		return nil
	}
	described := findDescribedBrokers(ctx, broker, expected, supported, metadata)
	switch {
	case slices.Contains(described, expected):
		return nil
	case len(described) == 1:
		return MisroutedError{described[0]}
	case version < minListOffsetsVersion:
		return nil
	}
	all := map[kafkameta.PartitionName]int32{}
	for _, epochs := range ledBy {
		maps.Copy(all, epochs)
	}
	roles, err := ReadRoles(ctx, broker, version, all)
	// The broker must also refuse something. In some products, every node serves every partition.
	served := countServed(roles, all)
	for id, epochs := range ledBy {
		if err == nil && id != expected && served < len(all) && served == len(epochs) && served == countServed(roles, epochs) {
			return MisroutedError{id}
		}
	}
	return err
}

// sampleLeaderships returns a few partitions of each leader, with their epochs.
func sampleLeaderships(metadata *kmsg.MetadataResponse) map[int32]map[kafkameta.PartitionName]int32 {
	ledBy := map[int32]map[kafkameta.PartitionName]int32{}
	for _, topic := range metadata.Topics {
		for _, p := range topic.Partitions {
			if topic.Topic == nil || p.Leader < 0 || p.LeaderEpoch < 0 || len(ledBy[p.Leader]) == partitionsPerLeader {
				continue
			}
			if ledBy[p.Leader] == nil {
				ledBy[p.Leader] = map[kafkameta.PartitionName]int32{}
			}
			ledBy[p.Leader][kafkameta.PartitionName{Topic: *topic.Topic, Index: p.Partition}] = p.LeaderEpoch
		}
	}
	return ledBy
}

func countServed(roles map[kafkameta.PartitionName]Role, among map[kafkameta.PartitionName]int32) (count int) {
	for name := range among {
		if roles[name].Serves {
			count++
		}
	}
	return count
}

// findDescribedBrokers returns the brokers whose configs a connection describes. A broker describes only its own. It logs each
// request for another's, so the others are tried only if the expected one is refused.
func findDescribedBrokers(ctx context.Context, broker kmsg.Requestor, expected int32, supported *kmsg.ApiVersionsResponse, metadata *kmsg.MetadataResponse) (ids []int32) {
	listed := xslices.ConvertAll(metadata.Brokers, func(b kmsg.MetadataResponseBroker) int32 { return b.NodeID })
	for _, candidates := range [][]int32{{expected}, listed} {
		var resources []kmsg.DescribeConfigsRequestResource
		for _, id := range candidates {
			resources = append(resources, kmsg.DescribeConfigsRequestResource{
				ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: strconv.Itoa(int(id)), ConfigNames: []string{"broker.id"},
			})
		}
		results, err := describeConfigs(ctx, broker, supported, resources)
		for _, id := range candidates {
			result, isAnswered := results[strconv.Itoa(int(id))]
			if isAnswered && result.err == nil {
				ids = append(ids, id)
			}
			if isDenial(result.err) {
				return nil
			}
		}
		if err != nil || ids != nil {
			break
		}
	}
	return ids
}
