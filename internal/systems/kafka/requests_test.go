package kafka

import (
	"encoding/binary"
	"net"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems/kafka/codec"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// servedBy returns a client of a broker b1 that answers every request as it is
// told.
func servedBy(t *testing.T, answer func(kmsg.Request) kmsg.Response) *requests {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	go serve(t, l, answer)
	r := newRequests(map[protocol.ID]string{"b1": l.Addr().String()}, nil, "x1")
	t.Cleanup(func() { l.Close(); r.Close() })
	return r
}

// serve answers every request until the listener is closed, and then ends all connections.
func serve(t *testing.T, l net.Listener, answer func(kmsg.Request) kmsg.Response) {
	var open []net.Conn
	for {
		conn, err := l.Accept()
		if err != nil {
			for _, conn := range open {
				conn.Close()
			}
			return
		}
		open = append(open, conn)
		go func() {
			for {
				frame, err := protocol.ReadFrame(conn, 1<<20)
				if err != nil {
					return
				}
				if _, err := conn.Write(answered(t, frame, answer)); err != nil {
					return
				}
			}
		}()
	}
}

func answered(t *testing.T, frame []byte, answer func(kmsg.Request) kmsg.Response) []byte {
	q := kmsg.RequestForKey(int16(binary.BigEndian.Uint16(frame)))
	q.SetVersion(int16(binary.BigEndian.Uint16(frame[2:])))
	header := 10 + int(binary.BigEndian.Uint16(frame[8:])) // the client's name
	if q.IsFlexible() {
		header++
	}
	if err := q.ReadFrom(frame[header:]); err != nil {
		t.Errorf("%T: %v", q, err)
	}
	a := answer(q)
	a.SetVersion(q.GetVersion())
	if v, is := a.(*kmsg.ApiVersionsResponse); is && v.ErrorCode != 0 {
		a.SetVersion(0)
	}
	out := append([]byte{0, 0, 0, 0}, frame[4:8]...)
	if a.IsFlexible() && q.Key() != int16(kmsg.ApiVersions) {
		out = append(out, 0)
	}
	out = a.AppendTo(out)
	binary.BigEndian.PutUint32(out, uint32(len(out)-4))
	return out
}

var thePartition = protocol.Partition{Topic: "t", Index: 3}

func TestWhatABrokerTellsOfItsRole(t *testing.T) {
	for _, tt := range []struct {
		name   string
		code   protocol.Code
		leader int32
		epoch  int32
		want   protocol.MetadataResponse
	}{
		{"a refusal of epoch 0 tells the leader and the epoch", protocol.FencedLeaderEpoch, 2, 5, protocol.MetadataResponse{Leader: 2, LeaderEpoch: 5}},
		{"or that there is no leader", protocol.FencedLeaderEpoch, -1, 6, protocol.MetadataResponse{Leader: -1, LeaderEpoch: 6}},
		{"who serves in epoch 0 may be leader or follower", protocol.None, -1, -1,
			protocol.MetadataResponse{Error: protocol.UnknownLeaderEpoch, Leader: -1, LeaderEpoch: -1}},
		{"who has no replica tells what is in its cache, which is not its role", protocol.NotLeaderOrFollower, 2, 5,
			protocol.MetadataResponse{Error: protocol.NotLeaderOrFollower, Leader: -1, LeaderEpoch: -1}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			id := [16]byte{1}
			r := servedBy(t, func(q kmsg.Request) kmsg.Response {
				f := q.(*kmsg.FetchRequest)
				if f.Topics[0].TopicID != id || f.Topics[0].Partitions[0].Partition != 3 || f.Topics[0].Partitions[0].CurrentLeaderEpoch != 0 {
					t.Errorf("asked %+v", f)
				}
				return fetched(func(p *kmsg.FetchResponseTopicPartition) {
					p.ErrorCode, p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch = codec.Number(tt.code), tt.leader, tt.epoch
				})
			})
			got, err := r.Call(t.Context(), "b1", &roleRequest{thePartition, id}, time.Minute)
			must(t, err)
			tt.want.Offset = protocol.NoOffset
			if d := cmp.Diff(&tt.want, got); d != "" {
				t.Errorf("(-want +got):\n%s", d)
			}
		})
	}
}

// fetched is the answer on the one partition.
func fetched(fill func(*kmsg.FetchResponseTopicPartition)) kmsg.Response {
	p := kmsg.NewFetchResponseTopicPartition()
	p.Partition = 3
	fill(&p)
	t := kmsg.NewFetchResponseTopic()
	t.Partitions = append(t.Partitions, p)
	a := kmsg.NewPtrFetchResponse()
	a.Topics = append(a.Topics, t)
	return a
}

