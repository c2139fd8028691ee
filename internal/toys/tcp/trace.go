package tcp

import (
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Entry is a line of a node's trace. Time is what clock.Now showed on the node's machine.
type Entry struct {
	Time    time.Duration `json:"time"` // nanoseconds
	Node    node.ID       `json:"node"`
	What    string        `json:"what"`
	Key     string        `json:"key,omitempty"`
	Peer    node.ID       `json:"peer,omitempty"`
	Leader  int32         `json:"leader"`
	Epoch   int32         `json:"epoch"`
	Version int64         `json:"version"`
	ID      uint64        `json:"id,omitempty"`
	Why     string        `json:"why,omitempty"`
}

// Trace returns the entry as a node.Trace.
func (e *Entry) Trace() node.Trace {
	return node.Trace{What: e.What, Key: e.Key, Peer: e.Peer, Leader: e.Leader, Epoch: e.Epoch, Version: e.Version, ID: e.ID, Why: e.Why}
}

// tracer writes a node's trace. It writes each line at once, so that the trace is complete
// even if the node is killed.
type tracer struct {
	self node.ID
	to   io.Writer // may be nil
	fail func(error)
}

func (t *tracer) write(e node.Trace) {
	if t.to == nil {
		return
	}
	line, err := json.Marshal(Entry{
		Time: clock.Now(), Node: t.self, What: e.What, Key: e.Key, Peer: e.Peer,
		Leader: e.Leader, Epoch: e.Epoch, Version: e.Version, ID: e.ID, Why: e.Why,
	})
	if err == nil {
		_, err = t.to.Write(append(line, '\n'))
	}
	if err != nil {
		t.to = nil
		t.fail(fmt.Errorf("trace: %w", err))
	}
}
