package wire

import (
	"net"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/kraft"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/tcp"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// patience limits how long anything in these tests may take.
const patience = 20 * time.Second

// realCluster is a kraft cluster whose nodes talk over TCP on this machine.
type realCluster struct {
	cluster  Cluster
	protocol *Protocol
}

func startKraft(t *testing.T, controllers, brokers, partitions int) *realCluster {
	t.Helper()
	cfg := kraft.Cluster(controllers, brokers, partitions)
	cfg.HeartbeatInterval, cfg.TopicWait = 100*time.Millisecond, patience
	cfg.Raft.ElectionTimeout, cfg.Raft.FetchTimeout = 300*time.Millisecond, 600*time.Millisecond
	c := &realCluster{cluster: Cluster{ID: "stalemate-test", Quorum: true, Addresses: map[node.ID]string{}}}
	listeners := map[node.ID]net.Listener{}
	for _, id := range append(cfg.ControllerIDs(), cfg.BrokerIDs()...) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		listeners[id], c.cluster.Addresses[id] = l, l.Addr().String()
	}
	c.protocol = New(c.cluster)
	start := func(id node.ID, boot node.New, l net.Listener) {
		n, err := tcp.Start(tcp.Config{Self: id, New: boot, Protocol: c.protocol, Peers: c.cluster.Addresses, Listener: l})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := n.Close(); err != nil {
				t.Errorf("%s: %v", id, err)
			}
			if err := n.Err(); err != nil {
				t.Errorf("%s ended by itself: %v", id, err)
			}
		})
	}
	for _, id := range cfg.ControllerIDs() {
		start(id, ForClients(kraft.NewController(cfg)), listeners[id])
	}
	for _, id := range cfg.BrokerIDs() {
		start(id, ForClients(kraft.NewBroker(cfg)), listeners[id])
	}
	for _, id := range cfg.BrokerIDs() {
		c.await(t, id, "knows of all partitions, with a leader each", func(a *node.ClusterResponse) bool {
			if a.Error != protocol.None || len(a.Partitions) != partitions || len(a.Brokers) != brokers {
				return false
			}
			for _, p := range a.Partitions {
				if p.Leader == protocol.NoLeader || len(p.ISR) < min(3, brokers) {
					return false
				}
			}
			return true
		})
	}
	return c
}

// await asks a node for its metadata until a condition holds.
func (c *realCluster) await(t *testing.T, id node.ID, what string, ok func(*node.ClusterResponse) bool) *node.ClusterResponse {
	t.Helper()
	deadline := time.Now().Add(patience)
	for {
		a, err := protocol.Ask[node.ClusterResponse](t.Context(), NewCaller("x1", c.cluster.Addresses), id, &node.ClusterRequest{}, time.Second)
		if err == nil && ok(a) {
			return a
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s: not after %v: %s; its last answer: %+v, %v", id, patience, what, a, err)
		}
		time.Sleep(10 * time.Millisecond)
	}
}
