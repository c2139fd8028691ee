package checker

import (
	"cmp"
	"fmt"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// An acknowledged write appears to be lost in two cases:
//
//   - A node's reads never included the write (incident.LackedWrite).
//   - Reads returned the write, and then went back to an older value for good (incident.Setback).
//
// Neither case proves a loss, since the node may only lag, or the write may have been overwritten.
// Package incident searches for both cases. This file sets up that search, and puts its result into
// words for loss_decision.go.

// hasRegistersAsKeys reports whether each operation of the model accesses one key, and each key is
// a separate register. That is true of the model key-value, although its clients may also append.
// It is not true of model.Registers, which treats several registers as one object.
func (d *descriptor) hasRegistersAsKeys() bool {
	return d.subject == OfObjects && d.valueKind() == written.Registers && d.object != model.Registers
}

// findApparentLoss returns the acknowledged writes that appear to be lost. v is the verdict on h,
// and d describes its model.
func findApparentLoss(h *histories.History, d *descriptor, o *Options, state checkState, v *Verdict) incident.ApparentLoss {
	// Skip the search if it cannot find anything:
	//
	//   - A linearizable history has lost nothing.
	//   - Messages are neither objects nor transactions, and have their own check for losses.
	//   - A read of an Opaque value does not show which writes it includes.
	isOfStoredData := d.subject == OfObjects || d.subject == OfTransactions
	if v.Levels[Linearizable] == Holds || !isOfStoredData || d.valueKind() == written.Opaque {
		return incident.ApparentLoss{}
	}
	// Also skip it for registers that diverged in a quiet history, one with no fault and no change
	// of leader.
	//
	// Three things can show which writes the system kept: a count of lost writes (v.Lost), the
	// system's own log (v.WithLog), and a linearizable read path. If a divergent history has none of
	// them, the verdict already says that it is unknown whether writes were lost. The search could
	// turn "unknown" into "apparently lost". But in a quiet history, nothing happened that would
	// explain a loss, so we stay with "unknown".
	hasEvidenceOfKeptWrites := v.Lost != nil || v.WithLog != nil || v.hasLinearizableReads()
	isLossUnknown := v.Levels[OrderedLag] == Violated && !hasEvidenceOfKeptWrites
	if isLossUnknown && d.hasRegistersAsKeys() && len(h.FaultSpans()) == 0 && len(h.Terms()) <= 1 {
		return incident.ApparentLoss{}
	}
	search := incident.LossSearch{
		History: h.Fork(), Index: state.indexOf(h, Model{d}, o), Kind: d.valueKind(), HasLists: d.collectsElements && d.subject == OfTransactions,
		ValuesAreLeaders: d.valuesAreLeaders, IsCovered: keysCoveredByStore(h, state, v), IsLinearizable: linearizablePaths(h, v),
	}
	// The search always looks for the first case, a write that a node lacked. Setting BrokePromise
	// makes it look for the second case too, reads that went back. That is pointless if both ordered
	// lag and monotonic reads hold, since then no read went back. The second case applies only to
	// registers that hold data, and not to those that hold the names of leaders.
	mayHaveGoneBack := v.Levels[OrderedLag] != Holds || v.Levels[MonotonicReads] != Holds
	if mayHaveGoneBack && d.hasRegistersAsKeys() && !d.valuesAreLeaders {
		search.BrokePromise = func(path string) bool {
			ofPath := cmp.Or(v.Paths[pathName(path)], v) // a path may have no verdict of its own
			return ofPath.Kept == Violated
		}
	}
	return search.Run()
}

// keysCoveredByStore returns a function that reports whether the system itself has said which writes
// to a key it kept. The system can say so in its own log, or in an event "store-has" of the history
// file. The search skips such a key, since there is no need to guess from reads.
func keysCoveredByStore(h *histories.History, state checkState, v *Verdict) func(written.Key) bool {
	// A complete log covers all keys, unless it was only made up from the lists in the final reads.
	if v.WithLog != nil && v.WithLog.Complete && !state.hasOnlyLastLists {
		return func(written.Key) bool { return true }
	}
	named := map[histories.Value]bool{}
	for _, key := range h.StoreHas().Keys {
		named[key] = true
	}
	// Negative keys are the keys in the steps of transactions, which are never covered this way.
	return func(key written.Key) bool { return key >= 0 && named[h.Keys[key]] }
}

// describeApparentLoss counts the writes that appear to be lost, and gives an example. For a
// counter (IsOfSum) it gives no count, since a sum does not show which additions it lacks.
func describeApparentLoss(h *histories.History, loss incident.ApparentLoss) string {
	count := fmt.Sprintf("%d acknowledged writes appear", len(loss.Writes))
	if len(loss.Writes) == 1 {
		count = "1 acknowledged write appears"
	}
	if lacked := loss.FirstLacked; lacked != nil {
		if lacked.IsOfSum {
			return describeLackedWrite(h, lacked)
		}
		write := lacked.Write
		return fmt.Sprintf("%s to be lost. At %s, %s acknowledged the first that its successor never returned",
			count, words.Moment(write.Return, write.Completed), words.Node(h.Nodes[write.Node]))
	}
	first := loss.FirstSetback
	subject := "the value"
	if key := h.Keys[first.Read.Key]; !key.IsNil() {
		subject = h.KeyLabel(key)
	}
	return fmt.Sprintf("%s to be lost. At %s, %s went back from %s to %s, and the newer values were never read again",
		count, words.Moment(first.Read.Return, first.Read.Completed), subject, h.Label(h.Data.Unpack(first.From.Result)), h.Label(h.Data.Unpack(first.Read.Result)))
}

// describeLackedWrite describes a write that may be lost, with the read that lacked it.
func describeLackedWrite(h *histories.History, lacked *incident.LackedWrite) string {
	reader := "a read" + words.Prefixed(" at ", h.Nodes[lacked.Read.Node])
	readAt := words.Moment(lacked.Read.Call, lacked.Read.Invoked)
	if lacked.IsOfSum {
		return fmt.Sprintf("an acknowledged addition may be lost: at %s, %s still returned too small a sum, and no later read shows that the addition was kept", readAt, reader)
	}
	return fmt.Sprintf("a write that was acknowledged at %s may be lost: at %s, %s still lacked it, and no later read shows that it was kept",
		words.Moment(lacked.Write.Return, lacked.Write.Completed), readAt, reader)
}
