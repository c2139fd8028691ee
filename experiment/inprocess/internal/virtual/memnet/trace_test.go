package memnet

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
)

func TestTheObserverLearnsWhatBecameOfAMessage(t *testing.T) {
	later := func(f func()) { time.AfterFunc(time.Second, f) }
	const atOnce, healed = "delivered at 0.000 s", ", delivered at 1.000 s"
	for name, c := range map[string]struct {
		before, after func(pair)
		conditions    Conditions
		tcp, udp      string
	}{
		"intact":    {tcp: atOnce, udp: atOnce},
		"loss":      {conditions: Conditions{Loss: 1}, tcp: atOnce, udp: "dropped by packet loss"},
		"duplicate": {conditions: Conditions{Duplicates: 1}, tcp: atOnce, udp: atOnce + "; a duplicate, " + atOnce},
		"partition": {
			before: func(p pair) { _ = p.Cut("a", "b") },
			after:  func(p pair) { later(func() { _ = p.Heal("a", "b") }) },
			tcp:    "held by a partition" + healed, udp: "dropped by a partition",
		},
		"hold": {
			before: func(p pair) {
				_, release, _ := p.Hold("a", "b")
				later(release)
			},
			tcp: "held by a hold" + healed, udp: "held by a hold" + healed,
		},
		"pause on the way": {
			after: func(p pair) { later(p.Host("b").Freeze()) },
			tcp:   "held by the receiver's pause" + healed, udp: "held by the receiver's pause" + healed,
		},
		"pause without an end": {
			before: func(p pair) { p.Host("b").Freeze() },
			tcp:    "held by the receiver's pause, never delivered", udp: "held by the receiver's pause, never delivered",
		},
		"pause that ends before the arrival": {
			before: func(p pair) { time.AfterFunc(time.Nanosecond, p.Host("b").Freeze()) },
			tcp:    atOnce, udp: atOnce,
		},
		"crash of a paused sender": {
			before: func(p pair) { p.Host("a").Freeze() },
			after:  func(p pair) { p.a.Crash() },
			tcp:    "held by the sender's pause, dropped by the sender's crash", udp: "held by the sender's pause, dropped by the sender's crash",
		},
		"reset": {after: func(p pair) { _, _ = p.Reset("a", "b") }, tcp: "dropped by a reset", udp: atOnce},
		"power loss": {
			before: func(p pair) { p.b.LosePower() },
			after:  func(p pair) { later(func() { p.Host("b").Boot() }) },
			tcp:    "held by a power loss, dropped by a closed socket at 1.000 s", udp: "dropped by the receiver's crash at 0.000 s",
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := newPair(c.conditions, 1)
			var journeys []string
			p.Observe(func(m messagelog.Message, _ Flow, _ []byte) {
				if m.Number > len(journeys) {
					journeys = append(journeys, "")
				}
				journeys[m.Number-1] = m.Journey()
			})
			p.SetTroubled(true)
			near, far, err := p.connect()
			must(t, err)
			defer p.b.Crash()
			go func() { _, _ = io.ReadAll(far) }()
			go func() {
				for err := error(nil); err == nil; {
					_, _, err = p.b.PacketConn().ReadFrom(nil)
				}
			}()
			if c.before != nil {
				c.before(p)
			}
			_, _ = near.Write([]byte("x"))
			_, _ = p.a.PacketConn().WriteTo([]byte("x"), Addr("b"))
			if c.after != nil {
				c.after(p)
			}
			time.Sleep(time.Minute)
			synctest.Wait()
			if got, want := strings.Join(journeys, "; "), c.tcp+"; "+c.udp; got != want {
				t.Errorf("%s: expected %q, found %q", name, want, got)
			}
		})
	}
}
