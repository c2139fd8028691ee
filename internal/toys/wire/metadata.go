package wire

import (
	"crypto/sha256"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems/kafka/codec"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// askMetadata asks about topics, or about all of them.
func askMetadata(q *kmsg.MetadataRequest) (node.Message, error) {
	m := &node.ClusterRequest{}
	if q.Topics == nil || q.Version == 0 && len(q.Topics) == 0 {
		return m, nil
	}
	m.Topics = []string{}
	for i := range q.Topics {
		if name := q.Topics[i].Topic; name != nil {
			m.Topics = append(m.Topics, *name)
		}
	}
	return m, nil
}

func answerMetadata(c *Cluster, q *kmsg.MetadataRequest, a *node.ClusterResponse, r *kmsg.MetadataResponse) error {
	r.ClusterID = &c.ID
	r.ControllerID = number(node.ID(a.Controller))
	for _, n := range c.reachable(a) {
		b := kmsg.NewMetadataResponseBroker()
		b.NodeID, b.Host, b.Port = n.number, n.host, n.port
		r.Brokers = append(r.Brokers, b)
	}
	r.Topics = topicsOf(a.Partitions)
	for i := range q.Topics {
		if t := &q.Topics[i]; t.Topic == nil || !tellsOf(a, *t.Topic) {
			r.Topics = append(r.Topics, unknownTopic(t, a.Error))
		}
	}
	return nil
}

// reachable is a node with the address that clients are told.
type reachable struct {
	number int32
	host   string
	port   int32
}

// reachable lists the nodes that clients may need: the live brokers and the active
// controller.
func (c *Cluster) reachable(a *node.ClusterResponse) []reachable {
	var all []reachable
	for _, b := range a.Brokers {
		host, port := c.address(protocol.Broker(b))
		all = append(all, reachable{b, host, port})
	}
	if a.Controller == "" {
		return all
	}
	host, port := c.address(node.ID(a.Controller))
	return append(all, reachable{number(node.ID(a.Controller)), host, port})
}

func tellsOf(a *node.ClusterResponse, topic string) bool {
	return slices.ContainsFunc(a.Partitions, func(b node.Belief) bool { return b.Partition.Topic == topic })
}

// topicsOf converts beliefs, which must be sorted by topic, into Kafka's format.
func topicsOf(beliefs []node.Belief) []kmsg.MetadataResponseTopic {
	var topics []kmsg.MetadataResponseTopic
	for i := range beliefs {
		b := &beliefs[i]
		if i == 0 || beliefs[i-1].Partition.Topic != b.Partition.Topic {
			t := kmsg.NewMetadataResponseTopic()
			t.Topic, t.TopicID = &b.Partition.Topic, topicID(b.Partition.Topic)
			topics = append(topics, t)
		}
		p := kmsg.NewMetadataResponseTopicPartition()
		p.Partition, p.ErrorCode = b.Partition.Index, codec.Number(b.Error)
		p.Leader, p.LeaderEpoch, p.Replicas, p.ISR = b.Leader, b.LeaderEpoch, b.Replicas, b.ISR
		t := &topics[len(topics)-1]
		t.Partitions = append(t.Partitions, p)
	}
	return topics
}

// unknownTopic is the answer for a topic that the node does not know. Topics can only be
// requested by name, not by id.
func unknownTopic(asked *kmsg.MetadataRequestTopic, e protocol.Code) kmsg.MetadataResponseTopic {
	t := kmsg.NewMetadataResponseTopic()
	t.Topic, t.TopicID = asked.Topic, asked.TopicID
	switch {
	case asked.Topic == nil:
		t.ErrorCode = kerr.UnknownTopicID.Code
	case e != protocol.None:
		t.ErrorCode = codec.Number(e)
	default:
		t.ErrorCode = codec.Number(protocol.UnknownTopicOrPartition)
	}
	return t
}

// askCluster asks for the live brokers and the controller (KIP-700).
func askCluster(*kmsg.DescribeClusterRequest) (node.Message, error) {
	return &node.ClusterRequest{Topics: []string{}}, nil
}

func answerCluster(c *Cluster, _ *kmsg.DescribeClusterRequest, a *node.ClusterResponse, r *kmsg.DescribeClusterResponse) error {
	r.ErrorCode, r.ClusterID = codec.Number(a.Error), c.ID
	r.ControllerID = number(node.ID(a.Controller))
	for _, n := range c.reachable(a) {
		b := kmsg.NewDescribeClusterResponseBroker()
		b.NodeID, b.Host, b.Port = n.number, n.host, n.port
		r.Brokers = append(r.Brokers, b)
	}
	return nil
}

// apiVersions serves ApiVersions, which lists the supported requests.
// FinalizedFeaturesEpoch is the metadata offset that the node has applied, as in Kafka's
// brokers.
func (p *Protocol) apiVersions() service {
	return serve(0, 4, func(*kmsg.ApiVersionsRequest) (node.Message, error) {
		return &node.ClusterRequest{Topics: []string{}}, nil
	}, func(_ *Cluster, _ *kmsg.ApiVersionsRequest, a *node.ClusterResponse, r *kmsg.ApiVersionsResponse) error {
		r.ApiKeys, r.FinalizedFeaturesEpoch = p.keys, a.Offset
		return nil
	})
}

// topicID returns the id of a topic: a UUID made from its name.
func topicID(topic string) (id [16]byte) {
	h := sha256.Sum256([]byte(topic))
	copy(id[:], h[:])
	id[6] = id[6]&0x0f | 0x80
	id[8] = id[8]&0x3f | 0x80
	return id
}
