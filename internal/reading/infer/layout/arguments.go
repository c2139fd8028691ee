package layout

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// Counters, banks and transactions have their arguments in fields of their own. This file finds these by the functions
// that a sample has.

func (l *Layout) findArguments(s *Sample) {
	used := map[string]bool{}
	s.forEachRecord(l, func(_ *Columns, f string) {
		l.Steps = l.Steps || vocab.SignOf(f) != 0
		used[f] = true
	})
	l.Changed = l.Changed || l.Steps
	l.HasTransfers = used["transfer"]
	// Without a cas, a field such as new_value has the sum that an increment returns.
	if l.Steps && !used["cas"] && len(l.Of["new"]) > 0 && len(l.Of["output"]) == 0 && !l.IsRoleGiven("new") {
		l.assignRole("output", slices.Concat(l.Of["new"], l.Of["value"])...)
		l.Of["new"] = nil
	}
	free := vocab.FilterNames(s.Names, l.isFree)
	if l.Steps || used["add"] || l.HasTransfers {
		l.addValueField(free, func(name string) bool { return vocab.IsCalled(name, "amount", "delta", "by") })
	}
	if used["txn"] {
		l.addValueField(free, func(name string) bool { return s.anyValue(name, cell.MayBeSteps) })
	}
	if l.HasTransfers {
		l.findAccounts(s, free)
	}
	// The field counter says which counter is meant, and the field lock which lock.
	isObject := func(name string) bool {
		isOfModel := (l.Steps && vocab.IsCalled(name, "counter")) || (used["acquire"] && vocab.IsCalled(name, "lock"))
		return isOfModel && !s.anyValue(name, cell.IsNumber)
	}
	if len(l.Of["key"]) == 0 && l.Intervals {
		l.assignRole("key", vocab.FilterNames(free, isObject)...)
	}
}

// addValueField gives the role value to a field, if only one fits. It takes precedence over another field with that role,
// which then has what operations return.
func (l *Layout) addValueField(names []string, fits func(name string) bool) {
	fitting := vocab.FilterNames(names, fits)
	if len(fitting) != 1 || l.IsRoleGiven("value") {
		return
	}
	if len(l.Of["output"]) == 0 {
		l.assignRole("output", l.Of["value"]...)
	}
	l.Of["value"] = append(fitting, l.Of["value"]...)
}

// BalancesRole is for the fields of a read that each have the balance of one account, as in alice=70 bob=80.
const BalancesRole = "balances"

// findAccounts gives the accounts of a transfer the roles that from and to have in a cas.
func (l *Layout) findAccounts(s *Sample, free []string) {
	for role, words := range map[string][]string{"expected": {"from", "src", "source"}, "new": {"to", "dst", "dest", "destination"}} {
		if len(l.Of[role]) == 0 {
			l.assignRole(role, vocab.FilterNames(free, func(name string) bool { return vocab.HasAnyWord(vocab.LastPart(name), words) })...)
		}
	}
	accounts := slices.Concat(s.ValuesOf(l.FirstField("expected")), s.ValuesOf(l.FirstField("new")))
	l.Of[BalancesRole] = vocab.FilterNames(free, func(name string) bool { return slices.Contains(accounts, histories.String(name)) })
}

// InferBankWords returns the field with the function of a log that has transfers, and its words for reading the balances.
func InferBankWords(m mapping.Mapping, records []split.Record) mapping.Mapping {
	names := split.FieldNames(records)
	isTransfer := cell.Memoized(func(v histories.Value) bool { return m.ModelFunction(v) == "transfer" })
	candidates := slices.Concat(m.FindAll("f", names), vocab.FilterNames(names, func(name string) bool { return vocab.IsCalled(name, vocab.OtherFunctionNames...) }))
	field := cmp.Or(vocab.FilterNames(candidates, func(name string) bool { return split.HasValue(records, name, isTransfer) })...)
	inferred := mapping.Mapping{Fields: map[string]string{}, Functions: map[string]string{}}
	if field != "" && m.BestNameForRole("f", names) == "" {
		inferred.Fields["f"] = field
	}
	for _, v := range split.ValuesIn(records, field) {
		if !isTransfer(v) && vocab.HasAnyWord(cell.Word(v), vocab.BalanceWords) && len(lexicon.Words(cell.Word(v))) <= 2 {
			inferred.Functions[cell.Word(v)] = "read"
		}
	}
	return inferred
}
