package scenarios

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// stage is a running cluster in which a scenario is replayed, with a client.
type stage interface {
	// active returns the active controller, or an empty ID if there is none.
	active() node.ID
	wait(time.Duration) error
	// call sends a request of the client, and returns after it has called done.
	call(to node.ID, m node.Message, timeout time.Duration, done func(node.Message, error)) error
	// fault returns when the fault of a step is in force.
	fault(Step) error
	recording() leadership.Recording
	record(histories.Event)
	// trace returns everything that happened so far. Later calls may only add entries at
	// the end.
	trace() ([]sim.Entry, error)
	// truth returns the leaders that were committed so far. ok is false if they are known
	// only after end.
	truth() (changes []protocol.Change, ok bool, err error)
	// end heals all faults, stops the cluster and returns the client's history.
	end() ([]histories.Event, error)
	close() error
}
