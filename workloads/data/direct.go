package data

import (
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// anyEpoch is a leader epoch that turns off the broker's check of a request's epoch.
const anyEpoch = -1

// NewDirectPerformer returns a Kafka client that does not look up the leader. It sends each Produce
// and Fetch to the broker that the operation names, which refuses unless it believes that it leads.
// A run uses such clients to query both the old and the new leader during a failover.
//
// number must be unique among all clients, since it keeps the values that they write distinct. Like
// leadership.Options.First, it is the number of clients that come before this one.
func NewDirectPerformer(options leadership.Options, r leadership.Recording, number int) leadership.Performer {
	return directClient{newClient(withDefaults(options), r, number)}
}

type directClient struct{ *client }

// Do produces or fetches at op.Node, by making the ordinary client take that node for the leader.
func (d directClient) Do(op leadership.Op, then func()) {
	d.leaders[op.Partition] = belief{op.Node, anyEpoch}
	d.client.Do(op, then)
}
