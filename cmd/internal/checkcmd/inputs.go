package checkcmd

import (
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
	*cli.InputTimer
}

// newInputs starts the clock for the first history. A limit of 0 means none.
func newInputs(c *cobra.Command, limit time.Duration) *inputs {
	return &inputs{c: c, seen: map[string]*cli.Input{}, failed: map[string]error{}, InputTimer: cli.StartInputTimer(c.Context(), limit)}
}

// look opens an input without consuming it.
func (all *inputs) look(name string) (*cli.Input, error) {
	if in := all.seen[name]; in != nil {
		return in, nil
	}
	if err := all.failed[name]; err != nil {
		return nil, err
	}
	in, err := cli.OpenInputWithin(all.c, name, all.Context)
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
