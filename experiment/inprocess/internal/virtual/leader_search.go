package virtual

import "time"

// A writer normally goes to the node that last accepted a write, until that node refuses one. This fails if the old
// leader gives no clear refusal:
//
//	n1 loses the lead to n3, and from then on answers each write with an error that leaves the outcome unknown
//	a writer at n1 tries n2, gets the same error, and returns to n1, which still counts as the leader
//
// No write ever reaches n3, and the cluster seems not to recover. So after several failures, a writer begins to search.
// For the rest of the run it stays at a node for as long as its writes succeed there, and otherwise tries all nodes in
// turn. If the preflight has seen such errors, writers search from the start.

const (
	// failuresBeforeSearch is how many writes of a client have to fail in a row.
	failuresBeforeSearch = 3
	// stallBeforeSearch is for how long the cluster must have had neither a fault nor a successful write. An earlier
	// search would change ordinary failovers, and stored schedules would then no longer give the runs of their findings.
	stallBeforeSearch = 10 * time.Second
)

// searchForLeader takes the outcome of a write, and moves a client that searches if the write has failed.
func (c *client) searchForLeader(hasFailed bool) {
	c.failedWrites++
	if !hasFailed {
		c.failedWrites = 0
	}
	c.isSearching = c.isSearching || (!c.isPinned && c.needsSearch())
	if !c.isSearching || !hasFailed {
		return
	}
	next := c.keys.cluster.writer.currentNode()
	if next == "" || next == c.node || c.failedWrites > 1 {
		next = c.nextNode()
	}
	c.moveTo(next)
}

// needsSearch reports whether a writer cannot count on refusals to lead it to a node that accepts writes.
func (c *client) needsSearch() bool {
	cluster := c.keys.cluster
	if cluster.deployment.System.Facts.VagueFollowers {
		return true
	}
	return c.failedWrites >= failuresBeforeSearch && !cluster.troubled.Load() && cluster.writer.stalledFor() >= stallBeforeSearch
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
