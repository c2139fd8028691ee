package checker

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// reportNilReads tells the user about reads that returned nil although the options give an initial value. The comment
// on Options.Initial says when the check tolerates them.
func reportNilReads(c *prepare.Input, v *draft) {
	if c.Options.Default.IsNil() || c.Model.Subject != verdicts.OfObjects {
		return
	}
	// Spec.Initial has the initial values that the check used. A nil that the user did not give was inferred from a read.
	empty := 0
	for key, value := range c.Spec.Initial {
		if _, isGiven := c.Options.Initial[c.History.Keys[key]]; !isGiven && value == model.NilDatum {
			empty++
		}
	}
	switch {
	case empty > 0:
		v.Warn(verdicts.CodeNilReads, fmt.Sprintf("keys that count as empty at first despite the initial value, because a read found no value before the first write: %d", empty))
	case c.Spec.NilReads == model.NilUnconstrained:
		reportIgnoredNilReads(c, v)
	case v.Levels[Linearizable] == Violated && beginsWithNilRead(c.History):
		v.Warn(verdicts.CodeTryInitial, fmt.Sprintf("a key was missing before its first write, although the initial value is %s; if the keys began empty, check without the initial value", c.History.Label(c.Options.Default)))
	}
}

// reportIgnoredNilReads counts the reads that Knossos's rule has left out. If a key's last successful operation is such
// a read, nothing shows that the key still had a value, and so the history does not pass.
func reportIgnoredNilReads(c *prepare.Input, v *draft) {
	h := c.History
	actions := c.Spec.Actions(h)
	endsWithNil := make([]bool, len(h.Keys))
	ignored := 0
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Outcome != histories.Happened {
			continue
		}
		endsWithNil[op.Key] = model.SkipsRead(&c.Spec, op, actions[op.F])
		if endsWithNil[op.Key] {
			ignored++
		}
	}
	if ignored > 0 {
		v.Warn(verdicts.CodeNilReads, fmt.Sprintf("reads of nil that are ignored, as Knossos does if keys have an initial value: %d; if nil means that a key has vanished, check without the initial value", ignored))
	}
	if slices.Contains(endsWithNil, true) {
		v.Doubt(verdicts.CodeNoFinalAnswer, "the last read of a key returned nil despite the initial value, so the key may have vanished; read it again at the end, or record a read without a result as failed")
	}
}

// beginsWithNilRead reports whether the first successful operation on some key is a read of nil.
func beginsWithNilRead(h *histories.History) bool {
	hasBegun := make([]bool, len(h.Keys))
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Outcome != histories.Happened || hasBegun[op.Key] {
			continue
		}
		if op.F == histories.Read && op.Result == model.NilDatum {
			return true
		}
		hasBegun[op.Key] = true
	}
	return false
}
