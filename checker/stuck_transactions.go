package checker

import (
	"fmt"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/isolation"
	"github.com/stalemate-io/stalemate/histories"
)

// This file finds nodes that never catch up, in histories of transactions. Reads after all faults
// are healed and the system has settled are called final reads, and must be fresh. stuck.go does
// the same for single objects.
//
// Transactions are given as indexes into History.Operations, and noOp stands for none. A
// transaction consists of steps, each of which reads or writes one key. A keyedDatum is a key
// together with one of its values. An isolation.Stale describes a stale read: the transaction Op
// read an old state of Key, although the transaction Missed had already shown a newer one.

// addStuck adds a stale final read to v as an anomaly. It violates ordered lag and every stronger
// level, because lag that never ends is a divergence. Nothing is added if the user allows KindStuck.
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
	if s.Behind == 0 { // either of two reads may be the stale one
		text = fmt.Sprintf("%s, and %s: they read different states of %s, both of which had long been known, so one of them is old", x.text(s.Missed), x.text(s.Op), key)
	}
	v.Anomalies = append(v.Anomalies, Anomaly{Kind: KindStuck, Key: key, Node: c.h.Nodes[read.Node], Witness: x.witness(s.Op, s.Missed), Text: text})
}

// registerValuesSeen yields the values of registers that transactions read or wrote, in order of
// invocation. It skips failed transactions, and the reads of a transaction without a response.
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
	op     int32 // the transaction
	value  keyedDatum
	writes bool
	step   uint32 // an index for History.Data.Step
}

// writesLater reports whether a transaction writes value in the step from, or in any of its later
// steps. That is how a transaction can overwrite a value without replacing it: "read 1, write 2,
// write 1" leaves the value 1 in place.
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
	h := c.h
	final := recorded.FinalReads(h)
	if final == histories.Open {
		return nil
	}
	infos := c.collectValueInfos(final)
	// newest has, for each key, the value whose write was invoked last among the values that were
	// known before the system settled.
	newest := map[int32]keyedDatum{}
	for s := range c.registerValuesSeen {
		if s.writes && infos[s.value].knownFrom != noOp {
			newest[s.value.key] = s.value
		}
	}
	// precedes reports whether a value is initial, or was known before the write of another began.
	precedes := func(older, newer *valueInfo) bool {
		return older.writer == noOp || (older.knownFrom != noOp && h.Operations[older.knownFrom].Completed < h.Operations[newer.writer].Invoked)
	}
	// plausibleRead has, for each key, a final read that none of the cases shows to be stale.
	plausibleRead := map[int32]valueSeen{}
	for s := range c.registerValuesSeen {
		info := infos[s.value]
		readsOwnWrite := info.writer == s.op
		if s.writes || readsOwnWrite || h.Operations[s.op].Invoked < final {
			continue
		}
		// s is a final read. Try the three cases above in order.
		key := s.value.key
		last, hasWrite := newest[key]
		other, hasOther := plausibleRead[key]
		switch {
		case hasWrite && last != s.value && precedes(info, infos[last]):
			stuck = append(stuck, oldFinalRead{isolation.Stale{Op: s.op, Key: key, Missed: infos[last].knownFrom, Behind: 1}, infos[last].writer})
		case info.replacer != noOp:
			stuck = append(stuck, oldFinalRead{isolation.Stale{Op: s.op, Key: key, Missed: info.replacer, Behind: 1}, info.replacer})
		case info.knownFrom == noOp:
			// The write may have taken effect during the final reads, so they may rightly differ.
		case hasOther && other.value != s.value:
			stuck = append(stuck, oldFinalRead{isolation.Stale{Op: s.op, Key: key, Missed: other.op}, noOp})
		default:
			plausibleRead[key] = s
		}
	}
	return stuck
}

// valueInfo names the transactions that matter for one value of a register.
type valueInfo struct {
	// writer wrote the value. It is noOp for an initial value.
	writer int32
	// knownFrom is the first transaction to complete that read or wrote the value. It is noOp if
	// none did before the system settled.
	knownFrom int32
	// replacer read or wrote the value, then overwrote it, and completed before the system settled.
	// It is noOp if there is no such transaction.
	replacer int32
}

// collectValueInfos returns a valueInfo for each value that was read or written. final is the
// position in the history at which the system had settled.
func (c *check) collectValueInfos(final int32) map[keyedDatum]*valueInfo {
	h := c.h
	infos := map[keyedDatum]*valueInfo{}
	previousStep := map[int32]valueSeen{} // by key
	for s := range c.registerValuesSeen {
		info := infos[s.value]
		if info == nil {
			info = &valueInfo{writer: noOp, knownFrom: noOp, replacer: noOp}
			infos[s.value] = info
		}
		op := &h.Operations[s.op]
		isBeforeSettling := op.Completed < final
		if s.writes {
			info.writer = s.op
			previous, ok := previousStep[s.value.key]
			isSameTransaction := ok && previous.op == s.op
			if isSameTransaction && isBeforeSettling && !c.writesLater(s, previous.value) {
				infos[previous.value].replacer = s.op
			}
		}
		previousStep[s.value.key] = s
		if isBeforeSettling && (info.knownFrom == noOp || op.Completed < h.Operations[info.knownFrom].Completed) {
			info.knownFrom = s.op
		}
	}
	return infos
}
