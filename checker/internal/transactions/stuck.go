package transactions

import (
	"fmt"
	"iter"

	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/isolation"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file finds nodes that never catch up, in histories of transactions. Reads after all faults
// are healed and the system has settled are called final reads, and must be fresh. Package objects does
// the same for single objects.
//
// A transaction consists of steps, each of which reads or writes one key. Transactions are given as
// indexes into History.Operations, and noOp stands for none.

// addStuck adds a stale final read to v as an anomaly. It violates ordered lag and every stronger
// level, because lag that never ends is a divergence. Nothing is added if the user allows KindStuck.
//
// The transaction s.Op read an old state of the key s.Key, although the transaction s.Missed had
// already shown a newer state. x formats these transactions for the anomaly.
func addStuck(c *prepare.Input, x *explain.Explainer, v *findings.Path, s isolation.Stale) {
	if c.Allows(verdicts.KindStuck) {
		return
	}
	for l := range v.Levels {
		if l.Implies(verdicts.OrderedLag) {
			v.Levels[l] = verdicts.Violated
		}
	}
	v.AnomalyCounts[verdicts.KindStuck]++
	if v.AnomalyCounts[verdicts.KindStuck] > explain.MaxAnomalies {
		return
	}
	read := &c.History.Operations[s.Op]
	missed := &c.History.Operations[s.Missed]
	key := c.History.KeyLabel(c.History.Data.Unpack(c.History.Data.StepKeys()[s.Key]))
	text := fmt.Sprintf("%s, and read an old state of %s: a newer one had been known%s to %s", x.Text(s.Op), key, x.At(" since ", missed.Return, missed.Completed), x.History.DescribeClient(missed.Process))
	// Behind counts the writes that the read is known to have missed. It is 0 if Op and Missed are two
	// final reads that differ, and either may be the stale one.
	if s.Behind == 0 {
		text = fmt.Sprintf("%s, and %s: they read different states of %s, both of which had long been known, so one of them is old", x.Text(s.Missed), x.Text(s.Op), key)
	}
	v.Anomalies = append(v.Anomalies, verdicts.Anomaly{Kind: verdicts.KindStuck, Key: key, Node: c.History.Nodes[read.Node], Witness: x.Witness(s.Op, s.Missed), Text: text})
}

// registerValuesSeen yields the values of registers that transactions read or wrote, in order of
// invocation. It skips failed transactions, and the reads of a transaction without a response.
func registerValuesSeen(c *prepare.Input) iter.Seq[valueSeen] {
	return func(yield func(valueSeen) bool) {
		for i := range c.History.Operations {
			op := &c.History.Operations[i]
			from, to, hasResponse := c.History.Data.Steps(op.Result)
			if !hasResponse {
				from, to, _ = c.History.Data.Steps(op.Argument)
			}
			for n := from; n < to && op.Outcome != histories.Failed; n++ {
				s := c.History.Data.Step(n)
				if (hasResponse || s.Changes()) && !yield(valueSeen{int32(i), recorded.KeyedDatum{Key: s.Key, Value: s.Value}, s.Changes(), n}) {
					return
				}
			}
		}
	}
}

// valueSeen is one step of a transaction, with the key and value that it read or wrote.
type valueSeen struct {
	op     int32 // the transaction
	value  recorded.KeyedDatum
	writes bool
	step   uint32 // an index for History.Data.Step
}

// writesLater reports whether a transaction writes value in the step from, or in a later step. Such a
// transaction may have restored the value: after "read 1, write 2, write 1", a read of 1 is fresh.
func writesLater(c *prepare.Input, from valueSeen, value recorded.KeyedDatum) bool {
	_, to := recorded.StepsOf(c.History, &c.History.Operations[from.op])
	for n := from.step; n < to; n++ {
		if s := c.History.Data.Step(n); s.Changes() && (recorded.KeyedDatum{Key: s.Key, Value: s.Value}) == value {
			return true
		}
	}
	return false
}

// oldFinalRead is a stale final read of a register. Stale.Op is the reading transaction, and
// Stale.Missed is a transaction that read or wrote a newer value.
type oldFinalRead struct {
	isolation.Stale
	// writer is the transaction that wrote the missed value, or noOp.
	writer int32
}

// findOldFinalReads finds the final reads of registers that are stale in every possible order of the
// writes. It is for histories in which that order is not known. The model RWRegister requires that no
// value is written to a key twice, so a read identifies the write that it saw. There are three cases.
// In each, both writes complete before the system settles.
//
// Case 1: the write of 2 began after 1 had been acknowledged or read, so 2 is newer.
//
//	write x 1  |--|
//	write x 2        |--|
//	read x 1                |--|  final
//
// Case 2: one transaction read 1 and then wrote 2. So 2 is newer, although the writes overlap.
//
//	write x 1            |------|
//	read x 1, write x 2    |------|
//	read x 1                         |--|  final
//
// Case 3: two final reads differ. Only one value can be the last, so one of the reads is stale,
// although we cannot tell which.
//
//	write x 1  |------|
//	write x 2    |------|
//	read x 1               |--|  final
//	read x 2               |--|  final
func findOldFinalReads(c *prepare.Input) (stuck []oldFinalRead) {
	h := c.History
	final := recorded.FinalReads(h)
	if final == histories.Open {
		return nil
	}
	infos := collectValueInfos(c, final)
	// newest has, for each key, the value whose write began last. Only values that were acknowledged
	// or read before the system settled count. Case 1 needs to compare a read with this value alone.
	newest := map[int32]recorded.KeyedDatum{}
	for s := range registerValuesSeen(c) {
		if s.writes && infos[s.value].firstShownBy != model.NoOp {
			newest[s.value.Key] = s.value
		}
	}
	// precedes reports whether a value is initial, or was known before the write of another began.
	precedes := func(older, newer *valueInfo) bool {
		return older.writer == model.NoOp || (older.firstShownBy != model.NoOp && h.Operations[older.firstShownBy].Completed < h.Operations[newer.writer].Invoked)
	}
	// plausibleRead has, for each key, a final read that none of the cases shows to be stale.
	plausibleRead := map[int32]valueSeen{}
	for s := range registerValuesSeen(c) {
		info := infos[s.value]
		readsOwnWrite := info.writer == s.op
		if s.writes || readsOwnWrite || h.Operations[s.op].Invoked < final {
			continue
		}
		// s is a final read. Try the three cases above in order.
		key := s.value.Key
		last, hasWrite := newest[key]
		other, hasOther := plausibleRead[key]
		switch {
		case hasWrite && last != s.value && precedes(info, infos[last]): // case 1
			stuck = append(stuck, oldFinalRead{isolation.Stale{Op: s.op, Key: key, Missed: infos[last].firstShownBy, Behind: 1}, infos[last].writer})
		case info.replacer != model.NoOp: // case 2
			stuck = append(stuck, oldFinalRead{isolation.Stale{Op: s.op, Key: key, Missed: info.replacer, Behind: 1}, info.replacer})
		case info.firstShownBy == model.NoOp:
			// Nothing shows that this value was written before the system settled. Its write may have
			// taken effect between two final reads, so case 3 does not apply.
		case hasOther && other.value != s.value: // case 3
			stuck = append(stuck, oldFinalRead{isolation.Stale{Op: s.op, Key: key, Missed: other.op}, model.NoOp})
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
	// firstShownBy is the first transaction to complete that read or wrote the value. It is noOp if
	// none did before the system settled.
	firstShownBy int32
	// replacer is a transaction that read or wrote the value, and then wrote another value to the key.
	// It is noOp unless such a transaction completed before the system settled.
	replacer int32
}

// collectValueInfos returns a valueInfo for each value that was read or written. final is the
// position in the history at which the system had settled.
func collectValueInfos(c *prepare.Input, final int32) map[recorded.KeyedDatum]*valueInfo {
	h := c.History
	infos := map[recorded.KeyedDatum]*valueInfo{}
	previousStep := map[int32]valueSeen{} // by key
	for s := range registerValuesSeen(c) {
		info := infos[s.value]
		if info == nil {
			info = &valueInfo{writer: model.NoOp, firstShownBy: model.NoOp, replacer: model.NoOp}
			infos[s.value] = info
		}
		op := &h.Operations[s.op]
		isBeforeSettling := op.Completed < final
		if s.writes {
			info.writer = s.op
			previous, ok := previousStep[s.value.Key]
			isSameTransaction := ok && previous.op == s.op
			if isSameTransaction && isBeforeSettling && !writesLater(c, s, previous.value) {
				infos[previous.value].replacer = s.op
			}
		}
		previousStep[s.value.Key] = s
		if isBeforeSettling && (info.firstShownBy == model.NoOp || op.Completed < h.Operations[info.firstShownBy].Completed) {
			info.firstShownBy = s.op
		}
	}
	return infos
}
