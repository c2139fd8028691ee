// Package codec has what is left of Kafka's protocol beside its requests and responses,
// which package kmsg has: record batches, and the names of errors.
//
// Most programs do not need it. Start with [github.com/stalemate-io/stalemate.Run].
package codec

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Where the parts of a record batch of format 2 (KIP-98) stand.
const (
	prefix     = 12 // bytes before those that the length counts
	checksumAt = 17 // the checksum covers what follows it
	format     = 2

	compressed = 0x07 // of the attributes
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// AppendValues adds a batch of numbers, written as decimal text so that anybody's
// consumer can print them. They have neither keys, headers nor times.
func AppendValues(to []byte, base int64, epoch int32, values []int64) []byte {
	if len(values) == 0 {
		return to
	}
	start := len(to)
	n := int32(len(values))
	to = (&kmsg.RecordBatch{
		FirstOffset: base, PartitionLeaderEpoch: epoch, Magic: format, LastOffsetDelta: n - 1,
		FirstTimestamp: -1, MaxTimestamp: -1, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1, NumRecords: n,
	}).AppendTo(to)
	for i, v := range values {
		r := kmsg.Record{OffsetDelta: int32(i), Value: strconv.AppendInt(nil, v, 10)}
		r.Length = int32(len(r.AppendTo(nil)) - 1) // all but the length, which is one byte while it is 0
		to = r.AppendTo(to)
	}
	batch := to[start:]
	binary.BigEndian.PutUint32(batch[8:], uint32(len(batch)-prefix))
	binary.BigEndian.PutUint32(batch[checksumAt:], crc32.Checksum(batch[checksumAt+4:], castagnoli))
	return to
}

// Values reads the numbers in a sequence of batches.
func Values(p []byte) (values []int64, err error) {
	for n := 0; len(p) > 0; n++ {
		var b kmsg.RecordBatch
		if err := b.ReadFrom(p); err != nil {
			return nil, fmt.Errorf("record batch %d: %w", n, err)
		}
		size := prefix + int(b.Length)
		if values, err = appendBatch(values, &b, p[checksumAt+4:size]); err != nil {
			return nil, fmt.Errorf("record batch %d: %w", n, err)
		}
		p = p[size:]
	}
	return values, nil
}

var decompressor = kgo.DefaultDecompressor()

func appendBatch(values []int64, b *kmsg.RecordBatch, checked []byte) ([]int64, error) {
	switch {
	case b.Magic != format:
		return nil, fmt.Errorf("format %d: expected %d, which clients use since Kafka 0.11", b.Magic, format)
	case crc32.Checksum(checked, castagnoli) != uint32(b.CRC):
		return nil, errors.New("checksum does not match")
	}
	// A broker compresses the batches of a topic that sets compression.type.
	rest, err := decompressor.Decompress(b.Records, kgo.CompressionCodecType(b.Attributes&compressed))
	if err != nil {
		return nil, fmt.Errorf("compressed records: %w", err)
	}
	for i := range b.NumRecords {
		length, n := binary.Varint(rest)
		if n <= 0 || length < 0 || length > int64(len(rest)-n) {
			return nil, fmt.Errorf("record %d ends early", i)
		}
		var r kmsg.Record
		if err := r.ReadFrom(rest[:n+int(length)]); err != nil {
			return nil, fmt.Errorf("record %d: %w", i, err)
		}
		v, err := strconv.ParseInt(string(r.Value), 10, 64)
		if err != nil {
			return nil, fmt.Errorf("value %.40q: expected a decimal number from %d to %d", r.Value, math.MinInt64, math.MaxInt64)
		}
		values, rest = append(values, v), rest[n+int(length):]
	}
	if len(rest) > 0 {
		return nil, fmt.Errorf("%d bytes after the last record", len(rest))
	}
	return values, nil
}
