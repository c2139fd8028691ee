package kafkacompare

import (
	"cmp"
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

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

const testClusterID = "cluster-1"

// fakeZooKeeper has the data of each znode by its path. Parents exist if they have children.
type fakeZooKeeper struct {
	data     map[string]string
	versions map[string]int32
	// hiddenPath is a subtree that an ACL hides.
	hiddenPath string
	isDown     bool
	// writtenAt is the time of every znode.
	writtenAt time.Time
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
	return []byte(data), &zk.Stat{Version: z.versions[path], Ctime: z.writtenAt.UnixMilli(), Mtime: z.writtenAt.UnixMilli()}, z.check(path)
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

// fakeController serves the batches of a log as the leader of an epoch. It always returns all of them, as a real one may.
type fakeController struct {
	t             *testing.T
	epoch         int32
	batches       []byte
	nextOffset    int64
	highWatermark int64
	errorCode     int16
	// id is its own node. follows is the leader that it names if it does not lead itself, with that leader's address.
	id      int32
	follows *kmsg.FetchResponseBroker
	// voters is nil if it does not support DescribeQuorum. It has how long ago each voter has fetched, and has caught up.
	voters         map[int32][2]time.Duration
	mayNotDescribe bool
	isDown         bool
	// hasFlag means that it runs with the migration enabled.
	hasFlag bool
	// isBlocked stops the thread that serves all requests but Raft's own.
	isBlocked bool
	// observers are the nodes that fetch the log without a vote.
	observers []kmsg.DescribeQuorumResponseTopicPartitionReplicaState
}

func (c *fakeController) Close() error { return nil }

func (c *fakeController) Versions(context.Context) (*kmsg.ApiVersionsResponse, error) {
	if c.isDown {
		return nil, protocol.ErrUnreachable
	}
	keys := []kmsg.ApiVersionsResponseApiKey{{ApiKey: kmsg.Fetch.Int16(), MaxVersion: 17}, {ApiKey: kmsg.FetchSnapshot.Int16()}}
	keys = append(keys, kmsg.ApiVersionsResponseApiKey{ApiKey: kmsg.ListPartitionReassignments.Int16()})
	if c.voters != nil {
		keys = append(keys, kmsg.ApiVersionsResponseApiKey{ApiKey: kmsg.DescribeQuorum.Int16(), MaxVersion: 2})
	}
	return &kmsg.ApiVersionsResponse{ApiKeys: keys, ZkMigrationReady: c.hasFlag}, nil
}

func (c *fakeController) Request(_ context.Context, request kmsg.Request) (kmsg.Response, error) {
	if request.Key() == kmsg.DescribeQuorum.Int16() {
		return c.describeQuorum(), nil
	}
	if request.Key() == kmsg.ListPartitionReassignments.Int16() {
		if c.isBlocked {
			return nil, errHeldBack
		}
		return request.ResponseKind(), nil
	}
	fetch, isFetch := request.(*kmsg.FetchRequest)
	if !isFetch || fetch.ReplicaID != -1 || *fetch.ClusterID != testClusterID {
		c.t.Errorf("the controller got %+v", request)
		return nil, errors.New("unexpected request")
	}
	partition := kmsg.NewFetchResponseTopicPartition()
	partition.CurrentLeader.LeaderEpoch = c.epoch
	partition.CurrentLeader.LeaderID = c.id
	response := &kmsg.FetchResponse{ErrorCode: c.errorCode}
	switch {
	case c.follows != nil:
		partition.ErrorCode = kerr.NotLeaderForPartition.Code
		partition.CurrentLeader.LeaderID = c.follows.NodeID
		if c.follows.Host != "" && fetch.Version >= fetchVersionWithLeaderAddress {
			response.Brokers = append(response.Brokers, *c.follows)
		}
	case fetch.Topics[0].Partitions[0].CurrentLeaderEpoch != c.epoch:
		partition.ErrorCode = kerr.FencedLeaderEpoch.Code
	default:
		partition.HighWatermark = c.highWatermark
		partition.RecordBatches = c.batches
	}
	response.Topics = []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{partition}}}
	return response, nil
}

func (c *fakeController) describeQuorum() *kmsg.DescribeQuorumResponse {
	if c.mayNotDescribe {
		return &kmsg.DescribeQuorumResponse{ErrorCode: kerr.ClusterAuthorizationFailed.Code}
	}
	partition := kmsg.DescribeQuorumResponseTopicPartition{LeaderID: c.id, LeaderEpoch: c.epoch, HighWatermark: c.highWatermark}
	partition.Observers = c.observers
	for id, ago := range c.voters {
		partition.CurrentVoters = append(partition.CurrentVoters, kmsg.DescribeQuorumResponseTopicPartitionReplicaState{
			ReplicaID: id, LastFetchTimestamp: time.Now().Add(-ago[0]).UnixMilli(), LastCaughtUpTimestamp: time.Now().Add(-ago[1]).UnixMilli(),
		})
	}
	return &kmsg.DescribeQuorumResponse{
		Topics: []kmsg.DescribeQuorumResponseTopic{{Partitions: []kmsg.DescribeQuorumResponseTopicPartition{partition}}},
		Nodes:  []kmsg.DescribeQuorumResponseNode{{NodeID: c.id, Listeners: []kmsg.DescribeQuorumResponseNodeListener{{Host: fmt.Sprint("c", c.id), Port: 9093}}}},
	}
}

