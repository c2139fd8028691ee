package checker

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// addLostCommits adds the registers of which every node returned an old value after the
// system had settled. The newer value is lost, which no isolation level allows.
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

// addLostAppends is addLostCommits for transactions of unknown outcome that append. One
// that a read had shown before the system settled is committed, like an acknowledged one,
// whose loss LastLists shows.
func (c *check) addLostAppends(x *explainer, v *Verdict) {
	if v.Unknown == 0 {
		return
	}
	h, final, last := c.h, finalReads(c.h), lastReads(c.h)
	if len(last) == 0 {
		return
	}
	early, _ := elementsRead(h, func(op *histories.Operation) bool { return op.Completed < final })
	late, _ := elementsRead(h, func(op *histories.Operation) bool { return op.Invoked > final })
	for i := range h.Operations {
		op := &h.Operations[i]
		seen := false
		gone := int32(-1)
		for n, to := stepsOf(h, op); n < to && op.Outcome == histories.Unknown; n++ {
			if s := h.Data.Step(n); s.Changes() {
				seen = seen || early[keyedDatum{s.Key, s.Value}]
				if last[s.Key] != nil && !late[keyedDatum{s.Key, s.Value}] {
					gone = s.Key
				}
			}
		}
		// If nothing of it is left, LastLists shows that it failed.
		for n, to := stepsOf(h, op); n < to && seen && gone >= 0; n++ {
			if s := h.Data.Step(n); s.Changes() && (late[keyedDatum{s.Key, s.Value}] || last[s.Key] == nil) {
				c.addLostCommit(x, v, gone, int32(i), last[gone][0])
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
