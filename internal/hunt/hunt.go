// Package hunt searches a system for broken promises with short random trials, and shrinks and
// repeats the trials that find one.
//
// The times of a trial follow the failovers that the hunt has measured, so on real servers a seed repeats the
// trials only roughly. Code coverage does not steer the trials, since that finds the planted bugs no sooner than
// random trials do.
package hunt

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Hunt is a search and its limits.
type Hunt struct {
	Subject
	Files         Tested // see TestedFiles
	Lab           lab.Lab
	Required      judge.Options // the policy, and the conditions of flags
	Dir           string
	Seed          int64 // 0 for the seed stored in the folder, or else a random one
	Shard, Shards int
	// For limits the search, and ShrinkFor the shrinking of each finding, which is then played
	// Repeat times, but for no longer than RepeatFor unless that is 0.
	For, ShrinkFor, RepeatFor time.Duration
	Repeat                    int
	// Until, unless it is zero, is when shrinking and repeating end at the latest.
	Until        time.Time
	Ignore       lab.Ignored
	CheckTimeout time.Duration // of each trial
	// Parallel is how many trials run side by side; 0 for as many as the machine has room for.
	Parallel int
	// StopOnViolation ends the search at the first finding that is new.
	StopOnViolation bool
	Say             func(format string, a ...any)
	// HasConfirmedFaults is set if the user had to agree to the faults of Subject, since they harm the user's own nodes.
	HasConfirmedFaults bool
	// Given, if not nil, is played Plays times in place of random trials.
	Given *Trial
	Plays int
	// Replay, if not nil, says how a finding is played, in place of the command run.
	Replay Replay

	state        *State
	findDisks    sync.Once
	disks        bool           // can have faults on this machine
	containers   *systems.Shape // of the user, once they were seen
	stores       atomic.Int64   // folders of trials so far
	traits       lab.Traits
	compare      func(first, second string) (string, error) // nil unless the lab is seeded
	pace         measuredPace
	stalls       stallTracker
	twoPlays     time.Duration // how long playTwice last took
	tried, moves counts        // see scheduleGenerator
	// useful and spoilt count the trials with each flag that had a result, and that had none.
	useful, spoilt counts
	blamed         counts // see blameLastFaults
	// Tests replace these.
	play func(ctx context.Context, t Trial, patient bool) (trialOutcome, error)
	now  func() time.Time
}

// maxConsecutiveFailures is how many trials in a row may fail to run.
const maxConsecutiveFailures = 3

// RefusedError reports a hunt that cannot be done as it is described.
type RefusedError struct{ Err error }

func (e *RefusedError) Error() string { return e.Err.Error() }
func (e *RefusedError) Unwrap() error { return e.Err }

func refusedErrorf(format string, a ...any) error { return &RefusedError{fmt.Errorf(format, a...)} }

// Run begins or resumes the hunt, and saves it after each trial. If it has begun, its state is
// returned even with an error.
func (h *Hunt) Run(ctx context.Context) (*State, error) {
	if h.play == nil {
		h.play = h.run
		h.now = time.Now
	}
	h.tried = counts{}
	h.moves = counts{}
	h.useful = counts{}
	h.spoilt = counts{}
	x, err := h.prepareExperiment(nil)
	if err != nil {
		return nil, refusedErrorf("%w", err)
	}
	h.traits = x.Traits
	h.compare = x.Compare
	if _, err := h.generateTrial(ctx, h.Seed, 0, scheduleSize{}, false); err != nil {
		return nil, refusedErrorf("%w", err)
	}
	lock, err := createAndLockFolder(h.Dir)
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	if err := h.loadOrCreateState(); err != nil {
		return nil, err
	}
	s := h.state
	if err = h.clearScratch(); err == nil {
		err = h.replayOldFindings(ctx)
	}
	if err == nil {
		err = h.runSearch(ctx)
	}
	for _, f := range s.Findings {
		for _, step := range []func(context.Context, *Finding) error{h.repeatRecovery, h.playTwice, h.shrinkFinding, h.playTwice, h.measureFailureRate} {
			if err == nil && !f.Known {
				err = step(ctx, f)
			}
		}
	}
	s.Finished = err == nil && ctx.Err() == nil
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		err = nil
	}
	return s, errors.Join(err, s.save(), h.clearScratch())
}
