package outage

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// majorityOfBoth returns the answer for two periods together.
func majorityOfBoth(m verdicts.Majority, other verdicts.Majority) verdicts.Majority {
	switch {
	case m == verdicts.MajorityNo || other == verdicts.MajorityNo:
		return verdicts.MajorityNo
	case m == verdicts.MajoritySpared && other == verdicts.MajoritySpared:
		return verdicts.MajoritySpared
	}
	return verdicts.MajorityUnknown
}

// membership is what a history shows about its nodes, and about what the faults did to them.
//
// A majority is spared if more than half of the nodes are hit by no fault. That needs no knowledge of
// what a fault does: a one-way cut at n1 leaves n2 and n3 alone, while a bridge hits both of its
// sides, and so decides nothing. No majority is connected if half of the nodes are certainly out.
//
// If the history does not list its members, they are the nodes that clients use. There may be more.
// Further members only add to a majority that no fault hits, so yes stays true, but no does not:
//
//	clients use n1, n2, n3
//	kill n1       yes, also if n4 and n5 exist
//	kill n1, n2   unknown, as n4 and n5 may exist
//	kill db       unknown, as db may be the only node of its role
type membership struct {
	// groups has the nodes of each role. It is empty if they are not known.
	groups [][]string
	// listed is true if the history lists its members.
	listed bool
	// alike has the nodes whose role is known.
	alike map[string]bool
	// settled is the time until which nothing but the faults in force is known to have changed.
	settled int64
	// impacts are the faults that may have had an effect, in the order in which they began.
	impacts []faultInForce
}

// faultInForce is a fault, with the times between which it was certainly in force.
type faultInForce struct {
	histories.FaultSpan
	inForce, healing int64
}

// takesOut reports whether the targets of a fault certainly belong to no majority at a moment. A cut
// that is only guessed from a name may have the larger side as its targets.
func (f *faultInForce) takesOut(at int64) bool {
	stops := f.ShutsDown || f.Traits.Any(histories.Kills|histories.CutsPower|histories.Pauses)
	cuts := f.Declared && f.Traits.Any(histories.Cuts) && !f.Leaked
	isInForce := f.inForce <= at && at < f.healing
	return isInForce && (stops || cuts)
}

// hitsAll reports whether there are any nodes, and all of them are targets of the fault.
func (f *faultInForce) hitsAll(nodes []string) bool {
	isSpared := func(node string) bool { return !slices.Contains(f.Targets, node) }
	return len(nodes) > 0 && !slices.ContainsFunc(nodes, isSpared)
}

func newMembership(h *histories.History, hasBrokers bool) *membership {
	c := &membership{alike: map[string]bool{}, settled: histories.OpenTime}
	c.findGroups(h, hasBrokers)
	for _, s := range recorded.WithUnfamiliarFaults(h) {
		if s.From == histories.UnknownTime || s.To == histories.UnknownTime {
			c.groups = nil // it may have been in force at any time
			continue
		}
		if !s.Acted() {
			continue
		}
		c.impacts = append(c.impacts, faultInForce{FaultSpan: s.FaultSpan, inForce: s.From + s.Beginning, healing: s.To - s.Healing})
		stranger := func(node string) bool { return c.listed && !c.isMember(node) }
		if s.Traits.Any(histories.Removes) || slices.ContainsFunc(s.Targets, stranger) {
			c.settled = min(c.settled, s.From) // the members change
		}
		if end := eventsFrom(h.Faults, s.Stop); len(end) > 0 && end[0].Error != "" {
			c.settled = min(c.settled, s.To-s.Healing) // it may not have ended
		}
	}
	slices.SortStableFunc(c.impacts, func(a, b faultInForce) int { return cmp.Compare(a.From, b.From) })
	return c
}

func (c *membership) findGroups(h *histories.History, hasBrokers bool) {
	var used []string
	for _, node := range h.Nodes {
		if node != "" {
			used = append(used, node)
			c.alike[node] = true
		}
	}
	terms := h.Terms()
	declared := h.Groups()
	if len(declared) == 0 {
		// Brokers, and what leads them, differ in their roles.
		ledByOthers := slices.ContainsFunc(terms, func(t histories.Term) bool { return !t.Key.IsNil() || !c.alike[t.Node] })
		if len(used) > 0 && !ledByOthers && !hasBrokers {
			c.groups = [][]string{used}
		}
		return
	}
	c.listed = true
	for _, t := range terms {
		c.alike[t.Node] = true
	}
	byRole := map[string][]string{}
	for _, g := range declared {
		nodes := slices.Compact(slices.Sorted(slices.Values(g.Nodes)))
		if earlier := byRole[g.Role]; earlier != nil && !slices.Equal(earlier, nodes) {
			c.groups = nil // the members change
			return
		}
		byRole[g.Role] = nodes
		c.groups = append(c.groups, nodes)
		for _, node := range nodes {
			c.alike[node] = c.alike[node] || g.Role != ""
		}
	}
}

func (c *membership) isMember(node string) bool {
	return slices.ContainsFunc(c.groups, func(group []string) bool { return slices.Contains(group, node) })
}

// eventsFrom returns the events from a position on.
func eventsFrom(events []histories.Event, position int32) []histories.Event {
	i, _ := slices.BinarySearchFunc(events, int(position), func(e histories.Event, index int) int { return cmp.Compare(e.Index, index) })
	return events[i:]
}

// majorityDuring returns the answer for a period. faults includes all that overlap it.
func (c *membership) majorityDuring(faults []*faultInForce, from, to int64) verdicts.Majority {
	if len(c.groups) == 0 || len(faults) == 0 || len(faults) > maxOutageFaults {
		return verdicts.MajorityUnknown
	}
	answer := c.majorityAt(faults, from)
	for _, f := range faults {
		for _, at := range []int64{f.From, f.inForce} { // only then can the answer get worse
			if from < at && at < to {
				answer = majorityOfBoth(answer, c.majorityAt(faults, at))
			}
		}
	}
	if to > c.settled {
		return majorityOfBoth(answer, verdicts.MajorityUnknown)
	}
	return answer
}

// majorityAt returns the answer for a moment.
func (c *membership) majorityAt(faults []*faultInForce, at int64) verdicts.Majority {
	if at >= c.settled {
		return verdicts.MajorityUnknown
	}
	hit := map[string]bool{}
	out := map[string]bool{}
	bounded := true // whether the faults hit no others than their targets
	for _, f := range faults {
		if at < f.From || at >= f.To {
			continue
		}
		isKnownKind := f.Declared || f.Traits != 0
		bounded = bounded && len(f.Targets) > 0 && isKnownKind
		for _, node := range f.Targets {
			bounded = bounded && c.alike[node]
			hit[node] = true
			out[node] = out[node] || f.takesOut(at)
		}
	}
	yes := bounded
	no := c.listed
	for _, group := range c.groups {
		yes = yes && leavesMajority(group, hit)
		no = no && !leavesMajority(group, out)
	}
	switch {
	case yes:
		return verdicts.MajoritySpared
	case no:
		return verdicts.MajorityNo
	}
	return verdicts.MajorityUnknown
}

// leavesMajority reports whether more than half of a group is not among some nodes.
func leavesMajority(group []string, gone map[string]bool) bool {
	left := xslices.Count(group, func(node string) bool { return !gone[node] })
	return 2*left > len(group)
}
