package layout

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A program's log may have lines that are no requests, such as {"msg": "starting drill", "workers": 3}.

// Remarks recognizes such lines in one file. The zero value recognizes none.
type Remarks struct {
	mapping       mapping.Mapping
	functionField string
	// requestFields has the fields that say what a request was about, and lengthFields those that say how long it took.
	requestFields, lengthFields []string
}

var textNames = strings.Fields("msg message event text note log")

// FindRemarks returns the Remarks of a file, given its first records.
func FindRemarks(m mapping.Mapping, records []split.Record) Remarks {
	names := split.FieldNames(records)
	r := Remarks{mapping: m, functionField: m.BestNameForRole("f", names)}
	for _, role := range []string{"key", "value", "input", "output", "expected", "new", "id"} {
		r.requestFields = append(r.requestFields, m.FindAll(role, names)...)
	}
	r.lengthFields = m.FindAll("duration", names)
	if len(r.lengthFields) == 0 { // otherwise the return is the time that every line has
		r.lengthFields = m.FindAll("return", names)
	}
	return r
}

// Has reports whether a record is plainly no request.
func (r *Remarks) Has(rec split.Record) bool {
	hasAny := func(names []string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return !rec.Get(name).IsNil() })
	}
	if (len(r.requestFields) == 0 && r.functionField == "") || hasAny(r.requestFields) {
		return false
	}
	function := cell.Word(rec.Get(r.functionField))
	if function != "" && (hasAny(r.lengthFields) || r.mapping.Functions[function] != "" || !vocab.IsAboutLifecycle(function)) {
		return false
	}
	hasText := function != ""
	for _, f := range rec.Fields {
		text, isText := f.Value.Name()
		isEventType := r.mapping.MeaningOf(f.Value) != 0 && r.mapping.BestNameForRole("type", []string{f.Name}) != ""
		if isEventType || cell.IsFaultProcess(f.Value) || (isText && !vocab.IsRemark(text)) {
			return false
		}
		hasText = hasText || (cell.IsMessage(f.Value) && vocab.IsCalled(f.Name, textNames...))
	}
	return hasText && (!hasAny(r.lengthFields) || SaysLifecycle(rec))
}

// SaysLifecycle reports whether the message of a record says that its program starts or ends.
func SaysLifecycle(rec split.Record) bool {
	return slices.ContainsFunc(rec.Fields, func(f histories.Field) bool {
		return vocab.IsCalled(f.Name, textNames...) && vocab.IsAboutLifecycle(cell.Word(f.Value))
	})
}
