package inprocess_test

import (
	"context"
	"log"
	"sync"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestAJumpMovesOnlyTheWallClock(t *testing.T) {
	needs.Declare(t, needs.Slow)
	beforeTheRun := time.Now()
	c := withHabit(t, func(context.Context, *inprocess.Node) {
		check(time.Since(beforeTheRun).Round(time.Second) == time.Second, time.Since(beforeTheRun))
		go func() {
			last := time.Now()
			for tick := range time.Tick(time.Second) {
				check(tick.Sub(last).Round(time.Millisecond) == time.Second, tick.Sub(last))
				log.Print("the wall clock moved by ", tick.Round(0).Sub(last).Round(time.Second))
				last = tick
			}
		}()
	})
	expectLogged(t, c, "clock-behind-node 10s", "moved by 1s", "moved by -9s", "moved by 11s")
}

// expectPunctual checks that a wait takes as long as it should by the node's own clock, whatever happens to that.
func expectPunctual(length time.Duration, wait func(time.Duration)) {
	for {
		began := time.Now()
		wait(length)
		late := time.Since(began) - length
		check(late >= 0 && late < time.Millisecond, late)
	}
}

func TestTimersFollowADriftingClock(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for fault, seen := range map[string]string{"clock-fast-node 4x": "came after 250ms", "clock-slow-node 2x": "came after 2s"} {
		t.Run(fault, func(t *testing.T) {
			c := withHabit(t, func(_ context.Context, n *inprocess.Node) {
				go expectPunctual(1700*time.Millisecond, time.Sleep)
				go expectPunctual(3*time.Second, func(d time.Duration) {
					unwatched := time.NewTimer(d)
					time.Sleep(d - time.Millisecond)
					<-unwatched.C
				})
				go beat(n)
				go logBeats(n)
			})
			c.Settings["latency"] = "0s"
			do := c.Do
			c.Do = func(ctx context.Context, p *primary, op inprocess.Op) (string, error) {
				deadline, ok := ctx.Deadline()
				check(!ok || time.Until(deadline) > 0, deadline)
				return do(ctx, p, op)
			}
			expectLogged(t, c, fault, "came after 1s", seen)
		})
	}
}

func beat(n *inprocess.Node) {
	for range time.Tick(time.Second) {
		must(n.Packets.WriteTo([]byte("beat"), inprocess.Addr(n.Peers[0])))
	}
}

func logBeats(n *inprocess.Node) {
	last := map[string]time.Time{}
	for {
		check(n.Packets.SetReadDeadline(time.Now().Add(time.Hour)) == nil, "a deadline")
		_, from, err := n.Packets.ReadFrom(nil)
		check(err == nil, err)
		log.Print("a beat came after ", time.Since(last[from.String()]).Round(10*time.Millisecond))
		last[from.String()] = time.Now()
	}
}

func TestOnlyAGoroutineWithoutALockIsPreempted(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := withHabit(t, func(context.Context, *inprocess.Node) {
		var outer sync.RWMutex
		var inner sync.Mutex
		go func() {
			for range time.Tick(time.Second) {
				began := time.Now()
				outer.Lock()
				locked := time.Now()
				inner.Lock()
				log.Print("preempted: ", locked.Sub(began) > time.Millisecond)
				inner.Unlock()
				outer.Unlock()
				log.Print("unlocked")
				check(time.Since(locked) < time.Microsecond, time.Since(locked))
			}
		}()
	})
	c.Settings["preempt"] = "1"
	expectLogged(t, c, "isolate-node", "preempted: true", "preempted: false")
}

func TestPreemptionStopsNoStartAndNoBusyServer(t *testing.T) {
	needs.Declare(t, needs.Slow)
	timeOfManySends := func() time.Duration {
		began := time.Now()
		for range 1000 {
			make(chan bool, 1) <- true
		}
		return time.Since(began)
	}
	c := withHabit(t, func(context.Context, *inprocess.Node) {
		check(timeOfManySends() < time.Millisecond, "a slow start")
		go func() {
			for range time.Tick(time.Second) {
				took := timeOfManySends()
				check(took < 200*time.Millisecond, took)
				log.Print("preempted: ", took > time.Millisecond)
			}
		}()
	})
	c.Settings["preempt"] = "1"
	expectLogged(t, c, "kill-node", "preempted: true")
}
