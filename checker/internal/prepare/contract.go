package prepare

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file validates the input of a check. Every model keeps the same contract: whatever the
// history and the options say either takes effect or is reported, and a history in which nothing
// could have contradicted the model does not pass. Both rules prevent a pass that means less than
// the user believes.

// ErrNothingChecked is returned for a history without any operation that the checks could examine.
var ErrNothingChecked = errors.New("the history holds nothing that could be checked")

// validateOptions returns an error if a promised level does not apply to the model, if
// Options.Paths names a read path that the history does not have, or if an initial value would not be used.
func (c *Input) validateOptions() error {
	err := c.validateLevel(c.PromiseOf(""))
	for _, path := range slices.Sorted(maps.Keys(c.Options.Promises)) {
		err = cmp.Or(err, c.validateLevel(c.Options.Promises[path]))
	}
	named := map[string]bool{}
	for _, name := range c.History.Paths {
		named[verdicts.PathName(name)] = true
	}
	for _, path := range c.Options.Paths {
		if !named[path] {
			err = cmp.Or(err, fmt.Errorf("%w: it has no read path %q", ErrNothingChecked, path))
		}
	}
	return cmp.Or(err, c.errIfPromiseIsMisspelled(), c.validateInitialValues())
}

// errIfPromiseIsMisspelled rejects a promise for a path such as "quorom" if the history has "quorum", whose reads would
// then be checked against Options.Promise. Other paths may be absent, since a short run need not use them all.
func (c *Input) errIfPromiseIsMisspelled() error {
	o := c.Options
	unpromised := xslices.Filter(c.History.Paths, func(path string) bool { return path != "" && o.Promises[path] == "" })
	for _, path := range slices.Sorted(maps.Keys(o.Promises)) {
		if path == "" || slices.Contains(c.History.Paths, path) {
			continue
		}
		if meant := suggest.Closest(path, unpromised); meant != "" {
			return fmt.Errorf("a level is promised for the read path %q, which the history does not have; %s", path, suggest.Question(meant))
		}
	}
	return nil
}

// validateInitialValues returns an error if the check would not use an initial value that the user gave.
func (c *Input) validateInitialValues() error {
	o := c.Options
	hasValue := !o.Default.IsNil() || slices.ContainsFunc(slices.Collect(maps.Values(o.Initial)), func(v histories.Value) bool { return !v.IsNil() })
	if m := c.Spec.Model; hasValue && m != nil && m.Own != nil && !m.Own.Starts() {
		return fmt.Errorf("the model %s has no Start, so it cannot use an initial value; give it one, or leave the value out", m)
	}
	if len(o.Initial) == 0 {
		return nil
	}
	// Initial may well have keys that no operation used. But it must not miss a key only by its type.
	bySpelling := make(map[histories.Value]histories.Value, len(o.Initial))
	for key := range o.Initial {
		bySpelling[histories.LogKey(key)] = key
	}
	for _, key := range c.History.Keys {
		_, isGiven := o.Initial[key]
		if twin, hasTwin := bySpelling[histories.LogKey(key)]; hasTwin && !isGiven {
			return fmt.Errorf("an initial value is given for the key %s, but the history has the key %s; spell them alike", twin.EDN(), key.EDN())
		}
	}
	return nil
}

// validateLevel returns an error if the history cannot be checked against a level.
func (c *Input) validateLevel(l verdicts.Level) error {
	err := c.Model.ValidateLevel(l) // fails if the model does not have the level
	// In the model key-value, levels such as Causal can be checked only if no client appends. For a
	// history without appends, c.model has already been replaced by the variant WithoutAppends. So a
	// model that still has such a variant means that the history has appends.
	if hasAppends := c.Model.WithoutAppends != nil; err == nil && hasAppends && l.IsOnRequest() {
		return fmt.Errorf("%s is not checked in a %s history with appends; its levels are %s", l, c.Model.Name, catalog.LevelNames(verdicts.ObjectLevels))
	}
	return err
}

