package checker

import (
	"fmt"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/isolation"
	"github.com/stalemate-io/stalemate/histories"
)

// This file finds nodes that never catch up, in histories of transactions. Reads after all faults
// are healed and the system has settled are called final reads, and must be fresh. stuck.go does
// the same for single objects. Operations are given as indexes into History.Operations.

// addStuck adds a stale final read to v as an anomaly. It violates ordered lag and every stronger
// level, because lag that never ends is a divergence.
func (c *check) addStuck(x *explainer, v *Verdict, s isolation.Stale) {
	if c.allows(KindStuck) {
		return
	}
	for l := range v.Levels {
		if l.Implies(OrderedLag) {
			v.Levels[l] = Violated
		}
	}
	if v.AnomalyCounts[KindStuck]++; v.AnomalyCounts[KindStuck] > maxAnomalies {
		return
	}
	read := &c.h.Operations[s.Op]
	missed := &c.h.Operations[s.Missed]
	key := c.h.KeyLabel(c.h.Data.Unpack(c.h.Data.StepKeys()[s.Key]))
	text := fmt.Sprintf("%s, and read an old state of %s: a newer one had been known%s to client %d", x.text(s.Op), key, x.at(" since ", missed.Return, missed.Completed), missed.Process)
	if s.Behind == 0 {
		text = fmt.Sprintf("%s, and %s: they read different states of %s, both of which had long been known, so one of them is old", x.text(s.Missed), x.text(s.Op), key)
	}
	v.Anomalies = append(v.Anomalies, Anomaly{Kind: KindStuck, Key: key, Node: c.h.Nodes[read.Node], Witness: x.witness(s.Op, s.Missed), Text: text})
}

// registerValuesSeen yields the values of registers that transactions read or wrote.
func (c *check) registerValuesSeen(yield func(valueSeen) bool) {
	for i := range c.h.Operations {
		op := &c.h.Operations[i]
		from, to, hasResponse := c.h.Data.Steps(op.Result)
		if !hasResponse {
			from, to, _ = c.h.Data.Steps(op.Argument)
		}
		for n := from; n < to && op.Outcome != histories.Failed; n++ {
			s := c.h.Data.Step(n)
			if (hasResponse || s.Changes()) && !yield(valueSeen{int32(i), keyedDatum{s.Key, s.Value}, s.Changes(), n}) {
				return
			}
		}
	}
}

// valueSeen is one step of a transaction, with the key and value that it read or wrote.
type valueSeen struct {
	op     int32
	at     keyedDatum
	writes bool
	step   uint32
}

// writesLater reports whether the transaction of from writes value in the step from or in a later
// step. For example, a transaction that reads 1 before anybody wrote it, writes 2 and then writes 1
// has not replaced the value 1.
func (c *check) writesLater(from valueSeen, value keyedDatum) bool {
	_, to := stepsOf(c.h, &c.h.Operations[from.op])
	for n := from.step; n < to; n++ {
		if s := c.h.Data.Step(n); s.Changes() && (keyedDatum{s.Key, s.Value}) == value {
			return true
		}
	}
	return false
}

// oldFinalRead is a stale final read of a register. Its field Behind is 0 if it is only known that
// either this read or the read Missed is stale.
type oldFinalRead struct {
	isolation.Stale
	// writer is the transaction that wrote the missed value, or noOp.
	writer int32
}

// findOldFinalReads finds the final reads of registers that are stale in every possible order of
// the writes. It is for histories in which that order is not known. No value is written twice, so a
// read identifies the write that it saw. There are three cases. In each, both writes complete
// before the system settles.
//
// A value was known before the write of another began. Real time puts that write later:
//
//	write x 1  |--|
//	write x 2        |--|
//	read x 1                |--|  final
//
// A transaction read the value and then wrote the key. That puts its write later, even if the two overlap:
//
//	write x 1            |------|
//	read x 1, write x 2    |------|
//	read x 1                         |--|  final
//
// Two final reads differ. Only one value can be the last, so one read is old, although it is not
// known which:
//
//	write x 1  |------|
//	write x 2    |------|
//	read x 1               |--|  final
//	read x 2               |--|  final
func (c *check) findOldFinalReads() (stuck []oldFinalRead) {
	type valueInfo struct {
		// writer wrote the value, and is noOp for an initial value. known is the first transaction
		// to complete that read or wrote it, and is noOp if none did before the system settled.
		writer, known int32
		// replacer read the value, wrote the key and completed before the system settled. It is
		// noOp if there is no such transaction.
		replacer int32
	}
	h := c.h
	infos := map[keyedDatum]*valueInfo{}
	newest := map[int32]keyedDatum{}
	finalRead := map[int32]valueSeen{}
	final := recorded.FinalReads(h)
	// previous has the last step on each key.
	previous := map[int32]valueSeen{}
	if final == histories.Open {
		return nil
	}
	for s := range c.registerValuesSeen {
		f := infos[s.at]
		if f == nil {
			f = &valueInfo{writer: noOp, known: noOp, replacer: noOp}
			infos[s.at] = f
		}
		if s.writes {
			f.writer = s.op
			if before, ok := previous[s.at.key]; ok && before.op == s.op && !c.writesLater(s, before.at) && h.Operations[s.op].Completed < final {
				infos[before.at].replacer = s.op
			}
		}
		previous[s.at.key] = s
		if op := &h.Operations[s.op]; op.Completed < final && (f.known == noOp || op.Completed < h.Operations[f.known].Completed) {
			f.known = s.op
		}
	}
	for s := range c.registerValuesSeen {
		// For each key, find the value whose write was invoked last among the values known before
		// the system settled.
		if s.writes && infos[s.at].known != noOp {
			newest[s.at.key] = s.at
		}
	}
	for s := range c.registerValuesSeen {
		f := infos[s.at]
		if s.writes || f.writer == s.op || h.Operations[s.op].Invoked < final {
			continue
		}
		// s is a final read. Try the three cases above in order.
		last, some := newest[s.at.key]
		before, again := finalRead[s.at.key]
		switch {
		case some && last != s.at && (f.writer == noOp || (f.known != noOp && h.Operations[f.known].Completed < h.Operations[infos[last].writer].Invoked)):
			stuck = append(stuck, oldFinalRead{isolation.Stale{Op: s.op, Key: s.at.key, Missed: infos[last].known, Behind: 1}, infos[last].writer})
		case f.replacer != noOp:
			stuck = append(stuck, oldFinalRead{isolation.Stale{Op: s.op, Key: s.at.key, Missed: f.replacer, Behind: 1}, f.replacer})
		case f.known == noOp:
		case again && before.at != s.at:
			stuck = append(stuck, oldFinalRead{isolation.Stale{Op: s.op, Key: s.at.key, Missed: before.op}, noOp})
		default:
			finalRead[s.at.key] = s
		}
	}
	return stuck
}
