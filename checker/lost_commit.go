package checker

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// This file finds committed transactions whose writes are gone. The evidence is the final reads,
// which clients make after the system has settled. lastReads returns them for each key that every
// node answered. Operations are given as indexes into History.Operations, and keys as indexes into
// the keys of transaction steps.

// addLostCommits adds an anomaly for each register of which every node returned an old value in the
// final reads. The newer value is lost, which no isolation level allows.
//
//	write x 1
//	write x 2
//	the system settles
//	read x 1 at node a
//	read x 1 at node b
//
// If b had returned 2, the write would not be lost, and a would only be stuck.
func (c *check) addLostCommits(x *explainer, v *Verdict) {
	last := lastReads(c.h)
	missed := map[[2]int32]oldFinalRead{}
	for _, s := range c.findOldFinalReads() {
		if s.Behind > 0 {
			missed[[2]int32{s.Key, s.Op}] = s
		}
	}
	for _, key := range sortedKeys(last) {
		if slices.ContainsFunc(last[key], func(i int32) bool { _, old := missed[[2]int32{key, i}]; return !old }) {
			continue
		}
		// One node may have returned what another one missed, so take the write that began last.
		read := slices.MaxFunc(last[key], func(a, b int32) int {
			return cmp.Compare(missed[[2]int32{key, a}].writer, missed[[2]int32{key, b}].writer)
		})
		c.addLostCommit(x, v, key, missed[[2]int32{key, read}].writer, read)
	}
}

// addLostAppends is addLostCommits for transactions of unknown outcome that append to lists. The loss
// of an acknowledged transaction needs no rule here, since LastLists shows it.
//
//	append 1 to x, append 1 to y  unknown outcome
//	read x [1]
//	the system settles
//	read x [1], read y []         at every node
//
// The first read shows that the transaction took effect, so it counts as committed. A committed
// transaction keeps all its appends, so the one to y is lost.
func (c *check) addLostAppends(x *explainer, v *Verdict) {
	if v.Unknown == 0 {
		return
	}
	h, final, last := c.h, recorded.FinalReads(c.h), lastReads(c.h)
	if len(last) == 0 {
		return
	}
	readBefore, _ := elementsRead(h, func(op *histories.Operation) bool { return op.Completed < final })
	readAtEnd, _ := elementsRead(h, func(op *histories.Operation) bool { return op.Invoked > final })
	for i := range h.Operations {
		op := &h.Operations[i]
		committed := false
		lostKey := int32(-1)
		for n, to := stepsOf(h, op); n < to && op.Outcome == histories.Unknown; n++ {
			if s := h.Data.Step(n); s.Changes() {
				committed = committed || readBefore[keyedDatum{s.Key, s.Value}]
				if last[s.Key] != nil && !readAtEnd[keyedDatum{s.Key, s.Value}] {
					lostKey = s.Key
				}
			}
		}
		// If all its appends are gone, LastLists shows that the transaction failed. So report it
		// only if one of them remains, or is to a key that not every node returned at the end.
		for n, to := stepsOf(h, op); n < to && committed && lostKey >= 0; n++ {
			if s := h.Data.Step(n); s.Changes() && (readAtEnd[keyedDatum{s.Key, s.Value}] || last[s.Key] == nil) {
				c.addLostCommit(x, v, lostKey, int32(i), last[lostKey][0])
				break
			}
		}
	}
}

// elementsRead returns the list elements that were read by the transactions for which isIncluded is
// true, both as a set and in a fixed order.
func elementsRead(h *histories.History, isIncluded func(*histories.Operation) bool) (read map[keyedDatum]bool, inOrder []keyedDatum) {
	longest := map[uint32]histories.Step{}
	for i := range h.Operations {
		op := &h.Operations[i]
		for n, to, _ := h.Data.Steps(op.Result); n < to && isIncluded(op); n++ {
			if s := h.Data.Step(n); s.Kind == histories.StepList && s.Length > longest[s.List].Length {
				longest[s.List] = s
			}
		}
	}
	read = map[keyedDatum]bool{}
	for _, list := range sortedKeys(longest) {
		s := longest[list]
		h.Data.EachOfList(list, func(element histories.Datum, known bool, length uint32) {
			if e := (keyedDatum{s.Key, element}); known && length <= s.Length && !read[e] {
				read[e] = true
				inOrder = append(inOrder, e)
			}
		})
	}
	return read, inOrder
}

// proofOfCommit returns the operations that show that the transaction writer committed. That is the
// transaction itself and, if its outcome is unknown, the first transaction that read any of its
// writes.
func proofOfCommit(h *histories.History, writer int32) []int32 {
	written := map[keyedDatum]bool{}
	for n, to := stepsOf(h, &h.Operations[writer]); n < to; n++ {
		if s := h.Data.Step(n); s.Changes() && h.Operations[writer].Outcome == histories.Unknown {
			written[keyedDatum{s.Key, s.Value}] = true
		}
	}
	// shortest has, for each list, the least length at which it contains a write of the
	// transaction.
	shortest := map[uint32]uint32{}
	for element := range written {
		for _, list := range h.Data.StepLists(element.key) {
			h.Data.EachOfList(list, func(x histories.Datum, known bool, length uint32) {
				if known && shortest[list] == 0 && written[keyedDatum{element.key, x}] {
					shortest[list] = length
				}
			})
		}
	}
	for i := 0; i < len(h.Operations) && len(written) > 0; i++ {
		for n, to, _ := h.Data.Steps(h.Operations[i].Result); n < to; n++ {
			s := h.Data.Step(n)
			isInList := s.Kind == histories.StepList && shortest[s.List] > 0 && s.Length >= shortest[s.List]
			if isInList || (s.Kind == histories.StepRead && written[keyedDatum{s.Key, s.Value}]) {
				return []int32{writer, int32(i)}
			}
		}
	}
	return []int32{writer}
}

// addLostCommit records that the transaction write is lost on a key, as the final read read shows.
// That violates every level.
func (c *check) addLostCommit(x *explainer, v *Verdict, key, write, read int32) {
	for l := range v.Levels {
		if l != None {
			v.Levels[l] = Violated
		}
	}
	if v.AnomalyCounts[KindLostCommit]++; v.AnomalyCounts[KindLostCommit] <= maxAnomalies {
		name := c.h.KeyLabel(c.h.Data.Unpack(c.h.Data.StepKeys()[key]))
		v.Anomalies = append(v.Anomalies, Anomaly{
			Kind: KindLostCommit, Key: name, Witness: x.witness(append(proofOfCommit(c.h, write), read)...),
			Text: fmt.Sprintf("%s; this was committed, but after the system had settled every node lacked a write that it made to %s: %s", x.text(write), name, x.text(read)),
		})
	}
}
