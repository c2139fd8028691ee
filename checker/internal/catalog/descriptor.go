package catalog

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Descriptor says how the histories of a model are checked.
type Descriptor struct {
	Name string
	// Subject says whether the history is about single objects, transactions, messages or
	// coordination.
	Subject verdicts.Subject
	// Object is the sequential specification: its functions, its exact rule for linearizability,
	// and the evidence that a pass needs. If the subject is not OfObjects, it has only the name.
	Object *model.Model
	// CollectsElements is set if each change adds an element, and a read returns them all.
	CollectsElements bool
	// Values tells written.Index how to relate reads to writes: as the values of a register, the
	// elements of a set, or the sums of a counter. It is not used for registers and transactions.
	Values written.Kind
	// Results says what successful operations must return.
	Results []RequiredResult

	// The next fields are for objects, and all are optional.

	// IsUserDefined is set for a model from NewModel. Such a model cannot say what its versions
	// mean.
	IsUserDefined bool
	// ValuesAreLeaders is set if each key is a partition or similar, and its value says who leads
	// it.
	ValuesAreLeaders bool
	// HasStaleValues is set if the object is no register, but its values show how stale a read was.
	HasStaleValues bool
	// OnlyAdds is set for sets and counters whose changes are additions that return nothing. As long as
	// such an object only grows, rules decide the levels below Linearizable without a search.
	OnlyAdds bool
	// hasCausalLevels lets the model be checked against Sequential and the causal levels.
	hasCausalLevels bool
	// NewFinalReadCheck lets the model be checked against Eventual. It returns the test
	// for the final reads of one key, given its acknowledged changes and its changes of unknown
	// outcome.
	NewFinalReadCheck func(h *histories.History, initial histories.Value, acknowledged, unknown []histories.Value) finalReadCheck
	// ErrIfAmbiguous is called if the model was detected and not given. It returns an error if
	// another plausible model would fail the history.
	ErrIfAmbiguous func(*histories.History) error
	// withSums is the model to use instead if some additions to a counter return the new sum.
	withSums *Descriptor
	// WithoutAppends is the model to use instead if the history only reads, writes and deletes.
	WithoutAppends *Descriptor
	// The next three fields are for hints, which suggest other options after a check has failed.
	// MayBeZero is set if tests often start every key at 0. FirstState guesses the initial state of
	// the whole object. unordered is the model to suggest if a queue fails only because of its order.
	MayBeZero  bool
	FirstState func(*histories.History) histories.Value
	Unordered  *Descriptor

	// The next fields are for the other subjects, whose histories are judged as a whole.

	// Functions names the functions that a history may have.
	Functions []string
	// Fallback is the model to try if this model was detected and not given, and then refuses the
	// history.
	Fallback *Descriptor
	// OrdersByVersion is set if the version of a transaction applies to all its writes.
	OrdersByVersion bool
}

// HasRegistersInSteps reports whether the model has transactions whose steps read and write
// registers, as RWRegister does. Unlike lists, such registers may have initial values.
func (d *Descriptor) HasRegistersInSteps() bool {
	return d.Subject == verdicts.OfTransactions && !d.CollectsElements
}

// HasRegistersAsKeys reports whether each operation of the model accesses one key, and each key is
// a separate register. That is true of the model key-value, although its clients may also append.
// It is not true of model.Registers, which treats several registers as one object.
func (d *Descriptor) HasRegistersAsKeys() bool {
	return d.Subject == verdicts.OfObjects && d.ValueKind() == written.Registers && d.Object != model.Registers
}

// ValueKind returns what the reads of a model return, such as the values of registers or whole
// sets. The zero Model and transactions count as registers.
func (d *Descriptor) ValueKind() written.Kind {
	isZeroModel := d.Object == nil
	if isZeroModel || d.Object.Register || d.Subject == verdicts.OfTransactions {
		return written.Registers
	}
	return d.Values
}

// VariantFor returns the descriptor with which a history of the model d is checked. For the model
// key-value, that is its register variant if the history has no appends. Otherwise it is d itself,
// which may be nil.
func (d *Descriptor) VariantFor(h *histories.History) *Descriptor {
	if d == nil || d.WithoutAppends == nil {
		return d
	}
	deletes := slices.Index(h.Functions, functions.Delete.Name())
	for i := range h.Operations {
		op := &h.Operations[i]
		fitsRegister := op.F == histories.Read || op.F == histories.Write || op.F == histories.CAS || int(op.F) == deletes
		if !fitsRegister && op.Outcome != histories.Failed {
			return d
		}
	}
	return d.WithoutAppends
}

// RolesIn returns a classifier that tells which operations of h read and which write. A
// user-defined model declares that for its own functions. For every other model, including an
// unspecified one, the lists stay empty, and RolesIn classifies functions as the built-in models do.
func (d *Descriptor) RolesIn(h *histories.History) *recorded.Roles {
	var reads, updates []string
	if d.IsUserDefined {
		reads, updates = d.Object.Own.Functions()
	}
	return recorded.RolesIn(h, reads, updates)
}

// LevelNames lists levels for an error message.
func LevelNames(all []verdicts.Level) string {
	names := xslices.ConvertAll(all, func(l verdicts.Level) string { return string(l) })
	return strings.Join(names, ", ")
}

// ValidateLevel returns an error if histories of the model cannot be checked against a level.
func (d *Descriptor) ValidateLevel(l verdicts.Level) error {
	if register := d.WithoutAppends; register != nil {
		return register.ValidateLevel(l)
	}
	about := d.Subject
	if l == verdicts.StrongSessionReadAtomic && about != verdicts.OfTransactions {
		return d.refuseLevelOf(verdicts.OfTransactions, l)
	}
	if l.IsAboutSessions() && (about == verdicts.OfTransactions || d.hasCausalLevels) {
		return nil
	} else if l.IsAboutSessions() {
		return fmt.Errorf("%s is about registers and transactions; the levels of the model %s are %s", l, d.Name, LevelNames(about.Levels()))
	}
	if l == verdicts.Eventual && d.NewFinalReadCheck != nil {
		return nil
	} else if l == verdicts.Eventual {
		return fmt.Errorf("%s is about registers, counters and sets; the levels of the model %s are %s", l, d.Name, LevelNames(about.Levels()))
	}
	if slices.Contains(about.Levels(), l) || (about == verdicts.OfTransactions && slices.Contains([]verdicts.Level{verdicts.Linearizable, verdicts.OrderedLag, verdicts.None}, l)) {
		return nil
	}
	for _, other := range []verdicts.Subject{verdicts.OfObjects, verdicts.OfTransactions, verdicts.OfMessages} {
		if slices.Contains(other.Levels(), l) {
			return d.refuseLevelOf(other, l)
		}
	}
	possible := slices.DeleteFunc(verdicts.Levels(), func(known verdicts.Level) bool { return d.ValidateLevel(known) != nil })
	return fmt.Errorf("unknown level %q; %s", l, suggest.Listed(string(l), possible, verdicts.LevelsCommand))
}

// refuseLevelOf returns the error for a level of another subject.
func (d *Descriptor) refuseLevelOf(other verdicts.Subject, l verdicts.Level) error {
	return fmt.Errorf("%s is about %s, and the model %s is about %s; the levels of these are %s", l, other, d.Name, d.Subject, LevelNames(d.Subject.Levels()))
}

// String returns the name of the model.
func (d *Descriptor) String() string { return d.Name }
