package ownlog

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Resolution is what a system's own log reveals about a history's writes.
type Resolution struct {
	// History is the history with the outcomes found in the log. It shares everything but
	// the operations with the original.
	History *histories.History
	// Of the writes of unknown outcome, Happened are in the log, and Never are not,
	// though the log is complete; for the Open ones the log does not decide.
	Happened, Never, Open int

	flaws []logFlaw
}

// Changed reports whether the log revealed any outcome.
func (r *Resolution) Changed() bool { return r.Happened+r.Never > 0 }

// Resolve uses the system's own log to settle the writes of unknown outcome in a history
// of registers, and compares log and history. The rules are:
//
//   - A write happened, with the version in the log, if it is the only one of its
//     value to its key, in the history and in the log, and its entry is certain.
//     It is not assumed to have ended when its client gave up: it stays open, and
//     reads of its value limit when it happened.
//   - A write never happened if the log is complete and does not contain its value
//     for its key, even if others wrote that value too.
//   - Any other write stays unknown: if several wrote the same value, the log does
//     not show which of them it contains; an uncertain entry decides nothing, nor
//     does one without a version on a key that has versions.
//   - What clients know for certain is never changed. If the log contradicts it,
//     that is an anomaly, of the system or of its log.
//
// Etcd resolves its histories by its write-ahead log in this way (tests/robustness,
// patch_history). It also uses the log's order to limit when a write happened; here the
// versions give the order check the same information.
func Resolve(h *histories.History, log *histories.Log) *Resolution {
	h = h.Fork()
	x, all := newLogIndex(h, log), newHolding(h, log)
	certain := all
	if uncertain := func(w histories.LogWrite) bool { return w.Uncertain }; h.Data.StepCount() > 0 && slices.ContainsFunc(log.Writes, uncertain) {
		certain = newHolding(h, &histories.Log{Writes: slices.DeleteFunc(slices.Clone(log.Writes), uncertain)})
	}
	r := &Resolution{History: h}
	operations := slices.Clone(h.Operations)
	for i := range operations {
		op := &operations[i]
		switch {
		case op.F == histories.Txn && op.Outcome == histories.Unknown:
			x.transaction(r, op, all, certain)
		case op.F == histories.Read:
			x.read(r, int32(i))
		case op.F != histories.Write && op.F != histories.CAS:
		case op.Outcome == histories.Unknown:
			x.resolve(r, op)
		default:
			x.compare(r, int32(i))
		}
	}
	x.unwritten(r)
	if r.Changed() {
		resolved := *h
		resolved.Operations = operations
		r.History = &resolved
	}
	return r
}

type keyedVersion struct {
	key     int32
	version int64
}

// logIndex finds the entries of a log by value and by version.
type logIndex struct {
	h         *histories.History
	log       *histories.Log
	keys      map[histories.Value]int32       // indexes into h.Keys
	byValue   map[recorded.KeyedDatum][]int32 // indexes into log.Writes
	byVersion map[keyedVersion]histories.Datum
	newest    map[int32]int64 // the newest version that the log has of a key
	writers   map[recorded.KeyedDatum][]int32
	versioned map[int32]bool // the keys for which clients received versions
}

func newLogIndex(h *histories.History, log *histories.Log) *logIndex {
	x := &logIndex{
		h: h, log: log, keys: make(map[histories.Value]int32, len(h.Keys)),
		byValue: map[recorded.KeyedDatum][]int32{}, byVersion: map[keyedVersion]histories.Datum{}, newest: map[int32]int64{},
		writers: map[recorded.KeyedDatum][]int32{}, versioned: map[int32]bool{},
	}
	for k, key := range h.Keys {
		x.keys[key] = int32(k)
	}
	for n := range log.Writes {
		w := &log.Writes[n]
		key, ok := x.keys[w.Key]
		if !ok {
			continue // a key that is not in the history
		}
		value := h.Data.Pack(w.Value)
		at := recorded.KeyedDatum{Key: key, Value: value}
		x.byValue[at] = append(x.byValue[at], int32(n))
		if v, known := w.Version.Get(); known && !w.Uncertain {
			x.byVersion[keyedVersion{key, v}] = value
			if old, ok := x.newest[key]; !ok || v > old {
				x.newest[key] = v
			}
		}
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F == histories.Write || op.F == histories.CAS {
			at := recorded.KeyedDatum{Key: op.Key, Value: model.Written(op)}
			x.writers[at] = append(x.writers[at], int32(i))
		}
		if op.Version != histories.UnknownVersion {
			x.versioned[op.Key] = true
		}
	}
	return x
}

