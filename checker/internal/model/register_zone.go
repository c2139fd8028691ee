package model

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// The fast engine decides registers whose written values are all different, by zones
// (Gibbons & Korach, "Testing shared memories", SIAM J. Comput. 26(4), 1997), extended
// with compare-and-set. It takes O(n log n) time regardless of the number of clients,
// unknown writes and violations, and about 35 bytes of memory per operation.
//
// Cluster. A value is current during one stretch of any legal order, since it is written
// once; so its write and the reads that returned it are adjacent. A successful cas(a,b)
// took effect while a was current and made b current at once: nothing comes between the
// cluster of a and the cluster of b, and the two merge into one chain. In a chain the order of
// the stages is given, so whether it agrees with real time is checked stage by stage (see
// chains). What remains is to find an order of the clusters: real time requires that
// cluster A comes before B iff some operation of A completed before some operation of B
// began, that is iff first(A) < last(B), with
//
//	first = the earliest completion in the cluster
//	last  = the latest invocation in the cluster
//
// and a legal order exists iff this relation has no cycle. If there is a cycle there is
// one of two clusters: in a cycle let C be the cluster whose first is least, B the one
// before it and A the one before B. Then first(C) <= first(A) < last(B), so C comes
// before B as well as after it. Two clusters each come before the other iff first(A) <
// last(B) and first(B) < last(A), which with zone = the interval between first and last
// means
//
//	two forward zones (first < last: the value was current throughout) overlap, or
//	a backward zone (last < first: some instant in it will do) lies inside a forward zone.
//
// Unknown outcomes. An unknown write never completes, so if its value was never returned
// its zone is backward and without end, lies inside nothing and constrains nothing; if it
// was returned, the write happened. An unknown cas happened iff its value was seen: by a
// read, or by a cas that itself happened. An unseen one may be left out, since a legal
// order stays legal without it: between it and the next update nothing depended on its
// value.
//
// If there is no violation, register_zone_order.go builds an order of all operations, which
// certificate.go checks.
//
// Positions in a history are all different, so there are no ties between
// operations. The initial value is a cluster written before everything.

// Zones is the working memory of the fast engine, reused from key to key.
type Zones struct {
	h       *histories.History
	ops     []int32
	spec    *Spec
	initial histories.Datum

	clusters  []valueCluster
	written   []histories.Datum // the value of each cluster
	values    valueIndex
	zones     []uint64 // forward zones, first<<32 | last
	spare     []uint64
	chain     casChains
	Counted   int     // operations that constrain something
	read      []int32 // the cluster whose value each operation returned, or noCluster
	hasChains bool    // which may have been merged into their clusters
	sequence  []int32 // the result of order
}

// valueCluster is a value's write and, once gathered, the extent of all operations
// on that value. Cluster 0 is the initial value.
type valueCluster struct {
	source int32 // the write or cas, as an index into History.Operations; -1 for the initial value
	first  int32 // earliest completion
	last   int32 // latest invocation
	reads  int32 // how many returned the value
}

const (
	beforeAll     int32 = -1 // position of the write of the initial value
	initialSource int32 = -1
	noCluster           = noPlace
)

// NotUniqueError reports that the fast engine does not apply.
type NotUniqueError struct{}

func (e *NotUniqueError) Error() string {
	return "the fast engine needs every written value to be different from all others and from the initial value; use the windowed engine"
}

// ZoneViolation is a violation found by the fast engine, before it is turned into a
// witness.
type ZoneViolation struct {
	Kind    string
	ops     []int32 // operations that prove it, in no order
	AsWrite []int32 // the operations in ops that count as a write even if they are a cas
}

// Check decides one key. It returns nil for a linearizable one, and an error if zones do
// not apply, or if they find it linearizable without being able to prove it.
func (z *Zones) Check(h *histories.History, ops []int32, spec *Spec, key int32) (*ZoneViolation, error) {
	z.h, z.ops, z.spec, z.initial = h, ops, spec, spec.Start(key)
	z.chain.reset(0)
	hasCAS, err := z.gatherWrites()
	if err != nil {
		return nil, err
	}
	if z.values.build(z.written) != noPlace {
		return nil, &NotUniqueError{}
	}
	if v := z.gatherReads(); v != nil {
		return v, nil
	}
	z.hasChains = hasCAS
	if hasCAS {
		if v := z.mergeChains(); v != nil {
			return v, nil
		}
	}
	return z.compareZones(), nil
}

// Written returns the value that an update leaves.
func Written(op *histories.Operation) histories.Datum {
	if op.F == histories.CAS {
		return op.Result
	}
	return op.Argument
}

// IsCASToSameValue reports whether an operation is a compare-and-set such as from 2 to 2. If it succeeds, it is
// equivalent to a read of that value. A store may skip it, and answer with the version that it has.
func IsCASToSameValue(op *histories.Operation) bool {
	return op.F == histories.CAS && op.Argument == op.Result
}

