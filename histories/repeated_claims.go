package histories

import (
	"cmp"
	"slices"
	"sort"
	"sync"
)

// Many recorders write "leads" whenever a node says so, also if it has been deposed. This file tells such
// claims from elections. With epochs that is easy. Without them, n1 has not been elected again here:
//
//	1 s  n1 leads
//	2 s  n1 leads              so somebody asks every second
//	3 s  n2 leads, n1 leads    and n1 has never stopped saying so
//
// Where nothing shows that, the event counts as an election.

// markRepeatedClaims changes the kind of the reports that only seem to be elections.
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

// claimTracker follows the reports about the cluster, or about one key.
type claimTracker struct {
	faults       func() []FaultSpan
	pollInterval int64
	unresigned   map[string]*claimant
	lastElection *RoleReport // election
	highestEpoch Version
	// nextFault counts the faults that faultsInForce has passed, and inForce is its last result.
	nextFault int
	inForce   []*FaultSpan
}

// claimant is a node that was elected, and has not resigned.
type claimant struct {
	epoch     Version
	lastClaim Moment
}

func (c *claimTracker) processReport(r *RoleReport, later []*RoleReport) {
	if r.Kind == ElectionReport && c.isRepeated(r, later) {
		r.Kind = ClaimReport
		r.Repeated = true
		r.At.Earliest = r.At.Latest // it was a bound on the election
	}
	switch known := c.unresigned[r.Node]; {
	case r.Kind == ResignationReport:
		delete(c.unresigned, r.Node)
	case r.Kind == ElectionReport:
		c.unresigned[r.Node] = &claimant{r.Epoch, r.At}
		c.lastElection = r
		c.highestEpoch = cmp.Or(r.Epoch, c.highestEpoch)
	case known != nil:
		known.lastClaim = r.At
		known.epoch = cmp.Or(known.epoch, r.Epoch)
		if r.Node == c.lastElection.Node {
			c.highestEpoch = cmp.Or(known.epoch, c.highestEpoch)
		}
	}
}

// isRepeated reports whether an event "leads" is known to be no election.
func (c *claimTracker) isRepeated(r *RoleReport, later []*RoleReport) bool {
	known := c.unresigned[r.Node]
	if epoch, hasEpoch := r.Epoch.Get(); hasEpoch {
		highest, hadEpoch := c.highestEpoch.Get()
		if isOld := hadEpoch && epoch < highest; isOld || known == nil || known.epoch != (Version{}) {
			return isOld || (known != nil && known.epoch == r.Epoch)
		}
	}
	switch {
	case known == nil:
		return false
	case c.isNextPoll(known.lastClaim.Latest, r):
		return true
	case r.Node == c.lastElection.Node:
		// A bound after its last claim says that something new began.
		return !r.Dated || r.At.Earliest <= known.lastClaim.Latest
	}
	fault := c.faultAtTakeover(r.Node)
	if fault == nil || c.unresigned[c.lastElection.Node] == nil || c.faultBeganBetween(c.lastElection, r) {
		return false
	}
	return r.At.Position < fault.Stop || c.isNextPoll(fault.To, r) || c.isRecorderWavering(r, later)
}

// isNextPoll reports whether a report is the answer to the first question after some time.
func (c *claimTracker) isNextPoll(after int64, r *RoleReport) bool {
	return c.pollInterval > 0 && r.At.Latest-after <= c.pollInterval+c.pollInterval/2
}

// isRecorderWavering reports whether a recorder only wavered between two claimants. It could not date a report after the
// newest election, and then named that leader again, with no fault in between.
func (c *claimTracker) isRecorderWavering(r *RoleReport, later []*RoleReport) bool {
	next := slices.IndexFunc(later, func(l *RoleReport) bool { return l.Node != r.Node })
	return r.Dated && r.At.Earliest <= c.lastElection.At.Latest &&
		next >= 0 && later[next].Node == c.lastElection.Node && later[next].Kind == ElectionReport && !c.faultBeganBetween(r, later[next])
}

// faultAtTakeover returns the fault that had cut off or paused a node when the newest leader was noticed. It
// returns nil if there is none, or if its end is not recorded.
func (c *claimTracker) faultAtTakeover(node string) *FaultSpan {
	at := c.lastElection.At.Position
	for _, f := range c.faultsInForce(at) {
		wasInForce := f.From+f.Beginning <= c.lastElection.At.Latest
		if wasInForce && f.NoEffect == "" && f.Traits.Any(Cuts|Pauses) && slices.Contains(f.Targets, node) {
			return f
		}
	}
	return nil
}

// faultsInForce returns those at a position whose end is recorded. The position must not be before that of the last call.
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

// estimatePollInterval returns the usual time after which the only claimant is recorded again. It is 0 if only changes
// are recorded.
func estimatePollInterval(reports []*RoleReport) int64 {
	const minSamples = 3
	var intervals []int64
	for i, r := range reports[1:] {
		before := reports[i]
		if r.Kind == ElectionReport && before.Kind == ElectionReport && r.Node == before.Node && r.Epoch == before.Epoch {
			intervals = append(intervals, r.At.Latest-before.At.Latest)
		}
	}
	if len(intervals) < minSamples {
		return 0
	}
	slices.Sort(intervals)
	return intervals[len(intervals)/2]
}