// resolve settles a write of unknown outcome.
func (x *logIndex) resolve(r *Resolution, op *histories.Operation) {
	at := recorded.KeyedDatum{Key: op.Key, Value: model.Written(op)}
	entries := x.byValue[at]
	switch {
	case len(entries) == 0 && x.log.Complete:
		op.Outcome = histories.Failed
		r.Never++
		return
	case len(entries) != 1 || len(x.writers[at]) != 1:
		r.Open++
		return
	}
	entry := &x.log.Writes[entries[0]]
	version, known := entry.Version.Get()
	if entry.Uncertain || !known && x.versioned[op.Key] {
		r.Open++
		return
	}
	op.Outcome = histories.Happened
	if known {
		op.Version = version
	}
	r.Happened++
}

// transaction settles a transaction of unknown outcome that writes. What it read stays
// unknown, and the reads of its writes limit when it happened.
func (x *logIndex) transaction(r *Resolution, op *histories.Operation, all, certain *holding) {
	_, happened := certain.holds(op)
	switch writes, held := all.holds(op); {
	case !writes:
	case happened:
		r.Happened++
	case !held && x.log.Complete:
		op.Outcome = histories.Failed
		r.Never++
	default:
		r.Open++
	}
}

// compare checks a write whose outcome its client knows against the log.
func (x *logIndex) compare(r *Resolution, i int32) {
	op := &x.h.Operations[i]
	at := recorded.KeyedDatum{Key: op.Key, Value: model.Written(op)}
	entries := x.byValue[at]
	happened := op.Outcome == histories.Happened
	switch {
	case len(entries) == 0:
		// A store need not log a compare-and-set that changes nothing.
		if happened && x.log.Complete && !model.IsCASToSameValue(op) {
			r.flaw(verdicts.KindLogLost, "the system acknowledged the write, but its own log does not contain it", op.Key, i)
		}
		return
	case len(x.writers[at]) != 1:
		x.compareRepeated(r, i, at)
		return
	case len(entries) > 1:
		r.flaw(verdicts.KindLogTwice, fmt.Sprintf("the write was asked for once, and the system's own log holds it %d times", len(entries)), op.Key, i)
		return
	}
	entry := &x.log.Writes[entries[0]]
	version, known := entry.Version.Get()
	switch {
	case entry.Uncertain:
	case !happened:
		r.flaw(verdicts.KindLogFailed, "the client was told that the write did not happen, and the system's own log holds it", op.Key, i)
	case known && op.Version != histories.UnknownVersion && op.Version != version:
		r.flaw(verdicts.KindLogVersion, fmt.Sprintf("the write was acknowledged with another version than the %d in the system's own log", version), op.Key, i)
	}
}

// compareRepeated is compare for a value that several clients wrote. The log does not show which of
// them it contains, but it can have too many, or another value under the version of this one.
func (x *logIndex) compareRepeated(r *Resolution, i int32, at recorded.KeyedDatum) {
	op, writers := &x.h.Operations[i], x.writers[at]
	if value, ok := x.byVersion[keyedVersion{op.Key, op.Version}]; ok && value != at.Value {
		r.flaw(verdicts.KindLogVersion, "the write was acknowledged with a version under which the system's own log has another value", op.Key, i)
	}
	if i != writers[0] {
		return
	}
	acknowledged, failed := 0, model.NoOp
	for _, w := range writers {
		switch x.h.Operations[w].Outcome {
		case histories.Unknown:
			return // its client may have repeated it
		case histories.Failed:
			failed = w
		default:
			acknowledged++
		}
	}
	certain := xslices.Count(x.byValue[at], func(n int32) bool { return !x.log.Writes[n].Uncertain })
	switch {
	case certain > len(writers):
		r.flaw(verdicts.KindLogTwice, fmt.Sprintf("the value was asked for %d times, and the system's own log holds it %d times", len(writers), certain), op.Key, i)
	case certain > acknowledged:
		r.flaw(verdicts.KindLogFailed, fmt.Sprintf("the system's own log holds the value in %s, but clients were told that all except %d did not happen", english.Count(certain, "write"), acknowledged), op.Key, failed)
	}
}

