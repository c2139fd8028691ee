// Package outage finds the periods in which clients tried, and no write or no read succeeded on any node.
// It also says whether the faults spared a majority meanwhile, and whether the cluster hardly answered at all.
package outage

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

const (
	// minListedOutage is the length from which an outage is listed.
	minListedOutage = int64(time.Second)
	// maxOutageFaults keeps a history whose faults never end from taking quadratic time.
	maxOutageFaults = 32
)

// Cluster is a history, and what its model says about the system.
type Cluster struct {
	History *histories.History
	Roles   *recorded.Roles
	// ValuesAreLeaders is set for the model Leadership. HasBrokers is set if the nodes that clients use
	// may not be the nodes that form a majority.
	ValuesAreLeaders, HasBrokers bool
}

// Result is what Measure finds. Times are nanoseconds.
type Result struct {
	// Periods has the periods for writes, and then the periods for reads.
	Periods []Period
	// Longest is the longest outage that the history shows, and LongestPossible the longest that it allows.
	Longest, LongestPossible int64
	// Starved says how few attempts succeeded without faults. It is empty unless the cluster was starved.
	Starved string
}

// Period is one outage. Its fields are as in verdicts.Outage.
type Period struct {
	Service    verdicts.Service
	From, To   int64
	Faults     []Fault
	Majority   verdicts.Majority
	LostWrites int

	OnlyNodesTried []string
}

// Fault is a fault that was in force during an outage. Its fields are as in verdicts.OutageFault.
type Fault struct {
	histories.FaultSpan
	Whole, OnlyTargetsAsked bool
	Majority                verdicts.Majority
}

// Measure finds the outages, and reports whether all operations have times. lost has the positions at which writes
// were invoked that count as no success, although they were acknowledged.
func (c Cluster) Measure(lost map[int32]bool) (r Result, timed bool) {
	attempts, timed := c.newAttempts(lost)
	if !timed {
		return r, false
	}
	var members *membership
	meters := attempts.measureServices()
	r.Starved = attempts.describeStarvation(meters[0], meters[1])
	r.LongestPossible = attempts.longestWriteGapUnderFaults()
	for _, meter := range meters {
		// The two ends of a silence may have been timed by different clocks.
		r.Longest = max(r.Longest, meter.shown.longest-int64(c.History.ClockError))
		r.LongestPossible = max(r.LongestPossible, meter.shown.longest, meter.possible.longest)
		if len(meter.shown.found) == 0 {
			continue
		}
		if members == nil {
			members = newMembership(c.History, c.HasBrokers)
		}
		r.Periods = append(r.Periods, attempts.explainSilences(meter, members, lost)...)
	}
	return r, true
}

// LongestPossibleOfWrites is like Result.LongestPossible for writes alone. All operations must have times.
func (c Cluster) LongestPossibleOfWrites(lost map[int32]bool) int64 {
	attempts, _ := c.newAttempts(lost)
	return max(attempts.measureServices()[0].possible.longest, attempts.longestWriteGapUnderFaults())
}

// explainSilences turns the silences of a service, which are in order, into outages.
func (a *attemptLog) explainSilences(m *serviceMeter, members *membership, lost map[int32]bool) (periods []Period) {
	var live []*faultInForce
	later := members.impacts
	for _, s := range m.shown.found {
		for len(later) > 0 && later[0].From < s.to {
			live = append(live, &later[0])
			later = later[1:]
		}
		live = slices.DeleteFunc(live, func(f *faultInForce) bool { return f.To <= s.from })
		p := Period{Service: m.service, From: s.from, To: s.to, Majority: members.majorityDuring(live, s.from, s.to)}
		if m.service == verdicts.Writes {
			p.LostWrites = a.countLost(lost, s)
		}
		tried := a.nodesTried(m.service, s.from, s.to)
		for _, f := range live[:min(len(live), maxOutageFaults)] {
			if f.hitsAll(tried) {
				p.OnlyNodesTried = tried
			}
			p.Faults = append(p.Faults, Fault{
				FaultSpan: f.FaultSpan,
				Whole:     a.failedThroughout(m.service, s, f),
				Majority:  members.majorityDuring(live, max(s.from, f.From), min(s.to, f.To)),

				OnlyTargetsAsked: f.hitsAll(a.nodesTried(m.service, max(s.from, f.inForce), min(s.to, f.healing))),
			})
		}
		periods = append(periods, p)
	}
	return periods
}

// countLost counts the lost writes that were called during a silence.
func (a *attemptLog) countLost(lost map[int32]bool, s unavailablePeriod) int {
	if len(lost) == 0 {
		return 0
	}
	return xslices.Count(a.calledBetween(s.from, s.to), func(op histories.Operation) bool { return lost[op.Invoked] })
}

// withUnknownOutcomes returns a history in which the outcome of some operations is unknown.
func withUnknownOutcomes(h *histories.History, invoked map[int32]bool) *histories.History {
	if len(invoked) == 0 {
		return h
	}
	changed := recorded.CopyOperations(h)
	for i := range changed.Operations {
		if op := &changed.Operations[i]; invoked[op.Invoked] {
			op.Outcome = histories.Unknown
		}
	}
	return changed
}
