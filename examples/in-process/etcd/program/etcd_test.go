package program

import (
	"context"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

func arguments(n *inprocess.Node) []string {
	members := n.Name + "=http://" + n.Name + ":2380"
	for _, peer := range n.Peers {
		members += "," + peer + "=http://" + peer + ":2380"
	}
	return []string{
		"--name", n.Name, "--initial-cluster", members,
		"--listen-peer-urls", "http://0.0.0.0:2380", "--initial-advertise-peer-urls", "http://" + n.Name + ":2380",
		"--listen-client-urls", "http://0.0.0.0:2379", "--advertise-client-urls", "http://" + n.Name + ":2379",
	}
}

var cluster = inprocess.Cluster[*clientv3.Client]{
	Programs: []inprocess.Program{{Main: "go.etcd.io/etcd/server/v3@v3.7.5", Args: arguments}},
	Start: func(_ context.Context, n *inprocess.Node) (*clientv3.Client, error) {
		return clientv3.NewFromURL(n.Name + ":2379")
	},
	Do: func(ctx context.Context, c *clientv3.Client, op inprocess.Op) (string, error) {
		if op.F == "write" {
			_, err := c.Put(ctx, op.Key, op.Value)
			return "", err
		}
		found, err := c.Get(ctx, op.Key) // linearizable by default
		if err != nil || len(found.Kvs) == 0 {
			return "", err
		}
		return string(found.Kvs[0].Value), nil
	},
	Leads: func(c *clientv3.Client) (uint64, bool) { // c.Status would open a connection each time
		s, err := pb.NewMaintenanceClient(c.ActiveConnection()).Status(c.Ctx(), new(pb.StatusRequest))
		return 0, err == nil && s.Leader == s.Header.MemberId
	},
	Ignore: []string{compactionPanic, lostEntriesPanic}, // two bugs of etcd
}

func TestEtcd(t *testing.T) { cluster.Hunt(t, 30*time.Second) }
