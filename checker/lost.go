package checker

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/logs"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// Lost counts the acknowledged writes that are lost: the system's own log, which is
// complete, does not contain them. This differs from a stale read, which returns an
// earlier state. Most are lost when a primary is replaced but keeps accepting writes.
type Lost struct {
	Writes       int `json:"writes"`
	Acknowledged int `json:"acknowledged"`
}

func (l *Lost) String() string {
	are := "are"
	if l.Writes == 1 {
		are = "is"
	}
	return fmt.Sprintf("%d of %s %s lost", l.Writes, english.Count(l.Acknowledged, "acknowledged write"), are)
}

// LostText says how many acknowledged writes are proven to be lost. It is empty if none is.
func (v *Verdict) LostText() string {
	switch {
	case v.Lost == nil || v.Lost.Writes == 0:
		return ""
	case v.LostAtLeast:
		return "at least " + v.Lost.String()
	}
	return v.Lost.String()
}

// ProvenLosses returns how many acknowledged writes, messages or transactions are at least lost.
func (v *Verdict) ProvenLosses() int {
	most := max(v.AnomalyCounts[Kind(logs.LostWrite)], v.AnomalyCounts[Kind(logs.OffsetReused)], v.AnomalyCounts[KindLostCommit])
	if v.Lost != nil {
		most = max(most, v.Lost.Writes)
	}
	for _, path := range v.Paths {
		most = max(most, path.ProvenLosses())
	}
	return most
}

// holding records which writes and transactions have something in a log.
type holding struct {
	h    *histories.History
	held map[keyedDatum]bool // registers, and with keys behind theirs the lists of transactions
}

func newHolding(h *histories.History, log *histories.Log) *holding {
	keys := map[histories.Value]int32{}
	for k, key := range h.Keys {
		keys[key] = int32(k)
	}
	for k, key := range h.Data.StepKeys() {
		keys[h.Data.Unpack(key)] = int32(len(h.Keys) + k)
	}
	x := &holding{h, map[keyedDatum]bool{}}
	for i := range log.Writes {
		w := &log.Writes[i]
		if key, ours := keys[w.Key]; ours {
			x.held[keyedDatum{key, h.Data.Pack(w.Value)}] = true
		}
	}
	return x
}

// holds reports whether an operation writes, and whether the log contains any of that.
func (x *holding) holds(op *histories.Operation) (writes, held bool) {
	switch op.F {
	case histories.Write, histories.CAS:
		return true, x.held[keyedDatum{op.Key, model.Written(op)}]
	case histories.Txn:
		for n, to := stepsOf(x.h, op); n < to; n++ {
			if s := x.h.Data.Step(n); s.Changes() {
				writes, held = true, held || x.held[keyedDatum{int32(len(x.h.Keys)) + s.Key, s.Value}]
			}
		}
	}
	return writes, held
}

// lacks reports whether an element that a transaction appended is missing from the log.
// Unlike a value of a register, it cannot have been replaced before the commit.
func (x *holding) lacks(op *histories.Operation) bool {
	for n, to := stepsOf(x.h, op); n < to; n++ {
		if s := x.h.Data.Step(n); s.Kind == histories.StepAppend && !x.held[keyedDatum{int32(len(x.h.Keys)) + s.Key, s.Value}] {
			return true
		}
	}
	return false
}

// findLost returns the acknowledged writes and transactions that a complete log does not
// contain, or only in part, and how many were acknowledged.
func findLost(h *histories.History, log *histories.Log) (lost []int32, acknowledged int) {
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

// forgetReads removes what a transaction read, so that only its writes count. These are the
// ones of the answer, which has their versions, and the request may have none.
func forgetReads(h *histories.History, op *histories.Operation) {
	if _, _, answered := h.Data.Steps(op.Result); answered {
		op.Argument = h.Data.Asked(op.Result)
	}
	op.Result = nilDatum
}

// without returns a history in which some writes failed. What their transactions read is
// ignored too.
func without(h *histories.History, writes []int32) *histories.History {
	left := *h
	left.Operations = slices.Clone(h.Operations)
	for _, i := range writes {
		op := &left.Operations[i]
		if op.Outcome = histories.Failed; op.F == histories.Txn {
			forgetReads(h, op)
		}
	}
	return &left
}

// lose removes lost writes from what the log resolved. Those that are not transactions
// were already reported.
func (r *resolution) lose(writes []int32) {
	r.History = without(r.History, writes)
	for _, i := range writes {
		if op := &r.History.Operations[i]; op.F == histories.Txn {
			r.flaw(KindLogLost, "the system acknowledged the transaction, but its own log does not contain all of it", op.Key, i)
		}
	}
}

// besidesLost judges what clients read using only the writes that were not lost, each
// path separately: lost writes contradict everything after them, and would make every
// path look divergent. The result is never better than seen, the verdict with them.
func besidesLost(ctx context.Context, seen *Verdict, h *histories.History, lost []int32, o Options, state checkState) (*Verdict, error) {
	v, err := checkSeen(ctx, without(h, lost), o, state)
	if errors.Is(err, ErrNothingChecked) {
		return seen, nil
	}
	if err != nil {
		return nil, err
	}
	if len(v.Paths) == 0 {
		path := *v
		path.Episodes, path.MoreEpisodes, path.Leaders = nil, 0, nil
		v.ReadPaths = nil
		v.Paths, v.Anomalies, v.AnomalyCounts = map[string]*Verdict{onlyPath(h): &path}, []Anomaly{}, map[Kind]int{}
	}
	v.Warn(CodeLostAsFailed, "lost writes count as failed: a read that returned one returned a value that was never committed")
	v.concludeBesidesLost(seen)
	return v, nil
}

// onlyPath returns the name of the path of a history that has just one.
func onlyPath(h *histories.History) string {
	for _, path := range h.Paths {
		if path != "" {
			return path
		}
	}
	return "all"
}
