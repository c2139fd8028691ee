package kafkacompare

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const testClusterID = "cluster-1"

// fakeZooKeeper has the data of each znode by its path. Parents exist if they have children.
type fakeZooKeeper struct {
	data     map[string]string
	versions map[string]int32
	// hiddenPath is a subtree that an ACL hides.
	hiddenPath string
	isDown     bool
}

func (z *fakeZooKeeper) Sync(path string) (string, error) { return path, z.check(path) }
func (z *fakeZooKeeper) Close() error                     { return nil }

func (z *fakeZooKeeper) check(path string) error {
	switch {
	case z.isDown:
		return zk.ErrNoServer
	case z.hiddenPath != "" && strings.HasPrefix(path, z.hiddenPath):
		return zk.ErrNoAuth
	}
	return nil
}

func (z *fakeZooKeeper) Get(path string) ([]byte, *zk.Stat, error) {
	data, exists := z.data[path]
	if !exists {
		return nil, nil, zk.ErrNoNode
	}
	return []byte(data), &zk.Stat{Version: z.versions[path]}, z.check(path)
}

func (z *fakeZooKeeper) Children(path string) ([]string, *zk.Stat, error) {
	names := map[string]bool{}
	for other := range z.data {
		below, isBelow := strings.CutPrefix(other, strings.TrimSuffix(path, "/")+"/")
		if isBelow {
			name, _, _ := strings.Cut(below, "/")
			names[name] = true
		}
	}
	return slices.Sorted(maps.Keys(names)), &zk.Stat{}, z.check(path)
}

func (z *fakeZooKeeper) setMigrationOffset(offset int64) {
	z.data["/migration"] = fmt.Sprintf(`{"version":0,"kraft_metadata_offset":%d}`, offset)
}

// fakeBroker answers Metadata from a list of topics.
type fakeBroker struct {
	brokers []kmsg.MetadataResponseBroker
	topics  []kmsg.MetadataResponseTopic
	denied  string // a topic that the user may not describe
	// offset is positive in a broker of KRaft.
	offset int64
	// logs has the size of the log of partition 0, by topic. If it is nil, the user may not list the logs.
	logs map[string]int64
	// ledTopic is the topic whose partition 0 the broker serves as leader.
	ledTopic string
	isDown   bool
}

func (b *fakeBroker) Leads(_ context.Context, topic string, partitions []int32) (map[int32]bool, error) {
	leads := map[int32]bool{}
	for _, index := range partitions {
		leads[index] = topic == b.ledTopic && index == 0
	}
	return leads, nil
}

func (b *fakeBroker) describeLogDirs() *kmsg.DescribeLogDirsResponse {
	if b.logs == nil {
		return &kmsg.DescribeLogDirsResponse{}
	}
	var dir kmsg.DescribeLogDirsResponseDir
	for topic, size := range b.logs {
		dir.Topics = append(dir.Topics, kmsg.DescribeLogDirsResponseDirTopic{Topic: topic, Partitions: []kmsg.DescribeLogDirsResponseDirTopicPartition{{Size: size}}})
	}
	return &kmsg.DescribeLogDirsResponse{Dirs: []kmsg.DescribeLogDirsResponseDir{dir}}
}

func (b *fakeBroker) Close() error { return nil }

func (b *fakeBroker) Versions(context.Context) (*kmsg.ApiVersionsResponse, error) {
	if b.isDown {
		return nil, errors.New("connection refused")
	}
	response := kmsg.NewPtrApiVersionsResponse()
	response.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: kmsg.Metadata.Int16(), MaxVersion: 12}, {ApiKey: kmsg.Produce.Int16()}, {ApiKey: kmsg.DescribeLogDirs.Int16()}}
	if b.offset > 0 {
		response.ApiKeys = append(response.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: kmsg.DescribeQuorum.Int16()})
		response.FinalizedFeaturesEpoch = b.offset
	}
	return response, nil
}

