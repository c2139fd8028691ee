package register

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems"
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

func TestNodesAgreeOnMoreKeysThanOneTimeoutCanRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := options()
		o.Keys = 50
		w, err := New(distant{newFake()}, histories.NewRecorder(io.Discard), o)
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
