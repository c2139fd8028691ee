package workloads

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Tally counts operations during a run, for live progress reports. The zero Tally is
// ready to use.
//
// Its count of stale reads compares the version that a read returned with the newest one
// that had been acknowledged when the read began. That is cheap, and exact if versions
// count the changes of a key; however, the verdict comes from the checker, which examines
// the recorded history.
type Tally struct {
	ok, failed, unknown, shed, unsent atomic.Int64
	conflicts                         atomic.Int64
	isRunning                         atomic.Bool // the load has begun, and not ended

	mu     sync.Mutex
	newest map[string]int64 // version
	paths  map[string]Reads
}

// Reads counts the reads that returned a version, and how many of them were
// stale.
type Reads struct{ Reads, Stale int64 }

// Counts is a Tally at one moment.
type Counts struct {
	// OK, Failed and Unknown count operations by outcome.
	OK, Failed, Unknown int64
	// Shed counts operations that were due while their client was busy, and
	// Unsent those that could not be prepared. Neither is in the history.
	Shed, Unsent int64
	// Accepted counts those of OK that asked for a change of leader, and were answered without its
	// result. Conflicts counts the writes among Failed that lost a race with another client, and Declined
	// the moves of a leader that the cluster had no reason or no way to make.
	Accepted, Conflicts, Declined int64
	// Paths counts the reads of each path; nil if none had a version.
	Paths map[string]Reads
}

// Completed returns how many operations have an outcome, known or not.
func (c Counts) Completed() int64 { return c.OK + c.Failed + c.Unknown }

// Stale returns how many reads, over all paths, returned an older version than one that had been
// acknowledged. If nodes gave one version to two values, the verdict counts some of them as
// contradictory.
func (c Counts) Stale() int64 {
	var n int64
	for _, p := range c.Paths {
		n += p.Stale
	}
	return n
}

// Counts returns the counts so far.
func (t *Tally) Counts() Counts {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := Counts{
		OK:      t.ok.Load(),
		Failed:  t.failed.Load(),
		Unknown: t.unknown.Load(),
		Shed:    t.shed.Load(),
		Unsent:  t.unsent.Load(),
		Paths:   maps.Clone(t.paths),

		Conflicts: t.conflicts.Load(),
	}
	return c
}

// acked returns the newest version of key that a writer has received.
func (t *Tally) acked(key string) int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	if v, ok := t.newest[key]; ok {
		return v
	}
	return histories.UnknownVersion
}

// onlyReads reports whether an operation is a read, or a transaction that changes nothing.
func onlyReads(op systems.Op) bool {
	if op.F != "txn" {
		return op.F == "read"
	}
	steps, ok := op.Value.AsTransaction()
	return ok && !slices.ContainsFunc(steps, histories.TxnStep.Changes)
}

// count adds the outcome of op, before which acked was the newest version.
func (t *Tally) count(op systems.Op, o systems.Outcome, acked int64) {
	switch o.Type {
	case histories.OK:
		t.ok.Add(1)
	case histories.Fail:
		t.failed.Add(1)
		if o.Conflict && !onlyReads(op) {
			t.conflicts.Add(1)
		}
		return
	default:
		t.unknown.Add(1)
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if op.F != "read" {
		if t.newest == nil {
			t.newest = map[string]int64{}
		}
		if version, known := o.Version.Get(); known {
			t.newest[op.Key] = max(t.newest[op.Key], version)
		}
		return
	}
	version, known := o.Version.Get()
	if !known {
		return // it cannot be determined here whether it is stale
	}
	if t.paths == nil {
		t.paths = map[string]Reads{}
	}
	p := t.paths[op.Path]
	p.Reads++
	if version < acked {
		p.Stale++
	}
	t.paths[op.Path] = p
}
