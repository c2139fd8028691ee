package model

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Most models have rules that decide most of their histories in about the time it takes to
// read them: see *_rule.go. A rule examines the calls of one key, before any machine is built for a search.

// Ruling is the result of a rule for a key: an order that proves that the key is
// linearizable, for Certify, or the kind of a violation and a few operations that prove
// it.
type Ruling struct {
	Order  []int32
	Kind   string
	Proof  []int32
	Part   Part
	Anchor int32 // see linear.Failure
	// Final replaces Proof if the proof must not be reduced any further. Its machine is nil if
	// it has only a part of the operations that a search would need to confirm it.
	Final   *Program
	Omitted int // operations of that proof that are not shown
	// Invented is set if no order of the updates passes through what the proof's reads saw,
	// however old they are.
	Invented bool
}

// Part is the part of a queue, a set or a counter that a proof is about. It keeps proofs
// small: what an object does with some elements does not depend on the others, so a proof
// can leave out all operations on the other elements.
type Part struct {
	// Initial is the initial content of the object. For a counter, it may include
	// additions that are left out.
	Initial histories.Value
	// Elements, if there are any, are the only ones that count in what reads returned.
	Elements []histories.Value
}

// BeyondError explains why the rule of a model cannot decide a key, so that another
// engine has to.
type BeyondError string

func (e BeyondError) Error() string { return string(e) + "; use engine auto" }

// Rule applies the rule of a model to the calls of one key.
func Rule(ctx context.Context, h *histories.History, calls []Call, s *Spec, key int32) (Ruling, error) {
	if s.Model.rule == nil {
		return Ruling{}, BeyondError(fmt.Sprintf("the fast engine does not know the model %s", s.Model))
	}
	return s.Model.rule(ctx, newKeyHistory(h, calls, s, key))
}

func newKeyHistory(h *histories.History, calls []Call, s *Spec, key int32) *keyHistory {
	// A call that is known to have happened but never returned ends after all others, so
	// that only unknown ones have no end.
	for i := range calls {
		if c := &calls[i]; c.Known && c.Completed == histories.Open {
			c.Completed--
		}
	}
	return &keyHistory{h, calls, s, s.Start(key)}
}

// withoutContext adapts a rule that searches nothing, and so cannot be interrupted.
func withoutContext(rule func(*keyHistory) (Ruling, error)) func(context.Context, *keyHistory) (Ruling, error) {
	return func(_ context.Context, o *keyHistory) (Ruling, error) { return rule(o) }
}

// keyHistory has the calls on the key that a rule examines.
type keyHistory struct {
	h       *histories.History
	calls   []Call
	spec    *Spec
	initial histories.Datum
}

// FewCalls is the number of calls up to which searches are quick enough to need no shortcut.
const FewCalls = 256

// A proof of more than MaxProofOpsShown operations shows only its last few.
const MaxProofOpsShown, LastShown = 24, 6

// provenViolation returns a violation with a proof that has no machine yet. The last of the calls is
// always shown.
func provenViolation(kind string, calls []Call) Ruling {
	last := calls[len(calls)-1]
	calls = slices.Compact(slices.SortedFunc(slices.Values(calls), byInvocation))
	r := Ruling{Kind: kind, Anchor: NoOp}
	if len(calls) > MaxProofOpsShown {
		r.Omitted = len(calls) - LastShown
		if !slices.Contains(calls[r.Omitted:], last) {
			calls[r.Omitted] = last
		}
	}
	r.Final = &Program{Calls: calls[r.Omitted:]}
	return r
}

// violationOf returns the violation that some calls form by themselves.
func (o *keyHistory) violationOf(kind string, calls ...Call) Ruling {
	r := provenViolation(kind, calls)
	if r.Omitted == 0 {
		s := Spec{Model: o.spec.Model, Fallback: o.initial}
		if p, err := NewProgram(o.h, r.Final.Calls, &s, 0); err == nil {
			r.Final = &p
		}
	}
	return r
}

func byInvocation(a, b Call) int { return cmp.Compare(a.Invoked, b.Invoked) }

// initialElements lists the initial elements of a set or queue.
func initialElements(h *histories.History, initial histories.Datum, of string) ([]histories.Value, error) {
	if initial == NilDatum {
		return nil, nil
	}
	v := h.Data.Unpack(initial)
	values, ok := v.Elements()
	if !ok {
		return nil, fmt.Errorf("initial value of a %s: expected a list or set of elements, found %v", of, v)
	}
	return values, nil
}

// Program returns the operations of a proof, with a machine for its part of the object.
func (r *Ruling) Program(h *histories.History, m *Model) Program {
	slices.Sort(r.Proof)
	p := Program{Pure: m.pure}
	for _, i := range slices.Compact(r.Proof) {
		op := &h.Operations[i]
		p.Calls = append(p.Calls, NewCall(op, i, m.actions[op.F]))
	}
	p.Machine = m.part(h, r.Part, p.Calls)
	return p
}
