package histories

import (
	"cmp"
	"slices"
	"sort"
	"sync"
)

// A "leads" event normally records an election. But many recorders poll the nodes, and write
// "leads" whenever a node says that it is the leader, even if it has been deposed long ago. This
// file tells such repeated claims from real elections. With epochs that is easy. Without them, the
// timing can show it. Here n1 has not been elected again at 3 s:
//
//	1 s  n1 leads
//	2 s  n1 leads              so the recorder polls every second
//	3 s  n2 leads, n1 leads    n1 has claimed the role at every poll
//
// If nothing shows that an event is a repeated claim, it counts as an election.
//
// A RoleReport is one parsed event. At.Latest and At.Earliest bound the time of the change that it
// reports, and At.Position is the event's index in the history. The two bounds are equal unless the
// report is Dated, which means that the event states its own lower bound. An epoch is a Version: an
// optional number, whose zero value means unknown.

// markRepeatedClaims changes the Kind of each repeated claim from ElectionReport to ClaimReport.
// faults returns the history's faults. It is called at most once, and only if they are needed.
func markRepeatedClaims(reports []RoleReport, faults func() []FaultSpan) {
	byKey := map[Value][]*RoleReport{}
	for i := range reports {
		byKey[reports[i].Key] = append(byKey[reports[i].Key], &reports[i])
	}
	faults = sync.OnceValue(faults)
	for _, ofKey := range byKey {
		c := claimTracker{faults: faults, pollInterval: estimatePollInterval(ofKey), unresigned: map[string]*claimant{}}
		for i, r := range ofKey {
			c.processReport(r, ofKey[i+1:])
		}
	}
}

// claimTracker goes through the reports about one leadership in order: the whole cluster's, or one
// key's.
type claimTracker struct {
	faults func() []FaultSpan
	// pollInterval is the recorder's polling interval in nanoseconds, or 0 if it does not seem to
	// poll.
	pollInterval int64
	// unresigned has each node that was elected and has not resigned since.
	unresigned   map[string]*claimant
	lastElection *RoleReport
	highestEpoch Version
	// nextFault is the index of the first fault that faultsInForce has not looked at yet, and
	// inForce is that method's last result.
	nextFault int
	inForce   []*FaultSpan
}

// claimant describes a node that was elected and has not resigned.
type claimant struct {
	epoch     Version
	lastClaim Moment
}

// processReport reclassifies r if it is a repeated claim, and then updates the tracker's state.
// later has the reports that follow r.
func (c *claimTracker) processReport(r *RoleReport, later []*RoleReport) {
	if r.Kind == ElectionReport && c.isRepeated(r, later) {
		r.Kind = ClaimReport
		r.Repeated = true
		r.At.Earliest = r.At.Latest // Earliest was a bound on the supposed election, not on the claim
	}
	switch holder := c.unresigned[r.Node]; {
	case r.Kind == ResignationReport:
		delete(c.unresigned, r.Node)
	case r.Kind == ElectionReport:
		c.unresigned[r.Node] = &claimant{epoch: r.Epoch, lastClaim: r.At}
		c.lastElection = r
		c.highestEpoch = cmp.Or(r.Epoch, c.highestEpoch)
	case holder != nil: // a claim, which may reveal the epoch of an election that was recorded without one
		holder.lastClaim = r.At
		holder.epoch = cmp.Or(holder.epoch, r.Epoch)
		if r.Node == c.lastElection.Node {
			c.highestEpoch = cmp.Or(holder.epoch, c.highestEpoch)
		}
	}
}

// isRepeated reports whether the "leads" event r is known to be a repeated claim, and not an
// election. It goes by epochs where it can, and otherwise by timing.
func (c *claimTracker) isRepeated(r *RoleReport, later []*RoleReport) bool {
	epoch, hasEpoch := r.Epoch.Get()
	highest, hasHighest := c.highestEpoch.Get()
	if hasEpoch && hasHighest && epoch < highest {
		return true // nobody is elected in an outdated epoch
	}
	holder := c.unresigned[r.Node]
	if holder == nil {
		return false // the node has no term whose claim it could repeat
	}
	if hasEpoch && holder.epoch != (Version{}) {
		return holder.epoch == r.Epoch
	}
	if c.isNextPoll(holder.lastClaim.Latest, r) {
		return true // the node has claimed the role without a break
	}
	if r.Node == c.lastElection.Node {
		// The node is already the newest leader. It was elected again only if the event says that
		// the change happened after the node's last claim.
		isElectedAgain := r.Dated && r.At.Earliest > holder.lastClaim.Latest
		return !isElectedAgain
	}
	return c.isUnawareOfSuccessor(r, later)
}

