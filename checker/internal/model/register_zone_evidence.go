package model

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Kinds of violation that have their own name.
const (
	violationPhantom    = "value that was never written"
	violationFailed     = "value of a failed write"
	violationFuture     = "value read before it was written"
	violationLostUpdate = "two compare-and-sets of one value"
	violationRing       = "compare-and-sets that expect each other's value"
	ViolationStale      = "stale read"
	ViolationOrder      = "the operations fit no single order"
)

// hasCluster reports whether an operation that happened has a cluster, and so ends
// where it says it does.
func (z *Zones) hasCluster(i int32) bool {
	op := &z.h.Operations[i]
	_, returned := z.valueSeen(op)
	return returned || (op.F != histories.Read && !IsCASToSameValue(op))
}

// clusterOf returns the cluster of an operation that happened.
func (z *Zones) clusterOf(op *histories.Operation) int32 {
	if value, ok := z.valueSeen(op); ok {
		return z.values.Find(value)
	}
	return z.values.Find(Written(op))
}

// withReader returns the update that made a cluster and, if its outcome is unknown, the
// operations that show that it happened.
func (z *Zones) withReader(n int32) []int32 {
	var ops []int32
	visited := map[int32]bool{n: true}
	for todo := []int32{n}; len(todo) > 0; todo = todo[1:] {
		n := todo[0]
		source := z.clusters[todo[0]].source
		ops = append(ops, source)
		if z.h.Operations[source].Outcome == histories.Happened {
			continue
		}
		value := z.written[n]
		reader := slices.IndexFunc(z.ops, func(i int32) bool {
			got, ok := z.valueSeen(&z.h.Operations[i])
			return ok && got == value
		})
		if reader >= 0 {
			ops = append(ops, z.ops[reader])
			continue
		}
		// Nobody read the value, so a compare-and-set that expected it must show it.
		for m := range int32(len(z.clusters)) {
			expectedValue := z.isCAS(m) && z.casHappened(m) && z.expectedCluster(m) == n
			if expectedValue && !visited[m] {
				visited[m] = true
				todo = append(todo, m)
			}
		}
	}
	return ops
}

// Calls prepares a violation's operations for a model.
func (z *Zones) Calls(v *ZoneViolation) []Call {
	slices.Sort(v.ops)
	v.ops = slices.Compact(v.ops)
	calls := make([]Call, 0, len(v.ops))
	for _, i := range v.ops {
		c := NewCall(&z.h.Operations[i], i, z.spec.Model.actions[z.h.Operations[i].F])
		if c.Action == ActCAS && slices.Contains(v.AsWrite, i) {
			c.Action = ActWrite
			c.Arg = c.Res
		}
		calls = append(calls, c)
	}
	return calls
}

// NeedsCAS reports whether a kind of violation is one that only compare-and-sets can commit.
func NeedsCAS(kind string) bool { return kind == violationLostUpdate || kind == violationRing }
