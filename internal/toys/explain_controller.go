package toys

import (
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
)

// This file finds out what the controllers of push knew of a change.

// explainController explains a stale read at a controller, which answers from its memory.
func (x *explainer) explainController(m miss) explanation {
	write := x.writeOf(m)
	if write == nil {
		return explanation{}
	}
	ownTerm, writersTerm := x.termAt(m.node, m.began), x.termAt(write.Node, write.At)
	switch {
	case write.Node == m.node && ownTerm == writersTerm:
		return x.lag(string(m.node)+" answered from memory, which did not have the change yet", m.change.At)
	case write.Node != m.node && ownTerm < writersTerm:
		return x.lag(string(m.node)+" answered from memory and did not know its successor", m.change.At)
	}
	return x.explainSnapshot(m, m.node, "answered from that state")
}

// explainSnapshot returns the cause that a controller had read the partition before its predecessor changed it, if that
// is so. An empty reader stands for any controller. consequence ends the sentence.
func (x *explainer) explainSnapshot(m miss, reader node.ID, consequence string) explanation {
	write := x.writeOf(m)
	if write == nil {
		return explanation{}
	}
	writersTerm := x.termAt(write.Node, write.At)
	read := x.firstNote(func(e *sim.Entry) bool {
		lacksChange := e.Trace.What == push.TraceSnapshotRead && e.Trace.Key == m.key && e.Trace.Epoch < m.change.Epoch
		isReader := e.Node != write.Node && (reader == "" || e.Node == reader)
		return lacksChange && isReader && x.termAt(e.Node, e.At) > writersTerm
	})
	if read == nil || read.At > m.ended {
		return explanation{}
	}
	details := fmt.Sprintf("%s had read the state before the write of its predecessor %s was committed, and %s", read.Node, write.Node, consequence)
	return explanation{name: CauseSnapshot, details: details, since: m.change.At}
}

// writeOf returns the note in which a controller learned that it had written the missed change. It returns nil if the
// writer never got the store's answer.
func (x *explainer) writeOf(m miss) *sim.Entry {
	write := x.firstNote(func(e *sim.Entry) bool {
		return e.Trace.What == push.TraceStoreWrite && e.Trace.Key == m.key && e.Trace.Epoch == m.change.Epoch
	})
	// A change of the in-sync replicas keeps the epoch. It comes after the change of the leader, so another controller
	// may have made it, after reading that epoch from the store.
	read := x.firstNote(func(e *sim.Entry) bool {
		return write != nil && e.Node == write.Node && isSnapshotOf(e, m)
	})
	if read != nil && read.At < write.At {
		return nil
	}
	return write
}

func isSnapshotOf(e *sim.Entry, m miss) bool {
	return e.Trace.What == push.TraceSnapshotRead && e.Trace.Key == m.key && e.Trace.Epoch == m.change.Epoch
}

// termAt returns the controller epoch in which a node had last been elected at a time, or 0.
func (x *explainer) termAt(controller node.ID, at time.Duration) (term int32) {
	for i := 0; i < len(x.notes) && x.notes[i].At <= at; i++ {
		if e := &x.notes[i]; e.Node == controller && e.Trace.What == push.TraceElected {
			term = e.Trace.Epoch
		}
	}
	return term
}
