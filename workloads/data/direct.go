package data

import (
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// anyEpoch is the leader epoch of a request that the broker is not to compare with its own.
const anyEpoch = -1

// NewDirectPerformer returns a client that does not ask who leads. It sends each Produce and Fetch to
// the node of the operation, which refuses unless it takes itself for the leader. number keeps its
// values apart from those of other clients, and counts like Options.First.
func NewDirectPerformer(options leadership.Options, r leadership.Recording, number int) leadership.Performer {
	return directClient{newClient(withDefaults(options), r, number)}
}

type directClient struct{ *client }

// Do produces or fetches at the node of the operation.
func (d directClient) Do(op leadership.Op, then func()) {
	d.leaders[op.Partition] = belief{op.Node, anyEpoch}
	d.client.Do(op, then)
}
