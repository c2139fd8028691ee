package nats

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
)

type member struct {
	*server.Server
	client nats.JetStreamContext
}

var cluster = inprocess.Cluster[member]{
	Workload: "cas",
	Start: func(_ context.Context, n *inprocess.Node) (m member, err error) {
		m.Server, err = server.NewServer(&server.Options{
			ServerName: n.Name, JetStream: true, StoreDir: n.Dir, SyncAlways: true, NoSigs: true,
			Cluster: server.ClusterOpts{Name: "test", Port: 6222},
			Routes:  server.RoutesFromStr("nats://n1:6222,nats://n2:6222,nats://n3:6222"),
		})
		if err != nil {
			return m, err
		}
		m.ConfigureLogger()
		go m.Start()
		conn, err := nats.Connect(n.Name, nats.RetryOnFailedConnect(true), nats.MaxReconnects(-1), nats.ReconnectWait(50*time.Millisecond),
			nats.ReconnectBufSize(-1), nats.IgnoreDiscoveredServers())
		if err == nil {
			m.client, err = conn.JetStream()
		}
		return m, err
	},
	Do:    do,
	Leads: func(m member) (uint64, bool) { return 0, m.JetStreamIsStreamLeader("$G", stream.Name) },
}

var (
	stream    = nats.StreamConfig{Name: "keys", Subjects: []string{"key.>"}, Replicas: 3, MaxMsgsPerSubject: 5}
	hasStream atomic.Bool // so that a stream which gets lost is not made again
)

func do(ctx context.Context, m member, op inprocess.Op) (string, error) {
	if !hasStream.Load() {
		if _, err := m.client.AddStream(&stream, nats.Context(ctx)); err != nil {
			return "", errors.Join(inprocess.ErrRefused, err)
		}
		hasStream.Store(true)
	}
	for {
		value, err := try(ctx, m, op)
		if !isWrongSequence(err) || op.F != "read" { // a write may have happened: see false_refusal_test.go
			return value, err
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// isWrongSequence reports whether the condition of a write was false, for which there are two codes.
func isWrongSequence(err error) bool {
	refusal, ok := errors.AsType[*nats.APIError](err)
	return ok && (refusal.ErrorCode == 10071 || refusal.ErrorCode == 10164)
}

// try relies only on writes, which JetStream documents as linearizable. Its reads may be stale. So what was
// read counts only after a write on the condition that it is still the last message.
func try(ctx context.Context, m member, op inprocess.Op) (string, error) {
	subject := "key." + op.Key
	publish := func(value string, conditions ...nats.PubOpt) error {
		_, err := m.client.Publish(subject, []byte(value), append(conditions, nats.Context(ctx), nats.RetryAttempts(0))...)
		return err
	}
	if op.F == "write" {
		return "", publish(op.Value)
	}
	last, err := m.client.GetLastMsg(stream.Name, subject, nats.Context(ctx))
	if errors.Is(err, nats.ErrMsgNotFound) {
		last = &nats.RawStreamMsg{}
	} else if err != nil {
		return "", errors.Join(inprocess.ErrRefused, err)
	}
	value := string(last.Data)
	ifUnchanged := nats.ExpectLastSequencePerSubject(last.Sequence)
	switch {
	case op.F == "read":
		return value, publish(value, ifUnchanged)
	case value == op.Expected:
		return "", publish(op.Value, ifUnchanged)
	}
	return "", inprocess.ErrRefused // and not ErrConflict, since the value may be stale
}

func TestJetStream(t *testing.T) { cluster.Hunt(t, 30*time.Second) }

func TestBugsOfEarlierVersions(t *testing.T) { cluster.Replay(t, "testdata/*.txt") }
