package register

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// distant is a system whose clients wait 100 ms for each answer.
type distant struct{ *fake }

func (d distant) Open(ctx context.Context, node, path string) (systems.Client, error) {
	c, err := d.fake.Open(ctx, node, path)
	return distantClient{c}, err
}

type distantClient struct{ systems.Client }

func (c distantClient) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	select {
	case <-time.After(100 * time.Millisecond):
		return c.Client.Invoke(ctx, op)
	case <-ctx.Done():
		return systems.Outcome{Type: histories.Fail, Err: ctx.Err()}
	}
}

// busy is a system whose clients fail every twentieth read.
type busy struct{ *fake }

func (b busy) Open(ctx context.Context, node, path string) (systems.Client, error) {
	c, err := b.fake.Open(ctx, node, path)
	return &busyClient{Client: c}, err
}

type busyClient struct {
	systems.Client
	reads int
}

func (c *busyClient) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	if op.F == "read" {
		if c.reads++; c.reads%20 == 0 {
			return systems.Outcome{Type: histories.Fail, Err: context.DeadlineExceeded}
		}
	}
	return c.Client.Invoke(ctx, op)
}

func TestNodesAgreeOnMoreKeysThanOneTimeoutCanRead(t *testing.T) {
	agreeOnManyKeys(t, distant{newFake()})
}

func TestNodesAgreeAlthoughSomeReadsFail(t *testing.T) { agreeOnManyKeys(t, busy{newFake()}) }

func agreeOnManyKeys(t *testing.T, system System) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		o := options()
		o.Keys = 50
		w, err := New(system, histories.NewRecorder(io.Discard), o)
		if err != nil {
			t.Fatal(err)
		}
		defer w.Close()
		if err := w.Setup(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := w.Settle(t.Context()); err != nil {
			t.Error(err)
		}
	})
}
