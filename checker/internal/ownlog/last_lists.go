package ownlog

import (
	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// LastLists returns a substitute for the log of a system whose log cannot be read: the lists that all nodes returned at
// the end of a history of transactions that append to lists. Nothing overwrites an element, so an appended element that is
// in none of them is lost.
//
// Elements about which these lists say nothing are in the log as uncertain: some node did not return their list, or they
// may have been appended after it did. LastLists returns nil if the history does not record when the system had settled,
// or if no list was returned by every node after that.
func LastLists(h *histories.History) *histories.Log {
	final := recorded.FinalReads(h)
	if final == histories.Open || catalog.ChooseForTransactions(h) != catalog.ListAppend {
		return nil
	}
	last := recorded.LastReads(h)
	if len(last) == 0 {
		return nil
	}
	log, keys := &histories.Log{Complete: true}, h.Data.StepKeys()
	add := func(e recorded.KeyedDatum, uncertain bool) {
		log.Writes = append(log.Writes, histories.LogWrite{
			Order: int64(len(log.Writes)), Key: h.Data.Unpack(keys[e.Key]), Value: h.Data.Unpack(e.Value), Uncertain: uncertain,
		})
	}
	logged, inOrder := recorded.ElementsRead(h, func(op *histories.Operation) bool { return op.Invoked > final })
	late, _ := recorded.ElementsRead(h, func(op *histories.Operation) bool { return op.Invoked < final && op.Completed > final })
	for _, e := range inOrder {
		add(e, false)
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		for n, to := recorded.StepsOf(h, op); n < to && op.Outcome != histories.Failed; n++ {
			s := h.Data.Step(n)
			e := recorded.KeyedDatum{Key: s.Key, Value: s.Value}
			if s.Changes() && (last[s.Key] == nil || op.Completed > final && (op.Outcome == histories.Happened || late[e])) && !logged[e] {
				add(e, true)
			}
		}
	}
	return log
}
