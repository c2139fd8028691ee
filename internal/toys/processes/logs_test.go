package processes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// With acks=1, a leader that is cut off and does not know its successor still acknowledges
// messages that only it has.
func TestADeposedLeaderLosesMessagesThatOnlyItHas(t *testing.T) {
	for _, acks := range []string{"1", "all"} {
		t.Run("acks "+acks, func(t *testing.T) {
			c := launchTest(t, small)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			c.options.Acks = acks
			of, err := c.Logs(ctx, "", 0)
			must(t, err)
			defer of.Close()
			open := func(node string, role systems.Role) systems.Messenger {
				m, err := of.Open(ctx, node, role)
				must(t, err)
				t.Cleanup(func() { must(t, m.Close()) })
				return m
			}
			sender := open("b1", systems.Sender)
			send := func(value int64) (d systems.Delivery) {
				return sender.Do(ctx, false, []systems.Message{{Value: value}})
			}
			deposed := ""
			must(t, systems.Await(ctx, c, "a first message to be taken", func() error {
				d := send(1)
				deposed = d.Node
				return d.Err
			}))
			var polled []int64
			reader := open("b2", systems.Reader)
			readUpTo := func(last int64) {
				must(t, systems.Await(ctx, c, "a message to be polled", func() error {
					d := reader.Do(ctx, true, nil)
					for _, m := range d.Polled {
						polled = append(polled, m.Value)
					}
					if !slices.Contains(polled, last) {
						return fmt.Errorf("polled %v (%v)", polled, d.Err)
					}
					return nil
				}))
			}
			readUpTo(1) // so that it is not the leader's alone
			for _, name := range c.Nodes() {
				if name != deposed {
					must(t, errors.Join(c.Links().Cut(name, deposed), c.Links().Cut(deposed, name)))
				}
			}
			other := "b2"
			if deposed == other {
				other = "b3"
			}
			successor := open(other, systems.Sender)
			must(t, systems.Await(ctx, c, "another leader to take a message", func() error {
				d := successor.Do(ctx, false, []systems.Message{{Value: 2}})
				if d.Err == nil && d.Node == deposed {
					return fmt.Errorf("%s does not know yet that %s is deposed", other, deposed)
				}
				return d.Err
			}))
			leaders, err := of.DataAbilities().LogLeaders(ctx)
			if err != nil || leaders[0] == "" || leaders[0] == deposed {
				t.Errorf("%s leads, %v", leaders[0], err)
			}
			if d := send(3); (d.Type == histories.OK && d.Node == deposed) != (acks == "1") {
				t.Errorf("%s, which is cut off, was sent a message: %+v", deposed, d)
			}
			for _, name := range c.Nodes() {
				if name != deposed {
					must(t, errors.Join(c.Links().Heal(name, deposed), c.Links().Heal(deposed, name)))
				}
			}
			must(t, systems.Await(ctx, c, "a last message to be taken", func() error {
				return successor.Do(ctx, false, []systems.Message{{Value: 4}}).Err
			}))
			readUpTo(4)
			if !slices.Equal(polled, []int64{1, 2, 4}) {
				t.Errorf("polled %v, expected what the deposed leader had alone to be lost", polled)
			}
		})
	}
}
