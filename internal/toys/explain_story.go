package toys

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file adds what the trace shows to episodes. It starts from the read and the change that a story tells, so that
// the cause is about the same broker, partition and epochs.

// witnessOf returns the first operation that has a role in the story of an episode, if that is in its
// proof with an epoch and a time. Otherwise it returns nil.
func witnessOf(e *verdicts.Episode, role divergence.Role) *verdicts.Witness {
	if !e.Divergence.IsTold() || e.Proof == nil {
		return nil
	}
	facts := e.Divergence.Facts
	n := slices.IndexFunc(facts, func(f divergence.Fact) bool { return f.Role == role })
	for _, w := range e.Proof.Witness {
		if n >= 0 && w.Index == facts[n].Index && w.Version != nil && w.ReturnMS != nil {
			return &w
		}
	}
	return nil
}

// explainEpisode sets the cause of an episode's proof. If the episode has a story, it adds the cause to the steps.
func (x *explainer) explainEpisode(e *verdicts.Episode) {
	if e.Proof == nil {
		return
	}
	read := witnessOf(e, divergence.WrongRead)
	if read == nil {
		// A stale read does not explain an episode of contradictory reads.
		if e.Proof.Kind.Divergent() || !e.Diverges() {
			e.Proof.Cause = x.explainAnomaly(e.Proof, e.Node).String()
		}
		return
	}
	newer := witnessOf(e, divergence.MissedWrite)
	if newer == nil || e.Divergence.Kind == divergence.WentBack {
		newer = newerInProof(e.Proof, read)
	}
	m, ok := x.missOf(read, newer)
	if !ok {
		return
	}
	cause := x.explainMiss(m)
	e.Proof.Cause = cause.String()
	if cause.setback != nil {
		x.tellSetback(e, cause)
		correctStory(e, read)
	} else if cause.name != "" {
		tellMiss(e, m, cause)
	}
}

// tellMiss adds a step with the cause, at a time when all that it says had happened.
func tellMiss(e *verdicts.Episode, m miss, cause explanation) {
	at := cause.since
	// The step must follow the change, which the story dates by its acknowledgement.
	if write := witnessOf(e, divergence.MissedWrite); write != nil {
		at = max(at, durationFromMS(*write.ReturnMS))
	}
	at = min(at+time.Microsecond, m.began)
	e.AddStep(at, string(m.node), fmt.Sprintf("missed epoch %d of %s: %s", m.change.Epoch, m.key, cause.details))
}

// tellSetback adds when an outdated push was applied, and when it was queued unless the story has the fault that delayed it.
func (x *explainer) tellSetback(e *verdicts.Episode, cause explanation) {
	applied := cause.setback.outdated
	t := applied.Trace
	queued := x.firstNote(func(note *sim.Entry) bool { return note.Trace.What == push.TracePushQueued && note.Trace.ID == t.ID })
	if queued != nil && e.Fault == nil {
		e.AddStep(queued.At, string(t.Peer), fmt.Sprintf("queued a push of epoch %d of %s for %s", t.Epoch, t.Key, applied.Node))
	}
	what := "an outdated push"
	if cause.name == CauseOutOfOrder || cause.name == CauseSuperseded {
		what = "a late push"
	}
	e.AddStep(applied.At, string(applied.Node),
		fmt.Sprintf("applied %s of epoch %d of %s from %s, although it had had epoch %d", what, t.Epoch, t.Key, t.Peer, cause.setback.newer.Trace.Epoch))
}

// correctStory revises the story of a broker that seems never to have caught up, although it did, and a late push
// then set it back. The history cannot show that when no read came in between.
func correctStory(e *verdicts.Episode, wrong *verdicts.Witness) {
	if e.Divergence.Kind != divergence.NeverCaughtUp || e.Divergence.Blamed == "" {
		return
	}
	revised := *e.Divergence
	revised.Kind = divergence.WentBack
	revised.Summary = "broker " + revised.Blamed + " went back to an old epoch of partition " + wrong.Key + ", and kept it"
	e.Divergence = &revised
	if e.Copies == nil {
		return
	}
	for _, lane := range e.Copies.Lanes {
		for i, cell := range lane.Cells {
			if cell.Index != nil && *cell.Index == wrong.Index {
				lane.Cells[i].Note = "went back"
			}
		}
	}
}
