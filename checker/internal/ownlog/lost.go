package ownlog

import (
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// holding records which writes and transactions have something in a log.
type holding struct {
	h    *histories.History
	held map[recorded.KeyedDatum]bool // registers, and with keys behind theirs the lists of transactions
}

func newHolding(h *histories.History, log *histories.Log) *holding {
	keys := map[histories.Value]int32{}
	for k, key := range h.Keys {
		keys[key] = int32(k)
	}
	for k, key := range h.Data.StepKeys() {
		keys[h.Data.Unpack(key)] = int32(len(h.Keys) + k)
	}
	x := &holding{h, map[recorded.KeyedDatum]bool{}}
	for i := range log.Writes {
		w := &log.Writes[i]
		if key, ours := keys[w.Key]; ours {
			x.held[recorded.KeyedDatum{Key: key, Value: h.Data.Pack(w.Value)}] = true
		}
	}
	return x
}

// holds reports whether an operation writes, and whether the log contains any of that.
func (x *holding) holds(op *histories.Operation) (writes, held bool) {
	switch op.F {
	case histories.Write, histories.CAS:
		return true, x.held[recorded.KeyedDatum{Key: op.Key, Value: model.Written(op)}]
	case histories.Txn:
		for n, to := recorded.StepsOf(x.h, op); n < to; n++ {
			if s := x.h.Data.Step(n); s.Changes() {
				writes, held = true, held || x.held[recorded.KeyedDatum{Key: int32(len(x.h.Keys)) + s.Key, Value: s.Value}]
			}
		}
	}
	return writes, held
}

// lacks reports whether an element that a transaction appended is missing from the log.
// Unlike a value of a register, it cannot have been replaced before the commit.
func (x *holding) lacks(op *histories.Operation) bool {
	for n, to := recorded.StepsOf(x.h, op); n < to; n++ {
		if s := x.h.Data.Step(n); s.Kind == histories.StepAppend && !x.held[recorded.KeyedDatum{Key: int32(len(x.h.Keys)) + s.Key, Value: s.Value}] {
			return true
		}
	}
	return false
}

// FindLost returns the acknowledged writes and transactions that a complete log does not
// contain, or only in part, and how many were acknowledged.
func FindLost(h *histories.History, log *histories.Log) (lost []int32, acknowledged int) {
	h = h.Fork()
	x := newHolding(h, log)
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Outcome != histories.Happened {
			continue
		}
		if writes, held := x.holds(op); writes {
			acknowledged++
			if !held || x.lacks(op) {
				lost = append(lost, int32(i))
			}
		}
	}
	return lost, acknowledged
}

// Lose removes lost writes from what the log resolved. Those that are not transactions
// were already reported.
func (r *Resolution) Lose(writes []int32) {
	r.History = recorded.Without(r.History, writes)
	for _, i := range writes {
		if op := &r.History.Operations[i]; op.F == histories.Txn {
			r.flaw(verdicts.KindLogLost, "the system acknowledged the transaction, but its own log does not contain all of it", op.Key, i)
		}
	}
}
