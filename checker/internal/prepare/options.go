package prepare

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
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
	Model catalog.Model
	// Initial is the value of each key before the first operation. Keys that it lacks begin with Default. An empty map
	// that is not nil says that Default is known to be right. The check refuses initial values that it could not use: a
	// key such as 7 if the history has "7", and any value for a user-defined model without Start.
	//
	// A successful read of nil means that the key had no value, which contradicts an initial value. There are two
	// exceptions. If Default is the empty text, a key may begin without a value. If Default is 0 and the history has
	// NilMayBeUnknown, a read of nil means that the client learned nothing, as in Knossos. Neither applies to
	// transactions, or to a history with deletes.
	Initial map[histories.Value]histories.Value
	Default histories.Value
	// Promise is the level to check the history against, by default Linearizable.
	Promise verdicts.Level
	// Promises overrides Promise for the read paths that it names. A read path is a way to read, such as a local or a
	// quorum read.
	Promises map[string]verdicts.Level
	// MaxStaleness, if positive, is a limit on the staleness of every read.
	MaxStaleness time.Duration
	// Paths, if not empty, names read paths whose reads are checked as one history against
	// Promise. The reads of other paths are left out.
	Paths []string
	// Allowed lists the kinds of anomalies that the user accepts. If there are any, Verdict.Kept says whether the promise
	// holds apart from them. Of the rest of the verdict, rely only on the other anomalies that it shows. With KindLost,
	// the lost writes of registers count as failed.
	Allowed []verdicts.Kind
	// Names has the words that explanations use for keys, and for the copy that each path reads. It changes no answer.
	Names divergence.Names

	// Engine selects how linearizability is decided.
	Engine verdicts.Engine
	// Timeout limits the whole check, and MemoryMB its searches; zero means five minutes
	// and 2048 MB. A violation that was found before a limit was reached is still reported.
	Timeout  time.Duration
	MemoryMB int
	// ExplainSteps limits each search that only explains a violation of a user-defined model: for a short proof, for the
	// longest valid order, and for lag and lost writes unless the promise is weaker than linearizability.
	// A step is about one call of the model's Step.
	// Zero means 10,000, and math.MaxInt as many as built-in models get. It never changes whether the promise is kept.
	ExplainSteps int
}

// defaultExplainSteps take a few milliseconds.
const defaultExplainSteps = 10_000

// UnlimitedSteps is more than the limit of any search.
const UnlimitedSteps = math.MaxInt32 / 16

// StepsToExplain returns the limit of ExplainSteps, or UnlimitedSteps if it does not apply. Allowed anomalies must be found
// to be excused, so the answer then depends on the explanation.
func StepsToExplain(o *Options) int {
	d := catalog.DescriptorOf(o.Model)
	if d == nil || !d.IsUserDefined || len(o.Allowed) > 0 {
		return UnlimitedSteps
	}
	steps := cmp.Or(max(o.ExplainSteps, 0), defaultExplainSteps)
	if steps >= UnlimitedSteps {
		return UnlimitedSteps
	}
	return max(1, steps/d.Object.StepCost())
}

// StepsBeyondLinearizability is like StepsToExplain for what is asked of a history that is not linearizable, such as
// ordered lag and lost writes. That only explains the answer, unless some read path has a weaker promise.
func StepsBeyondLinearizability(o *Options) int {
	isWeaker := func(l verdicts.Level) bool { return l != "" && l != verdicts.Linearizable }
	if isWeaker(o.Promise) || slices.ContainsFunc(slices.Collect(maps.Values(o.Promises)), isWeaker) {
		return UnlimitedSteps
	}
	return StepsToExplain(o)
}

// Selects reports whether the reads of a path are to be checked.
func (o *Options) Selects(path string) bool {
	return len(o.Paths) == 0 || slices.Contains(o.Paths, verdicts.PathName(path))
}