func (b *fakeBroker) Request(_ context.Context, request kmsg.Request) (kmsg.Response, error) {
	if request.Key() == kmsg.DescribeLogDirs.Int16() {
		return b.describeLogDirs(), nil
	}
	asked, isMetadata := request.(*kmsg.MetadataRequest)
	if !isMetadata {
		return nil, kerr.ClusterAuthorizationFailed
	}
	response := kmsg.NewPtrMetadataResponse()
	response.ClusterID = new(testClusterID)
	response.Brokers = b.brokers
	visible := map[string]kmsg.MetadataResponseTopic{}
	for _, topic := range b.topics {
		if *topic.Topic != b.denied {
			visible[*topic.Topic] = topic
		}
	}
	if asked.Topics == nil {
		response.Topics = slices.Collect(maps.Values(visible))
	}
	for _, name := range asked.Topics {
		topic, exists := visible[*name.Topic]
		if !exists {
			topic = kmsg.MetadataResponseTopic{Topic: name.Topic, ErrorCode: kerr.UnknownTopicOrPartition.Code}
		}
		if *name.Topic == b.denied {
			topic.ErrorCode = kerr.TopicAuthorizationFailed.Code
		}
		response.Topics = append(response.Topics, topic)
	}
	return response, nil
}

// fakeController serves the batches of a log as the leader of an epoch. It always returns all of them, as a real one may.
type fakeController struct {
	t             *testing.T
	epoch         int32
	batches       []byte
	nextOffset    int64
	highWatermark int64
	errorCode     int16
}

func (c *fakeController) Close() error { return nil }

func (c *fakeController) Versions(context.Context) (*kmsg.ApiVersionsResponse, error) {
	keys := []kmsg.ApiVersionsResponseApiKey{{ApiKey: kmsg.Fetch.Int16(), MaxVersion: 17}, {ApiKey: kmsg.FetchSnapshot.Int16()}}
	return &kmsg.ApiVersionsResponse{ApiKeys: keys}, nil
}

func (c *fakeController) Request(_ context.Context, request kmsg.Request) (kmsg.Response, error) {
	fetch, isFetch := request.(*kmsg.FetchRequest)
	if !isFetch || fetch.ReplicaID != -1 || *fetch.ClusterID != testClusterID {
		c.t.Errorf("the controller got %+v", request)
		return nil, errors.New("unexpected request")
	}
	partition := kmsg.NewFetchResponseTopicPartition()
	partition.CurrentLeader.LeaderEpoch = c.epoch
	partition.ErrorCode = kerr.FencedLeaderEpoch.Code
	if fetch.Topics[0].Partitions[0].CurrentLeaderEpoch == c.epoch {
		partition.ErrorCode = 0
		partition.HighWatermark = c.highWatermark
		partition.RecordBatches = c.batches
	}
	topics := []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{partition}}}
	return &kmsg.FetchResponse{ErrorCode: c.errorCode, Topics: topics}, nil
}

// appendUncommitted adds a batch with one record.
func (c *fakeController) appendUncommitted(recordType, version byte, fields []byte) {
	record := kmsg.Record{Value: slices.Concat([]byte{1, recordType, version}, fields)}
	record.Length = int32(len(record.AppendTo(nil)) - 1)
	batch := kmsg.RecordBatch{FirstOffset: c.nextOffset, PartitionLeaderEpoch: c.epoch, Magic: 2, ProducerID: -1, NumRecords: 1, Records: record.AppendTo(nil)}
	encoded := batch.AppendTo(nil)
	const lengthAt, checksumAt = 8, 17
	binary.BigEndian.PutUint32(encoded[lengthAt:], uint32(len(encoded)-lengthAt-4))
	binary.BigEndian.PutUint32(encoded[checksumAt:], crc32.Checksum(encoded[checksumAt+4:], crc32.MakeTable(crc32.Castagnoli)))
	c.batches = append(c.batches, encoded...)
	c.nextOffset++
}

func (c *fakeController) commit(recordType byte, fields []byte) {
	c.appendUncommitted(recordType, 0, fields)
	c.highWatermark = c.nextOffset
}

func topicFields(name string, id byte) []byte {
	return kbin.AppendUuid(kbin.AppendCompactString(nil, name), [16]byte{id})
}

