package checker

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/histories"
)

// Every model keeps one contract. What a history and the options say takes effect or is
// refused, and a history in which nothing could have contradicted the model does not pass.

// validateOptions returns an error for a promise that does not apply to the model, or a path that does not exist.
func (c *check) validateOptions() error {
	err := c.validateLevel(c.promise(""))
	for _, path := range slices.Sorted(maps.Keys(c.options.Promises)) {
		err = cmp.Or(err, c.validateLevel(c.options.Promises[path]))
	}
	named := map[string]bool{}
	for _, name := range c.h.Paths {
		named[pathName(name)] = true
	}
	for _, path := range c.options.Paths {
		if !named[path] {
			err = cmp.Or(err, fmt.Errorf("%w: it has no read path %q", ErrNothingChecked, path))
		}
	}
	return err
}

// validateLevel returns an error if the history cannot be checked against a level.
func (c *check) validateLevel(l Level) error {
	err := Model{c.model}.Ask(l)
	if hasAppends := c.model.withoutAppends != nil; err == nil && hasAppends && l.IsOnRequest() {
		return fmt.Errorf("%s is not checked in a %s history with appends; its levels are %s", l, c.model.name, names(objectLevels))
	}
	return err
}

// validateOperations returns an error if no operation that could be checked returned, or if the
// model does not fit the history.
func validateOperations(h *histories.History, s *model.Spec, isModelGiven bool) error {
	for _, key := range append(sortedKeys(s.Initial), 0) {
		if _, err := model.NewProgram(h, nil, s, key); err != nil {
			return err // the model cannot have this initial value
		}
	}
	hasResult := false
	hasChange := false
	hasReadOfNewValue := false
	acts := s.Actions(h)
	needsTypeCheck := !s.Model.Register
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Outcome == histories.Failed {
			hasChange = hasChange || (acts[op.F] != model.ActRead && acts[op.F] != model.NoAction) // it must not be read
			continue
		}
		act := acts[op.F]
		if act == model.NoAction {
			return &model.UnsupportedError{Model: s.Model, Function: model.FunctionName(h, op.F)}
		}
		if needsTypeCheck {
			if err := s.Refuse(h, int32(i), act); err != nil {
				return err
			}
		}
		hasChange = hasChange || act != model.ActRead
		if op.Outcome == histories.Happened && !model.SkipsRead(s, op, act) {
			hasResult = true
			hasReadOfNewValue = hasReadOfNewValue || (act == model.ActRead && op.Result != s.Start(op.Key))
		}
	}
	if !hasResult {
		return ErrNothingChecked
	}
	if hasReadOfNewValue && !hasChange && !isModelGiven {
		return fmt.Errorf("%w: only reads, and no write to compare them with; if nothing was written, set --model", ErrNothingChecked)
	}
	return nil
}

// evidenceFrom returns what an operation that happened reveals.
func (c *check) evidenceFrom(op *histories.Operation, act model.Action) model.Evidence {
	s := &c.spec
	switch {
	case model.SkipsRead(s, op, act):
		return model.NoEvidence
	case act == model.ActWrite, op.F == histories.Write, op.F == histories.Add, op.F == histories.Enqueue, op.F == histories.Push:
		if !s.Model.Register || op.Version == histories.UnknownVersion {
			return model.NoEvidence
		}
		if !c.state.hasLog {
			return model.HalfEvidence
		}
	case s.Model.Evidence != nil:
		return s.Model.Evidence(c.h, op, s.Start(op.Key) != nilDatum)
	}
	return model.FullEvidence
}

// errIfNothingChecked returns ErrNothingChecked if a history of objects has no results to compare.
func (c *check) errIfNothingChecked() error {
	s := &c.spec
	acts := s.Actions(c.h)
	sums := make([]model.Evidence, len(c.h.Keys))
	for i := range c.h.Operations {
		if op := &c.h.Operations[i]; op.Outcome == histories.Happened {
			if sums[op.Key] += c.evidenceFrom(op, acts[op.F]); sums[op.Key] >= model.FullEvidence {
				return nil
			}
		}
	}
	why := cmp.Or(s.Model.Lacking, "only writes, and no read, compare-and-set or version that could contradict them")
	return fmt.Errorf("%w: %s", ErrNothingChecked, why)
}

