package convert

import (
	"cmp"
	"errors"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// An error about a file may end with flags that would help. These are tried on the first records before they are
// printed, because advice that leads to the same refusal is worse than none.

// A suggestion is a mapping that may get past an error.
type suggestion struct {
	// text comes before the flags.
	text string
	mapping.Mapping
}

// suggestWords suggests what the unknown types of events mean. A file of events has about as many calls as returns.
func (f *file) suggestWords(unknown histories.Value) {
	field := f.layout.FirstField("type")
	types := split.ValuesIn(f.raw, field)
	if !slices.Contains(types, unknown) { // it came after the first records
		types = append(types, unknown)
	}
	isCall := func(v histories.Value) bool { return f.layout.EventMeaning(v) == vocab.Called }
	words := map[string]string{}
	if !slices.ContainsFunc(types, isCall) && f.layout.EventMeaning(types[0]) == 0 {
		words[cell.Word(types[0])] = vocab.MeaningNames[vocab.Called]
	}
	calls := 0
	for _, v := range types {
		word := cell.Word(v)
		if f.layout.EventMeaning(v) == 0 && words[word] == "" && len(words) < maxWords {
			words[word] = vocab.MeaningNames[vocab.Returned]
		}
		if isCall(v) || words[word] == vocab.MeaningNames[vocab.Called] {
			calls++
		}
	}
	// Without another field for the function, the words are more likely to be functions.
	hasFunction := slices.ContainsFunc(f.raw[0].Fields, func(other histories.Field) bool {
		return other.Name != field && (cell.IsMap(other.Value) || f.BestNameForRole("f", []string{other.Name}) != "" || f.RegisterFunctionOf(other.Value) != "")
	})
	if returns := len(types) - calls; hasFunction && returns > 0 && calls <= 3*returns && returns <= 3*calls {
		f.suggest("say whether each word means call, return, ok, fail or unknown, as in", mapping.Mapping{Words: words})
	}
}

// suggestTexts suggests leaving out the records that have a message in place of a function.
func (f *file) suggestTexts() {
	function := f.layout.FirstField("f")
	message := cmp.Or(vocab.FilterNames(split.FieldNames(f.raw), lexicon.IsMessageField)...)
	present := histories.Nil
	if col := f.cols.ByName[message]; slices.Contains(f.cols.InTurn[:f.cols.Filled], col) {
		present = col.Value
	}
	texts := map[string]string{cell.Word(present): vocab.None}
	for _, rec := range f.raw {
		if rec.Get(function).IsNil() && len(texts) < maxWords {
			texts[cell.Word(rec.Get(message))] = vocab.None
		}
	}
	if _, lacksText := texts[""]; !lacksText {
		f.suggest("to leave out such lines, although a request among them could change the answer, set", mapping.Mapping{Fields: map[string]string{"f": function + "|" + message}, Functions: texts})
	}
}

// suggestList suggests a field with a list of objects as the one that has the records.
func (f *file) suggestList() {
	for _, field := range f.raw[0].Fields {
		if cell.IsListOfObjects(field.Value) && f.mayBeOperation(field.Value) {
			f.suggest("if "+field.Name+" has the records, set", mapping.Mapping{Fields: map[string]string{"list": field.Name}})
			return
		}
	}
}

// mayBeOperation reports whether the first object in a list names a function, and has a time or a client.
func (f *file) mayBeOperation(list histories.Value) bool {
	elements, _ := list.Elements()
	first := split.Record{Fields: split.WithEntries(nil, histories.Field{Value: elements[0]})}
	has := func(role string) bool { return f.BestNameForRole(role, split.FieldNames([]split.Record{first})) != "" }
	namesFunction := has("f") || has("input") || slices.ContainsFunc(first.Fields, func(field histories.Field) bool { return f.RegisterFunctionOf(field.Value) != "" })
	return namesFunction && (has("process") || has("call") || has("time"))
}

func (r *reading) suggest(text string, m mapping.Mapping) {
	if r.suggestion == nil {
		r.suggestion = &suggestion{text, m}
	}
}

// withAdvice adds to an error of a pass what to do about it: to follow the recipe for a known tool, or to set the
// flags that get further, or else to name the parts that the file lacks.
func (r *reading) withAdvice(o Options, err error) error {
	bad, ok := errors.AsType[*histories.InputError](err)
	switch {
	case !ok || r.input.isTrial:
	case r.recipeIsNeeded && !o.IsSet():
		bad.Message = r.recipe
	case r.recipe != "":
		bad.Message += "\n" + r.recipe
	case r.suggestion != nil && r.input.getsFurther(o, r.suggestion.Mapping, bad):
		bad.Message += "; " + r.suggestion.text + " " + r.suggestion.FormatFlags()
	case r.lacking != nil:
		return r.lacking.withMissingParts(err)
	case r.lastFile != nil && r.lastFile.layout != nil && !r.lastFile.layout.Intervals && !r.lastFile.findMissingParts().hasBlanks:
		return r.lastFile.withMissingParts(err)
	}
	return err
}

// getsFurther reports whether a further mapping removes an error, and does not just lead to the next suggestion.
func (in *input) getsFurther(o Options, m mapping.Mapping, before *histories.InputError) bool {
	if in.sources[0].Reopen == nil {
		return false
	}
	o.Mapping = o.With(m)
	trial := &input{sources: in.sources, late: make([][]split.Record, len(in.sources)), cutLines: in.cutLines, records: SampleSize, isTrial: true}
	_, r, err := trial.readHistory(o)
	after, isRefused := errors.AsType[*histories.InputError](err)
	return err == nil || (isRefused && after.Message != before.Message && r.suggestion == nil)
}