// ValidateOperations returns an error if the model cannot have an initial value or an operation of
// the history, or if no operation returned a usable result.
//
// It also rejects a history that has only reads, some of which returned a value other than the
// initial one. The writes are then probably missing from the recording. isModelGiven turns that
// rule off, since a user who names the model wants the check anyway.
func ValidateOperations(h *histories.History, s *model.Spec, isModelGiven bool) error {
	// Validate the initial values by building the model for each key that has one. Key 0 is added to
	// validate the default value.
	for _, key := range append(slices.Sorted(maps.Keys(s.Initial)), 0) {
		if _, err := model.NewProgram(h, nil, s, key); err != nil {
			return err // the model cannot have this initial value
		}
	}
	hasResult := false
	hasChange := false
	hasReadOfNewValue := false
	acts := s.Actions(h)
	needsTypeCheck := !s.Model.Register // a register can hold any value
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Outcome == histories.Failed {
			// A failed write counts too, since no read may return its value.
			hasChange = hasChange || (acts[op.F] != model.ActRead && acts[op.F] != model.NoAction)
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

// ValidateWholeHistory is ValidateOperations for the models whose keys cannot be checked separately. It also
// refuses the options that these models do not support.
func (c *Input) ValidateWholeHistory() error {
	hasInitialValues := c.Options.Default != histories.Nil || len(c.Options.Initial) > 0
	if hasInitialValues && !c.Model.HasRegistersInSteps() {
		return fmt.Errorf("model %s: expected no initial value, as every key begins empty, found %v", c.Model.Name, c.Options.Default)
	}
	if e := c.Options.Engine; e != "" && e != verdicts.EngineAuto && e != verdicts.EngineFast {
		if e != verdicts.EngineWindowed && e != verdicts.EnginePorcupine {
			return fmt.Errorf("unknown engine %q; %s", e, suggest.Among(string(e), []verdicts.Engine{verdicts.EngineAuto, verdicts.EngineFast}))
		}
		return fmt.Errorf("the engine %s does not know %s; expected %s or %s", e, c.Model.Subject, verdicts.EngineAuto, verdicts.EngineFast)
	}
	for i := range c.History.Operations {
		if name := model.FunctionName(c.History, c.History.Operations[i].F); !slices.Contains(c.Model.Functions, name) {
			return &model.UnsupportedError{Model: c.Spec.Model, Function: name}
		}
	}
	return errIfStepKeysAreShared(c.History)
}

// evidenceFrom returns how far a successful operation could expose a faulty store:
//
//	a read that the user wants skipped    no evidence
//	a plain write                         no evidence, since its response says nothing about the state
//	a register write with a version       half, since it takes two versions to make a contradiction
//	the same, with the system's own log   full, since the log can contradict a single version
//	any other operation                   full, unless the model has a rule of its own
func (c *Input) evidenceFrom(op *histories.Operation, act model.Action) model.Evidence {
	s := &c.Spec
	switch {
	case model.SkipsRead(s, op, act):
		return model.NoEvidence
	case act == model.ActWrite, op.F == histories.Write, op.F == histories.Add, op.F == histories.Enqueue, op.F == histories.Push:
		if !s.Model.Register || op.Version == histories.UnknownVersion {
			return model.NoEvidence
		}
		if !c.State.HasLog {
			return model.HalfEvidence
		}
	case s.Model.Evidence != nil:
		return s.Model.Evidence(c.History, op, s.Start(op.Key) != model.NilDatum)
	}
	return model.FullEvidence
}

// ErrIfNothingChecked rejects a history of objects that could not have failed. For example, "write
// 1, write 2" without any read is linearizable whatever the store did, so a pass would mean
// nothing. One key with enough evidence is sufficient.
func (c *Input) ErrIfNothingChecked() error {
	s := &c.Spec
	acts := s.Actions(c.History)
	sums := make([]model.Evidence, len(c.History.Keys))
	for i := range c.History.Operations {
		if op := &c.History.Operations[i]; op.Outcome == histories.Happened {
			if sums[op.Key] += c.evidenceFrom(op, acts[op.F]); sums[op.Key] >= model.FullEvidence {
				return nil
			}
		}
	}
	why := cmp.Or(s.Model.Lacking, "only writes, and no read, compare-and-set or version that could contradict them")
	return fmt.Errorf("%w: %s", ErrNothingChecked, why)
}

// FindSuspiciousVersion returns the index of the first operation whose version may show a violation,
// or noOp. If a change of a key got the version 5, two things are suspicious: a later operation on
// that key with the version 4, and another write with the version 5.
func (c *Input) FindSuspiciousVersion(h *histories.History) int32 {
	newest := make([]*histories.Operation, len(h.Keys))
	roles := c.Model.RolesIn(h)
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Version == histories.UnknownVersion {
			continue
		}
		last := newest[op.Key]
		if last != nil {
			wentBack := last.Precedes(op) && op.Version < last.Version
			isReused := op.Version == last.Version && roles.Writes(op)
			if wentBack || isReused {
				return int32(i)
			}
		}
		if op.F != histories.Read && (last == nil || op.Version > last.Version) {
			newest[op.Key] = op
		}
	}
	return model.NoOp
}

// errIfStepKeysAreShared rejects transactions or logs whose keys are ambiguous. In a history file, an
// operation may have a field "key", and each of its steps names a key too:
//
//	key: a    append 1 to x
//	key: b    append 2 to x
//
// The field says that the two operations belong to separate objects, each with its own x. But
// transactions and logs are checked as one object, which would take both for the same x.
func errIfStepKeysAreShared(h *histories.History) error {
	if len(h.Keys) < 2 {
		return nil
	}
	owners := make([]*histories.Operation, len(h.Data.StepKeys()))
	for i := range h.Operations {
		op := &h.Operations[i]
		for n, to := recorded.StepsOf(h, op); n < to; n++ {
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
