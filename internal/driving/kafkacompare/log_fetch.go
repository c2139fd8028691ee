package kafkacompare

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
)

const (
	metadataTopic = "__cluster_metadata"
	// fetchVersion is the first version that names the topic by its id, which controllers require.
	fetchVersion = 13
	// maxFetchBytes limits one response, and maxLogBytesPerSecond all of them.
	maxFetchBytes        = 1 << 20
	maxLogBytesPerSecond = 8 << 20
)

var metadataTopicID = [16]byte{15: 1}

// logReader follows the committed part of the metadata log. Its fetches have no replica id, so the quorum does not know
// it as a voter or an observer.
type logReader struct {
	state *logState
	// nextOffset is the first record to fetch, and lastEpoch the epoch of the record before it.
	nextOffset int64
	lastEpoch  int32
}

// catchUp applies all records that a leader had committed when it was called.
func (r *logReader) catchUp(ctx context.Context, c *controllerView) error {
	if c.epoch < r.lastEpoch { // this is not the log that was read so far
		*r = logReader{state: newLogState()}
	}
	end := int64(-1)
	for end < 0 || r.nextOffset < end {
		partition, err := r.fetchRecords(ctx, c)
		if err != nil {
			return err
		}
		if end < 0 {
			end = partition.HighWatermark
		}
		err = r.applyResponse(ctx, c, partition)
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *logReader) fetchRecords(ctx context.Context, c *controllerView) (*kmsg.FetchResponseTopicPartition, error) {
	response, err := c.fetch(ctx, fetchVersion, fetchPosition{leaderEpoch: c.epoch, offset: r.nextOffset, lastEpoch: r.lastEpoch})
	if err != nil {
		return nil, err
	}
	partition := &response.Topics[0].Partitions[0]
	err = c.explainCode(partition.ErrorCode)
	if err == nil && partition.HighWatermark < 0 {
		err = errors.New("it was just elected, and does not know yet what is committed")
	}
	return partition, err
}

func (r *logReader) applyResponse(ctx context.Context, c *controllerView, partition *kmsg.FetchResponseTopicPartition) error {
	if partition.SnapshotID.EndOffset >= 0 {
		return r.loadSnapshot(ctx, c, partition.SnapshotID.EndOffset, partition.SnapshotID.Epoch)
	}
	if partition.DivergingEpoch.EndOffset >= 0 {
		// Only committed records were applied, so this is not the log that they came from.
		offset := r.nextOffset
		*r = logReader{state: newLogState()}
		return fmt.Errorf("its log lacks records below offset %d that were committed before; it is read again from the start", offset)
	}
	records, err := decodeBatches(partition.RecordBatches, r.nextOffset)
	if err != nil {
		return err
	}
	if len(records) == 0 && r.nextOffset < partition.HighWatermark {
		return fmt.Errorf("it returns no record at offset %d", r.nextOffset)
	}
	for _, record := range records {
		// The leader also returns records that are not committed, and may never be.
		if record.Offset >= partition.HighWatermark {
			break
		}
		err := r.state.applyFetchedRecord(record)
		if err != nil {
			return err
		}
		r.nextOffset = record.Offset + 1
		r.lastEpoch = record.LeaderEpoch
	}
	return pauseAfter(ctx, len(partition.RecordBatches), maxLogBytesPerSecond)
}

func (s *logState) applyFetchedRecord(record *kgo.Record) error {
	s.since.now = record.Timestamp
	if record.Attrs.IsControl() {
		s.skipRecord(record.Offset)
		return nil
	}
	return s.applyRecord(record.Offset, record.Value)
}

// decodeBatches returns the records from an offset on. It ignores a batch that is cut off at the end.
func decodeBatches(batches []byte, from int64) ([]*kgo.Record, error) {
	options := kgo.ProcessFetchPartitionOpts{KeepControlRecords: true, Offset: from, Topic: metadataTopic}
	decoded, _ := kgo.ProcessFetchPartition(options, &kmsg.FetchResponseTopicPartition{RecordBatches: batches}, kgo.DefaultDecompressor(), nil)
	return decoded.Records, decoded.Err
}

// pauseAfter waits for as long as some bytes may take at a rate.
func pauseAfter(ctx context.Context, bytes, bytesPerSecond int) error {
	sleep.For(ctx, time.Duration(bytes)*time.Second/time.Duration(bytesPerSecond))
	return ctx.Err()
}

// loadSnapshot replaces the state by a snapshot of the records below endOffset.
func (r *logReader) loadSnapshot(ctx context.Context, c *controllerView, endOffset int64, epoch int32) error {
	batches, err := downloadSnapshot(ctx, c, endOffset, epoch)
	if err != nil {
		return fmt.Errorf("snapshot at offset %d: %w", endOffset, err)
	}
	records, err := decodeBatches(batches, 0)
	state := newLogState()
	for i := 0; i < len(records) && err == nil; i++ {
		err = state.applyFetchedRecord(records[i])
	}
	if err != nil {
		return fmt.Errorf("snapshot at offset %d: %w", endOffset, err)
	}
	state.EndSnapshot(endOffset)
	r.state = state
	r.nextOffset = endOffset
	r.lastEpoch = epoch
	return nil
}

func downloadSnapshot(ctx context.Context, c *controllerView, endOffset int64, epoch int32) (batches []byte, err error) {
	for {
		partition := kmsg.NewFetchSnapshotRequestTopicPartition()
		partition.CurrentLeaderEpoch = c.epoch
		partition.SnapshotID.EndOffset = endOffset
		partition.SnapshotID.Epoch = epoch
		partition.Position = int64(len(batches))
		request := kmsg.NewPtrFetchSnapshotRequest()
		request.ClusterID = &c.clusterID
		request.ReplicaID = -1
		request.MaxBytes = maxFetchBytes
		request.Topics = []kmsg.FetchSnapshotRequestTopic{{Topic: metadataTopic, Partitions: []kmsg.FetchSnapshotRequestTopicPartition{partition}}}
		part, err := fetchSnapshotPart(ctx, c, request)
		if err != nil {
			return nil, err
		}
		batches = append(batches, part.Bytes...)
		if int64(len(batches)) >= part.Size {
			return batches, nil
		}
		err = pauseAfter(ctx, len(part.Bytes), maxLogBytesPerSecond)
		if err != nil {
			return nil, err
		}
	}
}

func fetchSnapshotPart(ctx context.Context, c *controllerView, request *kmsg.FetchSnapshotRequest) (*kmsg.FetchSnapshotResponseTopicPartition, error) {
	response, err := request.RequestWith(ctx, c)
	if err == nil {
		err = c.explainCode(response.ErrorCode)
	}
	if err != nil {
		return nil, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return nil, errors.New("the response does not have one partition")
	}
	part := &response.Topics[0].Partitions[0]
	err = c.explainCode(part.ErrorCode)
	if err == nil && len(part.Bytes) == 0 {
		err = errors.New("the response is empty")
	}
	return part, err
}
