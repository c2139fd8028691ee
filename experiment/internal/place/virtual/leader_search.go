package virtual

import "time"

// A writer normally goes to the node that last accepted a write, until that node refuses one. This fails if the old
// leader gives no clear refusal:
//
//	n1 loses the lead to n3, and from then on answers each write with an error that leaves the outcome unknown
//	a writer at n1 tries n2, gets the same error, and returns to n1, which still counts as the leader
//
// No write ever reaches n3, and the cluster seems not to recover. So after several failures, a writer tries all nodes in turn.

const (
	// failuresBeforeSearch is how many writes of a client have to fail in a row.
	failuresBeforeSearch = 3
	// stallBeforeSearch is for how long the cluster must have had neither a fault nor a successful write. An earlier
	// search would change ordinary failovers, and stored schedules would then no longer give the runs of their findings.
	stallBeforeSearch = 10 * time.Second
)

// searchForLeader takes the outcome of a write, and moves the client to the next node while it searches.
func (c *client) searchForLeader(hasFailed bool) {
	c.failedWrites++
	if !hasFailed {
		c.failedWrites = 0
	}
	c.isSearching = !c.isPinned && c.failedWrites >= failuresBeforeSearch && c.keys.cluster.needsLeaderSearch()
	if c.isSearching {
		c.moveTo(c.nextNode())
	}
}

// needsLeaderSearch reports whether writers cannot count on refusals to lead them to a node that accepts writes.
func (c *cluster) needsLeaderSearch() bool {
	if c.place.Store.Facts.VagueFollowers {
		return true
	}
	return !c.troubled.Load() && c.writer.stalledFor() >= stallBeforeSearch
}

// restartStall notes that the faults have changed, after which the cluster needs some time.
func (w *writeFollower) restartStall() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stallBegan = time.Now()
}

// stalledFor returns the time since the last accepted write or change of the faults.
func (w *writeFollower) stalledFor() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Since(w.stallBegan)
}
