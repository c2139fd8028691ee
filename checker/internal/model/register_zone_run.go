package model

import "slices"

// A chain may have thousands of stages, but a proof should have few. Two stages of a
// chain are linked by the unbroken run of compare-and-sets between them, so a proof uses
// the shortest run that it finds: its first stage counts as a plain write of its value,
// and nothing before it matters. Every stage inside such a run was in progress at one
// common instant, or during the whole of an operation that the run leaves no room for;
// this keeps runs short.

// mutualOrderViolation returns the violation of two clusters that each have to come before the other,
// given the ends of their zones.
func (z *Zones) mutualOrderViolation(a, b valueCluster) *ZoneViolation {
	extents := z.unmergedZones()
	first := z.shortestRun(z.clustersOfChain(a), extents, b)
	second := z.shortestRun(z.clustersOfChain(b), extents, extentOf(first, extents))
	v := &ZoneViolation{Kind: ViolationOrder}
	z.addRun(v, first, extentOf(first, extents))
	z.addRun(v, second, extentOf(second, extents))
	return v
}

// chainViolation returns the violation of a chain: some operation of the given stage completed
// before some operation of an earlier one began.
func (z *Zones) chainViolation(stage int32) *ZoneViolation {
	extents := z.unmergedZones()
	run := []int32{stage}
	for n := z.chain.parent[stage]; ; n = z.chain.parent[n] {
		run = append(run, n)
		if extents[n].last > extents[stage].first {
			break
		}
	}
	slices.Reverse(run)
	return z.runViolation(ViolationOrder, run, extents)
}

// runViolation returns the violation of a run in which some operation of the last stage
// completed before some operation of the first one began.
func (z *Zones) runViolation(kind string, run []int32, extents []valueCluster) *ZoneViolation {
	v := &ZoneViolation{Kind: kind}
	first, last := run[0], run[len(run)-1]
	z.addRun(v, run, valueCluster{first: extents[last].first, last: extents[first].last})
	return v
}

// unmergedZones returns the zone of every cluster separately, without merging chains.
func (z *Zones) unmergedZones() []valueCluster {
	if !z.hasChains {
		return z.clusters
	}
	extents := make([]valueCluster, len(z.clusters))
	extents[0] = valueCluster{source: initialSource, first: beforeAll, last: beforeAll}
	for i := 1; i < len(extents); i++ {
		c := NewCall(&z.h.Operations[z.clusters[i].source], 0, ActWrite)
		extents[i] = valueCluster{source: z.clusters[i].source, first: c.Completed, last: c.Invoked}
	}
	for k, n := range z.read {
		if n != noCluster {
			c := &extents[n]
			op := &z.h.Operations[z.ops[k]]
			c.first, c.last = min(c.first, op.Completed), max(c.last, op.Invoked)
		}
	}
	return extents
}

// extentOf returns the merged zone of some clusters.
func extentOf(stages []int32, extents []valueCluster) valueCluster {
	whole := extents[stages[0]]
	for _, n := range stages[1:] {
		whole.first, whole.last = min(whole.first, extents[n].first), max(whole.last, extents[n].last)
	}
	return whole
}

// clustersOfChain lists the clusters of the chain that has a zone, from its root on.
func (z *Zones) clustersOfChain(zone valueCluster) []int32 {
	n := z.clusterAt(zone)
	if len(z.chain.parent) == 0 {
		return []int32{n}
	}
	for z.chain.parent[n] != noCluster {
		n = z.chain.parent[n]
	}
	var stages []int32
	for ; n != noCluster; n = z.chain.next[n] {
		stages = append(stages, n)
	}
	return stages
}

// clusterAt returns the cluster of the operation that ends a zone. The initial value has
// no operation of its own, but if its zone is in a conflict, it ends with one that read
// or changed it.
func (z *Zones) clusterAt(zone valueCluster) int32 {
	for _, i := range z.ops {
		if op := &z.h.Operations[i]; op.Invoked == zone.last && z.hasCluster(i) {
			return z.clusterOf(op)
		}
	}
	return 0
}

// shortestRun returns the shortest run of stages that conflicts with a zone: one of its
// operations completed before the zone's last began, and one began after the zone's first
// completed.
func (z *Zones) shortestRun(stages []int32, extents []valueCluster, zone valueCluster) []int32 {
	best := stages
	before, after := -1, -1 // the latest stages that have such an operation
	for i, n := range stages {
		if extents[n].first < zone.last {
			before = i
		}
		if extents[n].last > zone.first {
			after = i
		}
		if from := min(before, after); from >= 0 && i+1-from < len(best) {
			best = stages[from : i+1]
		}
	}
	return best
}

// addRun adds a run's updates, the two of its operations that ended and began at the ends
// of zone, and what shows that the last update happened.
func (z *Zones) addRun(v *ZoneViolation, run []int32, zone valueCluster) {
	for _, i := range z.ops {
		op := &z.h.Operations[i]
		if (op.Completed == zone.first || op.Invoked == zone.last) && z.hasCluster(i) {
			v.ops = append(v.ops, i)
		}
	}
	for i, n := range run {
		source := z.clusters[n].source
		if source == initialSource {
			continue
		}
		v.ops = append(v.ops, source)
		if i == 0 {
			v.AsWrite = append(v.AsWrite, source)
		}
	}
	if last := run[len(run)-1]; z.isCAS(last) {
		v.ops = append(v.ops, z.withReader(last)...)
	}
}

// maxRing is how many stages a ring may have before a shorter proof is searched for, and
// how many such a proof may have.
const maxRing = 64

// ringViolation returns the violation of a ring of stages. In a long ring some stage is likely to
// contradict real time with one shortly before it.
func (z *Zones) ringViolation(start int32) *ZoneViolation {
	stages := []int32{start}
	for n := z.chain.next[start]; n != start; n = z.chain.next[n] {
		stages = append(stages, n)
	}
	if len(stages) > maxRing {
		extents := z.unmergedZones()
		around := append(stages, stages[:maxRing]...) // a run may pass the entry of the ring
		for length := 2; length <= maxRing; length++ {
			for i := range stages {
				run := around[i : i+length]
				if extents[run[length-1]].first < extents[run[0]].last {
					return z.runViolation(violationRing, run, extents)
				}
			}
		}
	}
	v := &ZoneViolation{Kind: violationRing}
	for _, n := range stages {
		v.ops = append(v.ops, z.withReader(n)...)
	}
	return v
}
