package kafkacompare

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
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
	clusterID string
	// controllers are tried in this order. The last one that served the log comes first.
	controllers []controller
	state       *logState
	// nextOffset is the first record to fetch, and lastEpoch the epoch of the record before it.
	nextOffset int64
	lastEpoch  int32
	// leaderEpoch is the newest epoch of the quorum that any controller has named. A leader of an older epoch refuses
	// a fetch that names it, so the reader never goes back to a deposed leader.
	leaderEpoch int32
}

type controller struct {
	Connection
	address string
}

func newLogReader(o Options) *logReader {
	r := &logReader{clusterID: o.ClusterID, state: newLogState()}
	for _, address := range o.Controllers {
		r.controllers = append(r.controllers, controller{o.ConnectController(address), address})
	}
	return r
}

func (r *logReader) close() {
	for _, c := range r.controllers {
		_ = c.Close() // nothing was written that could be lost
	}
}

// catchUp applies all records that were committed when it was called.
func (r *logReader) catchUp(ctx context.Context) error {
	var failures []string
	for range r.controllers {
		c := r.controllers[0]
		err := r.catchUpFrom(ctx, c)
		if err == nil {
			return nil
		}
		if isUnusable(err) {
			return fmt.Errorf("%s: %w", c.address, err)
		}
		failures = append(failures, fmt.Sprintf("%s: %v", c.address, err))
		r.tryNextController()
	}
	return fmt.Errorf("no controller serves it (%s)", strings.Join(failures, "; "))
}

func (r *logReader) tryNextController() {
	r.controllers = slices.Concat(r.controllers[1:], r.controllers[:1])
}

func (r *logReader) catchUpFrom(ctx context.Context, c controller) error {
	err := checkController(ctx, c)
	if err != nil {
		return err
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

func checkController(ctx context.Context, c controller) error {
	supported, err := c.Versions(ctx)
	switch {
	case err != nil:
		return err
	case newestVersion(supported, kmsg.FetchSnapshot) < 0:
		return unusableError{errors.New("this is not the listener of a KRaft controller; take the addresses from controller.quorum.voters")}
	case newestVersion(supported, kmsg.Fetch) < fetchVersion:
		return unusableError{errors.New("this controller is too old; reading the log needs Kafka 3.3 or later")}
	}
	return nil
}

// fetchRecords returns the next records. A controller reveals the quorum's epoch by refusing a fetch with an older one.
func (r *logReader) fetchRecords(ctx context.Context, c controller) (*kmsg.FetchResponseTopicPartition, error) {
	partition, err := r.fetchOnce(ctx, c)
	if err == nil && partition.CurrentLeader.LeaderEpoch > r.leaderEpoch {
		r.leaderEpoch = partition.CurrentLeader.LeaderEpoch
		partition, err = r.fetchOnce(ctx, c)
	}
	if err != nil {
		return nil, err
	}
	err = r.explainCode(partition.ErrorCode)
	if err == nil && partition.HighWatermark < 0 {
		err = errors.New("it was just elected, and does not know yet what is committed")
	}
	return partition, err
}

func (r *logReader) fetchOnce(ctx context.Context, c controller) (*kmsg.FetchResponseTopicPartition, error) {
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.CurrentLeaderEpoch = r.leaderEpoch
	partition.FetchOffset = r.nextOffset
	partition.LastFetchedEpoch = r.lastEpoch
	partition.PartitionMaxBytes = maxFetchBytes
	request := kmsg.NewPtrFetchRequest()
	request.Version = fetchVersion
	request.ClusterID = &r.clusterID
	request.ReplicaID = -1
	request.MaxBytes = maxFetchBytes
	request.Topics = []kmsg.FetchRequestTopic{{TopicID: metadataTopicID, Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	response, err := request.RequestWith(ctx, c)
	if err == nil {
		err = r.explainCode(response.ErrorCode)
	}
	if err != nil {
		return nil, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return nil, errors.New("its response to a fetch does not have one partition")
	}
	return &response.Topics[0].Partitions[0], nil
}

func (r *logReader) explainCode(code int16) error {
	switch code {
	case kerr.ClusterAuthorizationFailed.Code:
		return unusableError{errors.New("this user may not read the metadata log; it needs the ACL ClusterAction on the cluster")}
	case kerr.InconsistentClusterID.Code:
		return unusableError{fmt.Errorf("this controller belongs to another cluster than the brokers, which are in %s", r.clusterID)}
	case kerr.NotLeaderForPartition.Code, kerr.UnknownLeaderEpoch.Code, kerr.FencedLeaderEpoch.Code:
		return errors.New("it is not the active controller")
	}
	return kerr.ErrorForCode(code)
}

func (r *logReader) applyResponse(ctx context.Context, c controller, partition *kmsg.FetchResponseTopicPartition) error {
	if partition.SnapshotID.EndOffset >= 0 {
		return r.loadSnapshot(ctx, c, partition.SnapshotID.EndOffset, partition.SnapshotID.Epoch)
	}
	if partition.DivergingEpoch.EndOffset >= 0 {
		// Only committed records were applied, so this is not the log that they came from.
		offset := r.nextOffset
		*r = logReader{clusterID: r.clusterID, controllers: r.controllers, state: newLogState()}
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
func (r *logReader) loadSnapshot(ctx context.Context, c controller, endOffset int64, epoch int32) error {
	batches, err := r.downloadSnapshot(ctx, c, endOffset, epoch)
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

func (r *logReader) downloadSnapshot(ctx context.Context, c controller, endOffset int64, epoch int32) (batches []byte, err error) {
	for {
		partition := kmsg.NewFetchSnapshotRequestTopicPartition()
		partition.CurrentLeaderEpoch = r.leaderEpoch
		partition.SnapshotID.EndOffset = endOffset
		partition.SnapshotID.Epoch = epoch
		partition.Position = int64(len(batches))
		request := kmsg.NewPtrFetchSnapshotRequest()
		request.ClusterID = &r.clusterID
		request.ReplicaID = -1
		request.MaxBytes = maxFetchBytes
		request.Topics = []kmsg.FetchSnapshotRequestTopic{{Topic: metadataTopic, Partitions: []kmsg.FetchSnapshotRequestTopicPartition{partition}}}
		part, err := r.fetchSnapshotPart(ctx, c, request)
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

func (r *logReader) fetchSnapshotPart(ctx context.Context, c controller, request *kmsg.FetchSnapshotRequest) (*kmsg.FetchSnapshotResponseTopicPartition, error) {
	response, err := request.RequestWith(ctx, c)
	if err == nil {
		err = r.explainCode(response.ErrorCode)
	}
	if err != nil {
		return nil, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return nil, errors.New("the response does not have one partition")
	}
	part := &response.Topics[0].Partitions[0]
	err = r.explainCode(part.ErrorCode)
	if err == nil && len(part.Bytes) == 0 {
		err = errors.New("the response is empty")
	}
	return part, err
}
