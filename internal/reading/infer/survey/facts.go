package survey

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// The statements that a fact can make. "The function", "the field" and "the value" are the fact's.
const (
	// SetsField: the function sometimes has more than false, 0 or "" in the field.
	SetsField FactTest = iota
	// WritesSetField is the same for the functions that store a value.
	WritesSetField
	// HasField: the function sometimes has the field.
	HasField
	// HasFlag: the function sometimes has true or false in the field.
	HasFlag
	// SpellsFalse: some record has false or 0 in the field, so the program does not omit these.
	SpellsFalse
	// WritesSpellFalse: a function that stores a value has both true and false in the field.
	WritesSpellFalse
	// SaysSuccess: the function sometimes has true, or a word such as ok, in the field.
	SaysSuccess
	// HoldsOutcomes: the function sometimes has a word for an outcome in the field.
	HoldsOutcomes
	// HoldsFlags: the function has only flags in the field.
	HoldsFlags
	// HoldsNoValues: the function has only flags and words for outcomes in the field.
	HoldsNoValues
	// HasValue: the function sometimes has the value in the field.
	HasValue
	// ResultsVary: the function has several different values in the field.
	ResultsVary
	// ReturnsSums: the function is an increment, and returns more than an acknowledgement in the field.
	ReturnsSums
	// IsFrequent: the function has so many records that it is no accident if none sets a flag.
	IsFrequent
	// IsSingle: the function has one record.
	IsSingle
	// ReadsHaveResults: some read returned a value.
	ReadsHaveResults
	// ReadsReturnNil: some read that happened returned nil.
	ReadsReturnNil
	// ReadsSucceedEmpty: some read has true in the field, and no result.
	ReadsSucceedEmpty
	// AccompaniesResults: some read that returned a value has the value in the field.
	AccompaniesResults
	// ChangesHaveValue: some function other than a read has the value in the field.
	ChangesHaveValue
	// WasWritten: some change wrote the value.
	WasWritten
	// IsNewWord: it is certain that no change wrote the value, which is a word.
	IsNewWord
	// WritesText: some change wrote text.
	WritesText
	// ExpectsNil: some cas expected no value.
	ExpectsNil
	// HasRegisters: some operation is a write or a cas.
	HasRegisters
)

// Frequent is the number of records from which a function IsFrequent.
const Frequent = 4

// FactTests has the function that decides each kind of fact.
var FactTests = [...]func(*Survey, Fact) bool{
	SetsField:      func(s *Survey, f Fact) bool { return s.FieldUsage(f.Function, f.Field).HasValue(cell.IsSet) },
	WritesSetField: func(s *Survey, f Fact) bool { return s.AnyReturnHas(vocab.WritesItsValue, f.Field, cell.IsSet) },
	HasField:       func(s *Survey, f Fact) bool { return s.FieldUsage(f.Function, f.Field).All > 0 },
	HasFlag:        func(s *Survey, f Fact) bool { return s.FieldUsage(f.Function, f.Field).HasValue(cell.IsFlag) },
	SpellsFalse:    func(s *Survey, f Fact) bool { return s.AnyReturnHas(AnyFunction, f.Field, cell.IsFalse) },
	WritesSpellFalse: func(s *Survey, f Fact) bool {
		return s.AnyReturnHas(vocab.WritesItsValue, f.Field, cell.IsSet) && s.AnyReturnHas(vocab.WritesItsValue, f.Field, cell.IsFalse)
	},
	SaysSuccess: func(s *Survey, f Fact) bool {
		return s.FieldUsage(f.Function, f.Field).HasValue(func(v histories.Value) bool {
			return cell.IsTrue(v) || (vocab.UsualWords[vocab.Fold(cell.Word(v))] == vocab.Happened && !vocab.IsCalled(cell.Word(v), "found", "value", "some"))
		})
	},
	HoldsOutcomes: func(s *Survey, f Fact) bool {
		return s.FieldUsage(f.Function, f.Field).HasValue(func(v histories.Value) bool {
			m := vocab.UsualWords[vocab.Fold(cell.Word(v))]
			return cell.IsBool(v) || ((m == vocab.Happened || m >= vocab.Refused) && !s.Written[v])
		})
	},
	HoldsFlags: func(s *Survey, f Fact) bool { return s.FieldUsage(f.Function, f.Field).HasOnly(cell.IsFlagOrEmpty) },
	HoldsNoValues: func(s *Survey, f Fact) bool {
		return s.FieldUsage(f.Function, f.Field).HasOnly(func(v histories.Value) bool { return cell.IsFlagOrEmpty(v) || (cell.IsMessage(v) && !s.Written[v]) })
	},
	HasValue: func(s *Survey, f Fact) bool { return s.FieldUsage(f.Function, f.Field).TallyOf(f.Value).All > 0 },
	ResultsVary: func(s *Survey, f Fact) bool {
		u := s.FieldUsage(f.Function, f.Field)
		succeeded := slices.DeleteFunc(slices.Clone(u.Values), func(c *ValueCount) bool { return c.Happened == 0 })
		return len(succeeded) > 1 || u.Happened < s.CountReturns(f.Function).Happened
	},
	ReturnsSums: func(s *Survey, f Fact) bool {
		all := s.CountReturns(f.Function)
		const many = 4 * Frequent
		isAcknowledged := all.Happened >= many && !s.AnyReturnHas(func(function string) bool { return function == f.Function }, f.Field, func(v histories.Value) bool { return !cell.IsFlag(v) })
		return all.Sums > 0 && !isAcknowledged
	},
	IsFrequent: func(s *Survey, f Fact) bool { return s.CountReturns(f.Function).All >= Frequent },
	IsSingle:   func(s *Survey, f Fact) bool { return s.CountReturns(f.Function).All == 1 },
	ReadsHaveResults: func(s *Survey, _ Fact) bool {
		return slices.ContainsFunc(s.Groups, func(g *Group) bool { return g.Results > 0 })
	},
	ReadsReturnNil: func(s *Survey, _ Fact) bool { return s.CountReturns("read").Nothing > 0 },
	ReadsSucceedEmpty: func(s *Survey, f Fact) bool {
		return slices.ContainsFunc(s.FieldUsage(f.Function, f.Field).Values, func(c *ValueCount) bool { return cell.IsTrue(c.Value) && c.Nothing > 0 })
	},
	AccompaniesResults: func(s *Survey, f Fact) bool { return s.FieldUsage("read", f.Field).TallyOf(f.Value).Results > 0 },
	ChangesHaveValue: func(s *Survey, f Fact) bool {
		return s.AnyReturnHas(func(function string) bool { return !vocab.IsCalledForResult(function) }, f.Field, func(v histories.Value) bool { return v == f.Value })
	},
	WasWritten: func(s *Survey, f Fact) bool { return s.Written[f.Value] },
	IsNewWord:  func(s *Survey, f Fact) bool { return !s.Written[f.Value] && !s.writesManyWords },
	WritesText: func(s *Survey, _ Fact) bool { return s.writesText },
	ExpectsNil: func(s *Survey, _ Fact) bool { return s.ExpectsNil },
	HasRegisters: func(s *Survey, _ Fact) bool {
		return slices.ContainsFunc(s.Groups, func(g *Group) bool { return g.Function == "write" || g.Function == "cas" })
	},
}
