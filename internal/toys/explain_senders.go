package toys

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A real node cannot trace that it was killed, or that its message was lost. This file finds out both.

// kill is the death of a node at some moment between two times.
type kill struct {
	node     node.ID
	from, to time.Duration
}

// killsIn returns the kills that a trace shows, or else the kills among the faults of a run. tested
// may be nil.
func killsIn(trace []sim.Entry, tested *verdicts.Tested) (kills []kill) {
	for i := range trace {
		if e := &trace[i]; e.Kind == sim.Crashed {
			kills = append(kills, kill{e.Node, e.At, e.At})
		}
	}
	if len(kills) > 0 || tested == nil {
		return kills
	}
	for _, f := range tested.Faults {
		if !f.Traits.Any(histories.Kills) || !f.TookEffect || f.FromMS == nil {
			continue
		}
		restart := time.Duration(histories.OpenTime)
		if f.ToMS != nil {
			restart = durationFromMS(*f.ToMS - f.HealingMS)
		}
		for _, target := range f.Targets {
			kills = append(kills, kill{node.ID(target), durationFromMS(*f.FromMS), restart})
		}
	}
	return kills
}

func durationFromMS(ms float64) time.Duration { return time.Duration(ms * float64(time.Millisecond)) }

// killedSince reports whether the node that traced an entry was killed between then and until.
func killedSince(e *sim.Entry, until time.Duration, kills []kill) bool {
	return slices.ContainsFunc(kills, func(k kill) bool { return k.node == e.Node && k.from <= until && k.to >= e.At })
}

// attemptLost reports whether an attempt to send a queued push had failed by until, and a copy never arrived.
// killed says that its sender had died by then.
func attemptLost(queued *sim.Entry, until time.Duration, killed bool, trace []sim.Entry) bool {
	broker := queued.Trace.Peer
	failed := killed
	missing := 0
	for i := range trace {
		e := &trace[i]
		switch t := &e.Trace; {
		case e.Kind != sim.Noted || e.At < queued.At || t.ID != queued.Trace.ID:
		case t.What == push.TracePushReceived && e.Node == broker && t.Peer == queued.Node:
			missing--
		case e.Node != queued.Node || t.Peer != broker:
		case t.What == push.TracePushSent:
			missing++
		case t.What == push.TracePushUnanswered || t.What == push.TracePushDropped:
			failed = failed || e.At <= until
		}
	}
	return failed && missing > 0
}
