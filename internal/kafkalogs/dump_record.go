package kafkalogs

import (
	"encoding/json"
	"fmt"
	"hash/maphash"
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// This file decodes the JSON payload of one record of KRaft's metadata log, as printed by
// kafka-dump-log --cluster-metadata-decoder. A logfact.Record keeps a digest of every payload, so
// that the logs of different nodes can be compared. Records about topics, partitions and brokers
// are also decoded into a logfact.Change.

// digestSeed differs in each process. Payloads may contain secrets, and with a fixed seed a digest
// would help to guess them.
var digestSeed = maphash.MakeSeed()

// recordData has the fields of all records about topics, partitions and brokers (KIP-631).
type recordData struct {
	Name           string  `json:"name"`
	TopicID        string  `json:"topicId"`
	PartitionID    *int32  `json:"partitionId"`
	Leader         *int32  `json:"leader"`
	LeaderEpoch    *int32  `json:"leaderEpoch"`
	PartitionEpoch *int32  `json:"partitionEpoch"`
	Replicas       []int32 `json:"replicas"`
	ISR            []int32 `json:"isr"`

	// Records that fence or unfence a broker call its id "id", and the others "brokerId".
	BrokerID  int32 `json:"brokerId"`
	ID        int32 `json:"id"`
	EndPoints []struct {
		Name, Host string
		Port       int
	} `json:"endPoints"`
	// Fenced is a boolean in a registration. In a change it is 1 to fence the broker, and -1 to unfence it.
	Fenced any `json:"fenced"`
}

// parsePayload fills in record from its JSON payload. text is the whole line, which is kept for
// quoting. The result is false if the payload is not a valid record of the metadata log.
func parsePayload(payload, text string, record *logfact.Record) bool {
	var envelope struct {
		Type logfact.RecordType `json:"type"`
		Data json.RawMessage    `json:"data"`
	}
	if json.Unmarshal([]byte(payload), &envelope) != nil || !strings.HasSuffix(string(envelope.Type), "_RECORD") {
		return false
	}
	record.Type = envelope.Type
	// Ignore spaces. Mail programs and editors add them, and the record must still have the same
	// digest.
	record.Digest = maphash.String(digestSeed, strings.ReplaceAll(string(envelope.Data), " ", ""))
	switch record.Type {
	case logfact.TopicRecord, logfact.RemoveTopicRecord, logfact.PartitionRecord, logfact.PartitionChangeRecord,
		logfact.RegisterBrokerRecord, logfact.UnregisterBrokerRecord, logfact.FenceBrokerRecord, logfact.UnfenceBrokerRecord, logfact.BrokerChangeRecord:
		var data recordData
		if json.Unmarshal(envelope.Data, &data) != nil {
			return false
		}
		record.Change = data.toChange(record.Type, text)
	}
	return true
}

// toChange converts the record into a change of the metadata. It returns nil if the record changes
// nothing that is compared between nodes.
func (d *recordData) toChange(recordType logfact.RecordType, text string) *logfact.Change {
	c := &logfact.Change{Text: shortened(text), TopicID: d.TopicID, TopicName: d.Name, Broker: d.BrokerID}
	switch recordType {
	case logfact.PartitionRecord, logfact.PartitionChangeRecord:
		if d.PartitionID == nil {
			return nil
		}
		c.Partition = d.toPartition(recordType)
	case logfact.RegisterBrokerRecord:
		c.Registration = kafkameta.Registration{Addresses: map[string]string{}, IsFenced: d.Fenced == true}
		for _, e := range d.EndPoints {
			c.Registration.Addresses[e.Name] = fmt.Sprintf("%s:%d", e.Host, e.Port)
		}
	case logfact.FenceBrokerRecord, logfact.UnfenceBrokerRecord:
		c.Broker = d.ID
		c.Registration.IsFenced = recordType == logfact.FenceBrokerRecord
	case logfact.BrokerChangeRecord:
		direction, _ := d.Fenced.(float64)
		if direction == 0 {
			return nil
		}
		c.Registration.IsFenced = direction > 0
	}
	return c
}

// noLeaderChange is the value of "leader" in a change record that keeps the current leader.
// kafka-dump-log usually omits the field in that case.
const noLeaderChange = -2

// toPartition returns the partition's fields in the record. A PartitionRecord has the whole state,
// so omitted fields get their defaults. In a change record they stay unknown.
func (d *recordData) toPartition(recordType logfact.RecordType) kafkameta.Partition {
	p := kafkameta.NewPartition(*d.PartitionID)
	p.Replicas = d.Replicas
	p.ISR = d.ISR
	if recordType == logfact.PartitionRecord {
		p.Leader = valueOr(d.Leader, NoLeader)
		p.LeaderEpoch = valueOr(d.LeaderEpoch, 0)
		p.PartitionEpoch = valueOr(d.PartitionEpoch, 0)
	} else if d.Leader != nil && *d.Leader != noLeaderChange {
		p.Leader = *d.Leader
	}
	return p
}

// valueOr returns *p, or other if p is nil.
func valueOr(p *int32, other int32) int32 {
	if p == nil {
		return other
	}
	return *p
}