// read checks a read that returned its version against the log. A complete log contains
// all versions up to its newest, except those before its first entry: an initial value is
// not logged.
func (x *logIndex) read(r *Resolution, i int32) {
	op := &x.h.Operations[i]
	if op.Outcome != histories.Happened || op.Version == histories.UnknownVersion {
		return
	}
	value, ok := x.byVersion[keyedVersion{op.Key, op.Version}]
	newest, some := x.newest[op.Key]
	switch {
	case ok && value != op.Result:
		r.flaw(verdicts.KindLogVersion, "the read returned another value than the system's own log has under that version", op.Key, i)
	case !ok && some && x.log.Complete && op.Version > newest && len(x.byValue[recorded.KeyedDatum{Key: op.Key, Value: op.Result}]) == 0:
		r.flaw(verdicts.KindLogLost, fmt.Sprintf("the read returned what the system's own log, which ends with version %d, does not hold", newest), op.Key, i)
	}
}

// unwritten reports the entries of the log that no client requested.
func (x *logIndex) unwritten(r *Resolution) {
	for n := range x.log.Writes {
		w := &x.log.Writes[n]
		key, ok := x.keys[w.Key]
		if !ok || len(x.writers[recorded.KeyedDatum{Key: key, Value: x.h.Data.Pack(w.Value)}]) > 0 {
			continue
		}
		r.flaw(verdicts.KindLogUnwritten, fmt.Sprintf("the system's own log holds %s (version %s), which no client of the history wrote", x.h.Label(w.Value), w.Version), key)
	}
}

// logFlaw is a contradiction between the log and the history, on one key.
type logFlaw struct {
	kind verdicts.Kind
	why  string
	ops  []int32
	key  int32
}

func (r *Resolution) flaw(kind verdicts.Kind, why string, key int32, ops ...int32) {
	r.flaws = append(r.flaws, logFlaw{kind, why, ops, key})
}

// WithKeyTypesOf returns the system's own log with each key spelt as in the history. A log is
// stored as JSON, which has no keywords, so the history's key :x comes back as "x". The given log
// is not changed.
func WithKeyTypesOf(h *histories.History, log *histories.Log) *histories.Log {
	spelt := map[histories.Value]histories.Value{}
	for _, key := range slices.Concat(h.Keys, recorded.StepKeys(h)) {
		spelt[histories.LogKey(key)] = key
	}
	// A key that the history has in exactly this spelling stays as it is.
	for _, key := range slices.Concat(h.Keys, recorded.StepKeys(h)) {
		spelt[key] = key
	}
	out := log // copied at the first change
	for n, w := range log.Writes {
		if spelt[w.Key] == w.Key {
			continue
		}
		if key, isInHistory := spelt[histories.LogKey(w.Key)]; isInHistory {
			if out == log {
				out = &histories.Log{Writes: slices.Clone(log.Writes), Complete: log.Complete}
			}
			out.Writes[n].Key = key
		}
	}
	return out
}

// Contradictions describes a few contradictions of each kind between the log and the history h, and counts them all.
// counts is nil if there are none.
func (r *Resolution) Contradictions(h *histories.History) (anomalies []verdicts.Anomaly, counts map[verdicts.Kind]int) {
	if len(r.flaws) == 0 {
		return nil, nil
	}
	counts = map[verdicts.Kind]int{}
	x := &explain.Explainer{History: h}
	for _, kind := range verdicts.Kinds() {
		for _, f := range r.flaws {
			if f.kind != kind {
				continue
			}
			if counts[kind]++; counts[kind] <= explain.MaxAnomalies {
				anomalies = append(anomalies, verdicts.Anomaly{Kind: kind, Key: x.Key(f.key), Text: f.why, Witness: x.Witness(f.ops...)})
			}
		}
	}
	return anomalies, counts
}
