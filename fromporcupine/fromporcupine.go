// Package fromporcupine gives stalemate's verdict and reports for a model and operations that
// were written for porcupine.
//
// You need it only if you have such a model. Otherwise start with [github.com/stalemate-io/stalemate.Check].
package fromporcupine

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/checker"
)

// Options are all optional.
type Options struct {
	// ReadOnly reports whether an operation changes nothing. It makes the check faster. Without it, a history that is not
	// linearizable cannot be told to have ordered lag or to be divergent.
	ReadOnly func(porcupine.Operation) bool
	// Require and Timeout are as in stalemate.Options.
	Require checker.Level
	Timeout time.Duration
	// ExplainSteps limits each search that only explains a failure: for a short proof, for the results that an operation
	// could have had, and for whether reads were only old. A step is about one call of the model's Step. Zero means
	// 10,000, and math.MaxInt as many as built-in models get. It changes no answer.
	ExplainSteps int
	// Page receives the report as HTML.
	Page io.Writer
}

// Judge judges operations as porcupine.CheckOperations does. Each part of the model's
// Partition becomes a key. Reports show times as nanoseconds. In a test, pass the result to [stalemate.Require].
func Judge(ctx context.Context, m porcupine.Model, operations []porcupine.Operation, o Options) (*stalemate.Result, error) {
	if m.Init == nil || (m.Step == nil && m.StepContext == nil) {
		return nil, errors.New("expected a model with Init and Step")
	}
	parts := partition(&m, operations)
	all, calls := numberOperations(parts, o.ReadOnly)
	h, err := toHistory(calls, len(parts))
	if err != nil {
		return nil, err
	}
	h.Origins = labels{&m, all, h}
	model := checker.NewModel(newAdapter(ctx, &m, all).definition(o.ReadOnly != nil))
	r, err := stalemate.Check(ctx, h, stalemate.Options{Model: model, Require: o.Require, Timeout: o.Timeout, ExplainSteps: o.ExplainSteps, Policy: "none"})
	if err == nil && o.Page != nil {
		err = r.WriteReport(o.Page)
	}
	return r, err
}
