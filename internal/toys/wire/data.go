package wire

import (
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems/kafka/codec"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// produced splits a request into one for each value.
func produced(q *kmsg.ProduceRequest) ([]*protocol.ProduceRequest, error) {
	var parts []*protocol.ProduceRequest
	for i := range q.Topics {
		t := &q.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			name := protocol.Partition{Topic: t.Topic, Index: p.Partition}
			values, err := codec.Values(p.Records)
			if err != nil {
				return nil, fmt.Errorf("records for %s: %w", name, err)
			}
			if len(values) == 0 {
				return nil, fmt.Errorf("records for %s: no record", name)
			}
			for _, v := range values {
				parts = append(parts, &protocol.ProduceRequest{Partition: name, Value: v, AcksAll: q.Acks < 0, LeaderEpoch: -1})
			}
		}
	}
	return parts, nil
}

// answerProduced joins the answers for the values of each partition: the first error, or
// the answer for the first value if there is none.
func answerProduced(q *kmsg.ProduceRequest, answers []*protocol.ProduceResponse, r *kmsg.ProduceResponse) error {
	for i := range q.Topics {
		t := kmsg.NewProduceResponseTopic()
		t.Topic = q.Topics[i].Topic
		for j := range q.Topics[i].Partitions {
			values, err := codec.Values(q.Topics[i].Partitions[j].Records)
			if err != nil || len(values) > len(answers) || len(values) == 0 {
				return fmt.Errorf("%d answers to %d values of a partition", len(answers), len(values))
			}
			first := answers[0]
			for _, a := range answers[:len(values)] {
				if first.Error == protocol.None && a.Error != protocol.None {
					first = a
				}
			}
			p := kmsg.NewProduceResponseTopicPartition()
			p.Partition, p.ErrorCode, p.BaseOffset = q.Topics[i].Partitions[j].Partition, codec.Number(first.Error), first.Offset
			p.CurrentLeader.LeaderEpoch = first.LeaderEpoch
			t.Partitions, answers = append(t.Partitions, p), answers[len(values):]
		}
		r.Topics = append(r.Topics, t)
	}
	return nil
}

// fetches splits a consumer's request into one for each partition.
func fetches(q *kmsg.FetchRequest) (parts []*protocol.FetchRequest, err error) {
	for i := range q.Topics {
		for _, p := range q.Topics[i].Partitions {
			parts = append(parts, &protocol.FetchRequest{
				Partition: protocol.Partition{Topic: q.Topics[i].Topic, Index: p.Partition}, Offset: p.FetchOffset, LeaderEpoch: p.CurrentLeaderEpoch,
			})
		}
	}
	return parts, nil
}

func answerFetches(q *kmsg.FetchRequest, answers []*protocol.FetchResponse, r *kmsg.FetchResponse) error {
	for i := range q.Topics {
		t := kmsg.NewFetchResponseTopic()
		t.Topic = q.Topics[i].Topic
		for _, asked := range q.Topics[i].Partitions {
			a := answers[0]
			answers = answers[1:]
			p := kmsg.NewFetchResponseTopicPartition()
			p.Partition, p.ErrorCode, p.CurrentLeader.LeaderEpoch = asked.Partition, codec.Number(a.Error), a.LeaderEpoch
			p.HighWatermark, p.LastStableOffset, p.LogStartOffset = a.HighWatermark, a.HighWatermark, 0
			p.RecordBatches = codec.AppendValues([]byte{}, asked.FetchOffset, a.LeaderEpoch, a.Values)
			t.Partitions = append(t.Partitions, p)
		}
		r.Topics = append(r.Topics, t)
	}
	return nil
}

// Timestamps of ListOffsets that stand for an end of the log.
const (
	latestOffset   = -1
	earliestOffset = -2
)

// offsetQuestions asks for the ends of logs with fetches from offsets that do not exist.
// Their answers contain the high watermark.
func offsetQuestions(q *kmsg.ListOffsetsRequest) ([]*protocol.FetchRequest, error) {
	var parts []*protocol.FetchRequest
	for i := range q.Topics {
		for j := range q.Topics[i].Partitions {
			p := &q.Topics[i].Partitions[j]
			parts = append(parts, &protocol.FetchRequest{
				Partition: protocol.Partition{Topic: q.Topics[i].Topic, Index: p.Partition}, Offset: math.MaxInt64 / 2, LeaderEpoch: p.CurrentLeaderEpoch,
			})
		}
	}
	return parts, nil
}

func answerOffsetQuestions(q *kmsg.ListOffsetsRequest, answers []*protocol.FetchResponse, r *kmsg.ListOffsetsResponse) error {
	for i := range q.Topics {
		t := kmsg.NewListOffsetsResponseTopic()
		t.Topic = q.Topics[i].Topic
		for j := range q.Topics[i].Partitions {
			asked, a := &q.Topics[i].Partitions[j], answers[0]
			answers = answers[1:]
			p := kmsg.NewListOffsetsResponseTopicPartition()
			p.Partition, p.ErrorCode, p.LeaderEpoch = asked.Partition, codec.Number(a.Error), a.LeaderEpoch
			switch {
			case a.Error != protocol.None:
			case asked.Timestamp == earliestOffset:
				p.Offset = 0
			case asked.Timestamp == latestOffset:
				p.Offset = a.HighWatermark
			default:
				// Records have no timestamps, so none is found.
				p.Offset = -1
			}
			t.Partitions = append(t.Partitions, p)
		}
		r.Topics = append(r.Topics, t)
	}
	return nil
}
