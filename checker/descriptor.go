package checker

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// descriptor says how the histories of a model are checked.
type descriptor struct {
	name string
	// subject says whether the history is about single objects, transactions, messages or
	// coordination.
	subject Subject
	// object is the sequential specification: its functions, its exact rule for linearizability,
	// and the evidence that a pass needs. If the subject is not OfObjects, it has only the name.
	object *model.Model
	// judge checks a whole history of the model.
	judge func(*check, context.Context) (*Verdict, error)
	// collectsElements is set if each change adds an element, and a read returns them all.
	collectsElements bool
	// values tells written.Index how to relate reads to writes: as the values of a register, the
	// elements of a set, or the sums of a counter. It is not used for registers and transactions.
	values written.Kind

	// The next fields are for objects, and all are optional.

	// isUserDefined is set for a model from NewModel. Such a model cannot say what its versions
	// mean.
	isUserDefined bool
	// valuesAreLeaders is set if each key is a partition or similar, and its value says who leads
	// it.
	valuesAreLeaders bool
	// hasStaleValues is set if the object is no register, but its values show how stale a read was.
	hasStaleValues bool
	// growth has the rules for sets and counters. As long as such an object only grows, these rules
	// decide the levels below Linearizable without a search.
	growth growth
	// hasCausalLevels lets the model be checked against Sequential and the causal levels.
	hasCausalLevels bool
	// newFinalReadCheck lets the model be checked against Eventual. It returns the test
	// for the final reads of one key, given its acknowledged changes and its changes of unknown
	// outcome.
	newFinalReadCheck func(h *histories.History, initial histories.Value, acknowledged, unknown []histories.Value) finalReadCheck
	// invariant checks what must be true of every state, however old, such as the total of a bank.
	invariant func(*judgement, context.Context)
	// removeAllowed removes the anomalies in Options.Allowed from the history of one read path.
	// Registers do not need it.
	removeAllowed func(c *check, path int16)
	// errIfAmbiguous is called if the model was detected and not given. It returns an error if
	// another plausible model would fail the history.
	errIfAmbiguous func(*histories.History) error
	// withSums is the model to use instead if some additions to a counter return the new sum.
	withSums *descriptor
	// withoutAppends is the model to use instead if the history only reads, writes and deletes.
	withoutAppends *descriptor
	// The next three fields are for hints, which suggest other options after a check has failed.
	// mayBeZero is set if tests often start every key at 0. firstState guesses the initial state of
	// the whole object. unordered is the model to suggest if a queue fails only because of its order.
	mayBeZero  bool
	firstState func(*histories.History) histories.Value
	unordered  *descriptor

	// The next fields are for the other subjects, whose histories are judged as a whole.

	// functions names the functions that a history may have, and judgeWhole checks it against one
	// level.
	functions  []string
	judgeWhole func(*check, context.Context, Level) (*Verdict, error)
	// fallback is the model to try if this model was detected and not given, and then refuses the
	// history.
	fallback *descriptor
	// ordersByVersion is set if the version of a transaction applies to all its writes.
	ordersByVersion bool
}

// hasRegistersInSteps reports whether the model has transactions whose steps read and write
// registers, as RWRegister does. Unlike lists, such registers may have initial values.
func (d *descriptor) hasRegistersInSteps() bool {
	return d.subject == OfTransactions && !d.collectsElements
}

// hasRegistersAsKeys reports whether each operation of the model accesses one key, and each key is
// a separate register. That is true of the model key-value, although its clients may also append.
// It is not true of model.Registers, which treats several registers as one object.
func (d *descriptor) hasRegistersAsKeys() bool {
	return d.subject == OfObjects && d.valueKind() == written.Registers && d.object != model.Registers
}

// valueKind returns what the reads of a model return, such as the values of registers or whole
// sets. The zero Model and transactions count as registers.
func (d *descriptor) valueKind() written.Kind {
	isZeroModel := d.object == nil
	if isZeroModel || d.object.Register || d.subject == OfTransactions {
		return written.Registers
	}
	return d.values
}

// variantFor returns the descriptor with which a history of the model d is checked. For the model
// key-value, that is its register variant if the history has no appends. Otherwise it is d itself,
// which may be nil.
func (d *descriptor) variantFor(h *histories.History) *descriptor {
	if d == nil || d.withoutAppends == nil {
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
	return d.withoutAppends
}

// rolesIn returns a classifier that tells which operations of h read and which write. A
// user-defined model declares that for its own functions. For every other model, including the zero
// Model, the lists stay empty, and RolesIn classifies functions as the built-in models do.
func (m Model) rolesIn(h *histories.History) *recorded.Roles {
	var reads, updates []string
	if d := m.described(); d.isUserDefined {
		reads, updates = d.object.Own.Functions()
	}
	return recorded.RolesIn(h, reads, updates)
}

// Ask returns an error if histories of the model cannot be checked against a level, which
// may be about something else. KeyValue has the levels of a register, of which Check refuses
// those that are only checked on request if the history has appends.
func (m Model) Ask(l Level) error {
	if register := m.described().withoutAppends; register != nil {
		return Model{register}.Ask(l)
	}
	about := m.Subject()
	if l == StrongSessionReadAtomic && about != OfTransactions {
		return m.refuseLevelOf(OfTransactions, l)
	}
	if l.IsAboutSessions() && (about == OfTransactions || m.described().hasCausalLevels) {
		return nil
	} else if l.IsAboutSessions() {
		return fmt.Errorf("%s is about registers and transactions; the levels of the model %s are %s", l, m, names(about.levels()))
	}
	if l == Eventual && m.described().newFinalReadCheck != nil {
		return nil
	} else if l == Eventual {
		return fmt.Errorf("%s is about registers, counters and sets; the levels of the model %s are %s", l, m, names(about.levels()))
	}
	if slices.Contains(about.levels(), l) || about == OfTransactions && slices.Contains([]Level{Linearizable, OrderedLag, None}, l) {
		return nil
	}
	for _, other := range []Subject{OfObjects, OfTransactions, OfMessages} {
		if slices.Contains(other.levels(), l) {
			return m.refuseLevelOf(other, l)
		}
	}
	possible := slices.DeleteFunc(Levels(), func(known Level) bool { return m.Ask(known) != nil })
	return fmt.Errorf("unknown level %q; %s", l, suggest.Listed(string(l), possible, levelsCommand))
}

// refuseLevelOf returns the error for a level of another subject.
func (m Model) refuseLevelOf(other Subject, l Level) error {
	return fmt.Errorf("%s is about %s, and the model %s is about %s; the levels of these are %s", l, other, m, m.Subject(), names(m.Subject().levels()))
}

// names lists what a user can choose from.
func names[T any](all []T) string {
	var b strings.Builder
	for i, one := range all {
		if i > 0 {
			b.WriteString(", ")
		}
		fmt.Fprint(&b, one)
	}
	return b.String()
}

// levelsCommand lists the levels.
const levelsCommand = "stalemate help levels"
