package objects

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The session guarantees are usually read off the order of a key's writes. If the reads contradict each other, there is
// no such order. The values alone may still show that a client went back, in either of two ways:
//
//	write A; write B; read B; read A     A was acknowledged before B was sent
//	read A; read B; read A               each value was written once, in whichever order

// findNonmonotonicReadsByValue decides monotonic reads for registers without versions, if a client went back.
func (j *judgement) findNonmonotonicReadsByValue() {
	const guarantee = order.Guarantee(verdicts.MonotonicReads)
	if j.HasVersions || j.sessions.Answers[guarantee] != linear.Undecided {
		return
	}
	for key, ops := range j.view.Keys {
		register := j.pathIndex.Register(written.Key(key))
		if register == nil {
			continue
		}
		for _, session := range j.groupByClient(ops) {
			if flaw, found := j.firstReadThatGoesBack(register, session); found {
				flaw.Level = guarantee
				j.sessions.Flaws = append(j.sessions.Flaws, flaw)
				j.sessions.Answers[guarantee] = linear.Violated
			}
		}
	}
}

// firstReadThatGoesBack takes the operations of one client on one register.
func (j *judgement) firstReadThatGoesBack(register *written.Register, session []int32) (_ order.SessionFlaw, found bool) {
	ops := j.History.Operations
	firstRead := map[*written.Write]int32{}
	var previous int32
	var previousSource *written.Write
	for _, i := range session {
		if ops[i].F != histories.Read {
			continue
		}
		source := register.Candidates(written.Entry{Operation: &ops[i], Datum: ops[i].Result}).Only()
		if source == nil {
			continue
		}
		first, wasRead := firstRead[source]
		if previousSource != nil && previousSource != source && ops[previous].Precedes(&ops[i]) {
			flaw := order.SessionFlaw{First: previous, Second: i, Proof: j.indexesOfWrites(source, previousSource)}
			if isOverBefore(source, previousSource) {
				return flaw, true
			}
			if wasRead && ops[first].Precedes(&ops[previous]) {
				flaw.Proof = append(flaw.Proof, first)
				return flaw, true
			}
		}
		if !wasRead {
			firstRead[source] = i
		}
		previous, previousSource = i, source
	}
	return order.SessionFlaw{}, false
}

// isOverBefore reports whether one write was acknowledged before another was sent. The initial value comes before all.
func isOverBefore(first, second *written.Write) bool {
	if first.IsInitial() || second.IsInitial() {
		return first.IsInitial()
	}
	return first.Outcome == histories.Happened && first.Precedes(second.Operation)
}

func (j *judgement) indexesOfWrites(writes ...*written.Write) []int32 {
	writes = slices.DeleteFunc(writes, (*written.Write).IsInitial)
	return xslices.ConvertAll(writes, func(w *written.Write) int32 { return recorded.IndexOf(j.History, w.Operation) })
}
