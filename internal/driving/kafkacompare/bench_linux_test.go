package kafkacompare

import (
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
)

const (
	benchBrokers            = 6
	benchPartitionsPerTopic = 10
)

// BenchmarkWatchOnce measures the program that "make build" has built, against simulated brokers. They have a real ZooKeeper,
// or else KRaft, in which case they also describe the configs of every topic.
func BenchmarkWatchOnce(b *testing.B) {
	for _, partitions := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint(partitions), func(b *testing.B) {
			broker := startSimulatedBrokers(b, partitions, fakeBroker{})
			measureWatch(b, broker, partitions, "--zookeeper="+startFilledZooKeeper(b, broker))
		})
	}
	b.Run("100000-kraft", func(b *testing.B) {
		const partitions, configsOfKafka = 100_000, 37
		template := fakeBroker{offset: 1, quorum: &fakeController{id: 11, voters: map[int32][2]time.Duration{11: {}}}}
		template.topicConfigs = map[string]string{"cleanup.policy": "compact", "segment.ms": "60000"}
		template.unsetTopicConfigs = map[string]string{}
		for n := range configsOfKafka {
			template.unsetTopicConfigs[fmt.Sprint("an.unset.topic.config.", n)] = "1000000"
		}
		measureWatch(b, startSimulatedBrokers(b, partitions, template), partitions, "--all-metadata")
	})
}

func measureWatch(b *testing.B, broker *fakeBroker, partitions int, flag string) {
	address := fmt.Sprintf("--addr=%s:%d", broker.brokers[0].Host, broker.brokers[0].Port)
	const allBehaviour = "what the brokers do: topic ids on disk, acting leaders, replicas on disk, "
	b.Setenv(inflight.FolderVariable, b.TempDir())
	for b.Loop() {
		command := exec.CommandContext(b.Context(), "../../../bin/stalemate", "watch", "kafka", "--once", address, flag)
		printed, err := command.CombinedOutput()
		if err != nil || !strings.Contains(string(printed), fmt.Sprintf("of %d partitions", partitions)) || !strings.Contains(string(printed), allBehaviour) {
			b.Fatalf("%v:\n%s", err, printed)
		}
		state := command.ProcessState
		b.ReportMetric((state.UserTime() + state.SystemTime()).Seconds(), "cpu-s")
		b.ReportMetric(float64(state.SysUsage().(*syscall.Rusage).Maxrss)/1000, "peak-MB")
	}
}

// startSimulatedBrokers starts brokers that are like a template, apart from their ids and topics.
func startSimulatedBrokers(b *testing.B, partitions int, template fakeBroker) *fakeBroker {
	broker := &template
	broker.controller = 1
	broker.followsMetadata = true
	for n := range partitions / benchPartitionsPerTopic {
		topic := kmsg.MetadataResponseTopic{Topic: new(fmt.Sprint("topic-", n)), TopicID: [16]byte{1, byte(n), byte(n >> 8)}}
		for index := range int32(benchPartitionsPerTopic) {
			replicas := []int32{1 + index%benchBrokers, 1 + (index+1)%benchBrokers, 1 + (index+2)%benchBrokers}
			topic.Partitions = append(topic.Partitions, kmsg.MetadataResponseTopicPartition{Partition: index, Leader: replicas[0], Replicas: replicas, ISR: replicas})
		}
		broker.topics = append(broker.topics, topic)
	}
	var listeners []net.Listener
	for id := range int32(benchBrokers) {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { listener.Close() })
		listeners = append(listeners, listener)
		broker.brokers = append(broker.brokers, kmsg.MetadataResponseBroker{NodeID: id + 1, Host: "127.0.0.1", Port: int32(listener.Addr().(*net.TCPAddr).Port)})
	}
	for i, listener := range listeners {
		member := *broker
		member.id = int32(i + 1)
		go member.accept(listener)
	}
	return broker
}

func (b *fakeBroker) accept(listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		go func() {
			defer conn.Close()
			for b.answerOne(conn) == nil {
			}
		}()
	}
}

// answerOne answers a request in a flexible version.
func (b *fakeBroker) answerOne(conn net.Conn) error {
	frame, err := protocol.ReadFrame(conn, 1<<24)
	if err != nil {
		return err
	}
	header := kbin.Reader{Src: frame}
	request := kmsg.RequestForKey(header.Int16())
	request.SetVersion(header.Int16())
	answer := kbin.AppendInt32(make([]byte, 4), header.Int32())
	header.NullableString() // client id
	kmsg.SkipTags(&header)
	if err := request.ReadFrom(header.Src); err != nil {
		return err
	}
	var response kmsg.Response
	if request.Key() == kmsg.ApiVersions.Int16() {
		response, err = b.Versions(context.Background())
	} else {
		answer = append(answer, 0) // no tagged fields in the header
		response, err = b.Request(context.Background(), request)
	}
	if err != nil {
		return err
	}
	response.SetVersion(request.GetVersion())
	answer = response.AppendTo(answer)
	binary.BigEndian.PutUint32(answer, uint32(len(answer)-4))
	_, err = conn.Write(answer)
	return err
}

// startFilledZooKeeper returns the address of a ZooKeeper that agrees with a broker.
func startFilledZooKeeper(b *testing.B, broker *fakeBroker) string {
	ensemble, err := zookeeper.Launch(b.Context(), zookeeper.Options{Servers: 1, Dir: b.TempDir()})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { ensemble.Close() })
	address := ensemble.ClientAddr(ensemble.Nodes()[0])
	session, err := zookeeper.OpenSession([]string{address}, nil, 30*time.Second, nil)
	if err != nil {
		b.Fatal(err)
	}
	defer session.Close()
	var creates []any
	create := func(path, data string) {
		creates = append(creates, &zk.CreateRequest{Path: path, Data: []byte(data), Acl: zk.WorldACL(zk.PermAll)})
	}
	flush := func() {
		if _, err := session.Multi(creates...); err != nil {
			b.Fatal(err)
		}
		creates = nil
	}
	for _, path := range []string{"/cluster", "/brokers", "/brokers/ids", "/brokers/topics"} {
		create(path, "")
	}
	create("/cluster/id", `{"id":"`+testClusterID+`"}`)
	create("/controller_epoch", "1")
	create("/controller", `{"brokerid":1}`)
	for _, member := range broker.brokers {
		create(fmt.Sprint("/brokers/ids/", member.NodeID), fmt.Sprintf(`{"endpoints":["PLAINTEXT://%s:%d"]}`, member.Host, member.Port))
	}
	asJSON := func(ids []int32) string { return strings.ReplaceAll(fmt.Sprint(ids), " ", ",") }
	for _, topic := range broker.topics {
		path := "/brokers/topics/" + *topic.Topic
		var assignment []string
		for _, p := range topic.Partitions {
			assignment = append(assignment, fmt.Sprintf(`"%d":%s`, p.Partition, asJSON(p.Replicas)))
		}
		create(path, fmt.Sprintf(`{"version":3,"topic_id":%q,"partitions":{%s}}`, kafkameta.FormatTopicID(topic.TopicID), strings.Join(assignment, ",")))
		create(path+"/partitions", "")
		for _, p := range topic.Partitions {
			create(fmt.Sprintf("%s/partitions/%d", path, p.Partition), "")
			create(fmt.Sprintf("%s/partitions/%d/state", path, p.Partition),
				fmt.Sprintf(`{"controller_epoch":1,"leader":%d,"version":1,"leader_epoch":0,"isr":%s}`, p.Leader, asJSON(p.ISR)))
		}
		flush()
	}
	return address
}
