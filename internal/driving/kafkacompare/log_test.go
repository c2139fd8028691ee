package kafkacompare

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestOnlyCommittedRecordsCount(t *testing.T) {
	c := newFakeCluster(t)
	c.controller = &fakeController{t: t, epoch: 3}
	reader := &logReader{state: newLogState()}
	expectTopics := func(nextOffset int64, want ...string) {
		t.Helper()
		active, err := newControllerFinder(c.options()).poll(t.Context()).active()
		if err == nil {
			err = reader.catchUp(t.Context(), active)
		}
		state := reader.state.Copy()
		if got := slices.Sorted(maps.Keys(state.Topics)); err != nil || !slices.Equal(got, want) || state.NextOffset != nextOffset {
			t.Errorf("got %v below offset %d and %v, want %v below %d", got, state.NextOffset, err, want, nextOffset)
		}
	}
	c.controller.commit(topicRecord, topicFields("a", 1))
	c.controller.appendUncommitted(topicRecord, 0, topicFields("b", 2))
	expectTopics(1, "a")
	c.controller.commit(beginTransactionRecord, nil)
	c.controller.commit(topicRecord, topicFields("aborted", 3))
	expectTopics(2, "a", "b")
	c.controller.epoch++
	c.controller.commit(abortTransactionRecord, nil)
	c.controller.commit(beginTransactionRecord, nil)
	c.controller.commit(topicRecord, topicFields("c", 4))
	c.controller.commit(endTransactionRecord, nil)
	expectTopics(8, "a", "b", "c")
}

func TestALogThatCannotBeUsedGivesAnErrorWithoutItsContents(t *testing.T) {
	secret := topicFields("top-secret", 1)
	for _, test := range []struct {
		name   string
		change func(*fakeController)
		want   string
	}{
		{"a newer version", func(c *fakeController) { c.appendUncommitted(partitionRecord, 9, secret) }, "record 1 has type 3 and version 9"},
		{"a newer type", func(c *fakeController) { c.appendUncommitted(99, 0, secret) }, "record 1 has type 99 and version 0"},
		{"a short record", func(c *fakeController) { c.appendUncommitted(topicRecord, 0, secret[:12]) }, "record 1 of type 2 and version 0 ends too early"},
		{"no permission", func(c *fakeController) { c.errorCode = kerr.ClusterAuthorizationFailed.Code }, "the controllers' login may not read the metadata log"},
		{"another cluster", func(c *fakeController) { c.errorCode = kerr.InconsistentClusterID.Code }, "this controller belongs to another cluster"},
	} {
		inBubble(t, test.name, func(t *testing.T) {
			c := newFakeCluster(t)
			c.controller = &fakeController{t: t, epoch: 1}
			c.controller.commit(migrationStateRecord, []byte{byte(migrating)})
			c.moveBrokersToKRaft(1)
			c.configure = func(o *Options) { o.ConnectZooKeeper = nil }
			test.change(c.controller)
			c.controller.highWatermark = c.controller.nextOffset
			c.expectOutcome(c.watchFor(1, nil), "ERROR: the metadata log was not compared: c1:9093: "+test.want)
			if strings.Contains(fmt.Sprint(c.watch.Err()), "top-secret") {
				t.Errorf("the error quotes the record: %v", c.watch.Err())
			}
		})
	}
}

func TestADeposedControllerIsNoDivergence(t *testing.T) {
	inBubble(t, "its log ends before the brokers'", func(t *testing.T) {
		c := newFakeCluster(t)
		c.controller = &fakeController{t: t, epoch: 1}
		c.controller.commit(migrationStateRecord, []byte{byte(postMigration)})
		c.moveBrokersToKRaft(50)
		c.expectOutcome(c.watchFor(50, nil), "UNDECIDED: the metadata log was not compared: it ends at offset 0")
	})
}

func FuzzRecordsNeverPanic(f *testing.F) {
	for recordType := range maxRecordVersions {
		f.Add(append([]byte{1, byte(recordType), 0}, topicFields("orders", 1)...))
	}
	f.Fuzz(func(t *testing.T, value []byte) {
		err := newLogState().applyRecord(0, value)
		if err != nil && !isUnusable(err) {
			t.Errorf("an unreadable record would be retried for ever: %v", err)
		}
	})
}

