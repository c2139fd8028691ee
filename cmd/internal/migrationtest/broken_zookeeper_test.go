package migrationtest

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/go-zookeeper/zk"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/places/local"
)

// Each test of this file breaks a cluster with ZooKeeper, sees the watch name the defect, repairs it, and sees the watch pass.

// whileStopped stops a broker, changes its files, and starts it again.
func (c *cluster) whileStopped(id int32, change func(*broker)) {
	c.t.Helper()
	c.stopBroker(id)
	change(c.broker(id))
	c.startBroker(id)
}

// removeFiles returns a change that removes what matches a pattern in a broker's data folder.
func (c *cluster) removeFiles(pattern string) func(*broker) {
	return func(b *broker) {
		for _, path := range c.inFolders(b, pattern) {
			c.must("remove "+path, os.RemoveAll(path))
		}
	}
}

func (c *cluster) zooKeeperController() int32 {
	return awaitZnode[controllerZnode](c, "/controller").BrokerID
}

func (c *cluster) createZnode(path, data string) {
	c.t.Helper()
	_, err := c.zooKeeper.Create(c.znodePath(path), []byte(data), 0, zk.WorldACL(zk.PermAll))
	c.must("create "+path, err)
}

func (c *cluster) setZnodeField(path, field, value string) {
	c.t.Helper()
	fields := awaitZnode[topicZnode](c, path)
	fields[field] = json.RawMessage(value)
	c.writeTopicZnode(path, fields)
}

func TestBrokenTopicIDs(t *testing.T) {
	c := start(t, options{})
	flags := []string{c.addrFlag(), c.zooKeeperFlag()}
	expectCleanPass(t, flags...)
	c.run("a new controller gives the topic another id", func(t *testing.T) {
		c.produce(c.broker(1), "orders", kgo.AllISRAcks(), 1)
		c.removeTopicID("orders")
		c.must("delete /controller", c.zooKeeper.Delete("/controller", anyVersion))
		for _, b := range c.brokers {
			c.awaitLogLine(b.node, "does not match the topic ID")
		}
		mismatch := difference{"replica-topic-id", "orders", "divergent", allBrokers}
		watchOnce(t, fail, c.viaBroker1(shortDelay)...).expectDifference(t, mismatch)
		c.whileStopped(3, func(*broker) {})
		r := watchOnce(t, fail, append(flags, shortDelay)...)
		r.expectDifference(t, mismatch)
		r.expectNoSafeRemedy(t)
		for _, b := range c.brokers {
			c.whileStopped(b.id, c.removeFiles("orders-*/partition.metadata"))
		}
		expectCleanPass(t, flags...)
		c.produce(c.broker(1), "orders", kgo.AllISRAcks(), 1)
	})
	c.run("one replica is of an earlier topic", func(t *testing.T) {
		c.whileStopped(3, func(b *broker) {
			c.writeFile(c.inFolders(b, "events-0/partition.metadata")[0], "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAg")
		})
		r := watchOnce(t, fail, append(flags, shortDelay)...)
		mismatch := difference{"replica-topic-id", "events", "divergent", []string{"broker 3"}}
		r.expectDifference(t, mismatch)
		watchOnce(t, fail, c.viaBroker1(shortDelay)...).expectDifference(t, mismatch)
		r.expectNoSafeRemedy(t)
		c.whileStopped(3, c.removeFiles("events-*"))
		expectCleanPass(t, flags...)
	})
}

