package register

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// rewriting is a fake whose answers on the path second are changed.
type rewriting struct {
	*fake
	rewrite func(*rewritingClient, *systems.Outcome)
}

type rewritingClient struct {
	systems.Client
	system rewriting
	node   string
	opened time.Time
	asked  int
}

func (r rewriting) Open(ctx context.Context, node, path string) (systems.Client, error) {
	c, err := r.fake.Open(ctx, node, path)
	return &rewritingClient{Client: c, system: r, node: node, opened: time.Now()}, err
}

func (c *rewritingClient) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	o := c.Client.Invoke(ctx, op)
	if op.Path == "second" {
		c.asked++
		c.system.rewrite(c, &o)
	}
	return o
}

func TestASecondPathIsReadWhereverItIsServed(t *testing.T) {
	refusal := systems.Outcome{Type: histories.Fail, Err: errors.New("not a replica")}
	for _, test := range []struct {
		name    string
		rewrite func(*rewritingClient, *systems.Outcome)
		nodes   int
		waits   bool
	}{
		{"without versions", func(_ *rewritingClient, o *systems.Outcome) { o.Version = histories.Version{} }, 3, false},
		{"nodes in turn", func(c *rewritingClient, o *systems.Outcome) { o.Node = c.system.Nodes()[c.asked%3] }, 3, false},
		{"only the leader", func(_ *rewritingClient, o *systems.Outcome) { o.Node = "n1" }, 1, false},
		{"only replicas", func(c *rewritingClient, o *systems.Outcome) {
			if c.node == "n1" {
				*o = refusal
			}
		}, 2, false},
		{"a replica is promoted", func(c *rewritingClient, o *systems.Outcome) {
			if c.node == "n1" && time.Since(c.opened) > time.Second {
				*o = refusal
			}
		}, 2, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			o := options()
			o.Paths = []string{"get", "second"}
			began := time.Now()
			read := map[string]bool{}
			for _, e := range whole(t, rewriting{newFake(), test.rewrite}, o, 2*time.Second) {
				if e.Type == histories.OK && e.Path == "second" && slices.Contains(e.Extra, workloads.Final) {
					read[e.Node+" "+e.Key.String()] = true
				}
			}
			if took := time.Since(began); len(read) != test.nodes*o.Keys || (took > o.Settle) != test.waits {
				t.Errorf("%s: read %v after %v", test.name, read, took)
			}
		})
	}
}

func TestABrokenReplicaDoesNotSettleInEitherOrderOfThePaths(t *testing.T) {
	for _, first := range []string{"get", "second"} {
		for _, dies := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				o := options()
				o.Paths = []string{"get", "second"}
				o.Final = first
				s := leaderFirst{rewriting{newFake(), func(c *rewritingClient, o *systems.Outcome) {
					switch {
					case c.node != "n2":
					case !dies:
						o.Version = histories.At(-1)
					case time.Since(c.opened) > time.Second:
						*o = systems.Outcome{Type: histories.Fail, Err: errors.New("connection refused")}
					}
				}}}
				w, err := New(s, histories.NewRecorder(new(log)), o)
				if err != nil {
					t.Fatal(err)
				}
				defer w.Close()
				if err := w.Setup(t.Context()); err != nil {
					t.Fatal(err)
				}
				stop := make(chan struct{})
				time.AfterFunc(2*time.Second, func() { close(stop) })
				w.Load(t.Context(), stop)
				if w.Settle(t.Context()) == nil {
					t.Errorf("settled with %s first, dies: %v", first, dies)
				}
			})
		}
	}
}

// leaderFirst serves the path get at n1.
type leaderFirst struct{ rewriting }

type clientOfLeader struct{ systems.Client }

func (l leaderFirst) Open(ctx context.Context, node, path string) (systems.Client, error) {
	c, err := l.rewriting.Open(ctx, node, path)
	if path == "get" {
		c = clientOfLeader{c}
	}
	return c, err
}

func (c clientOfLeader) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	o := c.Client.Invoke(ctx, op)
	o.Node = "n1"
	return o
}

// refusingOnce is a fake in which each client refuses its first read of k1 after the given time.
type refusingOnce struct {
	*fake
	after time.Time
}

type refusingClient struct {
	systems.Client
	after      time.Time
	hasRefused bool
}

func (r refusingOnce) Open(ctx context.Context, node, path string) (systems.Client, error) {
	c, err := r.fake.Open(ctx, node, path)
	return &refusingClient{Client: c, after: r.after}, err
}

func (c *refusingClient) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	if c.hasRefused || op.Key != "k1" || time.Now().Before(c.after) {
		return c.Client.Invoke(ctx, op)
	}
	c.hasRefused = true
	return systems.Outcome{Type: histories.Fail, Err: errors.New("not leader")}
}

func TestAFinalReadThatEveryNodeRefusedIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out log
		rec := histories.NewRecorder(&out)
		w, err := New(refusingOnce{newFake(), time.Now().Add(time.Hour)}, rec, options())
		if err != nil {
			t.Fatal(err)
		}
		if err := w.Setup(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Hour)
		w.recordFinalReads(t.Context(), true /* settled */, nil)
		if err := errors.Join(w.Close(), rec.Close()); err != nil {
			t.Fatal(err)
		}
		answers := map[histories.Value]int{}
		for _, e := range events(t, out.String()) {
			if e.Type == histories.OK && slices.Contains(e.Extra, workloads.Final) {
				answers[e.Key]++
			}
		}
		want := len(w.finalReaders())
		if answers[histories.String("k0")] != want || answers[histories.String("k1")] != want {
			t.Errorf("answers by key: %v, want %d for each", answers, want)
		}
	})
}