// The recordings are from Kafka 3.9.2. They are in the corpus beside the clone.
func TestRecordedMigrations(t *testing.T) {
	needs.Declare(t, needs.Corpus)
	const corpus = "../../../../shared/corpus/migration"
	if _, err := os.Stat(corpus); err != nil {
		t.Skip("the corpus is not beside this clone")
	}
	for name, want := range map[string]string{
		"hybrid":      "PASS: the metadata log, ZooKeeper and 3 brokers agree",
		"quota":       `FAIL: divergent: ZooKeeper differs from the metadata log on the quota producer_byte_rate of client-id "batch"`,
		"outage":      "FAIL: broker 1, broker 2 and broker 3 are behind the metadata log",
		"no-topic-id": "FAIL: divergent: broker 1, broker 2 and broker 3 differ from ZooKeeper on the topic id of events",
		"epoch-ahead": "FAIL: unsafe controller epoch: events-0 has controller epoch 11 in ZooKeeper, but /controller_epoch is 6",
	} {
		inBubble(t, name, func(t *testing.T) {
			c := loadRecording(t, filepath.Join(corpus, name))
			c.expectOutcome(c.watchFor(50, nil), want)
		})
	}
}

func loadRecording(t *testing.T, dir string) *fakeCluster {
	c := &fakeCluster{t: t, brokers: map[string]*fakeBroker{}}
	znodes, err := os.ReadFile(filepath.Join(dir, "znodes.tsv"))
	c.zooKeeper = &fakeZooKeeper{isDown: err != nil, versions: map[string]int32{}, data: map[string]string{"/cluster/id": `{"id":"cluster-1"}`}}
	for line := range strings.Lines(string(znodes)) {
		cells := strings.SplitN(strings.TrimSuffix(line, "\n"), "\t", 3)
		c.zooKeeper.versions[cells[0]] = parseNumbers(t, cells[1])[0]
		c.zooKeeper.data[cells[0]] = cells[2]
	}
	batches, err := os.ReadFile(filepath.Join(dir, "metadata.log"))
	if err == nil {
		records, err := decodeBatches(batches, 0)
		if err != nil {
			t.Fatal(err)
		}
		last := records[len(records)-1]
		c.controller = &fakeController{t: t, epoch: last.LeaderEpoch, batches: batches, highWatermark: last.Offset + 1, voters: map[int32][2]time.Duration{0: {}}}
		c.controller.hasFlag = true
	}
	var controller struct {
		ID int32 `json:"brokerid"`
	}
	_ = json.Unmarshal([]byte(c.zooKeeper.data["/controller"]), &controller) // one recording has no ZooKeeper
	for id := 1; id <= 3; id++ {
		c.brokers[fmt.Sprint("b", id)] = loadBroker(t, filepath.Join(dir, fmt.Sprintf("broker-%d.json", id)))
		c.brokers[fmt.Sprint("b", id)].controller = controller.ID
	}
	return c
}

// loadBroker reads answers such as "topic/orders/0/leader": "2@4".
func loadBroker(t *testing.T, file string) *fakeBroker {
	var answers map[string]string
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &answers)
	}
	if err != nil {
		t.Fatal(err)
	}
	broker := &fakeBroker{onlyMetadata: true}
	for id := int32(1); id <= 3; id++ {
		broker.brokers = append(broker.brokers, kmsg.MetadataResponseBroker{NodeID: id, Host: "127.0.0.1", Port: 27000 + id})
	}
	for key, value := range answers {
		prefix, isID := strings.CutSuffix(key, "/id")
		if !isID {
			continue
		}
		id, err := base64.RawURLEncoding.DecodeString(value)
		if err != nil {
			t.Fatal(err)
		}
		topic := kmsg.MetadataResponseTopic{Topic: new(strings.TrimPrefix(prefix, "topic/")), TopicID: [16]byte(id)}
		for index := int32(0); answers[fmt.Sprintf("%s/%d/leader", prefix, index)] != ""; index++ {
			numbers := func(field string) []int32 {
				return parseNumbers(t, answers[fmt.Sprintf("%s/%d/%s", prefix, index, field)])
			}
			topic.Partitions = append(topic.Partitions, kmsg.MetadataResponseTopicPartition{
				Partition: index, Leader: numbers("leader")[0], LeaderEpoch: numbers("leader")[1], Replicas: numbers("replicas"), ISR: numbers("isr"),
			})
		}
		broker.topics = append(broker.topics, topic)
	}
	return broker
}

func parseNumbers(t *testing.T, text string) (numbers []int32) {
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune("[ ]@", r) }) {
		number, err := strconv.ParseInt(word, 10, 32)
		if err != nil {
			t.Fatal(err)
		}
		numbers = append(numbers, int32(number))
	}
	return numbers
}