// gatherWrites creates a cluster for every value that was or may have been written, and
// validates the operations.
func (z *Zones) gatherWrites() (hasCAS bool, err error) {
	z.Counted = 0
	z.clusters = append(slices.Grow(z.clusters[:0], len(z.ops)/2), valueCluster{source: initialSource, first: beforeAll, last: beforeAll})
	z.written = append(slices.Grow(z.written[:0], len(z.ops)/2), z.initial)
	last := int32(-1)
	for _, i := range z.ops {
		op := &z.h.Operations[i]
		if op.Invoked <= last {
			return false, Malformed(z.h, i, "is not in order of invocation")
		}
		last = op.Invoked
		if op.Outcome == histories.Failed {
			continue
		}
		completed := op.Completed
		if op.Outcome == histories.Unknown {
			completed = histories.Open
		} else if completed <= op.Invoked {
			return false, Malformed(z.h, i, "completes before it is invoked")
		}
		switch {
		case op.F == histories.Read:
			continue
		case op.F == histories.CAS && z.spec.Model.actions[op.F] == ActCAS:
			if IsCASToSameValue(op) {
				continue
			}
			hasCAS = true
		case z.spec.Model.actions[op.F] != ActWrite:
			return false, &UnsupportedError{z.spec.Model, FunctionName(z.h, op.F)}
		}
		z.Counted++
		z.clusters = append(z.clusters, valueCluster{source: i, first: completed, last: op.Invoked})
		z.written = append(z.written, Written(op))
	}
	return hasCAS, nil
}

// valueSeen returns the value that an operation saw and left unchanged; ok is false if it
// is not such an operation or its outcome is unknown.
func (z *Zones) valueSeen(op *histories.Operation) (histories.Datum, bool) {
	if op.Outcome != histories.Happened {
		return 0, false
	}
	switch {
	case op.F == histories.Read:
		return op.Result, !SkipsRead(z.spec, op, ActRead)
	case IsCASToSameValue(op):
		return op.Argument, true
	}
	return 0, false
}

// gatherReads extends each cluster by the reads of its value. A read of a value that was
// never written, or that completed before its write began, is a violation by itself.
func (z *Zones) gatherReads() *ZoneViolation {
	z.read = slices.Grow(z.read[:0], len(z.ops))
	for _, i := range z.ops {
		op := &z.h.Operations[i]
		value, ok := z.valueSeen(op)
		if !ok {
			z.read = append(z.read, noCluster)
			continue
		}
		z.Counted++
		n := z.values.Find(value)
		if n == noCluster {
			return &ZoneViolation{Kind: unwrittenValueName(z.h, z.ops, value), ops: []int32{i}}
		}
		c := &z.clusters[n]
		if c.source != initialSource && op.Completed < z.h.Operations[c.source].Invoked {
			return &ZoneViolation{Kind: violationFuture, ops: []int32{c.source, i}, AsWrite: []int32{c.source}}
		}
		c.first = min(c.first, op.Completed)
		c.last = max(c.last, op.Invoked)
		c.reads++
		z.read = append(z.read, n)
	}
	return nil
}

// compareZones looks for two clusters that each have to come before the other.
func (z *Zones) compareZones() *ZoneViolation {
	z.zones = z.zones[:0]
	for i := range z.clusters {
		if c := &z.clusters[i]; c.first < c.last {
			// +1 makes room for beforeAll among unsigned words.
			z.zones = append(z.zones, uint64(uint32(c.first+1))<<32|uint64(uint32(c.last+1)))
		}
	}
	z.zones, z.spare = sortByHigh(z.zones, z.spare)
	for i := 1; i < len(z.zones); i++ {
		a, b := zoneOf(z.zones[i-1]), zoneOf(z.zones[i])
		if b.first < a.last {
			return z.mutualOrderViolation(a, b)
		}
	}
	at := -1 // clusters come by invocation of their write, so zones are near the last one found
	for i := range z.clusters {
		c := &z.clusters[i]
		if c.first < c.last {
			continue
		}
		// Forward zones are disjoint at this point, so the last one to start before this
		// backward zone is the only one that can contain it.
		at = LastWith(len(z.zones), at, func(i int) bool { return zoneOf(z.zones[i]).first < c.last })
		if at < 0 {
			continue
		}
		if a := zoneOf(z.zones[at]); c.first < a.last {
			return z.mutualOrderViolation(a, *c)
		}
	}
	return nil
}

// zoneOf unpacks a forward zone.
func zoneOf(word uint64) valueCluster {
	return valueCluster{first: int32(uint32(word>>32)) - 1, last: int32(uint32(word)) - 1}
}
