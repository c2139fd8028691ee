package checker

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/hints"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Options defines what a history is checked against. The zero Options uses what the
// history itself suggests: the model that its functions name, an absent initial value,
// linearizability.
type Options struct {
	// Model is what the system stores. Leadership is for registers whose keys are
	// partitions or similar and whose values are their leaders: one version with two
	// values is then reported as two leaders.
	Model Model
	// Initial is the value of each key before the first operation; other keys have
	// Default. An ok read of nil found nothing, and a register that is found so before its
	// first write began empty. But if the default is a value and the history has NilMayBeUnknown,
	// such a read means that the client learned nothing, as in Knossos. Neither applies to
	// transactions, or to a history with deletes.
	// An empty map that is not nil says that this default is known to be right.
	Initial map[histories.Value]histories.Value
	Default histories.Value
	// Promise is the level to check the history against, by default Linearizable;
	// Promises sets one per read path and takes precedence there.
	Promise  Level
	Promises map[string]Level
	// MaxStaleness, if positive, is a limit on the staleness of every read.
	MaxStaleness time.Duration
	// Paths, if not empty, names read paths whose reads are checked as one history against
	// Promise. The reads of other paths are left out.
	Paths []string
	// Allowed, if not empty, lists kinds of anomalies that are left out. Verdict.Kept then
	// says whether the promise holds apart from them; the rest of the verdict is only good
	// for the other anomalies that it shows. With KindLost, the lost writes of registers count as failed.
	Allowed []Kind
	// Names says what episodes call keys and copies. It changes no answer.
	Names divergence.Names

	// Engine selects how linearizability is decided.
	Engine Engine
	// Timeout limits the whole check, and MemoryMB its searches; zero means five minutes
	// and 2048 MB. A violation that was found in time stays one.
	Timeout  time.Duration
	MemoryMB int
}

// withTimeLimit returns the context for a whole check. An earlier deadline of ctx stays in force.
//
// One time limit covers all read paths, searches, proofs and hints. When it expires, every search gives up. Only
// steps that take about as long as reading the history still finish. Giving up never undoes a violation that was
// found. Its proof is then just not fully minimized.
func (o *Options) withTimeLimit(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, cmp.Or(o.Timeout, linear.DefaultTimeout))
}

// modelOf returns the model of a verdict that was made about a history with these options.
func (o Options) modelOf(h *histories.History, v *draft) *catalog.Descriptor {
	m := o.Model
	if m == (Model{}) {
		m, _ = ParseModel(v.Model)
	}
	return m.d.VariantFor(h)
}

// selects reports whether the reads of a path are to be checked.
func (o *Options) selects(path string) bool {
	return len(o.Paths) == 0 || slices.Contains(o.Paths, verdicts.PathName(path))
}

// forChecks converts the options for the internal packages.
func (o *Options) forChecks() *prepare.Options {
	return &prepare.Options{
		Model: o.Model.d, Initial: o.Initial, Default: o.Default,
		Promise: o.Promise, Promises: o.Promises, MaxStaleness: o.MaxStaleness, Paths: o.Paths, Allowed: o.Allowed,
		Names: o.Names, Engine: o.Engine, Timeout: o.Timeout, MemoryMB: o.MemoryMB,
	}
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
