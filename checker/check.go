package checker

import (
	"context"
	"errors"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/readpath"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// "Not linearizable" is true both of a replica that lags by a millisecond and of two leaders that contradict each other.
// So a check goes on after that answer. It asks whether one order of the writes still explains all reads, and then which
// node was wrong when. Each read path is checked alone first, since one lagging path would otherwise hide all others.

// ErrNothingChecked is returned for a history without any operation that the checks could
// examine. A check that examined nothing is not a pass.
var ErrNothingChecked = prepare.ErrNothingChecked

// Check returns what a history shows. It returns an error, and no verdict, if the options are invalid, or if the history has
// nothing to check or an operation that the model does not have. When ctx is done, it stops searching, and what is not
// decided by then is Undecided. It does not change the history, so it may be called several times at once.
//
// The verdict says whether the promised level held. For a pass or a failure, which also considers lost writes and
// whether the history could have failed, use [github.com/stalemate-io/stalemate.Check].
func Check(ctx context.Context, h *histories.History, o Options) (*Verdict, error) {
	v, err := checkWithoutLog(ctx, h, o)
	if err != nil {
		return nil, err
	}
	return withDoubtsInKept(v), nil
}

func checkWithoutLog(ctx context.Context, h *histories.History, o Options) (*Verdict, error) {
	if h.Instances() != nil {
		v, err := checkElection(h, o)
		if err != nil {
			return nil, err
		}
		v.addDoubts(v.missingEvidence(h))
		return v.verdict(), nil
	}
	if len(h.Operations) == 0 && len(h.Groups()) == 0 && len(h.RoleReports()) > 0 {
		return nil, errNoInstances
	}
	return checkUsable(ctx, h, nil, o)
}

// checkUsable checks a history without the results and times that cannot be used. If there are any, it cannot pass.
func checkUsable(ctx context.Context, h *histories.History, log *histories.Log, o Options) (*Verdict, error) {
	usable, why := prepare.WithoutUnusable(h, &o)
	if why == "" {
		return checkInSteps(ctx, h, log, o)
	}
	usable.Notes = append(slices.Clip(h.Notes), verdicts.Note{Code: histories.CodeUnusableRecord, Text: why})
	v, err := checkInSteps(ctx, usable, log, o)
	if errors.Is(err, ErrNothingChecked) {
		return nil, errors.New(why) // no result fits, so the model or a field is probably the wrong one
	}
	return v, err
}

// checkInSteps has the steps of a check, in their order. log is the system's own log, or nil. steps.go has the steps.
func checkInSteps(ctx context.Context, h *histories.History, log *histories.Log, o Options) (*Verdict, error) {
	ctx, cancel := withTimeLimit(ctx, o)
	defer cancel()
	if err := leaders.ErrIfRoleIsAmbiguous(h); err != nil {
		return nil, err
	}
	for {
		in := newCheckInput(h, log, o)
		reads, err := checkReads(ctx, in)
		if err != nil {
			return nil, err
		}
		losses := findLosses(ctx, in, reads)
		// If the user allows lost writes, what counts is the history without them. That may prove further losses.
		rest := withoutAllowedLosses(in.history, reads.model, &o, slices.Concat(reads.lostByLog, losses.Proven.Writes))
		if rest == nil {
			return assembleVerdict(ctx, in, reads, losses), nil
		}
		rest.Faults = in.asRecorded.Faults
		h = rest
	}
}

// checkSeen judges what clients saw, without any log.
func checkSeen(ctx context.Context, h *histories.History, o Options, state prepare.State) (*draft, checkedReads, error) {
	v, err := checkOnce(ctx, h, &o, state)
	if err != nil {
		return nil, checkedReads{}, err
	}
	if recorded.LacksRealTime(h) {
		v = v.withoutRealTime(h)
		v.warnOfUnwritten(h, o)
	} else {
		gatherEpisodes(h, v)
		v.addHints(ctx, h, o, state)
	}
	return v, v.takeCheckedReads(), nil
}

// checkOnce judges a history with exactly the given options.
func checkOnce(ctx context.Context, h *histories.History, o *Options, state prepare.State) (*draft, error) {
	c, err := prepare.NewInput(h, o, state)
	if err != nil {
		return nil, err
	}
	judge := judgeAsWhole
	if c.Model.Subject == verdicts.OfObjects {
		judge = checkObjects
	}
	v, err := judge(ctx, c)
	if err == nil {
		return finishVerdict(c, v)
	}
	mayUseFallback := c.Model.Fallback != nil && o.Model == Model{} && !c.History.Data.HasStepVersions()
	if mayUseFallback && !errors.Is(err, ErrNothingChecked) {
		// If a value was written twice, a search has to find out which write each read saw.
		withFallback := *o
		withFallback.Model = c.Model.Fallback.AsModel()
		if v, err := checkOnce(ctx, c.History, &withFallback, state); v != nil || errors.Is(err, ErrNothingChecked) {
			return v, err
		}
	}
	return nil, err
}

// finishVerdict completes the verdict of any model.
func finishVerdict(c *prepare.Input, v *draft) (*draft, error) {
	if err := reportIgnoredInput(c, v); err != nil {
		return nil, err
	}
	warnOfMissingClientsAndNodes(c, v)
	if len(v.paths) == 0 {
		v.ReadPaths = readpath.Answered(c)
	}
	return v, nil
}