func TestWhatIsAskedAndAnswered(t *testing.T) {
	offset := int64(42)
	for name, tt := range map[string]struct {
		ask    protocol.Message
		answer func(kmsg.Request) kmsg.Response
		want   protocol.Message
	}{
		"how far the log is applied": {&appliedRequest{}, func(kmsg.Request) kmsg.Response {
			a := kmsg.NewPtrApiVersionsResponse()
			a.FinalizedFeaturesEpoch = offset
			return a
		}, &offset},
		"where the high watermark is": {&latestRequest{thePartition, 5}, func(q kmsg.Request) kmsg.Response {
			asked := q.(*kmsg.ListOffsetsRequest).Topics[0]
			p := kmsg.NewListOffsetsResponseTopicPartition()
			p.Offset = offset
			if asked.Topic != "t" || asked.Partitions[0].Partition != 3 || asked.Partitions[0].CurrentLeaderEpoch != 5 || asked.Partitions[0].Timestamp != -1 {
				p.ErrorCode = -1
			}
			t := kmsg.NewListOffsetsResponseTopic()
			t.Partitions = append(t.Partitions, p)
			a := kmsg.NewPtrListOffsetsResponse()
			a.Topics = append(a.Topics, t)
			return a
		}, &latestResponse{offset: offset}},
		"who leads": {&protocol.MetadataRequest{Partition: thePartition}, func(kmsg.Request) kmsg.Response {
			t := kmsg.NewMetadataResponseTopic()
			for i := range int32(5) {
				p := kmsg.NewMetadataResponseTopicPartition()
				p.Partition, p.Leader, p.LeaderEpoch, p.ISR = i, i+1, 10*i, []int32{i + 1}
				t.Partitions = append(t.Partitions, p)
			}
			a := kmsg.NewPtrMetadataResponse()
			a.ControllerID, a.Topics = 2, append(a.Topics, t)
			return a
		}, &protocol.MetadataResponse{Leader: 4, LeaderEpoch: 30, ISR: []int32{4}, Offset: protocol.NoOffset, Controller: "b2"}},
		"values": {&protocol.FetchRequest{Partition: thePartition, Offset: 7, LeaderEpoch: 2}, func(q kmsg.Request) kmsg.Response {
			asked := q.(*kmsg.FetchRequest).Topics[0]
			return fetched(func(p *kmsg.FetchResponseTopicPartition) {
				p.HighWatermark, p.CurrentLeader.LeaderEpoch = 9, asked.Partitions[0].CurrentLeaderEpoch
				p.RecordBatches = codec.AppendValues(nil, asked.Partitions[0].FetchOffset, 2, []int64{70, 80})
			})
		}, &protocol.FetchResponse{Values: []int64{70, 80}, HighWatermark: 9, LeaderEpoch: 2}},
		"to append a value": {&protocol.ProduceRequest{Partition: thePartition, Value: 70, AcksAll: true}, func(q kmsg.Request) kmsg.Response {
			asked := q.(*kmsg.ProduceRequest)
			values, err := codec.Values(asked.Topics[0].Partitions[0].Records)
			p := kmsg.NewProduceResponseTopicPartition()
			if p.BaseOffset = 6; err != nil || len(values) != 1 || values[0] != 70 || asked.Acks != -1 {
				p.ErrorCode = -1
			}
			t := kmsg.NewProduceResponseTopic()
			t.Partitions = append(t.Partitions, p)
			a := kmsg.NewPtrProduceResponse()
			a.Topics = append(a.Topics, t)
			return a
		}, &protocol.ProduceResponse{Offset: 6, LeaderEpoch: -1}},
		"to move a partition": {&protocol.AlterReassignmentRequest{Partition: thePartition, Replicas: []int32{2, 1}}, func(q kmsg.Request) kmsg.Response {
			a := kmsg.NewPtrAlterPartitionAssignmentsResponse()
			if asked := q.(*kmsg.AlterPartitionAssignmentsRequest).Topics[0].Partitions[0]; asked.Partition != 3 || asked.Replicas[0] != 2 {
				a.ErrorCode = -1
			}
			return a
		}, &protocol.AdminResponse{Leader: protocol.NoLeader, LeaderEpoch: -1, Version: -1}},
		"to elect": {&protocol.ElectLeadersRequest{Partition: thePartition, Target: protocol.NoLeader}, func(kmsg.Request) kmsg.Response {
			p := kmsg.NewElectLeadersResponseTopicPartition()
			p.ErrorCode = codec.Number(protocol.ElectionNotNeeded)
			t := kmsg.NewElectLeadersResponseTopic()
			t.Partitions = append(t.Partitions, p)
			a := kmsg.NewPtrElectLeadersResponse()
			a.Topics = append(a.Topics, t)
			return a
		}, &protocol.AdminResponse{Error: protocol.ElectionNotNeeded, Leader: protocol.NoLeader, LeaderEpoch: -1, Version: -1}},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := servedBy(t, tt.answer).Call(t.Context(), "b1", tt.ask, time.Minute)
			must(t, err)
			if d := cmp.Diff(tt.want, got, cmp.AllowUnexported(latestResponse{})); d != "" {
				t.Errorf("(-want +got):\n%s", d)
			}
		})
	}
}
