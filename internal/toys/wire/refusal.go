package wire

import (
	"errors"
	"reflect"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems/kafka/codec"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// refusal returns the frame of a response that contains only an error. It returns nil if
// the response has no field for that.
func refusal(id int32, q kmsg.Request, err error) []byte {
	a := newResponse(q)
	if p, ok := q.(*kmsg.ProduceRequest); ok {
		if errors.Is(err, errNotServed) {
			return nil
		}
		refuseRecords(p, a.(*kmsg.ProduceResponse), err.Error())
		return appendResponse(nil, id, a)
	}
	n := kerr.InvalidRequest.Code
	if errors.Is(err, errNotServed) {
		n = codec.Number(protocol.UnsupportedVersion)
	}
	errorCode := reflect.ValueOf(a).Elem().FieldByName("ErrorCode")
	if errorCode.Kind() != reflect.Int16 {
		return nil
	}
	errorCode.SetInt(int64(n))
	return appendResponse(nil, id, a)
}

// refuseRecords answers a produce if some of its records cannot be read. No partition has
// appended anything then.
func refuseRecords(q *kmsg.ProduceRequest, a *kmsg.ProduceResponse, message string) {
	for i := range q.Topics {
		t := kmsg.NewProduceResponseTopic()
		t.Topic = q.Topics[i].Topic
		for j := range q.Topics[i].Partitions {
			p := kmsg.NewProduceResponseTopicPartition()
			p.Partition, p.ErrorCode, p.BaseOffset, p.ErrorMessage = q.Topics[i].Partitions[j].Partition, kerr.InvalidRecord.Code, -1, &message
			t.Partitions = append(t.Partitions, p)
		}
		a.Topics = append(a.Topics, t)
	}
}
