package etcd

import (
	"context"
	"net/url"
	"testing"
	"time"

	"example.com/in-process/etcd/members"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
)

type member struct {
	*embed.Etcd
	client *clientv3.Client
}

func at(address string) []url.URL { return []url.URL{{Scheme: "http", Host: address}} }

var cluster = inprocess.Cluster[member]{
	Start: func(_ context.Context, n *inprocess.Node) (m member, err error) {
		c := embed.NewConfig()
		c.Name = n.Name
		c.Dir = n.Dir
		c.InitialCluster = "n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380"
		c.ListenPeerUrls = at("0.0.0.0:2380")
		c.AdvertisePeerUrls = at(n.Name + ":2380")
		c.ListenClientUrls = at("0.0.0.0:2379")
		c.AdvertiseClientUrls = at(n.Name + ":2379")
		c.SnapshotCount = 50
		c.SnapshotCatchUpEntries = 20
		c.AutoCompactionMode = embed.CompactorModePeriodic
		c.AutoCompactionRetention = "5s"
		if n.Joined {
			c.ClusterState = embed.ClusterStateFlagExisting
		}
		if m.Etcd, err = embed.StartEtcd(c); err == nil {
			m.client, err = clientv3.NewFromURL(n.Name + ":2379")
		}
		return m, err
	},
	Do: func(ctx context.Context, m member, op inprocess.Op) (string, error) {
		if op.F == "write" {
			_, err := m.client.Put(ctx, op.Key, op.Value)
			return "", err
		}
		found, err := m.client.Get(ctx, op.Key) // linearizable by default
		if err != nil || len(found.Kvs) == 0 {
			return "", err
		}
		return string(found.Kvs[0].Value), nil
	},
	// Server.Term is the term of the last applied entry, which may be a former leader's.
	Leads:        func(m member) (uint64, bool) { return 0, m.Server.Leader() == m.Server.MemberID() },
	AddMember:    func(ctx context.Context, m member, node string) error { return members.Add(ctx, m.client, node) },
	RemoveMember: func(ctx context.Context, m member, node string) error { return members.Remove(ctx, m.client, node) },
	Ignore:       []string{"panic: tocommit"}, // a bug of etcd: see program/bugs_test.go
}

func TestEtcd(t *testing.T) { cluster.Hunt(t, 30*time.Second) }
