package kafkacompare

import (
	"context"
	"testing"
)

// In each case the broker would wait for ZooKeeper if it were asked. So only a watch that asks it says "gets no answer".
func TestTheControllerWaitsForZooKeeperOnlyIfTheWatchCannotReadIt(t *testing.T) {
	const none = "FAIL: there is no working controller: broker 1 "
	for _, test := range []struct {
		name   string
		change func(*fakeZooKeeper)
		want   string
	}{
		{"it has a session", func(*fakeZooKeeper) {}, "PASS: "},
		{"it has none", func(z *fakeZooKeeper) { delete(z.data, "/brokers/ids/1") }, none + "has lost its session with ZooKeeper"},
		{"ZooKeeper does not answer us", func(z *fakeZooKeeper) { z.isDown = true }, none + "gets no answer from ZooKeeper"},
		{"an ACL hides the brokers", func(z *fakeZooKeeper) { z.hiddenPath = "/brokers" }, none + "gets no answer from ZooKeeper"},
		{"the address leads us to another cluster", func(z *fakeZooKeeper) {
			z.data["/cluster/id"] = `{"version":"1","id":"other"}`
		}, none + "gets no answer from ZooKeeper"},
	} {
		inBubble(t, test.name, func(t *testing.T) {
			c := newFakeCluster(t)
			c.b1().hasLostZooKeeper = true
			c.b1().static = map[string]string{"zookeeper.connect": "zk:2181"}
			var connected []string
			c.configure = func(o *Options) {
				withoutZooKeeper(o)
				o.ConnectWithoutLogin = func(address string) func(context.Context) (Session, error) {
					return func(context.Context) (Session, error) {
						connected = append(connected, address)
						return c.zooKeeper, nil
					}
				}
			}
			test.change(c.zooKeeper)
			c.expectOutcome(c.watchBriefly(nil), test.want)
			if len(connected) != 1 || connected[0] != "zk:2181" {
				t.Errorf("the watch connected to %q, want once to zk:2181", connected)
			}
		})
	}
}
