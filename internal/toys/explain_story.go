package toys

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// storyExplainer adds what the trace shows to the stories of divergences. It starts from the read and
// the change that a story tells, so that the cause is about the same broker, partition and epochs.
type storyExplainer struct {
	system string
	trace  []sim.Entry
	truth  []protocol.Change
	kills  []kill
}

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

// explain sets the cause of an episode's proof, and adds it to the steps.
func (x storyExplainer) explain(e *verdicts.Episode) {
	read := witnessOf(e, divergence.WrongRead)
	if read == nil {
		return
	}
	if late := findLatePush(e.Proof, read, x.trace); late != nil {
		e.Proof.Cause = late.cause()
		x.tellLatePush(e, late)
		correctStory(e, read)
		return
	}
	write := witnessOf(e, divergence.MissedWrite)
	if write == nil {
		return
	}
	n := slices.IndexFunc(x.truth, func(c protocol.Change) bool {
		return c.Partition.String() == write.Key && int64(c.Epoch) == *write.Version
	})
	if n < 0 {
		return
	}
	readAt := durationFromMS(*read.CallMS)
	e.Proof.Cause = explainRead(x.system, node.ID(read.Node), read.Key, x.truth[n], readAt, x.trace, x.kills)
	details := strings.TrimPrefix(e.Proof.Cause, CauseOf(e.Proof)+": ")
	// The new step must come after the fault, and after the change, which the story dates by its acknowledgement.
	at := durationFromMS(*write.ReturnMS)
	if e.Fault != nil && e.Fault.FromMS != nil {
		at = max(at, durationFromMS(*e.Fault.FromMS))
	}
	at = min(at+time.Microsecond, readAt)
	e.AddStep(at, read.Node, fmt.Sprintf("missed epoch %d of %s: %s", *write.Version, read.Key, details))
}

// tellLatePush adds when a late push was applied, and when it was queued unless the story has the fault that delayed it.
func (x storyExplainer) tellLatePush(e *verdicts.Episode, late *latePush) {
	broker := late.applied.Node
	t := late.applied.Trace
	n := slices.IndexFunc(x.trace, func(queued sim.Entry) bool {
		return queued.Node == t.Peer && queued.Trace.What == push.TracePushQueued && queued.Trace.ID == t.ID && queued.Trace.Peer == broker
	})
	if n >= 0 && e.Fault == nil {
		e.AddStep(x.trace[n].At, string(t.Peer), fmt.Sprintf("queued a push of epoch %d of %s for %s", t.Epoch, t.Key, broker))
	}
	e.AddStep(late.applied.At, string(broker), fmt.Sprintf("applied a late push of epoch %d of %s from %s, although it had had epoch %d", t.Epoch, t.Key, t.Peer, late.newer.Epoch))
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
