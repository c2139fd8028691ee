package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems/kafka/codec"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// elections splits a request into one for each partition. Each asks for the preferred
// leader.
func elections(q *kmsg.ElectLeadersRequest) ([]*protocol.ElectLeadersRequest, error) {
	var parts []*protocol.ElectLeadersRequest
	for i := range q.Topics {
		for _, p := range q.Topics[i].Partitions {
			parts = append(parts, &protocol.ElectLeadersRequest{Partition: protocol.Partition{Topic: q.Topics[i].Topic, Index: p}, Target: protocol.NoLeader})
		}
	}
	return parts, nil
}

func answerElections(q *kmsg.ElectLeadersRequest, answers []*protocol.AdminResponse, r *kmsg.ElectLeadersResponse) error {
	for i := range q.Topics {
		t := kmsg.NewElectLeadersResponseTopic()
		t.Topic = q.Topics[i].Topic
		for _, index := range q.Topics[i].Partitions {
			p := kmsg.NewElectLeadersResponseTopicPartition()
			p.Partition, p.ErrorCode = index, codec.Number(answers[0].Error)
			if answers[0].Error == protocol.NotController {
				r.ErrorCode = p.ErrorCode // makes Kafka's clients look for the controller
			}
			t.Partitions, answers = append(t.Partitions, p), answers[1:]
		}
		r.Topics = append(r.Topics, t)
	}
	return nil
}

func reassignments(q *kmsg.AlterPartitionAssignmentsRequest) ([]*protocol.AlterReassignmentRequest, error) {
	var parts []*protocol.AlterReassignmentRequest
	for i := range q.Topics {
		for j := range q.Topics[i].Partitions {
			p := &q.Topics[i].Partitions[j]
			parts = append(parts, &protocol.AlterReassignmentRequest{
				Partition: protocol.Partition{Topic: q.Topics[i].Topic, Index: p.Partition}, Replicas: p.Replicas,
			})
		}
	}
	return parts, nil
}

func answerReassignments(q *kmsg.AlterPartitionAssignmentsRequest, answers []*protocol.AdminResponse, r *kmsg.AlterPartitionAssignmentsResponse) error {
	for i := range q.Topics {
		t := kmsg.NewAlterPartitionAssignmentsResponseTopic()
		t.Topic = q.Topics[i].Topic
		for j := range q.Topics[i].Partitions {
			p := kmsg.NewAlterPartitionAssignmentsResponseTopicPartition()
			p.Partition, p.ErrorCode = q.Topics[i].Partitions[j].Partition, codec.Number(answers[0].Error)
			if answers[0].Error == protocol.NotController {
				r.ErrorCode = p.ErrorCode
			}
			t.Partitions, answers = append(t.Partitions, p), answers[1:]
		}
		r.Topics = append(r.Topics, t)
	}
	return nil
}