func TestBrokenZnodes(t *testing.T) {
	c := start(t, options{})
	flags := []string{c.addrFlag(), c.zooKeeperFlag()}
	c.run("replicas and ISR edited by hand", func(t *testing.T) {
		c.createPartition("edited", 1, 2, 3)
		c.setZnodeField("/brokers/topics/edited", "partitions", `{"0":[1,2]}`)
		c.setZnodeField(partitionStatePath("edited", 0), "isr", "[1,2]")
		r := watchOnce(t, fail, append(flags, shortDelay)...)
		r.expectDifference(t, difference{"replicas", "edited", "divergent", allBrokers})
		r.expectDifference(t, difference{"isr", "edited", "divergent", allBrokers})
		r.expectNoSafeRemedy(t)
		expectCleanPass(t, c.viaBroker1()...) // no broker has read the edited znodes
		c.restartBroker(c.zooKeeperController())

		r = watchOnce(t, pass, flags...)
		r.expectText(t, "broker 3 has kept a log of edited-0")
		c.whileStopped(3, c.removeFiles("edited-0"))
		expectCleanPass(t, flags...)
	})
	c.run("a registration without a broker", func(t *testing.T) {
		// The znode has its own addresses from the start, or the controller could pass on the addresses of broker 1.
		fields := awaitZnode[topicZnode](c, "/brokers/ids/1")
		fields["endpoints"] = json.RawMessage(fmt.Sprintf(`["INTERNAL://%s","CLIENT://%s"]`, c.unusedAddress(), c.unusedAddress()))
		registration, err := json.Marshal(fields)
		c.must("encode the registration", err)
		c.createZnode("/brokers/ids/8", string(registration))
		r := watchOnce(t, undecided, flags...)
		r.expectReservations(t, "registration")
		r.expectNoSafeRemedy(t)
		watchOnce(t, undecided, c.viaBroker1()...).expectText(t, "broker 8")
		c.must("delete the registration", c.zooKeeper.Delete("/brokers/ids/8", anyVersion))
		c.awaitUnlisted(8)
		expectCleanPass(t, flags...)
	})
	c.run("nobody is the controller", func(t *testing.T) {
		_, err := c.zooKeeper.Multi(&zk.DeleteRequest{Path: "/controller", Version: anyVersion},
			&zk.CreateRequest{Path: "/controller", Data: []byte(`{"version":1,"brokerid":9,"timestamp":"0"}`), Acl: zk.WorldACL(zk.PermAll)})
		c.must("replace /controller", err)
		r := watchOnce(t, fail, append(flags, shortDelay)...)
		r.expectHazards(t, "no-active-controller")
		watchOnce(t, fail, c.viaBroker1(shortDelay)...).expectCauses(t, "which does not act as the controller")
		r.expectNoSafeRemedy(t)
		c.must("delete /controller", c.zooKeeper.Delete("/controller", anyVersion))
		expectCleanPass(t, flags...)
	})
	c.run("a deletion and a reassignment wait for a broker that is gone", func(t *testing.T) {
		c.createZnode("/brokers/topics/doomed", `{"version":1,"partitions":{"0":[1,9]}}`)
		c.awaitLeaderOnAllBrokers("doomed", 0, 1)
		c.createZnode("/admin/delete_topics/doomed", "")
		c.createPartition("moved", 1, 2)
		c.createZnode("/admin/reassign_partitions", `{"version":1,"partitions":[{"topic":"moved","partition":0,"replicas":[1,9]}]}`)
		c.awaitPartition(c.broker(1), "moved", func(p kmsg.MetadataResponseTopicPartition) bool { return len(p.Replicas) == 3 })
		r := watchOnce(t, undecided, flags...)
		r.expectReservations(t, "reassignment", "deletion")
		r.expectText(t, "broker 9 was not asked", "and waits for broker 9")
		r.expectNoSafeRemedy(t)
		watchOnce(t, undecided, c.viaBroker1()...).expectText(t, "broker 9")
		empty := c.newBroker(9, c.unusedAddress(), c.unusedAddress())
		c.launchBroker(empty)
		c.awaitBroker(empty)
		c.await("the deletion", func(context.Context) error { return c.errIfZnodeExists("/brokers/topics/doomed") })
		expectCleanPass(t, flags...)
	})
}

// unusedAddress returns an address that stays reserved until the test ends.
func (c *cluster) unusedAddress() string {
	c.t.Helper()
	ports, err := local.ReservePorts(1)
	c.must("reserve a port", err)
	c.t.Cleanup(ports.Release)
	ports.HandOver()
	return loopbackAddress(ports.Numbers[0])
}

