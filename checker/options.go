package checker

import (
	"cmp"
	"context"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/hints"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Options says what [Check] checks a history against: the Model, the level in Promise, the initial value in Default, and
// so on. The zero Options requires linearizability of the model that the history's functions suggest. This explains all
// fields:
//
//	go doc github.com/stalemate-io/stalemate/checker/internal/prepare.Options
type Options = prepare.Options

// withTimeLimit returns the context for a whole check. An earlier deadline of ctx stays in force.
//
// One time limit covers all read paths, searches, proofs and hints. When it expires, every search gives up. Only
// steps that take about as long as reading the history still finish. Giving up never undoes a violation that was
// found. Its proof is then just not fully minimized.
func withTimeLimit(ctx context.Context, o Options) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, cmp.Or(o.Timeout, linear.DefaultTimeout))
}

// modelOf returns the model of a verdict that was made about a history with these options.
func modelOf(h *histories.History, v *draft, o Options) *catalog.Descriptor {
	m := o.Model
	if m == (Model{}) {
		m, _ = ParseModel(v.Model)
	}
	return catalog.DescriptorOf(m).VariantFor(h)
}

// FirstValues guesses what each key held before the history began, in the form that Options.Initial
// takes. For each key, it returns the first value that no client wrote, and that was read (or
// expected by a successful compare-and-set) before any write to the key was acknowledged. Keys
// without such a value are left out.
//
// A change other than a write, such as an add, can produce a value that nobody wrote: "add 2, read 2"
// does not show that the key began as 2. So a read counts only if it ended before the first such change
// of its key was sent.
func FirstValues(h *histories.History) map[histories.Value]histories.Value {
	return hints.FirstValues(h)
}
