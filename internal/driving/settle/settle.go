// Package settle decides when the final reads of a run may begin.
//
// A final read that is stale makes a history divergent, so nothing may be on its way then. It is not enough that the
// nodes agree once: they also agree while none of them has got the last write. So the agreement must last. If the state
// changes during the final reads even so, these are repeated.
package settle

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

const (
	// stablePeriod is for how long the nodes must agree without a change, or half of the limit if that is shorter.
	stablePeriod = time.Second
	// pollInterval is the pause between two rounds of questions while they differ.
	pollInterval = 50 * time.Millisecond
	maxRepeats   = 2
)

var errJustChanged = errors.New("their state keeps changing")

// Agreement follows whether the nodes of a cluster agree.
type Agreement struct {
	// Look asks every node once, without recording that. It returns their common state in any form, or their difference.
	Look func(context.Context) (state string, difference error)
	// Limit is how long the nodes may take to agree. If it is 0, they are asked only once.
	Limit time.Duration

	state    string
	isAgreed bool
}

// Await returns once the nodes have agreed for a while, or returns their last difference when the time is up. The time for
// which the last agreement has to last may go beyond the limit.
func (a *Agreement) Await(ctx context.Context) error {
	a.isAgreed = false
	if a.Limit == 0 {
		_, err := a.Look(ctx)
		return err
	}
	err := FirstAgreement(ctx, a.Limit, func(limited context.Context) (err error) {
		if a.state, err = a.Look(limited); err != nil {
			return err
		}
		if !sleep.For(ctx, min(stablePeriod, a.Limit/2)) {
			return ctx.Err()
		}
		return a.confirmUnchanged(ctx)
	})
	a.isAgreed = err == nil
	return err
}

func (a *Agreement) confirmUnchanged(ctx context.Context) error {
	state, err := a.Look(ctx)
	if err == nil && state != a.state {
		return errJustChanged
	}
	return err
}

// ReadFinally calls read, which records the event final-reads with some further fields, and then the reads. If the nodes no
// longer agree on the same state afterwards, it calls wait, which must use Await, and then read again.
func (a *Agreement) ReadFinally(ctx context.Context, settled bool, wait func(context.Context) error, read func(settled bool, fields ...histories.Field)) {
	read(settled)
	for range maxRepeats {
		if !settled || !a.isAgreed || a.confirmUnchanged(ctx) == nil {
			return
		}
		settled = wait(ctx) == nil
		if ctx.Err() != nil {
			return
		}
		read(settled, histories.Field{Name: lexicon.Again, Value: histories.Bool(true)})
	}
}

// FirstAgreement calls agree until it finds no difference between the nodes, or returns the last difference when the time is up.
func FirstAgreement(ctx context.Context, limit time.Duration, agree func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	deadline, _ := ctx.Deadline() // a connection may notice it before ctx does
	var err error
	for {
		now := agree(ctx)
		if now == nil {
			return nil
		}
		if err == nil || (ctx.Err() == nil && time.Now().Before(deadline)) { // otherwise it was only interrupted
			err = now
		}
		if !sleep.For(ctx, pollInterval) {
			if errors.Is(ctx.Err(), context.Canceled) {
				return fmt.Errorf("interrupted before all nodes agreed: %w", err)
			}
			return fmt.Errorf("the nodes still disagree after %v: %w", limit, err)
		}
	}
}