// A controller's requests get lost or mixed up only through bugs and races, so these tests send them in its place.
func TestBrokenRoles(t *testing.T) {
	c := start(t, options{})
	flags := []string{c.addrFlag(), c.zooKeeperFlag()}
	c.run("a follower acts as the leader", func(t *testing.T) {
		c.createPartition("contested", 1, 2)
		request := kmsg.NewPtrLeaderAndISRRequest()
		request.ControllerID = c.zooKeeperController()
		request.ControllerEpoch = awaitZnode[int32](c, "/controller_epoch")
		request.TopicStates = []kmsg.LeaderAndISRRequestTopicState{{Topic: "contested", PartitionStates: []kmsg.LeaderAndISRRequestTopicPartition{
			{ControllerEpoch: request.ControllerEpoch, Leader: 2, LeaderEpoch: 1, ISR: []int32{2}, Replicas: []int32{1, 2}},
		}}}
		response, err := request.RequestWith(t.Context(), c.broker(2).direct)
		c.must("send LeaderAndIsr", err)
		c.must("apply LeaderAndIsr", kerr.ErrorForCode(response.ErrorCode))
		r := watchOnce(t, fail, append(flags, shortDelay)...)
		second := difference{"acting-leader", "contested", "divergent", []string{"broker 2"}}
		r.expectDifference(t, second)
		watchOnce(t, fail, c.viaBroker1(shortDelay)...).expectDifference(t, second)
		r.expectNoSafeRemedy(t)
		c.restartBroker(2)
		expectCleanPass(t, flags...)
	})
	c.run("a second broker claims to be the controller", func(t *testing.T) {
		claimant := c.broker(c.zooKeeperController()%brokerCount + 1)
		request := kmsg.NewPtrUpdateMetadataRequest()
		request.ControllerID = claimant.id
		request.ControllerEpoch = awaitZnode[int32](c, "/controller_epoch")
		for _, b := range c.brokers {
			endpoints := []kmsg.UpdateMetadataRequestLiveBrokerEndpoint{c.endpoint("CLIENT", b.address), c.endpoint("INTERNAL", b.internalAddress)}
			request.LiveBrokers = append(request.LiveBrokers, kmsg.UpdateMetadataRequestLiveBroker{ID: b.id, Endpoints: endpoints})
		}
		response, err := request.RequestWith(t.Context(), claimant.direct)
		c.must("send UpdateMetadata", err)
		c.must("apply UpdateMetadata", kerr.ErrorForCode(response.ErrorCode))
		r := watchOnce(t, fail, append(flags, shortDelay)...)
		r.expectHazards(t, "several-active-controllers")
		watchOnce(t, fail, c.viaBroker1(shortDelay)...).expectCauses(t, "the brokers name different controllers")
		r.expectNoSafeRemedy(t)
		c.restartBroker(claimant.id)
		expectCleanPass(t, flags...)
	})
	c.run("a stray replica", func(t *testing.T) {
		c.whileStopped(3, func(b *broker) {
			c.must("create a folder", os.Mkdir(filepath.Join(b.dataDir(), "forgotten-0"), 0o700))
		})
		watchOnce(t, pass, c.viaBroker1()...).expectReservations(t, "stray-log")
		expectCleanPass(t, append(flags, "--topics=^orders$")...)
	})
}

func (c *cluster) endpoint(listener, address string) kmsg.UpdateMetadataRequestLiveBrokerEndpoint {
	c.t.Helper()
	host, portText, err := net.SplitHostPort(address)
	c.must("split "+address, err)
	port, err := strconv.ParseInt(portText, 10, 32)
	c.must("parse "+address, err)
	return kmsg.UpdateMetadataRequestLiveBrokerEndpoint{ListenerName: listener, Host: host, Port: int32(port)}
}

// Kafka deletes the notification of a revoked ACL while broker 2 is paused.
func TestBrokenByMissedNotifications(t *testing.T) {
	c := startWithARevokedACL(t)
	r := watchOnce(t, fail, c.viaBroker1(shortDelay)...)
	r.expectDifference(t, difference{"acl", "", "divergent", []string{"broker 2"}})
	r.expectNoSafeRemedy(t)
	r = watchOnce(t, fail, append(c.flags, shortDelay)...)
	r.expectText(t, "Remedy: Restart broker 2")
	c.restartBroker(2)
	expectCleanPass(t, c.viaBroker1()...)
}
