package checker

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file reports the parts of the input that a check did not use: versions, reads of nil (see nil_reads.go), and
// the declarations that transactions cannot follow.

// reportIgnoredInput tells the user about the input that the model did not use.
// Usually it adds a warning to v. It returns an error if v could be a false pass.
func reportIgnoredInput(c *prepare.Input, v *draft) error {
	if err := cmp.Or(reportIgnoredVersions(c, v), reportIgnoredByTransactions(c, v)); err != nil {
		return err
	}
	reportNilReads(c, v)
	// If the user named no model, the history may pass with the detected model and fail with another
	// plausible one. The user then has to choose.
	wasModelDetected := c.Options.Model == Model{}
	if c.Model.ErrIfAmbiguous != nil && wasModelDetected && v.Levels[Linearizable] != Violated {
		return c.Model.ErrIfAmbiguous(c.History)
	}
	return nil
}

// reportIgnoredVersions warns if the history has versions that the model does not check. Ignoring
// them could hide a bug. For example, the model of a counter accepts this history:
//
//	add 1, version 2
//	add 1, version 1
//
// The version went back, so a pass would mislead. For such a history, reportIgnoredVersions returns
// an error instead of a warning, unless v fails anyway.
func reportIgnoredVersions(c *prepare.Input, v *draft) error {
	s := &c.Spec
	h := historyWithIgnoredVersions(c)
	if h == nil {
		return nil
	}
	// The versions of a user-defined model may mean anything, so they are never suspicious.
	if i := c.FindSuspiciousVersion(h); i != model.NoOp && !c.Model.IsUserDefined {
		if v.Kept != Violated {
			return model.Malformed(h, i, "expected no field version, which the model %s cannot check, found %d, which is not newer than an earlier one; remove it", s.Model, h.Operations[i].Version)
		}
		v.noteHiddenViolation()
	}
	v.Warn(verdicts.CodeVersionsUnused, fmt.Sprintf("the model %s does not check versions", s.Model))
	return nil
}

// historyWithIgnoredVersions returns a history that has the versions which the check ignored, or nil if there are none.
// That depends on the model:
//
//   - A register checks versions, except on keys whose versions do not identify their writes.
//     Those versions were moved to a copy of the history, c.WithIgnoredVersions.
//   - Some models of transactions apply a transaction's version to all its writes
//     (OrdersByVersion), provided that the steps have no versions of their own.
//   - Any other model ignores all versions.
func historyWithIgnoredVersions(c *prepare.Input) *histories.History {
	ordersTransactions := c.Model.OrdersByVersion && !c.History.Data.HasStepVersions()
	if c.HasVersions && !c.Spec.Model.Register && !ordersTransactions {
		return c.History
	}
	return c.WithIgnoredVersions
}

// reportIgnoredByTransactions returns an error if a history of transactions declares something that their checks do not
// follow, and that could change the verdict.
func reportIgnoredByTransactions(c *prepare.Input, v *draft) error {
	h := c.History
	if len(h.Data.StepKeys()) == 0 || c.Model.Subject == verdicts.OfMessages {
		return nil
	}
	if stored := h.StoreHas().Keys; len(stored) > 0 {
		return fmt.Errorf("expected no event store-has, which is not checked for transactions, found one for the key %s; remove it", h.KeyLabel(stored[0]))
	}
	return cmp.Or(errIfSnapshotIsOrderedPerKey(c, v), reportIgnoredRevisions(c, v))
}

// errIfSnapshotIsOrderedPerKey refuses a transaction that read several keys on a path which is ordered only per key. It is
// judged as one snapshot, which is more than the path promises. That does no harm if ordered lag holds even so.
func errIfSnapshotIsOrderedPerKey(c *prepare.Input, v *draft) error {
	h := c.History
	isPerKey := h.OrderedPerKey()
	if !slices.Contains(isPerKey, true) || v.Levels[OrderedLag] == Holds {
		return nil
	}
	for i := range int32(len(h.Operations)) {
		op := &h.Operations[i]
		switch {
		case !isPerKey[op.Path] || !model.ReturnedRead(h, op):
		case c.Model.Subject != verdicts.OfTransactions:
			return model.Malformed(h, i, "expected no read on a path that is ordered-per-key, since the model %s has all keys in one state; write each value once, or remove the event ordered-per-key", c.Model.Name)
		case readsSeveralKeys(h, op):
			return model.Malformed(h, i, "expected a read of one key on a path that is ordered-per-key, found several, which count as one snapshot; record a transaction for each key, or remove the event ordered-per-key")
		}
	}
	return nil
}

func readsSeveralKeys(h *histories.History, transaction *histories.Operation) bool {
	var keys []int32
	for n, to := recorded.StepsOf(h, transaction); n < to; n++ {
		if key, changes := h.Data.StepKey(n); !changes {
			keys = append(keys, key)
		}
	}
	return len(slices.Compact(keys)) > 1
}

// reportIgnoredRevisions is reportIgnoredVersions for revisions. They order the writes of all keys, but transactions
// compare them only within each key.
func reportIgnoredRevisions(c *prepare.Input, v *draft) error {
	if !c.History.Revisions || !c.HasVersions || historyWithIgnoredVersions(c) != nil {
		return nil
	}
	writes := *c.History
	writes.Operations = xslices.Filter(writes.Operations, func(op histories.Operation) bool { return !recorded.OnlyReads(c.History, &op) })
	if i := c.FindSuspiciousVersion(&writes); i != model.NoOp {
		if v.Kept != Violated {
			return model.Malformed(&writes, i, "expected a revision above those of earlier writes, found %d; the model %s cannot check revisions across keys, so if each key counts for itself, call the field version", writes.Operations[i].Version, c.Model.Name)
		}
		v.noteHiddenViolation()
	}
	v.Warn(verdicts.CodeVersionsUnused, fmt.Sprintf("the model %s compares revisions only among the writes of one key", c.Model.Name))
	return nil
}

// noteHiddenViolation is for a verdict that fails anyway, while ignored versions may show a further violation. MayHide
// tells a policy so: allowing the known anomalies is then not enough for a pass.
func (v *draft) noteHiddenViolation() {
	v.MayHide = true
	for _, path := range v.paths {
		path.MayHide = true
	}
}
