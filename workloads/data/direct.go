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
// number must be unique among all clients of the run, since it keeps the values that they write
// distinct. Pass the count of the clients that were created before this one.
func NewDirectPerformer(options leadership.Options, r leadership.Recording, number int) leadership.Performer {
	return directClient{newClient(withDefaults(options), r, number)}
}

type directClient struct{ *client }

// Do produces or fetches at op.Node, and calls then when the operation is complete. It overwrites
// the ordinary client's cached leader of the partition (its belief) with that node.
func (d directClient) Do(op leadership.Op, then func()) {
	d.leaders[op.Partition] = belief{op.Node, anyEpoch}
	d.client.Do(op, then)
}
