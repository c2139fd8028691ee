package kafka

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// ReadConnection reads metadata from one broker or controller, one request at a time. "stalemate
// watch" and the comparison at the end of a run use it. It refuses every request that could change
// the cluster, so a mistake in its caller cannot harm production.
type ReadConnection struct {
	node *gatedNode
	// hasCoordinatorTopic says, by key type, whether the node has listed the coordinators' topic in its latest response about that.
	hasCoordinatorTopic [2]bool
}

// NewReadConnection returns a connection that is opened by its first request. All connections to one cluster must share a
// gate. access may be nil.
func NewReadConnection(gate *inflight.Gate, address string, access *Access, requestTimeout time.Duration) *ReadConnection {
	return &ReadConnection{node: newGatedNode(gate, address, access, requestTimeout)}
}

// Request sends a request in the version that is set in it. If the client's settings are the cause
// of a failure, the error is a systems.DeniedError.
func (c *ReadConnection) Request(ctx context.Context, request kmsg.Request) (kmsg.Response, error) {
	if !c.isReadOnly(request) {
		return nil, fmt.Errorf("refused to send %s, because it could change the cluster", kmsg.NameForKey(request.Key()))
	}
	response, err := c.node.Request(ctx, request)
	if err != nil {
		const allowController = true
		return nil, c.node.access.explainFailure(ctx, c.node.address, err, allowController)
	}
	if metadata, isMetadata := response.(*kmsg.MetadataResponse); isMetadata {
		c.noteInternalTopics(metadata)
	}
	// A broker reads nothing from a connection while it throttles a fetch, so requests that no quota limits would time out.
	if fetched, isFetch := response.(*kmsg.FetchResponse); isFetch && time.Duration(fetched.ThrottleMillis)*time.Millisecond > c.node.timeout/2 {
		_ = c.node.lastUsed.Close() // the next request opens another
	}
	return response, nil
}

func (c *ReadConnection) noteInternalTopics(metadata *kmsg.MetadataResponse) {
	for _, kind := range kafkameta.CoordinatorKinds() {
		for i := range metadata.Topics {
			if topic := &metadata.Topics[i]; topic.Topic != nil && *topic.Topic == kind.Topic {
				c.hasCoordinatorTopic[kind.KeyType] = topic.ErrorCode == 0
			}
		}
	}
}

// Versions returns the node's ApiVersions response, which lists the requests and versions that it
// supports.
func (c *ReadConnection) Versions(ctx context.Context) (*kmsg.ApiVersionsResponse, error) {
	return requestVersions(ctx, c)
}

// Close ends the connection.
func (c *ReadConnection) Close() error { return c.node.Close() }

// isReadOnly reports whether a request cannot change the cluster. A fetch qualifies only without a
// replica id: the leader would count it as that replica's acknowledgement, and could commit records
// that no majority has.
func (c *ReadConnection) isReadOnly(request kmsg.Request) bool {
	switch r := request.(type) {
	case *kmsg.ApiVersionsRequest, *kmsg.DescribeQuorumRequest, *kmsg.DescribeLogDirsRequest, *kmsg.DescribeClusterRequest, *kmsg.ListOffsetsRequest:
		return true
	case *kmsg.DescribeConfigsRequest, *kmsg.DescribeACLsRequest, *kmsg.DescribeClientQuotasRequest:
		return true
	case *kmsg.DescribeGroupsRequest, *kmsg.DescribeTransactionsRequest, *kmsg.ListPartitionReassignmentsRequest:
		return true
	case *kmsg.FindCoordinatorRequest:
		// That request creates the coordinators' topic if the broker lacks it.
		return slices.ContainsFunc(kafkameta.CoordinatorKinds(), func(kind kafkameta.CoordinatorKind) bool {
			return kind.KeyType == r.CoordinatorType && c.hasCoordinatorTopic[kind.KeyType]
		})
	case *kmsg.MetadataRequest:
		// Before version 4, a request that names a topic may create it.
		return !r.AllowAutoTopicCreation && (r.Version >= 4 || len(r.Topics) == 0)
	case *kmsg.FetchRequest:
		return r.ReplicaID == -1 && r.ReplicaState.ID == -1
	case *kmsg.FetchSnapshotRequest:
		return r.ReplicaID == -1
	}
	return false
}
