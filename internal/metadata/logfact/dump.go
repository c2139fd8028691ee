package logfact

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// Dump is what kafka-dump-log printed for one snapshot, or for consecutive segments of one metadata log.
type Dump struct {
	File      string
	FirstLine int
	// IsSnapshot and IsLog are both false if the lines that tell the two apart were cut off.
	IsSnapshot, IsLog bool
	// EndOffset is the first offset that a snapshot does not stand for, or 0 if it is not known. EndEpoch is the
	// epoch of the record before that offset.
	EndOffset int64
	EndEpoch  int32
	// HasGaps means that records are missing between the first and the last, as after grep.
	HasGaps bool
	// HasFooter means that the last record of a snapshot was read.
	HasFooter bool
	// Records are sorted by offset.
	Records []Record
}

// Record is one record of a dump. Records may hold secrets, so only a digest of their content is kept.
type Record struct {
	// Offset is only a position if the record is in a snapshot.
	Offset int64
	// TimeMS is 0 if the line has no time.
	TimeMS int64
	// Digest is equal for equal content. It differs in each process.
	Digest uint64
	Line   int
	// Epoch is the epoch of the record's batch, or kafkameta.Unknown.
	Epoch int32
	Type  RecordType
	// Change is nil unless the record is about a topic, a partition or a broker.
	Change *Change
}

// RecordType is the type of a record, as kafka-dump-log prints it.
type RecordType string

// The types that have a meaning for us. ControlRecord stands for all records that Raft writes itself.
const (
	TopicRecord            RecordType = "TOPIC_RECORD"
	RemoveTopicRecord      RecordType = "REMOVE_TOPIC_RECORD"
	PartitionRecord        RecordType = "PARTITION_RECORD"
	PartitionChangeRecord  RecordType = "PARTITION_CHANGE_RECORD"
	RegisterBrokerRecord   RecordType = "REGISTER_BROKER_RECORD"
	UnregisterBrokerRecord RecordType = "UNREGISTER_BROKER_RECORD"
	FenceBrokerRecord      RecordType = "FENCE_BROKER_RECORD"
	UnfenceBrokerRecord    RecordType = "UNFENCE_BROKER_RECORD"
	BrokerChangeRecord     RecordType = "BROKER_REGISTRATION_CHANGE_RECORD"
	BeginTransactionRecord RecordType = "BEGIN_TRANSACTION_RECORD"
	AbortTransactionRecord RecordType = "ABORT_TRANSACTION_RECORD"
	NoOpRecord             RecordType = "NO_OP_RECORD"
	ControlRecord          RecordType = "a control record"
)

// Change is the content of a record about a topic, a partition or a broker. Such records hold no secrets.
type Change struct {
	Text               string
	TopicID, TopicName string
	Partition          kafkameta.Partition
	Broker             int32
	Registration       kafkameta.Registration
}

// Quote returns the line of a record, without any content that may be secret.
func (r *Record) Quote() Line {
	if r.Change != nil {
		return Line{r.Line, r.Change.Text}
	}
	return Line{r.Line, fmt.Sprintf("offset %d: %s (its content is not shown)", r.Offset, r.Type)}
}

// FirstOffset returns the offset of the first record.
func (d *Dump) FirstOffset() int64 { return d.Records[0].Offset }

// NextOffset returns the first offset of the metadata log that the dump does not reach, or 0 if it is not known.
func (d *Dump) NextOffset() int64 {
	if d.IsSnapshot {
		return d.EndOffset
	}
	return d.Records[len(d.Records)-1].Offset + 1
}
