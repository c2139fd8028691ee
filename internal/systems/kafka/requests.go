package kafka

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems/kafka/codec"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// requests sends single requests of Kafka's protocol.
type requests struct {
	connections
	self protocol.ID
}

// newRequests returns the connections of one client, who logs in if access is not nil.
func newRequests(at map[protocol.ID]string, access *Access, self protocol.ID) *requests {
	return &requests{newConnections(at, access), self}
}

// roleRequest asks a broker which leader it uses for a partition when it serves the
// partition, bypassing its metadata cache. The answer is a protocol.MetadataResponse.
type roleRequest struct {
	partition protocol.Partition
	topicID   [16]byte
}

// appliedRequest asks a broker for the offset of the last record of the metadata log
// that is in its metadata cache, or protocol.NoOffset if there is no log. The answer is
// an *int64.
type appliedRequest struct{}

// latestRequest asks the leader of a partition where its high watermark is.
type latestRequest struct {
	partition   protocol.Partition
	leaderEpoch int32 // that the client believes in
}

// latestResponse is the high watermark.
type latestResponse struct {
	err    protocol.Code
	offset int64
}

// Call implements protocol.Caller.
func (c *requests) Call(ctx context.Context, to protocol.ID, m protocol.Message, timeout time.Duration) (protocol.Message, error) {
	b := &broker{c, to, timeout}
	switch m := m.(type) {
	case *protocol.MetadataRequest:
		return b.metadata(ctx, m)
	case *protocol.ElectLeadersRequest:
		return b.electPreferred(ctx, m.Partition)
	case *protocol.AlterReassignmentRequest:
		return b.reassign(ctx, m)
	case *protocol.ProduceRequest:
		return b.produce(ctx, m)
	case *protocol.FetchRequest:
		return b.fetch(ctx, m)
	case *roleRequest:
		return b.role(ctx, m)
	case *appliedRequest:
		return b.applied(ctx)
	case *latestRequest:
		return b.latest(ctx, m)
	}
	return nil, fmt.Errorf("%T is no request to Kafka", m)
}

// broker is a broker to which requests are sent: a kmsg.Requestor.
type broker struct {
	*requests
	to      protocol.ID
	timeout time.Duration
}

// Request sends a request in the version that is set in it.
func (b *broker) Request(ctx context.Context, q kmsg.Request) (kmsg.Response, error) {
	answer, err := b.exchange(ctx, b.to, frameOf(q, b.self), b.timeout)
	if err != nil {
		return nil, err
	}
	r, err := answerTo(q, answer)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", b.to, err)
	}
	return r, nil
}

// frameOf encodes a request.
func frameOf(q kmsg.Request, self protocol.ID) []byte {
	return kmsg.NewRequestFormatter(kmsg.FormatterClientID(string(self))).AppendRequest(nil, q, 1)
}

// answerTo decodes the answer to a request from its frame.
func answerTo(q kmsg.Request, answer []byte) (kmsg.Response, error) {
	r := q.ResponseKind()
	r.SetVersion(q.GetVersion())
	header := 4
	// ApiVersions is answered before the two sides know each other's versions.
	if r.IsFlexible() && r.Key() != int16(kmsg.ApiVersions) {
		header++ // no tagged fields
	}
	if len(answer) < header || binary.BigEndian.Uint32(answer) != 1 || header > 4 && answer[4] != 0 {
		return nil, fmt.Errorf("%s is answered with the header %x: expected that of the request", kmsg.NameForKey(q.Key()), answer[:min(8, len(answer))])
	}
	answer = answer[header:]
	if r.Key() == int16(kmsg.ApiVersions) && len(answer) > 1 && int16(binary.BigEndian.Uint16(answer)) == kerr.UnsupportedVersion.Code {
		r.SetVersion(0) // brokers use version 0 to say so
	}
	return r, r.ReadFrom(answer)
}

// metadataVersion is the first one with ids of topics. Brokers that support it, those of Kafka 2.8
// and later, also support all other requests here, except for that of role.
const metadataVersion = 10

// metadataOf asks for everything that a broker knows about some topics, or about all if none is given.
func (b *broker) metadataOf(ctx context.Context, topics ...string) (*kmsg.MetadataResponse, error) {
	return metadataRequest(metadataVersion, topics...).RequestWith(ctx, b)
}

