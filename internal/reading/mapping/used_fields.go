package mapping

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
)

// UsedFields has the patterns of the fields that have a role. A log may have a password in any other field, so
// messages quote only these.
type UsedFields []string

// omitted stands for the value of a field that is not used.
var omitted = histories.String("…")

// Quotable returns a copy of some fields, in which only the used ones have their values. True and false stay too.
func (used UsedFields) Quotable(fields []histories.Field) []histories.Field {
	quotable := make([]histories.Field, len(fields))
	for i, field := range fields {
		quotable[i] = histories.Field{Name: field.Name, Value: used.quotableValue(field.Name, field.Value)}
	}
	return quotable
}

func (used UsedFields) quotableValue(name string, v histories.Value) histories.Value {
	if v.IsNil() || v.Kind() == histories.BoolKind {
		return v
	}
	if !HasRelation(used, name, Same|Around) {
		return omitted
	}
	entries, isMap := v.Pairs()
	if !isMap {
		return v
	}
	for i, entry := range entries {
		entries[i].Value = used.quotableValue(name+"."+cell.Word(entry.Key), entry.Value)
	}
	return histories.Map(entries...)
}
