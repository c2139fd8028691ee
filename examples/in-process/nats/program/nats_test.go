package program

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
)

var stream *nats.StreamInfo // of this trial; one that gets lost is not made again

var cluster = inprocess.Cluster[*nats.Conn]{
	Programs: []inprocess.Program{{
		Main: "github.com/nats-io/nats-server/v2@v2.15.3",
		Args: func(*inprocess.Node) []string { return []string{"-c", "testdata/nats.conf"} },
	}},
	Start: func(_ context.Context, n *inprocess.Node) (*nats.Conn, error) {
		return nats.Connect(n.Name, nats.IgnoreDiscoveredServers(), nats.ReconnectBufSize(-1))
	},
	Do: func(ctx context.Context, conn *nats.Conn, op inprocess.Op) (_ string, err error) {
		js, _ := conn.JetStream(nats.Context(ctx)) // only a wrong option fails
		if stream == nil {
			stream, err = js.AddStream(&nats.StreamConfig{Name: "keys", Subjects: []string{"key.>"}, Replicas: 3, MaxMsgsPerSubject: 5})
			return "", errors.Join(inprocess.ErrRefused, err)
		}
		if op.F == "write" {
			_, err = js.Publish("key."+op.Key, []byte(op.Value), nats.Context(ctx), nats.RetryAttempts(0))
			return "", err
		}
		for ; ; time.Sleep(20 * time.Millisecond) { // a read may be stale, so a conditional write has to confirm it
			last, err := js.GetLastMsg("keys", "key."+op.Key)
			if errors.Is(err, nats.ErrMsgNotFound) {
				last = new(nats.RawStreamMsg)
			} else if err != nil {
				return "", err
			}
			if _, err = js.Publish("key."+op.Key, last.Data, nats.Context(ctx), nats.ExpectLastSequencePerSubject(last.Sequence)); err == nil {
				return string(last.Data), nil
			}
		}
	},
}

func TestJetStream(t *testing.T) { cluster.Hunt(t, 30*time.Second) }