// appendUncommitted adds a batch with one record.
func (c *fakeController) appendUncommitted(recordType, version byte, fields []byte) {
	record := kmsg.Record{Value: slices.Concat([]byte{1, recordType, version}, fields)}
	record.Length = int32(len(record.AppendTo(nil)) - 1)
	batch := kmsg.RecordBatch{FirstOffset: c.nextOffset, PartitionLeaderEpoch: c.epoch, Magic: 2, ProducerID: -1, NumRecords: 1, Records: record.AppendTo(nil)}
	batch.FirstTimestamp = time.Now().UnixMilli()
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
	controller *fakeController        // at c1:9093; nil unless the log is compared
	// otherControllers are by address, and namedControllers are those among them that the user has named too.
	otherControllers map[string]*fakeController
	namedControllers []string
	// roster, if it has addresses, replaces the usual one, which has all brokers.
	roster Roster
	// configure, if it is not nil, changes the options.
	configure func(*Options)
	allow     []Allowance
	// endsWhenReady lets watchFor end as --once would.
	endsWhenReady bool
	watch         *Watch
	comparer      *comparer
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
	for i, address := range []string{"b1:9092", "b2:9092"} {
		partition := kmsg.MetadataResponseTopicPartition{Leader: 1, LeaderEpoch: 4, Replicas: []int32{1, 2}, ISR: []int32{2, 1}}
		c.brokers[address] = &fakeBroker{
			id: int32(i + 1), controller: 1, logs: map[string]int64{"orders": 100},
			brokers: []kmsg.MetadataResponseBroker{{NodeID: 1, Host: "b1", Port: 9092}, {NodeID: 2, Host: "b2", Port: 9092}},
			topics:  []kmsg.MetadataResponseTopic{{Topic: new("orders"), TopicID: [16]byte{1}, Partitions: []kmsg.MetadataResponseTopicPartition{partition}}},
		}
	}
	c.brokers["b1:9092"].ledTopic = "orders"
	return c
}

func (c *fakeCluster) options() Options {
	o := Options{
		ClusterID: testClusterID, ZnodeRate: 5000, Interval: time.Second, MaxDelay: 45 * time.Second, Allow: c.allow,
		ConnectBroker:    func(address string) Connection { return cmp.Or(c.brokers[address], &fakeBroker{isDown: true}) },
		ConnectZooKeeper: func(context.Context) (Session, error) { return c.zooKeeper, nil },
	}
	if c.controller != nil {
		o.Controllers = append([]string{"c1:9093"}, c.namedControllers...)
		o.ConnectController = func(address string) Connection { return cmp.Or(c.otherControllers[address], c.controller) }
	}
	if c.configure != nil {
		c.configure(&o)
	}
	return o
}

// watchFor does a full pass, and then partial passes for some seconds. Call it in a synctest bubble, where waiting takes no time.
func (c *fakeCluster) watchFor(seconds int, beforeEachPass func()) Verdict {
	if c.watch == nil {
		c.watch = NewWatch(c.options())
		c.comparer = newComparer(c.options())
	}
	roster := c.roster
	if roster.Addresses == nil {
		roster.Addresses = map[int32]string{}
		for i, address := range slices.Sorted(maps.Keys(c.brokers)) {
			roster.Addresses[int32(i+1)] = address
		}
	}
	for second := 0; second <= seconds && !(c.endsWhenReady && c.watch.IsReady()); second++ {
		if beforeEachPass != nil {
			beforeEachPass()
		}
		within := c.comparer.openScope()
		within.isFull = second == 0 || c.comparer.last.needsFullPass
		if !c.watch.publishStatus(c.comparer.runPass(c.t.Context(), roster, within)) {
			break
		}
		time.Sleep(time.Second)
	}
	return c.watch.Verdict(false)
}

// passWithout begins the outcome of a pass that names a check which it has not made.
const passWithout = "PASS, without: "

// expectOutcome checks a verdict by the line that the command would print first.
func (c *fakeCluster) expectOutcome(v Verdict, want string) {
	c.t.Helper()
	got := "PASS: " + describePass(v)
	switch {
	case c.watch.Err() != nil:
		got = "ERROR: " + c.watch.Err().Error()
	case v.Wrong != nil:
		got = "FAIL: " + strings.Join(v.Wrong, "; ")
	case v.Open != nil:
		got = "UNDECIDED: " + strings.Join(v.Open, "; ")
	case v.Reservations != nil:
		got = "PASS, with the note: " + v.Reservations[0].Text
	case strings.HasPrefix(want, passWithout):
		got = passWithout + xslices.Find(v.NotChecked, func(text string) bool { return strings.HasPrefix(passWithout+text, want) })
	}
	if !strings.HasPrefix(got, want) {
		c.t.Errorf("got %q, want it to begin with %q", got, want)
	}
}

// describePass returns what a pass would claim, as one line.
func describePass(v Verdict) string { return v.Holds + ": " + strings.Join(v.Compared, "; ") }

// assign changes orders-0 in all copies.
func (c *fakeCluster) assign(replicas, isr []int32) {
	asJSON := func(ids []int32) string { return strings.ReplaceAll(fmt.Sprint(ids), " ", ",") }
	c.zooKeeper.data["/brokers/topics/orders"] = `{"partitions":{"0":` + asJSON(replicas) + `},"topic_id":"AQAAAAAAAAAAAAAAAAAAAA"}`
	c.zooKeeper.data[ordersState] = `{"controller_epoch":3,"leader":1,"leader_epoch":4,"isr":` + asJSON(isr) + `}`
	for _, broker := range c.brokers {
		broker.topics[0].Partitions[0].Replicas = replicas
		broker.topics[0].Partitions[0].ISR = isr
	}
}