// metadataRequest returns a request for the given topics, or for all topics if none is given.
func metadataRequest(version int16, topics ...string) *kmsg.MetadataRequest {
	q := kmsg.NewPtrMetadataRequest()
	q.Version = version
	for _, topic := range topics {
		t := kmsg.NewMetadataRequestTopic()
		t.Topic = &topic
		q.Topics = append(q.Topics, t)
	}
	return q
}

func (b *broker) metadata(ctx context.Context, m *protocol.MetadataRequest) (protocol.Message, error) {
	r, err := b.metadataOf(ctx, m.Partition.Topic)
	if err != nil {
		return nil, err
	}
	a := &protocol.MetadataResponse{
		Error: protocol.UnknownTopicOrPartition, Leader: protocol.NoLeader, LeaderEpoch: -1, Offset: protocol.NoOffset,
		Controller: controllerOf(r),
	}
	for _, t := range r.Topics {
		if t.ErrorCode != 0 {
			a.Error = codec.Code(t.ErrorCode)
		}
		for _, p := range t.Partitions {
			if p.Partition == m.Partition.Index {
				a.Error, a.Leader, a.LeaderEpoch, a.ISR = codec.Code(p.ErrorCode), p.Leader, p.LeaderEpoch, p.ISR
			}
		}
	}
	return a, nil
}

// controllerOf names the controller; it is empty if the broker knows none.
func controllerOf(r *kmsg.MetadataResponse) string {
	if r.ControllerID < 0 {
		return ""
	}
	return fmt.Sprint("b", r.ControllerID)
}

// electPreferred makes the first of a partition's replicas its leader.
func (b *broker) electPreferred(ctx context.Context, p protocol.Partition) (protocol.Message, error) {
	q := kmsg.NewPtrElectLeadersRequest()
	q.Version = 2
	t := kmsg.NewElectLeadersRequestTopic()
	t.Topic, t.Partitions = p.Topic, []int32{p.Index}
	q.Topics = append(q.Topics, t)
	r, err := q.RequestWith(ctx, b)
	if err != nil {
		return nil, err
	}
	codes := []int16{r.ErrorCode}
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			codes = append(codes, p.ErrorCode)
		}
	}
	return changed(codes), nil
}

// reassign moves a partition to other brokers (KIP-455).
func (b *broker) reassign(ctx context.Context, m *protocol.AlterReassignmentRequest) (protocol.Message, error) {
	r, err := reassignmentRequest(reassignment{m.Partition: m.Replicas}).RequestWith(ctx, b)
	if err != nil {
		return nil, err
	}
	codes := []int16{r.ErrorCode}
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			codes = append(codes, p.ErrorCode)
		}
	}
	return changed(codes), nil
}

// changed returns the answer to a request for a change. Kafka only reports whether it
// was accepted. The first error counts.
func changed(codes []int16) *protocol.AdminResponse {
	a := &protocol.AdminResponse{Leader: protocol.NoLeader, LeaderEpoch: -1, Version: -1}
	for _, n := range codes {
		if a.Error == protocol.None {
			a.Error = codec.Code(n)
		}
	}
	return a
}

var errOnePartition = errors.New("the answer is not about one partition of one topic")

func (b *broker) produce(ctx context.Context, m *protocol.ProduceRequest) (protocol.Message, error) {
	q := kmsg.NewPtrProduceRequest()
	q.Version, q.Acks = 9, 1
	if m.AcksAll {
		q.Acks = -1
	}
	// The broker frees the connection when the client gives up. The message stays in its log.
	q.TimeoutMillis = int32(min(b.timeout.Milliseconds()+1, math.MaxInt32))
	p := kmsg.NewProduceRequestTopicPartition()
	p.Partition, p.Records = m.Partition.Index, codec.AppendValues(nil, 0, -1, []int64{m.Value})
	t := kmsg.NewProduceRequestTopic()
	t.Topic, t.Partitions = m.Partition.Topic, append(t.Partitions, p)
	q.Topics = append(q.Topics, t)
	r, err := q.RequestWith(ctx, b)
	if err != nil {
		return nil, err
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
		return nil, errOnePartition
	}
	a := &r.Topics[0].Partitions[0]
	return &protocol.ProduceResponse{Error: codec.Code(a.ErrorCode), Offset: a.BaseOffset, LeaderEpoch: a.CurrentLeader.LeaderEpoch}, nil
}

