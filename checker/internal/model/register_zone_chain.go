package model

import "github.com/stalemate-io/stalemate/internal/histories"

// casChains is the working memory of mergeChains.
type casChains struct {
	parent []int32 // cluster whose value a cas expected, or noCluster
	next   []int32 // cluster made by the cas of this cluster's value, or noCluster
	seen   []bool  // the value was returned by a read or changed by a cas that happened
	merged []bool
}

// reset prepares the chains for n clusters.
func (c *casChains) reset(n int) {
	if cap(c.parent) < n {
		c.parent = make([]int32, n)
		c.next = make([]int32, n)
		c.seen = make([]bool, n)
		c.merged = make([]bool, n)
	}
	c.parent = c.parent[:n]
	c.next = c.next[:n]
	c.seen = c.seen[:n]
	c.merged = c.merged[:n]
	for i := range n {
		c.parent[i] = noCluster
		c.next[i] = noCluster
		c.seen[i] = false
		c.merged[i] = false
	}
}

// clusterAfterCAS returns the cluster that a cas made from the value of this one, or noCluster.
func (c *casChains) clusterAfterCAS(n int32) int32 {
	if len(c.next) == 0 {
		return noCluster
	}
	return c.next[n]
}

// mergeChains joins the clusters that successful cas link, each chain into its first
// cluster, after checking that the chain itself agrees with real time.
func (z *Zones) mergeChains() *ZoneViolation {
	z.chain.reset(len(z.clusters))
	z.markSeen()
	if v := z.linkChains(); v != nil {
		return v
	}
	for i := range z.clusters {
		if z.chain.parent[i] == noCluster && z.chain.next[i] != noCluster {
			if v := z.mergeChain(int32(i)); v != nil {
				return v
			}
		}
	}
	return z.findRing()
}

// isCAS reports whether a cluster's value was written by a cas.
func (z *Zones) isCAS(n int32) bool {
	s := z.clusters[n].source
	return s != initialSource && z.h.Operations[s].F == histories.CAS
}

// casHappened reports whether the cas that made a cluster is known to have happened, by its
// own result or because its value was seen.
func (z *Zones) casHappened(n int32) bool {
	return z.h.Operations[z.clusters[n].source].Outcome == histories.Happened || z.chain.seen[n]
}

// markSeen marks the values that were seen, from reads and known cas upward
// through the unknown cas that must have happened for them.
func (z *Zones) markSeen() {
	for i := range z.clusters {
		z.chain.seen[i] = z.clusters[i].reads > 0
	}
	for i := int32(0); int(i) < len(z.clusters); i++ {
		// Walk up while a cas is newly known to have happened. Each walk ends
		// at a value already seen, so all walks together are linear.
		for n := i; z.isCAS(n) && z.casHappened(n); {
			up := z.expectedCluster(n)
			if up == noCluster || z.chain.seen[up] {
				break
			}
			z.chain.seen[up] = true
			n = up
		}
	}
}

// expectedCluster returns the cluster of the value that a cluster's cas expected.
func (z *Zones) expectedCluster(n int32) int32 {
	return z.values.Find(z.h.Operations[z.clusters[n].source].Argument)
}

// linkChains links every cas that happened to the value it changed. That value
// must have been written, and can be changed only once.
func (z *Zones) linkChains() *ZoneViolation {
	for i := int32(1); int(i) < len(z.clusters); i++ {
		if !z.isCAS(i) || !z.casHappened(i) {
			continue
		}
		source := z.clusters[i].source
		up := z.expectedCluster(i)
		if up == noCluster {
			value := z.h.Operations[source].Argument
			return &ZoneViolation{Kind: unwrittenValueName(z.h, z.ops, value), ops: z.withReader(i)}
		}
		if other := z.chain.next[up]; other != noCluster {
			v := &ZoneViolation{Kind: violationLostUpdate, ops: append(z.withReader(i), z.withReader(other)...)}
			if s := z.clusters[up].source; s != initialSource {
				v.ops = append(v.ops, s)
				v.AsWrite = append(v.AsWrite, s)
				if ops := z.h.Operations; ops[source].Precedes(&ops[s]) || ops[z.clusters[other].source].Precedes(&ops[s]) {
					v.Kind = violationFuture
				}
			}
			return v
		}
		z.chain.parent[i] = up
		z.chain.next[up] = i
	}
	return nil
}

// mergeChain merges one chain, starting from its root. A stage is a cluster; all of it
// comes after all earlier stages, which real time allows iff nothing in it completed
// before something in them began. Within a stage the write comes first, which gatherReads
// has checked.
func (z *Zones) mergeChain(root int32) *ZoneViolation {
	whole := z.clusters[root]
	for n := z.chain.next[root]; n != noCluster; n = z.chain.next[n] {
		stage := &z.clusters[n]
		if stage.first < whole.last {
			return z.chainViolation(n)
		}
		whole.first = min(whole.first, stage.first)
		whole.last = max(whole.last, stage.last)
		z.excludeMerged(n)
	}
	z.clusters[root].first = whole.first
	z.clusters[root].last = whole.last
	return nil
}

// excludeMerged excludes a merged cluster from the comparison: its zone becomes backward and
// without end.
func (z *Zones) excludeMerged(n int32) {
	z.chain.merged[n] = true
	z.clusters[n].first = histories.Open
	z.clusters[n].last = histories.Open
}

// findRing finds cas that happened and form a ring: each expected the value
// that another one made, so none can have been the first.
func (z *Zones) findRing() *ZoneViolation {
	for i := range z.clusters {
		if z.chain.parent[i] != noCluster && !z.chain.merged[i] {
			return z.ringViolation(int32(i))
		}
	}
	return nil
}
