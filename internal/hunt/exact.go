package hunt

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"time"
)

// In a seeded lab, a trial is the same run each time, unless the system has a source of chance that the lab does not
// control. So a hunt does not assume that. It plays each finding twice, and calls it exact if the plays are the same.

// playTwice finds out whether a finding is exact, and keeps the run of a play that shows it. That has the messages.
func (h *Hunt) playTwice(ctx context.Context, f *Finding) (err error) {
	if h.compare == nil || h.Repeat == 0 || f.Exact || f.Differs != "" {
		return nil
	}
	t := f.Trial
	t.Flags = slices.Concat(t.Flags, f.Length)
	defer func(began time.Time) { h.twoPlays = h.now().Sub(began) }(h.now())
	var plays [2]trialOutcome
	defer func() { err = errors.Join(err, h.clearStore(plays[0].store), h.clearStore(plays[1].store)) }()
	for i := range plays {
		if plays[i], err = h.play(ctx, t, false); err != nil || ctx.Err() != nil {
			return err
		}
	}
	if f.Differs, err = h.compare(plays[0].dir, plays[1].dir); err != nil {
		return err
	}
	if !slices.ContainsFunc(plays[0].symptoms, f.shownBy) {
		f.Differs = cmp.Or(f.Differs, "A play did not show what the trial had shown.")
		return h.state.save()
	}
	f.Exact = f.Differs == ""
	f.Run = plays[0].name()
	return h.state.saveWithRun(plays[0])
}

// withLaterSeed returns the trial with its seed raised. A schedule that passes with its own seed may still fail
// with another: it may be from other code, or from a lab that is not seeded.
func (t Trial) withLaterSeed(by int) Trial {
	seed, _ := strconv.ParseInt(t.Flags[0].Value, 10, 64) // the lab has accepted it
	t.Flags = slices.Clone(t.Flags)
	t.Flags[0].Value = strconv.FormatInt(seed+int64(by), 10)
	return t
}

// cutEnd looks for the fewest moves or rounds from the beginning of an exact finding that show it. Unlike any other
// change, this leaves the run as it was up to there.
func (s *shrinker) cutEnd() {
	whole := s.Trial
	var shorter []Trial
	for i, line := range whole.Faults {
		if line.awaitsRecovery() && i+1 < len(whole.Faults) {
			shorter = append(shorter, Trial{Flags: whole.Flags, Faults: whole.Faults[:i+1]})
		}
	}
	for rounds := 1; rounds < whole.Rounds; rounds++ {
		shorter = append(shorter, Trial{Flags: whole.Flags, Faults: whole.Faults, Rounds: rounds})
	}
	for len(shorter) > 0 {
		if middle := (len(shorter) - 1) / 2; s.reproducesWith(shorter[middle]) {
			shorter = shorter[:middle]
		} else {
			shorter = shorter[middle+1:]
		}
	}
}
