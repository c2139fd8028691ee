package memnet

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/nettest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// pair is the hosts a and b.
type pair struct {
	*Network
	a, b *Sockets
}

func newPair(c Conditions, seed uint64) pair {
	n := New([]string{"a", "b"}, c, rand.New(rand.NewPCG(seed, 0)))
	return pair{n, n.Host("a").Boot(), n.Host("b").Boot()}
}

func (p pair) connect() (near, far net.Conn, err error) {
	if near, err = p.a.Dial(context.Background(), "tcp", "b:80"); err == nil {
		far, err = p.b.Listener().Accept()
	}
	return near, far, err
}

// next returns what arrives within a second, and the error that ends the reading.
func next(c net.Conn) (string, error) {
	if err := c.SetReadDeadline(time.Now().Add(time.Second)); err != nil {
		return "", err
	}
	text, err := io.ReadAll(c)
	return string(text), err
}

func TestAConnectionIsANetConn(t *testing.T) {
	nettest.TestConn(t, func() (near, far net.Conn, stop func(), err error) {
		p := newPair(Conditions{}, 1)
		near, far, err = p.connect()
		return near, far, func() { p.a.Crash(); p.b.Crash() }, err
	})
}

func TestACutHoldsOneDirectionUntilItHeals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(Conditions{Latency: time.Millisecond}, 1)
		near, far, err := p.connect()
		must(t, errors.Join(err, p.Cut("a", "b")))
		_, _ = near.Write([]byte("there"))
		_, _ = far.Write([]byte("back"))
		there, _ := next(far)
		back, _ := next(near)
		if there != "" || back != "back" || p.Held("a", "b") != 1 {
			t.Errorf("%q and %q arrived, and %d were held", there, back, p.Held("a", "b"))
		}
		must(t, p.Heal("a", "b"))
		if there, _ = next(far); there != "there" {
			t.Errorf("%q arrived after the heal", there)
		}
	})
}

func TestADialOverACutReachesTheHostThatIsUpAtTheHeal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(Conditions{NoWaiting: true}, 1)
		p.b.Crash()
		if _, err := p.a.Dial(t.Context(), "tcp", "b"); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("dialling a host that is down: %v", err)
		}
		must(t, p.Cut("b", "a"))
		near, err := p.a.Dial(t.Context(), "tcp", "b")
		must(t, err)
		_, _ = near.Write([]byte("late"))
		listener := p.Host("b").Boot().Listener()
		must(t, p.Heal("b", "a"))
		far, err := listener.Accept()
		must(t, err)
		if text, _ := next(far); text != "late" {
			t.Errorf("%q arrived", text)
		}
	})
}

func TestDiallingInALoopLetsTimePass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(Conditions{NoWaiting: true}, 1)
		p.b.Crash()
		began := time.Now()
		for range 2 * maxInstantRefusals {
			_, _ = p.a.Dial(t.Context(), "tcp", "b")
		}
		if time.Since(began) == 0 {
			t.Error("the clock stood")
		}
	})
}

func TestAHeldMessageArrivesAfterItsSenderHasGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(Conditions{}, 1)
		near, far, err := p.connect()
		must(t, err)
		held, release, err := p.Hold("a", "b")
		must(t, err)
		_, _ = near.Write([]byte("old"))
		if _, err := next(near); !errors.Is(err, syscall.ECONNRESET) || held() != 1 {
			t.Errorf("the sender saw %v, and %d were held", err, held())
		}
		p.a.Crash()
		if text, _ := next(far); text != "" {
			t.Errorf("%q arrived too early", text)
		}
		release()
		if text, err := next(far); text != "old" || err != nil {
			t.Errorf("%q arrived, with %v", text, err)
		}
	})
}

// Whatever happens to the network, a reader gets a prefix of what was written, and all of it unless the
// connection broke.
func TestAStreamHasNoGapsAndKeepsItsOrder(t *testing.T) {
	for seed := range uint64(300) {
		synctest.Test(t, func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 1))
			p := newPair(Conditions{Latency: 5 * time.Millisecond, Late: 0.3, Loss: 0.5, LateBy: 50 * time.Millisecond}, seed)
			p.SetTroubled(true)
			near, far, err := p.connect()
			must(t, err)
			var sent, got []byte
			var reading sync.WaitGroup
			reading.Go(func() { got, _ = io.ReadAll(far) })
			broke := false
			for i := range 60 {
				if n, _ := near.Write([]byte{byte(i), byte(i)}); n > 0 {
					sent = append(sent, byte(i), byte(i))
				}
				broke = disturb(p, rng) || broke
				time.Sleep(time.Duration(rng.IntN(4)) * time.Millisecond)
			}
			_ = near.Close()
			must(t, p.Heal("a", "b"))
			reading.Wait()
			time.Sleep(time.Second) // for the thaws
			if !bytes.HasPrefix(sent, got) || (!broke && len(got) != len(sent)) {
				t.Errorf("seed %d, broken %v: sent %v, got %v", seed, broke, sent, got)
			}
		})
	}
}

// disturb does something to the link from a to b, and reports whether that breaks its connections.
func disturb(p pair, rng *rand.Rand) (breaks bool) {
	switch n := rng.IntN(200); {
	case n < 20:
		_ = p.Cut("a", "b")
	case n < 60:
		_ = p.Heal("a", "b")
	case n < 70:
		_ = p.Delay("a", "b", 20*time.Millisecond)
	case n < 90:
		time.AfterFunc(10*time.Millisecond, p.Host([]string{"a", "b"}[n%2]).Freeze())
	case n == 90:
		_, _ = p.Reset("a", "b")
		return true
	case n == 91:
		p.a.Crash()
		return true
	case n == 92:
		_, release, _ := p.Hold("a", "b")
		time.AfterFunc(30*time.Millisecond, release)
		return true
	}
	return false
}

