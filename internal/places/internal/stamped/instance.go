package stamped

import (
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/nodeclock"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Instance tells an application what one of its instances has printed, and when by this machine's clock. A nil
// Instance does nothing.
//
// Podman before 5.8 rounds its stamps down to whole seconds. They cannot show whether a stream is late, nor which of
// two lines came first. So such an engine is polled: a line that one response lacks was printed after that request.
type Instance struct {
	name   string
	of     systems.Instances
	offset *nodeclock.Meter

	isStreaming     bool
	hasWholeSeconds atomic.Bool
	// polledAt is when the last successful poll was sent, or zero.
	polledAt time.Time
}

// errMustPoll ends the stream that brought the first stamp in whole seconds.
var errMustPoll = errors.New("the engine stamps lines in whole seconds")

// NewInstance returns nil unless the named instance is one whose lines are wanted. offset measures the clock that
// stamps its lines.
func NewInstance(name string, of systems.Instances, offset *nodeclock.Meter) *Instance {
	if !slices.Contains(of.Names, name) || of.Printed == nil || of.Asked == nil {
		return nil
	}
	return &Instance{name: name, of: of, offset: offset}
}

// HasWholeSeconds reports whether the engine's stamps lack a fraction. Poll then gives better times than Stream.
func (in *Instance) HasWholeSeconds() bool { return in != nil && in.hasWholeSeconds.Load() }

// Stream calls copyLines, which asks for the lines that are missing, and perhaps for all further ones.
func (in *Instance) Stream(copyLines func() error) error {
	if in == nil {
		return copyLines()
	}
	in.isStreaming = true
	answered := in.of.Asked(in.name)
	err := copyLines()
	answered(err == nil)
	in.isStreaming = false
	return err
}

// Poll calls copyLines, which asks only for the lines that the engine has now.
func (in *Instance) Poll(copyLines func() error) error {
	sent := time.Now()
	if err := copyLines(); err != nil || in == nil {
		return err
	}
	in.polledAt = sent
	if in.of.Polled != nil {
		in.of.Polled(in.name, sent)
	}
	return nil
}

// handleLine passes on a line. It returns errMustPoll if the present stream should end.
func (in *Instance) handleLine(line string, stamp time.Time, isWholeSecond bool) error {
	if in == nil {
		return nil
	}
	from, to := in.timeOf(stamp, isWholeSecond)
	in.of.Printed(in.name, line, from, to)
	if isWholeSecond && !in.hasWholeSeconds.Swap(true) && in.isStreaming {
		return errMustPoll
	}
	return nil
}

// timeOf returns between which times of this machine the engine received a line that has just arrived.
func (in *Instance) timeOf(stamp time.Time, isWholeSecond bool) (from, to time.Time) {
	from, to, isKnown := in.offset.FromWall(stamp)
	if isWholeSecond {
		_, to, isKnown = in.offset.FromWall(stamp.Add(time.Second))
	}
	now := time.Now()
	if !isKnown || to.After(now) {
		to = now
	}
	// A clock that has jumped ahead since its last sample puts the line into the future. Its stamp then shows nothing.
	if from.After(now) {
		from = time.Time{}
	}
	if from.Before(in.polledAt) && in.polledAt.Before(to) {
		from = in.polledAt
	}
	return from, to
}
