package kafkacompare

import (
	"context"
	"testing"
	"testing/synctest"
)

// newClusterThatNamesZooKeeper is watched without --zookeeper.
func newClusterThatNamesZooKeeper(t *testing.T) *fakeCluster {
	c := newFakeCluster(t)
	c.b1().static = map[string]string{"zookeeper.connect": "zk:2181"}
	c.configure = func(o *Options) {
		withoutZooKeeper(o)
		o.ConnectWithoutLogin = func(address string) func(context.Context) (Session, error) {
			if address != "zk:2181" {
				t.Errorf("the watch connected to %q", address)
			}
			return func(context.Context) (Session, error) { return c.zooKeeper, nil }
		}
	}
	return c
}

func TestAWatchPassesOnlyIfItSeesTheControllersSession(t *testing.T) {
	const (
		lostSession = "FAIL: there is no working controller: broker 1 has lost its session with ZooKeeper"
		unreadable  = "UNDECIDED: ZooKeeper at zk:2181 cannot be read from here"
		accepted    = passWithout + "whether the controller reaches ZooKeeper, because "
		denied      = "UNDECIDED: this user lacks the ACL Describe on the cluster"
	)
	for _, test := range []struct {
		name              string
		change            func(*fakeCluster)
		want, wantAllowed string
	}{
		{"it has a session", func(*fakeCluster) {}, "PASS: ", "PASS: "},
		{"it has none", func(c *fakeCluster) { delete(c.zooKeeper.data, "/brokers/ids/1") }, lostSession, lostSession},
		{"ZooKeeper is down", func(c *fakeCluster) { c.zooKeeper.isDown = true }, "UNDECIDED: ZooKeeper does not answer from here", accepted},
		{"an ACL hides the brokers", func(c *fakeCluster) { c.zooKeeper.hiddenPath = "/brokers" }, unreadable, accepted},
		{"the address leads to another cluster", func(c *fakeCluster) { c.zooKeeper.data["/cluster/id"] = `{"id":"other"}` }, unreadable, accepted},
		{"the broker names no address", func(c *fakeCluster) { c.b1().static = nil }, "UNDECIDED: broker 1 has not told its zookeeper.connect", accepted},
		{"the login may not check the controller", func(c *fakeCluster) { c.b1().mayNotDescribeCluster = true }, denied, denied},
		{"that login sees a lost session too", func(c *fakeCluster) {
			c.b1().mayNotDescribeCluster = true
			delete(c.zooKeeper.data, "/brokers/ids/1")
		}, lostSession, lostSession},
	} {
		inBubble(t, test.name, func(t *testing.T) {
			c := newClusterThatNamesZooKeeper(t)
			test.change(c)
			c.expectOutcome(c.watchBriefly(nil), test.want)
		})
		inBubble(t, test.name+", with --allow", func(t *testing.T) {
			c := newClusterThatNamesZooKeeper(t)
			c.allow = []Allowance{UncheckedZooKeeper}
			test.change(c)
			c.expectOutcome(c.watchBriefly(nil), test.wantAllowed)
		})
	}
}

func TestAnOutageOfZooKeeperNeitherHidesALostSessionNorOutlastsItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newClusterThatNamesZooKeeper(t)
		c.allow = []Allowance{UncheckedZooKeeper}
		registration := c.zooKeeper.data["/brokers/ids/1"]
		delete(c.zooKeeper.data, "/brokers/ids/1")
		c.expectOutcome(c.watchBriefly(nil), "FAIL: ")
		c.zooKeeper.isDown = true
		c.expectOutcome(c.watchBriefly(nil), "FAIL: ")
		c.zooKeeper.isDown = false
		c.zooKeeper.data["/brokers/ids/1"] = registration
		c.expectOutcome(c.watchFor(0, nil), "PASS: ")
	})
}
