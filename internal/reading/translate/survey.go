package translate

import (
	"cmp"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A survey is what all requests together show about their values.
type survey struct {
	functions map[string]bool
	// wasWritten has the written values that look like none. If writes have conditions, it has all.
	wasWritten map[histories.Value]bool
	// valueOf has the value with each version, if writes have conditions. It has ambiguous for one that several values have.
	valueOf map[keyVersion]histories.Value
	// hasTokens is set if what an acquire returns is more than its outcome.
	hasLists, writesText, hasTokens bool
	// readsNil is set if a read says "no value" in another way than with 0, and expectsNil if a cas does.
	readsNil, expectsNil bool
	// These are the first requests of some kinds. Their Function is nil if there is none.
	readOfZero, casFromZero, writeWithExpected, write, writeWithValue plan.Request
}

type keyVersion struct {
	key     histories.Value
	version int64
}

var (
	emptyText = histories.String("")
	ambiguous = histories.Keyword("several values")
)

func (t *translator) surveyValues(requests []plan.Request) (*values, error) {
	s := survey{functions: map[string]bool{}, wasWritten: map[histories.Value]bool{}, hasTokens: t.Tokens || t.Has(vocab.Token)}
	if t.Has(vocab.Condition) || t.Has(vocab.ExpectedVersion) {
		s.valueOf = map[keyVersion]histories.Value{}
	}
	stores := cell.Memoized(func(f *plan.Function) bool {
		s.functions[f.Name] = true
		return vocab.Stores(f.Name)
	})
	for _, r := range requests {
		op := t.rawOperation(r)
		if t.isKeyed {
			_ = op.splitKey() // the translation reports the error
		}
		s.hasLists = s.hasLists || isCollection(op.argument) || isCollection(op.result)
		switch {
		case stores(r.Function) || op.f == "cas":
			t.surveyChange(&s, r, &op)
		case op.f == "acquire":
			token, isNumber := cmp.Or(op.result, op.argument).AsInt()
			s.hasTokens = s.hasTokens || (isNumber && token > 1 && vocab.StatusCodes[token] == 0)
		case op.f == "read" && r.Succeeded():
			s.readsNil = s.readsNil || op.result.IsNil() || r.Outcome == vocab.Absent
			if op.result == cell.Zero && s.readOfZero.Function == nil {
				s.readOfZero = r
			}
			t.surveyVersion(&s, r, op.key, op.result)
		}
	}
	t.askAboutExpected(s.writeWithExpected)
	return newValues(t.output, s), t.refuseIncomplete(&s, requests)
}

func isCollection(v histories.Value) bool {
	return v.Kind() == histories.ListKind || v.Kind() == histories.SetKind
}

func (t *translator) surveyChange(s *survey, r plan.Request, op *operation) {
	written := cmp.Or(op.argument, r.Asked(t.Fields[vocab.New]), t.valueOfReturn(r))
	expected := r.Asked(t.Fields[vocab.Expected])
	if op.f == "cas" {
		written = cmp.Or(r.Asked(t.Fields[vocab.New]), written)
		if old, replacement, isPair := op.argument.AsPair(); isPair {
			expected, written = old, replacement
		}
		s.expectsNil = s.expectsNil || expected.IsNil()
		if expected == cell.Zero {
			s.casFromZero = cmp.Or(s.casFromZero, r)
		}
	} else if op.f != "transfer" {
		s.write = r
		if !written.IsNil() || (t.HasOwnNames && !op.result.IsNil()) {
			s.writeWithValue = r
		}
	}
	if op.f == "write" && cell.IsFilled(expected) {
		s.writeWithExpected = cmp.Or(s.writeWithExpected, r)
	}
	s.writesText = s.writesText || written.Kind() == histories.StringKind
	if s.valueOf != nil || written == cell.Zero || looksAbsent(written) {
		s.wasWritten[written] = true
	}
	if written.IsNil() && t.Has(vocab.Found) {
		s.wasWritten[cell.Zero] = true
		s.wasWritten[emptyText] = true
	}
	if r.Succeeded() && op.f != "append" {
		t.surveyVersion(s, r, op.key, written)
	}
}

func (t *translator) surveyVersion(s *survey, r plan.Request, key, value histories.Value) {
	if s.valueOf == nil || r.LacksVersion {
		return
	}
	version, ok := t.Get(r, vocab.Version).AsInt()
	if !ok {
		return
	}
	if r.Outcome == vocab.Absent {
		value = histories.Nil
	}
	at := keyVersion{key, version}
	if known, isKnown := s.valueOf[at]; isKnown && known != value {
		value = ambiguous
	}
	s.valueOf[at] = value
}

// askAboutExpected asks whether a write that has an expected value is conditional. It may also report what it replaced.
func (t *translator) askAboutExpected(r plan.Request) {
	if r.Function == nil || t.Mapping.Fields[vocab.Condition.String()] != "" {
		return
	}
	field := t.Fields[vocab.Expected].String()
	t.Ask(&mapping.Question{ID: "condition", Field: field, Row: int(r.Call), Text: "the field " + field + " may be a condition of a write", Choices: []mapping.Choice{
		{Text: "it is no condition", Mapping: mapping.WithRole("condition", vocab.None)},
		{Text: "the write is a cas that expected this value", Mapping: mapping.WithRole("condition", field)},
	}})
}

// refuseIncomplete returns an error if the requests lack a field that their check would need.
func (t *translator) refuseIncomplete(s *survey, requests []plan.Request) error {
	if s.write.Function != nil && s.writeWithValue.Function == nil && !t.Has(vocab.Found) {
		return t.errorAt(s.write, "expected a value, but no write has one; name its field with --field value=NAME")
	}
	if t.Has(vocab.ExpectedVersion) && !t.Has(vocab.Version) {
		return t.Table.Errorf(t.Fields[vocab.ExpectedVersion][0].First,
			"expected versions that the field %s refers to, found none; name their field with --field version=NAME, or set --field expected-version=none", t.Fields[vocab.ExpectedVersion])
	}
	if t.Has(vocab.Condition) && t.areConditionsVersions(s, requests) {
		return t.Table.Errorf(t.Fields[vocab.Condition][0].First,
			"expected written values in the field %s, found versions; set --field expected-version=%[1]s in place of the condition", t.Fields[vocab.Condition])
	}
	return nil
}

// areConditionsVersions reports whether no condition is a written value, and some are versions of their keys.
func (t *translator) areConditionsVersions(s *survey, requests []plan.Request) (found bool) {
	for _, r := range requests {
		condition := r.Asked(t.Fields[vocab.Condition])
		version, isNumber := condition.AsInt()
		if !isNumber {
			continue
		}
		if s.wasWritten[condition] {
			return false
		}
		_, isVersion := s.valueOf[keyVersion{t.keyAt(int(r.Call)), version}]
		found = found || isVersion
	}
	return found
}