// exchangePackets sends 200 packets from a to b, and returns the numbers of the packets that arrive.
func (p pair) exchangePackets(t *testing.T) (got []byte) {
	for i := range 200 {
		_, err := p.a.PacketConn().WriteTo([]byte{byte(i)}, Addr("b"))
		must(t, err)
	}
	must(t, p.b.PacketConn().SetReadDeadline(time.Now().Add(time.Second)))
	for b := make([]byte, 1); ; got = append(got, b[0]) {
		if _, from, err := p.b.PacketConn().ReadFrom(b); err != nil || from != Addr("a") {
			return got
		}
	}
}

func TestPacketsAreLostOnlyInTroubleOrAtACut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(Conditions{Latency: time.Millisecond, Loss: 0.5}, 1)
		if got := p.exchangePackets(t); len(got) != 200 || slices.IsSorted(got) {
			t.Errorf("on an intact link, %v arrived", got)
		}
		p.SetTroubled(true)
		if got := len(p.exchangePackets(t)); got < 60 || got > 140 {
			t.Errorf("%d of 200 arrived, of which half are lost", got)
		}
		must(t, p.Cut("a", "b"))
		during := p.exchangePackets(t)
		must(t, p.Heal("a", "b"))
		p.SetTroubled(false)
		if after := p.exchangePackets(t); len(during) != 0 || len(after) != 200 {
			t.Errorf("%d arrived during a cut, and %d after it", len(during), len(after))
		}
	})
}

func TestAFrozenHostLearnsOfAResetOnlyWhenItGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(Conditions{}, 1)
		near, far, err := p.connect()
		must(t, err)
		must(t, far.Close())
		_, err = near.Write([]byte("answered by a reset"))
		must(t, err)
		time.Sleep(time.Second)
		thaw := p.Host("a").Freeze()
		_, err = near.Write([]byte("x"))
		must(t, err)
		thaw()
		if _, err := near.Write([]byte("x")); !errors.Is(err, syscall.EPIPE) {
			t.Errorf("a write after the pause gives %v", err)
		}
	})
}

func TestItIsCalmOnlyAWhileAfterTheLastTrouble(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(Conditions{CalmAfter: 5 * time.Second}, 1)
		for i, step := range []struct {
			troubled bool
			lasts    time.Duration
			calm     bool
		}{
			{false, 6 * time.Second, true},
			{true, time.Minute, false},
			{false, 4 * time.Second, false},
			{true, 2 * time.Second, false},
			{false, 6 * time.Second, true},
		} {
			p.SetTroubled(step.troubled)
			time.Sleep(step.lasts)
			if took := p.UpTo(time.Second); (took <= baseLatency) != step.calm {
				t.Errorf("after step %d a sync takes %v", i, took)
			}
		}
	})
}

func TestPeersLearnOfAPowerLossOnlyWhenTheHostIsBack(t *testing.T) {
	const away = 50 * time.Second
	for sent, want := range map[string]time.Duration{"": 4 * defaultKeepAlive, "before": away, "meanwhile": away} {
		synctest.Test(t, func(t *testing.T) {
			p := newPair(Conditions{Latency: time.Millisecond}, 1)
			near, _, err := p.connect()
			must(t, err)
			if sent == "before" {
				_, _ = near.Write([]byte("x"))
			}
			p.b.LosePower()
			if sent == "meanwhile" {
				_, _ = near.Write([]byte("x"))
			}
			time.AfterFunc(away, func() { p.Host("b").Boot() })
			began := time.Now()
			_, err = near.Read(make([]byte, 1))
			if took := time.Since(began).Round(time.Second); err == nil || took != want {
				t.Errorf("sent %q: %v after %v", sent, err, took)
			}
		})
	}
}

func TestConnectionsCanHavePortsAndBeHalfClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(Conditions{Ports: true}, 1)
		for _, want := range []string{"10.77.0.1:49152", "10.77.0.1:49153"} {
			near, far, err := p.connect()
			must(t, err)
			if far.RemoteAddr().String() != want || near.LocalAddr().String() != want || near.RemoteAddr().String() != "10.77.0.2:80" {
				t.Errorf("%v is connected to %v", far.RemoteAddr(), near.RemoteAddr())
			}
			must(t, near.(*conn).CloseWrite())
			_, err = next(far)
			must(t, err)
			_, _ = far.Write([]byte("back"))
			_, err = near.Write([]byte("x"))
			if back, _ := next(near); back != "back" || !errors.Is(err, syscall.EPIPE) {
				t.Errorf("read %q, and a write gave %v", back, err)
			}
		}
	})
}

func TestPacketsArriveTwiceOnlyInTrouble(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(Conditions{Latency: time.Millisecond, Duplicates: 0.5}, 1)
		if got := p.exchangePackets(t); len(got) != 200 {
			t.Errorf("%d of 200 arrived on an intact link", len(got))
		}
		p.SetTroubled(true)
		got := p.exchangePackets(t)
		apart := len(slices.Compact(slices.Clone(got)))
		distinct := len(slices.Compact(slices.Sorted(slices.Values(got))))
		if len(got) > 340 || apart < 260 || distinct != 200 {
			t.Errorf("%d arrived, %d not right after their copy, and %d differ", len(got), apart, distinct)
		}
	})
}
