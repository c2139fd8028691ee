package checker

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// addLostCommits adds the registers of which every node returned an old value after the
// system had settled. The newer value is lost, which no isolation level allows.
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
	missed := map[[2]int32]int32{}
	for _, s := range c.neverSettled() {
		if s.Behind > 0 {
			missed[[2]int32{s.Key, s.Op}] = s.Missed
		}
	}
	for _, key := range sortedKeys(last) {
		if slices.ContainsFunc(last[key], func(i int32) bool { _, old := missed[[2]int32{key, i}]; return !old }) {
			continue
		}
		c.addLostCommit(x, v, key, missed[[2]int32{key, last[key][0]}], last[key][0])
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

// elementsRead returns the elements of lists that some transactions read.
func elementsRead(h *histories.History, counts func(*histories.Operation) bool) (read map[keyedDatum]bool, inOrder []keyedDatum) {
	longest := map[uint32]histories.Step{}
	for i := range h.Operations {
		op := &h.Operations[i]
		for n, to, _ := h.Data.Steps(op.Result); n < to && counts(op); n++ {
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

// addLostCommit adds a write to a key that no final read returned.
func (c *check) addLostCommit(x *explainer, v *Verdict, key, write, read int32) {
	for l := range v.Levels {
		if l != None {
			v.Levels[l] = Violated
		}
	}
	if v.AnomalyCounts[KindLostCommit]++; v.AnomalyCounts[KindLostCommit] <= maxAnomalies {
		name := short(c.h.Data.Unpack(c.h.Data.StepKeys()[key]))
		v.Anomalies = append(v.Anomalies, Anomaly{
			Kind: KindLostCommit, Key: name, Witness: x.witness(write, read),
			Text: fmt.Sprintf("%s; this was committed, but after the system had settled every node returned an older state of %s: %s", x.text(write), name, x.text(read)),
		})
	}
}
