package links

import (
	"errors"
	"io"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/testing/patience"
)

// carriers are the ways in which a connection gets from one node to another.
var carriers = map[string]func(*testing.T) *twoNodes{
	"proxy": func(t *testing.T) *twoNodes { return newTwoNodes(t, Route{}) },
}

func onEachCarrier(t *testing.T, test func(*testing.T, *twoNodes)) {
	for name, nodes := range carriers {
		t.Run(name, func(t *testing.T) { test(t, nodes(t)) })
	}
}

func tell(t *testing.T, from, to net.Conn, text string) {
	t.Helper()
	_, err := io.WriteString(from, text)
	must(t, err)
	hear(t, to, text)
}

func hearReset(t *testing.T, c net.Conn) {
	t.Helper()
	must(t, c.SetReadDeadline(time.Now().Add(soon)))
	if n, err := c.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		t.Fatalf("heard %d bytes, %v: want a reset", n, err)
	}
}

func TestResetEndsOpenConnectionsAtBothEnds(t *testing.T) {
	onEachCarrier(t, func(t *testing.T, n *twoNodes) {
		a, b := n.connect()
		tell(t, a, b, "request")
		tell(t, b, a, "answer")
		for _, want := range []int{1, 0} {
			if got, err := n.Reset("b", "a"); got != want || err != nil {
				t.Fatalf("reset %d connections, %v: want %d", got, err, want)
			}
		}
		hearReset(t, a)
		hearReset(t, b)
		a, b = n.connect()
		tell(t, a, b, "again")
	})
}

func TestWhatIsHeldArrivesAfterWhatANewConnectionSent(t *testing.T) {
	for _, from := range []string{"a", "b"} {
		t.Run("from "+from, func(t *testing.T) {
			onEachCarrier(t, func(t *testing.T, n *twoNodes) {
				to := map[string]string{"a": "b", "b": "a"}[from]
				connect := func() (sender, receiver *net.TCPConn) {
					sender, receiver = n.connect()
					if from == "b" {
						return receiver, sender
					}
					return sender, receiver
				}
				sender, receiver := connect()
				idle, idlePeer := connect()
				tell(t, sender, receiver, "first")
				held, release, err := n.Hold(from, to)
				must(t, err)
				if _, _, err := n.Hold(from, to); err == nil {
					t.Error("a link was held twice")
				}
				tell(t, receiver, sender, "the other way")
				if held() != 0 {
					t.Fatalf("%d connections are held before anything was sent", held())
				}
				_, err = io.WriteString(sender, "late")
				must(t, err)
				hearReset(t, sender)
				again, peer := connect()
				tell(t, again, peer, "later")
				_, err = io.WriteString(receiver, "into the void")
				must(t, err)
				hearNothing(t, receiver)
				if held() != 1 {
					t.Errorf("%d connections are held, want 1", held())
				}
				release()
				hear(t, receiver, "late")
				hearEnd(t, receiver)
				tell(t, again, peer, "still open")
				tell(t, idle, idlePeer, "never caught")
			})
		})
	}
}

func TestAHoldThatIsNeverReleasedEndsWithTheMesh(t *testing.T) {
	onEachCarrier(t, func(t *testing.T, n *twoNodes) {
		a, _ := n.connect()
		_, _, err := n.Hold("a", "b")
		must(t, err)
		_, err = io.WriteString(a, "late")
		must(t, err)
		hearReset(t, a)
		must(t, n.Close()) // and no goroutine is left
	})
}

func TestNoTrafficMeetsAPartOfChangesMadeTogether(t *testing.T) {
	m := New("127.0.0.1", "a", "b")
	there, back := m.links[pair{"a", "b"}], m.links[pair{"b", "a"}]
	var seen atomic.Bool
	done := make(chan struct{})
	must(t, m.Together(func() error {
		must(t, m.Cut("a", "b"))
		go func() {
			defer close(done)
			seen.Store(there.condition().cut && back.condition().cut)
		}()
		time.Sleep(quiet)
		return m.Cut("b", "a")
	}))
	patience.Receive(t, done)
	if !seen.Load() {
		t.Error("one link was seen cut without the other")
	}
}

func TestMessagesAreCaughtInTheFirstHalfOfTheirDelay(t *testing.T) {
	for _, test := range []struct {
		caught int
		since  time.Duration
		want   bool
	}{{1, time.Hour / 2, false}, {1, time.Hour, true}, {3, 2 * time.Hour, false}, {4, 4 * time.Hour, true}, {5, 9 * time.Hour / 2, false}, {1, 6 * time.Hour, false}} {
		trap := &trap{delay: 10 * time.Hour, window: 5 * time.Hour, caught: test.caught, sprung: time.Now().Add(-test.since)}
		if got := trap.catchesConnection(time.Now()); got != test.want {
			t.Errorf("after %d in %v, catches is %v", test.caught, test.since, got)
		}
	}
}