// isUnawareOfSuccessor reports whether r, a "leads" event of an old leader, only shows that the node
// has not noticed that it was deposed. For example, n1 is cut off at 1 s, and n2 is elected at 2 s.
// The network is healed at 5 s, and the next poll finds that n1 leads. Nothing has happened to n2, so
// n1 has hardly won a new election.
func (c *claimTracker) isUnawareOfSuccessor(r *RoleReport, later []*RoleReport) bool {
	fault := c.faultAtTakeover(r.Node)
	if fault == nil {
		return false // nothing kept the old leader from noticing its successor
	}
	// If the successor has resigned, or another fault has begun, a new election is plausible.
	successorResigned := c.unresigned[c.lastElection.Node] == nil
	if successorResigned || c.faultBeganBetween(c.lastElection, r) {
		return false
	}
	isDuringFault := r.At.Position < fault.Stop
	return isDuringFault || c.isNextPoll(fault.To, r) || c.isRecorderWavering(r, later)
}

// isNextPoll reports whether r comes from the recorder's first poll after the given time. It allows
// half an interval of delay.
func (c *claimTracker) isNextPoll(after int64, r *RoleReport) bool {
	return c.pollInterval > 0 && r.At.Latest-after <= c.pollInterval+c.pollInterval/2
}

// isRecorderWavering reports whether the recorder only switched between two nodes that both claimed
// the role, as in "n2 leads, n1 leads, n2 leads", where r is the middle event. That needs two
// things. The bounds of r allow it to have happened before n2's election. And the next report about
// another node names n2 as the leader again, with no fault in between.
func (c *claimTracker) isRecorderWavering(r *RoleReport, later []*RoleReport) bool {
	mayPrecedeElection := r.Dated && r.At.Earliest <= c.lastElection.At.Latest
	if !mayPrecedeElection {
		return false
	}
	i := slices.IndexFunc(later, func(other *RoleReport) bool { return other.Node != r.Node })
	if i < 0 {
		return false
	}
	next := later[i]
	namesSuccessorAgain := next.Kind == ElectionReport && next.Node == c.lastElection.Node
	return namesSuccessorAgain && !c.faultBeganBetween(r, next)
}

// faultAtTakeover returns the fault that had cut off or paused node when the last election was
// recorded. It returns nil if there is no such fault, or if the fault's end is not recorded.
func (c *claimTracker) faultAtTakeover(node string) *FaultSpan {
	at := c.lastElection.At.Position
	for _, f := range c.faultsInForce(at) {
		wasInjected := f.From+f.Beginning <= c.lastElection.At.Latest // Beginning is how long injecting took
		silencesTargets := f.NoEffect == "" && f.Traits.Any(Cuts|Pauses)
		if wasInjected && silencesTargets && slices.Contains(f.Targets, node) {
			return f
		}
	}
	return nil
}

// faultsInForce returns the faults that are active at the position at, except for faults whose end
// is not recorded. It works incrementally, so at must not decrease from call to call.
func (c *claimTracker) faultsInForce(at int32) []*FaultSpan {
	for faults := c.faults(); c.nextFault < len(faults) && faults[c.nextFault].Start < at; c.nextFault++ {
		c.inForce = append(c.inForce, &faults[c.nextFault])
	}
	c.inForce = slices.DeleteFunc(c.inForce, func(f *FaultSpan) bool { return f.Stop <= at || f.Stop == Open })
	return c.inForce
}

func (c *claimTracker) faultBeganBetween(first, second *RoleReport) bool {
	faults := c.faults()
	i := sort.Search(len(faults), func(i int) bool { return faults[i].Start > first.At.Position })
	return i < len(faults) && faults[i].Start < second.At.Position
}

// estimatePollInterval returns the median time between two consecutive "leads" events for the same
// node and epoch. It returns 0 if there are too few such pairs, as when only changes are recorded.
func estimatePollInterval(reports []*RoleReport) int64 {
	const minSamples = 3
	var intervals []int64
	for i, r := range reports[1:] {
		before := reports[i]
		bothAreLeads := r.Kind == ElectionReport && before.Kind == ElectionReport
		if bothAreLeads && r.Node == before.Node && r.Epoch == before.Epoch {
			intervals = append(intervals, r.At.Latest-before.At.Latest)
		}
	}
	if len(intervals) < minSamples {
		return 0
	}
	slices.Sort(intervals)
	return intervals[len(intervals)/2]
}
