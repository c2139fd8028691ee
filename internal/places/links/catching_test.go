package links

import (
	"io"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

var pushes = systems.Pattern{Offset: 2, Bytes: []byte("push")}

func TestACaughtMessageArrivesAtItsRelease(t *testing.T) {
	onEachCarrier(t, func(t *testing.T, n *twoNodes) {
		a, b := n.connect()
		caught, release, err := n.CatchMessages("a", "b", systems.Catch{Pattern: pushes})
		must(t, err)
		tell(t, a, b, "1 vote")
		tell(t, b, a, "1 push in the other direction")
		say(t, a, "2 push")
		hearReset(t, a)
		hearNothing(t, b)
		release()
		hear(t, b, "2 push")
		if caught() != 1 {
			t.Errorf("caught %d messages, want 1", caught())
		}
	})
}

func TestDroppedMessagesNeverArrive(t *testing.T) {
	onEachCarrier(t, func(t *testing.T, n *twoNodes) {
		caught, release, err := n.CatchMessages("a", "b", systems.Catch{Pattern: pushes, Drop: true})
		must(t, err)
		const tries = maxCaughtMessages + 2
		for range tries {
			a, b := n.connect()
			tell(t, a, b, "1 vote")
			say(t, a, "2 push")
			hearReset(t, a)
			must(t, b.SetReadDeadline(time.Now().Add(soon)))
			if got, _ := io.ReadAll(b); len(got) > 0 { // it ends with the connection
				t.Fatalf("%q has arrived", got)
			}
		}
		release()
		a, b := n.connect()
		tell(t, a, b, "3 push")
		if caught() != tries {
			t.Errorf("caught %d messages, want %d", caught(), tries)
		}
	})
}