// fakeCluster is a cluster with ZooKeeper, two brokers, and the topic "orders" with one partition.
type fakeCluster struct {
	t          *testing.T
	zooKeeper  *fakeZooKeeper
	brokers    map[string]*fakeBroker // by address
	controller *fakeController        // nil unless the log is compared
	watch      *Watch
	comparer   *comparer
}

const ordersState = "/brokers/topics/orders/partitions/0/state"

func newFakeCluster(t *testing.T) *fakeCluster {
	c := &fakeCluster{t: t, brokers: map[string]*fakeBroker{}}
	c.zooKeeper = &fakeZooKeeper{versions: map[string]int32{}, data: map[string]string{
		"/cluster/id":            `{"version":"1","id":"cluster-1"}`,
		"/controller":            `{"version":2,"brokerid":1,"kraftControllerEpoch":-1}`,
		"/controller_epoch":      "3",
		"/brokers/ids/1":         `{"endpoints":["CLIENT://b1:9092"]}`,
		"/brokers/ids/2":         `{"endpoints":["CLIENT://b2:9092"]}`,
		"/brokers/topics/orders": `{"partitions":{"0":[1,2]},"topic_id":"AQAAAAAAAAAAAAAAAAAAAA"}`,
		ordersState:              `{"controller_epoch":3,"leader":1,"leader_epoch":4,"isr":[1,2]}`,
	}}
	for _, address := range []string{"b1:9092", "b2:9092"} {
		partition := kmsg.MetadataResponseTopicPartition{Leader: 1, LeaderEpoch: 4, Replicas: []int32{1, 2}, ISR: []int32{2, 1}}
		c.brokers[address] = &fakeBroker{
			brokers: []kmsg.MetadataResponseBroker{{NodeID: 1, Host: "b1", Port: 9092}, {NodeID: 2, Host: "b2", Port: 9092}},
			topics:  []kmsg.MetadataResponseTopic{{Topic: new("orders"), TopicID: [16]byte{1}, Partitions: []kmsg.MetadataResponseTopicPartition{partition}}},
		}
	}
	return c
}

func (c *fakeCluster) options() Options {
	o := Options{
		ClusterID: testClusterID, ZnodeRate: 5000, Interval: time.Second, MaxDelay: 45 * time.Second,
		ConnectBroker:    func(address string) BrokerConnection { return c.brokers[address] },
		ConnectZooKeeper: func(context.Context) (Session, error) { return c.zooKeeper, nil },
	}
	if c.controller != nil {
		o.Controllers = []string{"c1:9093"}
		o.ConnectController = func(string) Connection { return c.controller }
	}
	return o
}

// watchFor does a full pass, and then partial passes for some seconds. Call it in a synctest bubble, where waiting takes no time.
func (c *fakeCluster) watchFor(seconds int, beforeEachPass func()) Verdict {
	if c.watch == nil {
		c.watch = NewWatch(c.options())
		c.comparer = newComparer(c.options())
	}
	addresses := map[int32]string{}
	for i, address := range slices.Sorted(maps.Keys(c.brokers)) {
		addresses[int32(i+1)] = address
	}
	for second := 0; second <= seconds; second++ {
		if beforeEachPass != nil {
			beforeEachPass()
		}
		within := c.comparer.openScope()
		within.isFull = second == 0 || c.comparer.last.needsFullPass
		if !c.watch.publishStatus(c.comparer.runPass(c.t.Context(), addresses, within)) {
			break
		}
		time.Sleep(time.Second)
	}
	return c.watch.Verdict(false)
}

// expectOutcome checks a verdict by the line that the command would print first.
func (c *fakeCluster) expectOutcome(v Verdict, want string) {
	c.t.Helper()
	got := "PASS: " + strings.Join(v.Holds, "; ")
	switch {
	case c.watch.Err() != nil:
		got = "ERROR: " + c.watch.Err().Error()
	case v.Wrong != nil:
		got = "FAIL: " + strings.Join(v.Wrong, "; ")
	case v.Open != nil:
		got = "UNDECIDED: " + strings.Join(v.Open, "; ")
	}
	if !strings.HasPrefix(got, want) {
		c.t.Errorf("got %q, want it to begin with %q", got, want)
	}
}
