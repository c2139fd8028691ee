package nats

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
)

var cluster = inprocess.Cluster[*server.Server]{
	Reads: map[string]stalemate.Level{"get": "eventual"}, // a leader answers from its own store
	Start: func(_ context.Context, n *inprocess.Node) (*server.Server, error) {
		s, err := server.NewServer(&server.Options{
			ServerName: n.Name, JetStream: true, StoreDir: n.Dir, SyncAlways: true, NoSigs: true,
			Cluster: server.ClusterOpts{Name: "test", Port: 6222},
			Routes:  server.RoutesFromStr("nats://n1:6222,nats://n2:6222,nats://n3:6222"),
		})
		if err == nil {
			s.ConfigureLogger()
			go s.Start()
		}
		return s, err
	},
	Do:    do,
	Leads: func(s *server.Server) (uint64, bool) { return 0, s.JetStreamIsStreamLeader("$G", "keys") },
}

func do(ctx context.Context, s *server.Server, op inprocess.Op) (string, error) {
	conn, err := nats.Connect(s.Name(), nats.NoReconnect())
	if err != nil {
		return "", errors.Join(inprocess.ErrRefused, err)
	}
	defer conn.Close()
	js, _ := conn.JetStream()
	if op.F == "write" {
		if _, err = js.Publish("key."+op.Key, []byte(op.Value), nats.Context(ctx), nats.RetryAttempts(0)); errors.Is(err, nats.ErrNoStreamResponse) {
			_, _ = js.AddStream(&nats.StreamConfig{Name: "keys", Subjects: []string{"key.>"}, Replicas: 3}, nats.Context(ctx))
		}
		return "", err
	}
	last, err := js.GetLastMsg("keys", "key."+op.Key, nats.Context(ctx))
	if errors.Is(err, nats.ErrMsgNotFound) {
		return "", nil
	} else if err != nil {
		return "", err
	}
	return string(last.Data), nil
}

func TestJetStream(t *testing.T) { cluster.Hunt(t, 30*time.Second) }
