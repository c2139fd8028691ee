package layout

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A program's log may have lines that are no requests, such as {"msg": "starting drill", "workers": 3}.

// Remarks recognizes such lines in one file. The zero value recognizes none.
type Remarks struct {
	mapping       mapping.Mapping
	functionField string
	// These fields say what a request wrote or read, what it was about, when it began, and how long it took.
	valueFields, keyFields, startFields, lengthFields []string
	// hasRequests is set for a collector's output. It lacks the containers or pods of the servers, whose lines are remarks.
	hasRequests map[histories.Value]bool
}

var textNames = strings.Fields("msg message event text note log")

// FindRemarks returns the Remarks of a file, given its first records.
func FindRemarks(m mapping.Mapping, records []split.Record) Remarks {
	names := split.FieldNames(records)
	r := Remarks{mapping: m, functionField: m.BestNameForRole("f", names), keyFields: m.FindAll("key", names), startFields: m.FindAll("call", names)}
	for _, role := range []string{"value", "input", "output", "id"} {
		r.valueFields = append(r.valueFields, m.FindAll(role, names)...)
	}
	if m.IsCollected && r.functionField != "" {
		r.hasRequests = map[histories.Value]bool{}
		for _, rec := range records {
			r.hasRequests[sourceOf(rec)] = r.hasRequests[sourceOf(rec)] || !rec.Get(r.functionField).IsNil()
		}
	}
	r.lengthFields = m.FindAll("duration", names)
	if len(r.lengthFields) == 0 { // otherwise the return is the time that every line has
		r.lengthFields = m.FindAll("return", names)
	}
	return r
}

// Has reports whether a record is no request: it has a text, but neither a function nor a value.
func (r *Remarks) Has(rec split.Record) bool {
	hasAny := func(names []string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return !rec.Get(name).IsNil() })
	}
	if r.hasRequests != nil && !r.hasRequests[sourceOf(rec)] && rec.Get(r.functionField).IsNil() && !hasAny(r.valueFields) {
		return true
	}
	hasKey := hasAny(r.keyFields)
	hasLength := hasAny(r.lengthFields)
	if (len(r.valueFields)+len(r.keyFields) == 0 && r.functionField == "") || hasAny(r.valueFields) || (hasKey && (hasLength || r.functionField == "")) {
		return false
	}
	function := cell.Word(rec.Get(r.functionField))
	isSentence := vocab.IsCalled(r.functionField, textNames...) && len(r.valueFields) > 0
	if function != "" && (r.mapping.Functions[function] != "" || (!isSentence && (hasKey || hasLength || !vocab.IsAboutLifecycle(function)))) {
		return false
	}
	hasText := function != ""
	reportsFailure := false
	namesRequest := false
	for _, f := range rec.Fields {
		text, _ := f.Value.Name()
		isEventType := r.mapping.MeaningOf(f.Value) != 0 && r.mapping.BestNameForRole("type", []string{f.Name}) != ""
		if isEventType || cell.IsFaultProcess(f.Value) || vocab.MayBeEvidence(text) {
			return false
		}
		hasText = hasText || (cell.IsMessage(f.Value) && vocab.IsCalled(f.Name, textNames...))
		reportsFailure = reportsFailure || lexicon.MayBeFailure(text)
		namesRequest = namesRequest || !vocab.IsRemark(text)
	}
	// "write failed, retrying" says nothing that could be checked, unless it has a key. "GET k -> 1" does.
	if namesRequest {
		return hasText && reportsFailure && !hasKey && !hasLength && !hasAny(r.startFields) && !slices.ContainsFunc(rec.Fields, hasNumberInText)
	}
	return hasText && (!hasLength || SaysLifecycle(rec) || (!reportsFailure && len(r.valueFields) > 0))
}

func sourceOf(rec split.Record) histories.Value { return cmp.Or(rec.Get("pod"), rec.Get("container")) }

func hasNumberInText(f histories.Field) bool {
	return vocab.IsCalled(f.Name, textNames...) && strings.ContainsAny(cell.Word(f.Value), "0123456789")
}

// SaysLifecycle reports whether the message of a record says that its program starts or ends.
func SaysLifecycle(rec split.Record) bool {
	return slices.ContainsFunc(rec.Fields, func(f histories.Field) bool {
		return vocab.IsCalled(f.Name, textNames...) && vocab.IsAboutLifecycle(cell.Word(f.Value))
	})
}
