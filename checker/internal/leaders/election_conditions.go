package leaders

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/words"
)

// blurMS is the longest overlap that may hide between two looks at the instances, in a history that passes. Without
// some such limit, no clean handover could pass: its two events are noticed in the same look.
const blurMS = 1000

// ElectionFindings is what the conditions read of an election.
type ElectionFindings struct {
	*Election
	Recorder Recorder
}

// longest returns the takeover with the longest overlap among those that fit, or nil.
func (f ElectionFindings) longest(fits func(Takeover) bool) *Takeover {
	fitting := slices.DeleteFunc(slices.Clone(f.Takeovers), func(t Takeover) bool { return !fits(t) })
	if len(fitting) == 0 {
		return nil
	}
	return new(slices.MinFunc(fitting, longerFirst))
}

// OneLeader checks that no two instances acted as leader at once, unless the old one's work was fenced.
func (f ElectionFindings) OneLeader() Answer {
	if t := f.longest(Takeover.isUnsafe); t != nil {
		return Violated(t.Summary(), f.Assumes)
	}
	if t := f.longest(func(t Takeover) bool { return t.Overlapped && t.Fencing == MaybeFenced }); t != nil {
		return undecided(t.Summary()+", and their tokens do not show that the old one could be refused", "let a leader work as soon as it is elected, and run again")
	}
	if t := f.longest(func(t Takeover) bool { return t.MostOverlapMS > blurMS && t.Fencing != Fenced }); t != nil {
		return f.open(t)
	}
	return f.holds(", but all the old leader's work had a lower token")
}

// NoOverlap checks that no two instances acted as leader at once, whatever their tokens.
func (f ElectionFindings) NoOverlap() Answer {
	if t := f.longest(func(t Takeover) bool { return t.Overlapped }); t != nil {
		return Violated(t.Summary(), f.Assumes)
	}
	return f.OverlapWithin(blurMS * time.Millisecond)
}

// OverlapWithin checks that no overlap was longer than a limit, whatever the tokens.
func (f ElectionFindings) OverlapWithin(limit time.Duration) Answer {
	limitMS := words.MS(int64(limit))
	if t := f.longest(func(t Takeover) bool { return t.OverlapMS > limitMS }); t != nil {
		return Violated(t.Summary(), f.Assumes)
	}
	if t := f.longest(func(t Takeover) bool { return t.CutShort }); t != nil {
		return undecided(t.Summary()+", until the fault or the run ended", "make the faults last longer, as --fault-for does")
	}
	if t := f.longest(func(t Takeover) bool { return t.MostOverlapMS > limitMS }); t != nil {
		return f.open(t)
	}
	return f.holds(", which is within the limit")
}

// Tested checks that the lead moved.
func (f ElectionFindings) Tested() Answer {
	switch {
	case len(f.Tenures) == 0:
		return Violated("no instance ever led, so nothing was tested", fact)
	case f.Changes == 0:
		return Violated("the lead never moved, so nothing was tested", fact)
	}
	return holds(words.Plural(f.Changes, "change")+" of leader", fact)
}

// holds says how close the instances came to breaking a condition. excuse follows an overlap.
func (f ElectionFindings) holds(excuse string) Answer {
	changes := " in " + words.Plural(f.Changes, "change") + " of leader"
	switch t := f.longest(func(t Takeover) bool { return t.Overlapped || t.MostOverlapMS > 0 }); {
	case t == nil:
		return holds("no two instances acted as leader at once"+changes, f.Assumes)
	case t.Overlapped:
		return holds(t.Summary()+excuse, f.Assumes)
	default:
		return holds(fmt.Sprintf("no overlap was seen%s, and none can have lasted over %s", changes, lengthText(t.MostOverlapMS)), f.Assumes)
	}
}

func (f ElectionFindings) open(t *Takeover) Answer {
	why := fmt.Sprintf("%s may both have acted as leader for up to %s, after the takeover at %.1f s", t.both(), lengthText(t.MostOverlapMS), t.AtMS/1000)
	if f.Recorder == UsersRecorder {
		return undecided(why, recordResignations+", and record the event claims while a node leads")
	}
	return undecided(why, "let each instance tell its role at once, also while it is cut off, or allow that with --max-overlap")
}
