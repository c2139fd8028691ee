package layout

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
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
	isNested      bool // the function is within an object
	// These fields say what a request wrote or read, what it was about, when it began, and how long it took.
	valueFields, keyFields, startFields, lengthFields []string
	clientFields, typeFields                          []string
	// isOfRequests has the fields that lines with a function or a client have. It is nil if so few lines have the
	// function that another field may be the true one.
	isOfRequests map[string]bool
}

var textNames = strings.Fields("msg message event text note log")

// FindRemarks returns the Remarks of a file, given its first records.
func FindRemarks(m mapping.Mapping, records []split.Record) Remarks {
	isNested := strings.Contains(m.Fields["f"], ".")
	if isNested {
		records = xslices.ConvertAll(records, split.Flatten)
	}
	names := split.FieldNames(records)
	r := Remarks{mapping: m, isNested: isNested, functionField: m.BestNameForRole("f", names), keyFields: m.FindAll("key", names), startFields: m.FindAll("call", names)}
	for _, role := range []string{"value", "input", "output", "id"} {
		r.valueFields = append(r.valueFields, m.FindAll(role, names)...)
	}
	r.lengthFields = m.FindAll("duration", names)
	if len(r.lengthFields) == 0 { // otherwise the return is the time that every line has
		r.lengthFields = m.FindAll("return", names)
	}
	r.clientFields = m.FindAll("process", names)
	r.typeFields = FieldsWithCalls(m, records)
	requests := split.WithoutOwnEvents(records)
	if 3*len(split.ValuesIn(requests, r.functionField)) <= len(requests) {
		return r
	}
	r.isOfRequests = map[string]bool{}
	namesRequest := func(rec split.Record) bool { return hasAny(rec, r.clientFields...) || hasAny(rec, r.functionField) }
	for _, name := range split.FieldNames(xslices.Filter(records, namesRequest)) {
		r.isOfRequests[name] = true
	}
	return r
}

func hasAny(rec split.Record, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return !rec.Get(name).IsNil() })
}

// Has reports whether a record is no request.
func (r *Remarks) Has(rec split.Record) bool {
	if r.isNested {
		rec = split.Flatten(rec)
	}
	return r.isAboutTest(rec) || r.isMessage(rec)
}

// isAboutTest reports whether a record is a header, the marker of a stage or a summary. It has no function, client or
// key. An event that has only lost these has the fields of other events, and is not skipped.
func (r *Remarks) isAboutTest(rec split.Record) bool {
	namesRequest := hasAny(rec, r.functionField) || hasAny(rec, r.clientFields...) || hasAny(rec, r.keyFields...)
	isDamagedClosingLine := rec.Get("end") == cell.Yes && hasAny(rec, "events")
	if r.isOfRequests == nil || namesRequest || isDamagedClosingLine {
		return false
	}
	isEvent := slices.ContainsFunc(r.typeFields, func(name string) bool { return r.mapping.EventMeaning(rec.Get(name)) != 0 })
	if len(r.typeFields) > 0 && !isEvent && hasAny(rec, r.typeFields...) {
		return true
	}
	mayBeReturn := isEvent && len(r.clientFields) == 0
	if mayBeReturn || hasAny(rec, r.valueFields...) || slices.ContainsFunc(rec.Fields, mayDescribeRequest) {
		return false
	}
	hasOwnField := slices.ContainsFunc(rec.Fields, func(f histories.Field) bool { return !r.isOfRequests[f.Name] })
	hasText := slices.ContainsFunc(rec.Fields, func(f histories.Field) bool { return vocab.IsCalled(f.Name, textNames...) })
	return hasOwnField || (hasText && !hasAny(rec, r.lengthFields...))
}

// mayDescribeRequest reports whether a field has a message such as "GET k failed", "read 7" or "mismatch".
func mayDescribeRequest(f histories.Field) bool {
	text := cell.Word(f.Value)
	if !vocab.IsCalled(f.Name, textNames...) || vocab.IsRemark(text) {
		return false
	}
	return hasNumberInText(f) || vocab.MayBeEvidence(text) || vocab.RegisterFunction(text) != ""
}

// isMessage reports whether a record has a text, but neither a function nor a value.
func (r *Remarks) isMessage(rec split.Record) bool {
	hasKey := hasAny(rec, r.keyFields...)
	hasLength := hasAny(rec, r.lengthFields...)
	if (len(r.valueFields)+len(r.keyFields) == 0 && r.functionField == "") || hasAny(rec, r.valueFields...) || (hasKey && (hasLength || r.functionField == "")) {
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
		return hasText && reportsFailure && !hasKey && !hasLength && !hasAny(rec, r.startFields...) && !slices.ContainsFunc(rec.Fields, hasNumberInText)
	}
	mayBeRequest := reportsFailure || len(r.valueFields) == 0 || hasAny(rec, r.clientFields...)
	return hasText && (!hasLength || SaysLifecycle(rec) || !mayBeRequest)
}

func hasNumberInText(f histories.Field) bool {
	return vocab.IsCalled(f.Name, textNames...) && strings.ContainsAny(cell.Word(f.Value), "0123456789")
}

// SaysLifecycle reports whether the message of a record says that its program starts or ends.
func SaysLifecycle(rec split.Record) bool {
	return slices.ContainsFunc(rec.Fields, func(f histories.Field) bool {
		return vocab.IsCalled(f.Name, textNames...) && vocab.IsAboutLifecycle(cell.Word(f.Value))
	})
}