// fetchFrom fetches one partition of a topic, which is identified by name up to version
// 12 and by id after that.
func (b *broker) fetchFrom(ctx context.Context, version int16, t kmsg.FetchRequestTopic, p kmsg.FetchRequestTopicPartition) (*kmsg.FetchResponseTopicPartition, protocol.Code, error) {
	q := kmsg.NewPtrFetchRequest()
	q.Version = version
	t.Partitions = append(t.Partitions, p)
	q.Topics = append(q.Topics, t)
	r, err := q.RequestWith(ctx, b)
	if err != nil {
		return nil, "", err
	}
	if r.ErrorCode != 0 {
		return &kmsg.FetchResponseTopicPartition{}, codec.Code(r.ErrorCode), nil
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
		return nil, "", errOnePartition
	}
	a := &r.Topics[0].Partitions[0]
	return a, codec.Code(a.ErrorCode), nil
}

func (b *broker) fetch(ctx context.Context, m *protocol.FetchRequest) (protocol.Message, error) {
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.CurrentLeaderEpoch, p.FetchOffset, p.PartitionMaxBytes = m.Partition.Index, m.LeaderEpoch, m.Offset, math.MaxInt32
	t := kmsg.NewFetchRequestTopic()
	t.Topic = m.Partition.Topic
	r, code, err := b.fetchFrom(ctx, 12, t, p)
	if err != nil {
		return nil, err
	}
	values, err := codec.Values(r.RecordBatches)
	return &protocol.FetchResponse{Error: code, Values: values, HighWatermark: r.HighWatermark, LeaderEpoch: r.CurrentLeader.LeaderEpoch}, err
}

// roleVersion is the first version of Fetch whose refusals name the leader: that of Kafka 3.7.
const roleVersion = 16

// role fetches in leader epoch 0. In any later epoch the broker refuses, and its
// refusal says who leads in which epoch (KIP-951). In epoch 0 itself it does not
// refuse: followers serve consumers too (KIP-392), so a successful fetch shows
// nothing.
func (b *broker) role(ctx context.Context, m *roleRequest) (protocol.Message, error) {
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.CurrentLeaderEpoch, p.PartitionMaxBytes = m.partition.Index, 0, 1
	t := kmsg.NewFetchRequestTopic()
	t.TopicID = m.topicID
	r, code, err := b.fetchFrom(ctx, roleVersion, t, p)
	if err != nil {
		return nil, err
	}
	a := &protocol.MetadataResponse{Error: code, Leader: protocol.NoLeader, LeaderEpoch: -1, Offset: protocol.NoOffset}
	switch {
	case code == protocol.None:
		a.Error = protocol.UnknownLeaderEpoch
	case code == protocol.FencedLeaderEpoch && r.CurrentLeader.LeaderEpoch < 0:
		// The broker dropped the partition between refusing the fetch and looking up its leader.
		a.Error = protocol.UnknownTopicOrPartition
	case code == protocol.FencedLeaderEpoch:
		a.Error, a.Leader, a.LeaderEpoch = protocol.None, r.CurrentLeader.LeaderID, r.CurrentLeader.LeaderEpoch
	}
	return a, nil
}

// applied asks for the epoch of the finalized features, which is the same as that
// offset.
func (b *broker) applied(ctx context.Context) (protocol.Message, error) {
	r, err := requestVersions(ctx, b)
	if err != nil {
		return nil, err
	}
	return &r.FinalizedFeaturesEpoch, nil
}

// requestVersions asks which requests a broker supports.
func requestVersions(ctx context.Context, b kmsg.Requestor) (*kmsg.ApiVersionsResponse, error) {
	q := kmsg.NewPtrApiVersionsRequest()
	q.Version, q.ClientSoftwareName, q.ClientSoftwareVersion = 3, "stalemate", "1"
	r, err := q.RequestWith(ctx, b)
	if err == nil && r.ErrorCode == kerr.UnsupportedVersion.Code { // before 2.4
		q.Version = 0
		r, err = q.RequestWith(ctx, b)
	}
	return r, err
}

func (b *broker) latest(ctx context.Context, m *latestRequest) (protocol.Message, error) {
	p := kmsg.NewListOffsetsRequestTopicPartition()
	p.Partition = m.partition.Index
	p.CurrentLeaderEpoch = m.leaderEpoch
	p.Timestamp = -1 // the end of the log
	q := kmsg.NewPtrListOffsetsRequest()
	q.Version = 6
	q.ReplicaID = -1 // a consumer
	q.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: m.partition.Topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}}}
	r, err := q.RequestWith(ctx, b)
	if err != nil {
		return nil, err
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
		return nil, errOnePartition
	}
	a := &r.Topics[0].Partitions[0]
	return &latestResponse{codec.Code(a.ErrorCode), a.Offset}, nil
}
