package wire

import (
	"encoding/binary"
	"maps"
	"math/rand/v2"
	"net"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/kraft"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
)

// TestNoRequestCrashesANode sends requests of every kind with random numbers to the nodes
// of a cluster. Wrong numbers may damage the cluster, but must not crash a node.
func TestNoRequestCrashesANode(t *testing.T) {
	for system, boot := range map[string]func(*sim.World) error{
		"kraft": func(w *sim.World) error { return kraft.Add(w, kraft.Cluster(1, 3, 3)) },
		"push":  func(w *sim.World) error { return push.Add(w, w.Store().Get, push.Cluster(1, 3, 3)) },
	} {
		var kinds []reflect.Type
		for _, name := range slices.Sorted(maps.Keys(messages)) {
			if strings.HasSuffix(name, "Request") {
				kinds = append(kinds, messages[name])
			}
		}
		t.Run(system, func(t *testing.T) {
			for seed := range uint64(100) {
				r := rand.New(rand.NewPCG(seed, 5))
				w := sim.New(sim.Config{Seed: 1, Store: &sim.StoreConfig{SessionTimeout: 6 * time.Second}})
				if err := boot(w); err != nil {
					t.Fatal(err)
				}
				var env protocol.Env
				nodes := w.Nodes()
				if err := w.AddClient(node.Client(protocol.Client{ID: "x1", Start: func(e protocol.Env) { env = e }})); err != nil {
					t.Fatal(err)
				}
				w.Run(5 * time.Second)
				for range 1 + r.IntN(20) {
					env.Call(nodes[r.IntN(len(nodes))], aMessage(kinds[r.IntN(len(kinds))], r), time.Second, func(a node.Message, err error) {
						if err == nil && messages[nameOf(a)] == nil {
							t.Fatalf("answered with %T, which cannot be sent", a)
						}
					})
					w.Run(w.Now() + 50*time.Millisecond)
				}
				w.Run(w.Now() + time.Second)
			}
		})
	}
}

// TestABrokerSurvivesInvalidRequests opens many connections that send invalid requests.
func TestABrokerSurvivesInvalidRequests(t *testing.T) {
	t.Parallel()
	c := startKraft(t, 1, 3, 1)
	random := rand.New(rand.NewPCG(3, 4))
	noise := func() []byte {
		b := make([]byte, random.IntN(2000))
		for i := range b {
			b[i] = byte(random.Uint32())
		}
		return b
	}
	var open []net.Conn
	for i := range 60 {
		conn, err := net.Dial("tcp", c.cluster.Addresses["b1"])
		if err != nil {
			t.Fatal(err)
		}
		open = append(open, conn)
		b := noise()
		switch i % 3 {
		case 0: // in a frame of the right length
			b = append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...)
		case 1: // the beginning of a frame, and nothing more
			b = append(binary.BigEndian.AppendUint32(nil, maxRequest), b...)
		}
		if _, err := conn.Write(b); err != nil {
			t.Logf("refused already: %v", err)
		}
		if i%2 == 0 {
			conn.Close()
		}
	}
	before := c.await(t, "b1", "answers", func(a *node.ClusterResponse) bool { return a.Error == protocol.None })
	c.await(t, "b1", "goes on applying the log", func(a *node.ClusterResponse) bool { return a.Offset > before.Offset })
	for _, conn := range open {
		conn.Close()
	}
}