// reportIgnoredInput returns an error for input that the model would ignore. If that is documented, it
// adds a warning to the verdict instead.
func (c *check) reportIgnoredInput(v *Verdict) error {
	s := &c.spec
	isOfWholeTransactions := c.model.ordersByVersion && !c.h.Data.HasStepVersions()
	unchecked := c.withIgnoredVersions
	if c.versions && !s.Model.Register && !isOfWholeTransactions {
		unchecked = c.h
	}
	if unchecked != nil {
		if i := c.findSuspiciousVersion(unchecked); i != noOp && !c.model.isUserDefined {
			if v.Kept != Violated {
				return model.Malformed(unchecked, i, "expected no field version, which the model %s cannot check, found %d, which is not newer than an earlier one; remove it", s.Model, unchecked.Operations[i].Version)
			}
			v.MayHide = true // apart from what was found, the history would be refused
			for _, path := range v.Paths {
				path.MayHide = true
			}
		}
		v.Warn(CodeVersionsUnused, fmt.Sprintf("the model %s does not check versions", s.Model))
	}
	if s.Model.Own != nil && !s.Model.Own.Starts() && (s.Fallback != nilDatum || len(s.Initial) > 0) {
		v.Warn(CodeInitialUnused, fmt.Sprintf("the model %s has no Start, so it does not use the initial value", s.Model))
	}
	if c.model.errIfAmbiguous != nil && c.options.Model == (Model{}) && v.Levels[Linearizable] != Violated {
		return c.model.errIfAmbiguous(c.h)
	}
	return nil
}

// findSuspiciousVersion returns an operation whose version may show a violation, or noOp: one that is lower
// than that of an earlier change of its key, or the same for another change.
func (c *check) findSuspiciousVersion(h *histories.History) int32 {
	newest := make([]*histories.Operation, len(h.Keys))
	roles := Model{c.model}.rolesIn(h)
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Version == histories.UnknownVersion {
			continue
		}
		last, changes := newest[op.Key], roles.Writes(op)
		if last != nil && ((last.Precedes(op) && op.Version < last.Version) || (changes && op.Version == last.Version)) {
			return int32(i)
		}
		if op.F != histories.Read && (last == nil || op.Version > last.Version) {
			newest[op.Key] = op
		}
	}
	return noOp
}

// errIfTokensFall returns an error if it matters whether a lock is a mutex or a fenced lock:
// its acquires return different integers, and these do not increase.
func errIfTokensFall(h *histories.History) error {
	last := make([]*histories.Operation, len(h.Keys))
	falls := noOp
	differ := false
	for i := range h.Operations {
		op := &h.Operations[i]
		token, ok := h.Data.Unpack(op.Result).AsInt()
		if op.F != histories.Acquire || !ok || op.Result == op.Argument {
			continue
		}
		if before := last[op.Key]; before != nil {
			older, _ := h.Data.Unpack(before.Result).AsInt()
			differ = differ || older != token
			if falls == noOp && token <= older && before.Precedes(op) {
				falls = int32(i)
			}
		}
		last[op.Key] = op
	}
	if !differ || falls == noOp {
		return nil
	}
	return model.Malformed(h, falls, "returned a number that is not above the one before; set --model fenced-lock if these are tokens, or else --model mutex")
}

// errIfStepKeysAreShared returns an error if operations with different keys have steps on the same
// key. These would be separate objects, but transactions and logs are checked as one.
func errIfStepKeysAreShared(h *histories.History) error {
	if len(h.Keys) < 2 {
		return nil
	}
	owners := make([]*histories.Operation, len(h.Data.StepKeys()))
	for i := range h.Operations {
		op := &h.Operations[i]
		for n, to := stepsOf(h, op); n < to; n++ {
			key, _ := h.Data.StepKey(n)
			if other := owners[key]; other != nil && other.Key != op.Key {
				return model.Malformed(h, int32(i), "expected all steps on %s to have the same field key, found %s and %s; make that field a part of the keys in the steps, or remove it",
					h.KeyLabel(h.Data.Unpack(h.Data.StepKeys()[key])), h.KeyLabel(h.Keys[other.Key]), h.KeyLabel(h.Keys[op.Key]))
			}
			owners[key] = op
		}
	}
	return nil
}

// stepsOf returns the steps of an operation: those of its answer, if it has one.
func stepsOf(h *histories.History, op *histories.Operation) (from, to uint32) {
	from, to, answered := h.Data.Steps(op.Result)
	if !answered {
		from, to, _ = h.Data.Steps(op.Argument)
	}
	return from, to
}
