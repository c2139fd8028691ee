package toys

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
)

// This file explains why a broker of push lacked a change: it either had the change and was set back, or never got it.

// updateMetadata is the kind of push that feeds the cache from which a broker answers.
const updateMetadata = "UpdateMetadata"

func (x *explainer) explainBroker(m miss) explanation {
	if s := x.findSetback(m); s != nil {
		return x.explainSetback(m, s)
	}
	applied := x.firstNote(func(e *sim.Entry) bool { return isAppliedToCopy(e, m) && e.Trace.Epoch >= m.change.Epoch })
	if applied != nil && applied.At < m.began {
		return explanation{}
	}
	// Only the first push of the change says why the broker missed it. Later ones, such as those of the next
	// controller, are repairs.
	queued := x.firstNote(func(e *sim.Entry) bool {
		return isQueuedFor(e, m.node) && e.Trace.Key == m.key && e.Trace.Epoch == m.change.Epoch
	})
	if !x.wasSentBy(m, m.began) {
		if e := x.explainSnapshot(m, "", "no controller had pushed that change to "+string(m.node)); e.name != "" {
			return e
		}
	}
	if queued == nil || queued.At >= m.began {
		return x.explainUnqueued(m, queued)
	}
	j := x.follow(queued)
	e := x.explainJourney(j, m.began)
	isLate := j.arrivals != nil && j.arrivals[0] >= m.began
	if e.name == "" && isLate && x.hadChangeOrLaterOne(m) {
		return explanation{name: CauseOvertaken, details: fmt.Sprintf("a later change reached %s before the push from %s", m.node, queued.Node), since: m.began}
	}
	return e
}

// wasSentBy reports whether any controller had sent the missed change to the broker before a time.
func (x *explainer) wasSentBy(m miss, at time.Duration) bool {
	pushes := map[uint64]bool{}
	sent := x.firstNote(func(e *sim.Entry) bool {
		if isQueuedFor(e, m.node) && e.Trace.Key == m.key && e.Trace.Epoch == m.change.Epoch {
			pushes[e.Trace.ID] = true
		}
		return e.Trace.What == push.TracePushSent && pushes[e.Trace.ID]
	})
	return sent != nil && sent.At < at
}

// explainUnqueued explains a change for which no push had been queued when the read began. later is the first push that
// was queued afterwards, or nil.
func (x *explainer) explainUnqueued(m miss, later *sim.Entry) explanation {
	hasTrace := x.firstNote(func(e *sim.Entry) bool { return e.Trace.What == push.TraceElected }) != nil
	if !hasTrace {
		return explanation{}
	}
	write := x.writeOf(m)
	forAnyBroker := x.firstNote(func(e *sim.Entry) bool {
		return isQueuedFor(e, e.Trace.Peer) && e.Trace.Key == m.key && e.Trace.Epoch == m.change.Epoch
	})
	// The writer pushes a change once the store has answered, to all brokers at once.
	isPushedByWriter := later != nil && write != nil && later.Node == write.Node
	if isPushedByWriter && forAnyBroker.At >= m.began {
		return x.lag(string(write.Node)+" had not pushed the change yet", m.change.At)
	}
	return explanation{name: CauseNeverSent, details: "the change was committed, and no controller had pushed it to " + string(m.node), since: m.change.At}
}

// isAppliedToCopy reports whether a note says that the broker of a miss put a state of its partition into its cache.
func isAppliedToCopy(e *sim.Entry, m miss) bool {
	return isAppliedBy(e, m.node) && e.Trace.Key == m.key
}

func isAppliedBy(e *sim.Entry, broker node.ID) bool {
	return e.Trace.What == push.TracePushApplied && e.Node == broker && e.Trace.Why == updateMetadata
}

func isQueuedFor(e *sim.Entry, broker node.ID) bool {
	return e.Trace.What == push.TracePushQueued && e.Trace.Peer == broker && e.Trace.Why == updateMetadata
}

// hadChangeOrLaterOne reports whether a broker had applied the missed change before the read, or a change of any
// partition that was committed after it.
func (x *explainer) hadChangeOrLaterOne(m miss) bool {
	newest := map[string]int32{}
	for i := 0; i < len(x.notes) && x.notes[i].At < m.began; i++ {
		if e := &x.notes[i]; isAppliedBy(e, m.node) {
			newest[e.Trace.Key] = max(newest[e.Trace.Key], e.Trace.Epoch)
		}
	}
	return slices.ContainsFunc(x.truth, func(c protocol.Change) bool {
		epoch, hasPartition := newest[c.Partition.String()]
		return c.Order >= m.change.Order && hasPartition && epoch >= c.Epoch
	})
}

// setback has the notes of a broker that applied an outdated push after a newer one.
type setback struct{ newer, outdated *sim.Entry }

// findSetback returns how a broker that had the missed change came to hold the epoch that it returned, or nil. The
// outdated push may have arrived while the read was on its way.
//
// Late pushes may set a broker back in several stages, as from 58 to 37 to 21. If the proof shows that the broker had
// 58, that is the newer push, so that the cause names the same epochs as the proof.
func (x *explainer) findSetback(m miss) (found *setback) {
	var newer *sim.Entry
	isAhead := false
	for i := 0; i < len(x.notes) && x.notes[i].At <= m.ended; i++ {
		e := &x.notes[i]
		switch {
		case !isAppliedToCopy(e, m):
		case e.Trace.Epoch >= m.change.Epoch:
			isAhead = true
			if newer == nil || newer.Trace.Epoch != m.change.Epoch {
				newer = e
			}
		case e.Trace.Epoch == m.returned && isAhead:
			isAhead = false
			found = &setback{newer, e}
		}
	}
	return found
}

func (x *explainer) explainSetback(m miss, s *setback) explanation {
	outdated, newer := &s.outdated.Trace, &s.newer.Trace
	e := explanation{
		name:    CauseOutOfOrder,
		details: fmt.Sprintf("%s applied epoch %d from %s after epoch %d, because the push arrived late", m.node, outdated.Epoch, outdated.Peer, newer.Epoch),
	}
	switch outdatedTerm, newerTerm := push.ControllerEpochOf(outdated.ID), push.ControllerEpochOf(newer.ID); {
	case outdatedTerm < newerTerm:
		e.name = CauseSuperseded
	case outdatedTerm > newerTerm: // the push was not late: the later controller knew no better
		e = x.explainSnapshot(m, outdated.Peer, fmt.Sprintf("pushed epoch %d to %s, which had had epoch %d", outdated.Epoch, m.node, newer.Epoch))
	}
	e.since = s.outdated.At
	e.setback = s
	return e
}
