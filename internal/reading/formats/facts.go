package formats

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// The statements that a fact can make. "The function", "the field" and "the value" are the fact's.
const (
	// setsField: the function sometimes has more than false, 0 or "" in the field.
	setsField factTest = iota
	// writesSetField is the same for the functions that store a value.
	writesSetField
	// anySetsField is the same for any function.
	anySetsField
	// hasField: the function sometimes has the field.
	hasField
	// hasFlag: the function sometimes has true or false in the field.
	hasFlag
	// spellsFalse: some record has false or 0 in the field, so the program does not omit these.
	spellsFalse
	// writesSpellFalse: a function that stores a value has both true and false in the field.
	writesSpellFalse
	// saysSuccess: the function sometimes has true, or a word such as ok, in the field.
	saysSuccess
	// holdsOutcomes: the function sometimes has a word for an outcome in the field.
	holdsOutcomes
	// holdsFlags: the function has only flags in the field.
	holdsFlags
	// holdsNoValues: the function has only flags and words for outcomes in the field.
	holdsNoValues
	// hasValue: the function sometimes has the value in the field.
	hasValue
	// resultsVary: the function has several different values in the field.
	resultsVary
	// returnsSums: the function is an increment, and returns more than an acknowledgement in the field.
	returnsSums
	// isFrequent: the function has so many records that it is no accident if none sets a flag.
	isFrequent
	// isSingle: the function has one record.
	isSingle
	// readsHaveResults: some read returned a value.
	readsHaveResults
	// readsReturnNil: some read that happened returned nil.
	readsReturnNil
	// readsSucceedEmpty: some read has true in the field, and no result.
	readsSucceedEmpty
	// accompaniesResults: some read that returned a value has the value in the field.
	accompaniesResults
	// changesHaveValue: some function other than a read has the value in the field.
	changesHaveValue
	// wasWritten: some change wrote the value.
	wasWritten
	// isNewWord: it is certain that no change wrote the value, which is a word.
	isNewWord
	// writesText: some change wrote text.
	writesText
	// expectsNil: some cas expected no value.
	expectsNil
	// hasRegisters: some operation is a write or a cas.
	hasRegisters
)

// frequent is the number of records from which a function isFrequent.
const frequent = 4

var factTests = [...]func(*survey, fact) bool{
	setsField:      func(s *survey, f fact) bool { return s.fieldUsage(f.function, f.field).hasValue(isSet) },
	writesSetField: func(s *survey, f fact) bool { return s.anyReturnHas(writesItsValue, f.field, isSet) },
	anySetsField:   func(s *survey, f fact) bool { return s.anyReturnHas(anyFunction, f.field, isSet) },
	hasField:       func(s *survey, f fact) bool { return s.fieldUsage(f.function, f.field).all > 0 },
	hasFlag:        func(s *survey, f fact) bool { return s.fieldUsage(f.function, f.field).hasValue(isFlag) },
	spellsFalse:    func(s *survey, f fact) bool { return s.anyReturnHas(anyFunction, f.field, isFalse) },
	writesSpellFalse: func(s *survey, f fact) bool {
		return s.anyReturnHas(writesItsValue, f.field, isSet) && s.anyReturnHas(writesItsValue, f.field, isFalse)
	},
	saysSuccess: func(s *survey, f fact) bool {
		return s.fieldUsage(f.function, f.field).hasValue(func(v histories.Value) bool {
			return isTrue(v) || (usualWords[foldName(wordOf(v))] == happened && !isCalled(wordOf(v), "found", "value", "some"))
		})
	},
	holdsOutcomes: func(s *survey, f fact) bool {
		return s.fieldUsage(f.function, f.field).hasValue(func(v histories.Value) bool {
			m := usualWords[foldName(wordOf(v))]
			return isBool(v) || ((m == happened || m >= refused) && !s.written[v])
		})
	},
	holdsFlags: func(s *survey, f fact) bool { return s.fieldUsage(f.function, f.field).hasOnly(isFlagOrEmpty) },
	holdsNoValues: func(s *survey, f fact) bool {
		return s.fieldUsage(f.function, f.field).hasOnly(func(v histories.Value) bool { return isFlagOrEmpty(v) || (isMessage(v) && !s.written[v]) })
	},
	hasValue: func(s *survey, f fact) bool { return s.fieldUsage(f.function, f.field).tallyOf(f.value).all > 0 },
	resultsVary: func(s *survey, f fact) bool {
		u := s.fieldUsage(f.function, f.field)
		succeeded := slices.DeleteFunc(slices.Clone(u.values), func(c *valueCount) bool { return c.happened == 0 })
		return len(succeeded) > 1 || u.happened < s.countReturns(f.function).happened
	},
	returnsSums: func(s *survey, f fact) bool {
		all := s.countReturns(f.function)
		const many = 4 * frequent
		isAcknowledged := all.happened >= many && !s.anyReturnHas(func(function string) bool { return function == f.function }, f.field, func(v histories.Value) bool { return !isFlag(v) })
		return all.sums > 0 && !isAcknowledged
	},
	isFrequent: func(s *survey, f fact) bool { return s.countReturns(f.function).all >= frequent },
	isSingle:   func(s *survey, f fact) bool { return s.countReturns(f.function).all == 1 },
	readsHaveResults: func(s *survey, _ fact) bool {
		return slices.ContainsFunc(s.groups, func(g *group) bool { return g.results > 0 })
	},
	readsReturnNil: func(s *survey, _ fact) bool { return s.countReturns("read").nothing > 0 },
	readsSucceedEmpty: func(s *survey, f fact) bool {
		return slices.ContainsFunc(s.fieldUsage(f.function, f.field).values, func(c *valueCount) bool { return isTrue(c.value) && c.nothing > 0 })
	},
	accompaniesResults: func(s *survey, f fact) bool { return s.fieldUsage("read", f.field).tallyOf(f.value).results > 0 },
	changesHaveValue: func(s *survey, f fact) bool {
		return s.anyReturnHas(func(function string) bool { return !isCalledForResult(function) }, f.field, func(v histories.Value) bool { return v == f.value })
	},
	wasWritten: func(s *survey, f fact) bool { return s.written[f.value] },
	isNewWord:  func(s *survey, f fact) bool { return !s.written[f.value] && !s.writesManyWords },
	writesText: func(s *survey, _ fact) bool { return s.writesText },
	expectsNil: func(s *survey, _ fact) bool { return s.expectsNil },
	hasRegisters: func(s *survey, _ fact) bool {
		return slices.ContainsFunc(s.groups, func(g *group) bool { return g.function == "write" || g.function == "cas" })
	},
}
