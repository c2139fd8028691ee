package model

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// If no two clusters each have to come before the other, their zones give an order of all
// operations: clusters by the earlier end of their zones, chains stage by stage, and in
// each cluster the write and then the reads by invocation.
//
// This agrees with real time. If A has to come before B, first(A) < last(B). Then B need
// not come before A, so last(A) < first(B). Each end of B's zone thus comes after an end
// of A's, and after the earlier one.

// Order returns the operations of the key that was checked last, if it is linearizable,
// in an order in which they can have taken effect.
func (z *Zones) Order() []int32 {
	z.zones = z.zones[:0] // earlier end<<32 | cluster
	for i := range z.clusters {
		if c := &z.clusters[i]; c.last != histories.Open { // else a later stage of a chain
			z.zones = append(z.zones, uint64(uint32(min(c.first, c.last)+1))<<32|uint64(i))
		}
	}
	z.zones, z.spare = sortByHigh(z.zones, z.spare)
	z.sequence = slices.Grow(z.sequence[:0], z.Counted)[:z.Counted]
	at := int32(0)
	for _, word := range z.zones {
		for n := int32(uint32(word)); n != noCluster; n = z.chain.clusterAfterCAS(n) {
			c := &z.clusters[n]
			if c.source != initialSource {
				z.sequence[at] = c.source
				at++
			}
			at, c.reads = at+c.reads, at // from now on the place of the next read
		}
	}
	for k, n := range z.read {
		if n != noCluster {
			c := &z.clusters[n]
			z.sequence[c.reads] = z.ops[k]
			c.reads++
		}
	}
	return z.sequence
}
