package checkcmd

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reading/folders"
)

// inputs are the texts that a command reads, by name. A text that was looked at is
// kept until it is taken.
type inputs struct {
	c    *cobra.Command
	seen map[string]*cli.Input
	// failed has the inputs that ran out of time while they were looked at. What a pipe had delivered
	// by then is gone, so it must not be opened again.
	failed map[string]error
	// ctx ends with the time limit of the present history. commandCtx ends only on a signal, or at the limit on memory.
	ctx, commandCtx context.Context
	timeout         time.Duration
	stop            func()
	// isOneOfBatch is set while other histories are checked at the same time. Their caller then tunes the garbage collector.
	isOneOfBatch bool
}

// newInputs starts the clock for the first history, and the watch on the memory of the whole command. A limit of 0 means
// that the user has set none.
func newInputs(c *cobra.Command, timeout time.Duration, memoryMB int) *inputs {
	commandCtx, stopWatching := cli.WithMemoryLimit(c.Context(), memoryMB)
	in := (&inputs{c: c, commandCtx: commandCtx, timeout: timeout}).forNextHistory()
	stopClock := in.stop
	in.stop = func() {
		stopClock()
		stopWatching()
	}
	return in
}

// forNextHistory returns inputs with a new time limit. They share nothing with all, so another goroutine may use them.
func (all *inputs) forNextHistory() *inputs {
	next := &inputs{c: all.c, seen: map[string]*cli.Input{}, failed: map[string]error{}, ctx: all.commandCtx, commandCtx: all.commandCtx, timeout: all.timeout, stop: func() {}}
	if all.timeout > 0 {
		next.ctx, next.stop = context.WithTimeout(all.commandCtx, all.timeout)
	}
	return next
}

// forSource returns the inputs for checking one source. Any of its files that are already open move to the result.
// The first source keeps the time limit of all, so that the time for finding it counts too.
func (all *inputs) forSource(number int, s source) *inputs {
	own := all.forNextHistory()
	if number == 0 {
		own.ctx = all.ctx
	}
	for _, name := range s.Files {
		own.failed[name] = all.failed[name]
		if in := all.seen[name]; in != nil {
			in.SetContext(own.ctx)
			own.seen[name] = in
			delete(all.seen, name)
		}
	}
	return own
}

// Context returns the context for the present history.
func (all *inputs) Context() context.Context { return all.ctx }

// Close stops the clock.
func (all *inputs) Close() { all.stop() }

// look opens an input without consuming it.
func (all *inputs) look(name string) (*cli.Input, error) {
	if in := all.seen[name]; in != nil {
		return in, nil
	}
	if err := all.failed[name]; err != nil {
		return nil, err
	}
	in, err := cli.OpenInputWithin(all.ctx, all.c, name)
	if err == nil {
		all.seen[name] = in
	} else if errors.Is(err, judge.ErrInterrupted) {
		all.failed[name] = err
	}
	return in, err
}

// take returns an input for reading, which the caller has to close.
func (all *inputs) take(name string) (*cli.Input, error) {
	in, err := all.look(name)
	delete(all.seen, name)
	return in, err
}

// beginsLike reports whether one of the tests accepts the beginning of an input. It returns false for a
// folder, and for an input that cannot be read.
func (all *inputs) beginsLike(name string, tests ...func(head []byte) bool) bool {
	if folders.IsFolder(name) {
		return false
	}
	in, err := all.look(name)
	return err == nil && slices.ContainsFunc(tests, func(accepts func([]byte) bool) bool { return accepts(in.Head()) })
}
