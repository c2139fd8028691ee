package inflight

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

var (
	cheap  = Request{Node: "n1", Kind: "cheap", Name: "a cheap request", Timeout: time.Second}
	costly = Request{Node: "n1", Kind: "costly", Name: "a costly request", Timeout: time.Second}
)

// server counts the handlers that wait for its lock.
type server struct {
	blocked  atomic.Int32
	unlocked chan struct{}
}

func (s *server) handle(ctx context.Context) (struct{}, error) {
	s.blocked.Add(1)
	select {
	case <-s.unlocked:
		s.blocked.Add(-1)
		return struct{}{}, nil
	case <-ctx.Done(): // as on a real server, the handler stays blocked
		return struct{}{}, ctx.Err()
	}
}

func answer(context.Context) (struct{}, error) { return struct{}{}, nil }

func inBubble(t *testing.T, test func(t *testing.T, g *Gate, s *server)) {
	synctest.Test(t, func(t *testing.T) {
		g := New()
		defer g.Close()
		test(t, g, &server{unlocked: make(chan struct{})})
	})
}

func expectError(t *testing.T, g *Gate, r Request, send func(context.Context) (struct{}, error), want error) {
	t.Helper()
	if _, err := Send(t.Context(), g, r, send); !errors.Is(err, want) {
		t.Errorf("%s to %s: got %v, want %v", r.Name, r.Node, err, want)
	}
}

// askFor sends a cheap request once a second.
func askFor(t *testing.T, g *Gate, seconds int) {
	t.Helper()
	for range seconds {
		expectError(t, g, cheap, answer, nil)
		time.Sleep(time.Second)
	}
}

func TestARequestThatTimedOutHoldsBackItsKindAtItsNode(t *testing.T) {
	inBubble(t, func(t *testing.T, g *Gate, s *server) {
		expectError(t, g, costly, s.handle, ErrTimeout)
		time.Sleep(24 * time.Hour)
		expectError(t, g, costly, s.handle, ErrHeldBack)
		expectError(t, g, cheap, answer, nil)
		elsewhere := costly
		elsewhere.Node = "n2"
		expectError(t, g, elsewhere, answer, nil)
		if blocked := s.blocked.Load(); blocked != 1 {
			t.Errorf("%d handlers are blocked", blocked)
		}
		close(s.unlocked)
		synctest.Wait()
		expectError(t, g, costly, s.handle, nil)
	})
}

func TestConcurrentCallersBlockOneHandler(t *testing.T) {
	for seed := range uint64(20) {
		inBubble(t, func(t *testing.T, g *Gate, s *server) {
			var callers sync.WaitGroup
			for caller := range uint64(8) {
				random := rand.New(rand.NewPCG(seed, caller))
				upTo := func(limit time.Duration) time.Duration { return 1 + time.Duration(random.Int64N(int64(limit))) }
				callers.Go(func() {
					for range 10 {
						time.Sleep(upTo(time.Second))
						ctx, cancel := context.WithTimeout(t.Context(), upTo(3*time.Second))
						_, err := Send(ctx, g, costly, s.handle)
						cancel()
						if !IsUnanswered(err) {
							t.Errorf("got %v", err)
						}
					}
				})
			}
			callers.Wait()
			if blocked := s.blocked.Load(); blocked != 1 {
				t.Errorf("seed %d: %d handlers are blocked", seed, blocked)
			}
		})
	}
}

func TestAHealthyNodeServesConcurrentCallers(t *testing.T) {
	const callers, latency = 5, 100 * time.Millisecond
	for mayOverlap, want := range map[bool]time.Duration{true: latency, false: callers * latency} {
		inBubble(t, func(t *testing.T, g *Gate, _ *server) {
			r := costly
			r.MayOverlap = mayOverlap
			began := time.Now()
			var running sync.WaitGroup
			for range callers {
				running.Go(func() {
					expectError(t, g, r, func(ctx context.Context) (struct{}, error) {
						time.Sleep(latency)
						return answer(ctx)
					}, nil)
				})
			}
			running.Wait()
			if took := time.Since(began); took != want || g.Hangs() != nil {
				t.Errorf("they took %v, want %v; hangs: %v", took, want, g.Hangs())
			}
		})
	}
}

func TestAHangCountsOnlyWhileTheNodeAnswers(t *testing.T) {
	inBubble(t, func(t *testing.T, g *Gate, s *server) {
		expectHang := func(want time.Duration) {
			t.Helper()
			var got time.Duration
			for _, hang := range g.Hangs() {
				got += hang.For
			}
			if got != want {
				t.Errorf("the hang has lasted %v, want %v", got, want)
			}
		}
		expectError(t, g, costly, s.handle, ErrTimeout)
		time.Sleep(time.Hour)
		expectHang(0)
		askFor(t, g, 11)
		expectHang(10 * time.Second)

		outageBegan := time.Now().Add(-time.Nanosecond)
		refused := errors.New("refused")
		expectError(t, g, cheap, func(context.Context) (struct{}, error) { return struct{}{}, UnreachableError{refused} }, refused)
		if !g.WasUnreachableSince("n1", outageBegan) || g.WasUnreachableSince("n1", time.Now()) {
			t.Error("the outage has the wrong time")
		}
		time.Sleep(time.Hour)
		askFor(t, g, 5)
		expectHang(10 * time.Second)

		close(s.unlocked)
		synctest.Wait()
		expectHang(0)
	})
}

func TestAForwardedRequestIsNoHangOfItsNode(t *testing.T) {
	inBubble(t, func(t *testing.T, g *Gate, s *server) {
		forwarded := costly
		forwarded.IsForwarded = true
		expectError(t, g, forwarded, s.handle, ErrTimeout)
		askFor(t, g, 60)
		expectError(t, g, forwarded, s.handle, ErrHeldBack)
		if hangs := g.Hangs(); hangs != nil {
			t.Errorf("got %v", hangs)
		}
	})
}

func TestARedirectedRequestCountsAtItsNewNode(t *testing.T) {
	inBubble(t, func(t *testing.T, g *Gate, s *server) {
		followLeader := func(ctx context.Context) (struct{}, error) {
			ctx, cancel := context.WithTimeout(ctx, time.Millisecond)
			defer cancel()
			if err := Redirect(ctx, "n1"); err != nil {
				return struct{}{}, err
			}
			return s.handle(WithoutTimeout(ctx))
		}
		viaOther := costly
		viaOther.Node = "n2"
		expectError(t, g, viaOther, followLeader, ErrTimeout)
		expectError(t, g, viaOther, followLeader, ErrHeldBack)
		expectError(t, g, costly, s.handle, ErrHeldBack)
		expectError(t, g, viaOther, answer, nil)
	})
}
