package fleet

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// withSenderHelper calls do with the helper of a link's sender, unless a fault has killed that.
func (l *Links) withSenderHelper(from, to string, do func(context.Context, Helper) error) error {
	if err := l.validateLink(from, to); err != nil {
		return err
	}
	if err := l.Prepare(); err != nil {
		return err
	}
	l.fleet.shaping.Lock()
	defer l.fleet.shaping.Unlock()
	h := l.fleet.get(from)
	if h.helper == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	if err := do(ctx, h.helper); err != nil {
		return fmt.Errorf("the connections of %s: %w", from, err)
	}
	return nil
}

// Reset implements systems.LinkAbilities.Reset, as Hold does.
func (l *Links) Reset(a, b string) (n int, err error) {
	err = l.withSenderHelper(a, b, func(ctx context.Context, h Helper) (err error) {
		n, err = h.Reset(ctx, b)
		return err
	})
	return n, err
}

func (l *Links) Hold(from, to string) (held func() int, release func(), err error) {
	return l.holdTraffic(from, to, nil)
}

// HoldMessage implements systems.LinkAbilities.HoldMessage.
func (l *Links) HoldMessage(from, to string, p systems.Pattern, d time.Duration) (held func() int, cancel func(), err error) {
	return l.holdTraffic(from, to, &helper.Message{Pattern: p, Delay: d})
}

// CatchMessages implements systems.LinkAbilities.CatchMessages.
func (l *Links) CatchMessages(from, to string, c systems.Catch) (caught func() int, release func(), err error) {
	return l.holdTraffic(from, to, &helper.Message{Pattern: c.Pattern, Drop: c.Drop})
}

func (l *Links) holdTraffic(from, to string, m *helper.Message) (caught func() int, release func(), err error) {
	err = l.withSenderHelper(from, to, func(ctx context.Context, h Helper) error {
		link := systems.Link{From: from, To: to}
		l.mu.Lock()
		// Caught starts at 0 for each hold. Held counts the packets of cuts and delays, and stays.
		l.latest[link] = helper.Counts{Held: l.latest[link].Held}
		l.mu.Unlock()
		return h.Hold(ctx, to, m)
	})
	caught = func() int { return l.trafficCounts(from, to).Caught }
	release = sync.OnceFunc(func() {
		_ = l.withSenderHelper(from, to, func(ctx context.Context, h Helper) error { return h.Release(ctx, to) }) // one that has ended holds nothing
	})
	return caught, release, err
}
