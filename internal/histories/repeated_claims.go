package histories

import (
	"cmp"
	"slices"
	"sort"
	"sync"
)

// A "leads" event normally records an election. But many programs that record histories poll the
// nodes, and write "leads" whenever a node says that it is the leader, even if the node was deposed
// long ago. This file tells such repeated claims from real elections.
//
// If the events have epochs, that is easy: a repeated claim has the node's old epoch. Without
// epochs, the timing can show it:
//
//	1 s to 4 s  n1 leads, four times    so the recorder polls every second
//	5 s         n2 leads, n1 leads      n1 has claimed the role at every poll
//
// Here n2 was elected at 5 s, and n1 only repeated its claim. If nothing shows that an event is a
// repeated claim, the event counts as an election.
//
// The code works on RoleReports, each of which is one parsed "leads", "claims" or "resigns" event.
// At.Latest is the time of the event, and At.Position is its index in the history.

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

// processReport turns r into a claim if r only repeats an earlier one, and then updates the
// tracker's state. later has the reports that follow r.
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
		// The node is already the newest leader, so it is probably repeating itself. But an event
		// in a history may have the field "earliest", a lower bound on when the election happened
		// (r.Dated). If that bound is after the node's last claim, the election is a new one.
		isElectedAgain := r.Dated && r.At.Earliest > holder.lastClaim.Latest
		return !isElectedAgain
	}
	return c.isUnawareOfSuccessor(r, later)
}

// isUnawareOfSuccessor reports whether r, a "leads" event of an old leader, only shows that the
// node has not yet noticed that it was deposed. For example:
//
//	1 s  the leader n1 is cut off
//	2 s  n2 leads
//	5 s  the network is healed
//	6 s  n1 leads                    this is r, from the next poll
//
// Nothing has happened to n2, so it is very unlikely that n1 has won a new election.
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
	// Otherwise r is a repeated claim if it comes during the fault, or at the first poll after the
	// fault, or if the recorder merely alternates between the two nodes.
	isDuringFault := r.At.Position < fault.Stop
	return isDuringFault || c.isNextPoll(fault.To, r) || c.isRecorderWavering(r, later)
}

// isNextPoll reports whether r comes from the recorder's first poll after the given time. It allows
// half an interval of delay.
func (c *claimTracker) isNextPoll(after int64, r *RoleReport) bool {
	return c.pollInterval > 0 && r.At.Latest-after <= c.pollInterval+c.pollInterval/2
}

// isRecorderWavering reports whether the recorder only alternated between two nodes that both
// claimed the role. That looks like "n2 leads, n1 leads, n2 leads", where r is the middle event.
// Two conditions must hold:
//
//   - r has a lower bound on its time that is no later than n2's election. So r may describe n1's
//     old term.
//   - The next report about a node other than n1 says that n2 leads, and no fault begins between r
//     and that report.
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
