package transactions

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file finds committed transactions whose writes are gone. The evidence is the final reads,
// which clients make after the system has settled. A key counts only if every node answered a final
// read of it, since a silent node might still have the write.
//
// Operations are given as indexes into History.Operations. A step is one read, write or append in a
// transaction.

// addLostCommits adds an anomaly for each register of which every node returned an old value in the
// final reads. The newer value is lost, which no isolation level allows.
//
//	write x 1
//	write x 2
//	the system settles
//	read x 1 at n1
//	read x 1 at n2
//
// If n2 had returned 2, the write would not be lost, and n1 would only be stuck.
func addLostCommits(c *prepare.Input, x *explain.Explainer, v *findings.Path) {
	finalReads := recorded.LastReads(c.History) // by key, for the keys that every node returned
	type readOfKey struct{ key, read int32 }
	// missedWriter has, for each stale final read, the transaction whose write it missed.
	missedWriter := map[readOfKey]int32{}
	for _, s := range findOldFinalReads(c) {
		// Behind is 0 if two final reads merely differ, and it is not known which of them is stale.
		if s.Behind > 0 {
			missedWriter[readOfKey{s.Key, s.Op}] = s.writer
		}
	}
	for _, key := range slices.Sorted(maps.Keys(finalReads)) {
		mayBeFresh := func(read int32) bool {
			_, isStale := missedWriter[readOfKey{key, read}]
			return !isStale
		}
		if slices.ContainsFunc(finalReads[key], mayBeFresh) {
			continue
		}
		// Every final read is stale, but they may differ. After the writes of 1, 2 and 3, n1 may
		// return 1 and n2 may return 2. The 2 is then not lost. So of all the missed writes, report
		// the one that began last.
		read := slices.MaxFunc(finalReads[key], func(a, b int32) int {
			return cmp.Compare(missedWriter[readOfKey{key, a}], missedWriter[readOfKey{key, b}])
		})
		addLostCommit(c, x, v, key, missedWriter[readOfKey{key, read}], read)
	}
}

// addLostAppends finds transactions of unknown outcome that lost some of their appends to lists:
//
//	append 1 to x, append 1 to y  unknown outcome
//	read x [1]
//	the system settles
//	read x [1], read y []         at every node
//
// The first read shows that the transaction took effect, so it counts as committed. A committed
// transaction keeps all its appends, so the append to y is lost.
//
// Other losses of appends are found elsewhere. The function LastLists turns the final reads into a
// substitute for the system's log, and the history is checked against that log. That check covers
// acknowledged transactions, and transactions whose appends are all gone.
func addLostAppends(c *prepare.Input, x *explain.Explainer, v *findings.Path) {
	if v.Unknown == 0 { // no transaction has an unknown outcome
		return
	}
	h := c.History
	final := recorded.FinalReads(h)
	finalReads := recorded.LastReads(h)
	if len(finalReads) == 0 {
		return
	}
	readBefore, _ := recorded.ElementsRead(h, func(op *histories.Operation) bool { return op.Completed < final })
	readAtEnd, _ := recorded.ElementsRead(h, func(op *histories.Operation) bool { return op.Invoked > final })
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Outcome != histories.Unknown {
			continue
		}
		committed := false           // some append was read before the final reads
		someAppendMayRemain := false // some append is in the final reads, or its key lacks final reads
		lostKey := int32(-1)
		for n, to := recorded.StepsOf(h, op); n < to; n++ {
			s := h.Data.Step(n)
			if !s.Changes() {
				continue
			}
			appended := recorded.KeyedDatum{Key: s.Key, Value: s.Value}
			committed = committed || readBefore[appended]
			if finalReads[s.Key] != nil && !readAtEnd[appended] {
				lostKey = s.Key
			} else {
				someAppendMayRemain = true
			}
		}
		// A transaction whose appends are all gone is left to the check against LastLists.
		if committed && lostKey >= 0 && someAppendMayRemain {
			addLostCommit(c, x, v, lostKey, int32(i), finalReads[lostKey][0])
		}
	}
}

// proofOfCommit returns the operations that show that the transaction writer committed. That is the
// transaction itself and, if its outcome is unknown, the first transaction that read any of its
// writes.
func proofOfCommit(h *histories.History, writer int32) []int32 {
	if h.Operations[writer].Outcome != histories.Unknown {
		return []int32{writer}
	}
	written := map[recorded.KeyedDatum]bool{}
	for n, to := recorded.StepsOf(h, &h.Operations[writer]); n < to; n++ {
		if s := h.Data.Step(n); s.Changes() {
			written[recorded.KeyedDatum{Key: s.Key, Value: s.Value}] = true
		}
	}
	// shortest has, for each stored list, the length of the shortest prefix that includes an append of
	// the transaction.
	shortest := map[uint32]uint32{}
	for element := range written {
		for _, list := range h.Data.StepLists(element.Key) {
			h.Data.EachOfList(list, func(x histories.Datum, known bool, length uint32) {
				if known && shortest[list] == 0 && written[recorded.KeyedDatum{Key: element.Key, Value: x}] {
					shortest[list] = length
				}
			})
		}
	}
	// Find the first transaction that read one of the writes, in a list or in a register.
	for i := 0; i < len(h.Operations) && len(written) > 0; i++ {
		for n, to, _ := h.Data.Steps(h.Operations[i].Result); n < to; n++ {
			s := h.Data.Step(n)
			isInList := s.Kind == histories.StepList && shortest[s.List] > 0 && s.Length >= shortest[s.List]
			isInRegister := s.Kind == histories.StepRead && written[recorded.KeyedDatum{Key: s.Key, Value: s.Value}]
			if isInList || isInRegister {
				return []int32{writer, int32(i)}
			}
		}
	}
	return []int32{writer}
}

// addLostCommit records that a committed transaction lost its write to a key, which violates every
// level. write is that transaction, and read is the final read that lacks the write.
func addLostCommit(c *prepare.Input, x *explain.Explainer, v *findings.Path, key, write, read int32) {
	for l := range v.Levels {
		if l != verdicts.None {
			v.Levels[l] = verdicts.Violated
		}
	}
	if v.AnomalyCounts[verdicts.KindLostCommit]++; v.AnomalyCounts[verdicts.KindLostCommit] <= explain.MaxAnomalies {
		name := c.History.KeyLabel(c.History.Data.Unpack(c.History.Data.StepKeys()[key]))
		v.Anomalies = append(v.Anomalies, verdicts.Anomaly{
			Kind: verdicts.KindLostCommit, Key: name, Witness: x.Witness(append(proofOfCommit(c.History, write), read)...),
			Text: fmt.Sprintf("%s; this was committed, but after the system had settled every node lacked a write that it made to %s: %s", x.Text(write), name, x.Text(read)),
		})
	}
}
