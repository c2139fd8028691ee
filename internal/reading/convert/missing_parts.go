package convert

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// missingParts is what a file with one record per operation lacks, and the flags that would supply it.
type missingParts struct {
	texts []string
	flags mapping.Mapping
}

// findMissingParts examines the first records of a file. It returns nothing for files with events or nested requests.
func (f *file) findMissingParts() (missing missingParts) {
	operations := slices.DeleteFunc(slices.Clone(f.raw), split.IsOwnEvent)
	if f.isTranslated || len(operations) == 0 || layout.HasCallsOrRequests(f.Mapping, operations) {
		return missing
	}
	m := f.layoutMapping()
	names := split.FieldNames(operations)
	has := func(role string) bool { return m.BestNameForRole(role, names) != "" }
	missing.flags = mapping.Mapping{Fields: map[string]string{}, Functions: map[string]string{}}
	function := cmp.Or(m.BestNameForRole("f", names), guessFunctionField(operations, names))
	if !has("f") {
		missing.add("the field with the function", "f", cmp.Or(function, "NAME"))
	}
	hasTime := has("time") || has("call") || has("return")
	switch {
	case (has("call") && has("return")) || (hasTime && has("duration")):
	case hasTime:
		missing.add("the field with the duration, or with a second time", "duration", "NAME")
	default:
		missing.add("the field with the start", "call", "NAME")
		if !has("duration") {
			missing.add("the field with the end", "return", "NAME")
		}
	}
	needsValues := function == ""
	for _, v := range split.ValuesIn(operations, function) {
		marker, _ := vocab.MarkerOf(cell.Word(v))
		isUnknown := marker == "" && m.Functions[cell.Word(v)] == "" && !functions.Named(m.ModelFunction(v)).Known()
		if isUnknown && len(missing.flags.Functions) < maxWords {
			missing.flags.Functions[cell.Word(v)] = "FUNCTION"
		}
		needsValues = needsValues || isUnknown || vocab.WritesItsValue(m.ModelFunction(v))
	}
	if needsValues && !has("value") && !has("input") && !has("new") {
		missing.add("the field with the written value", "value", "NAME")
	}
	if unknown := slices.Sorted(maps.Keys(missing.flags.Functions)); len(unknown) > 0 {
		missing.texts = append(missing.texts, "the meaning of "+vocab.ListFirstNames(unknown)+" (read, write, delete, cas, or none to leave it out)")
	}
	return missing
}

func (p *missingParts) add(text, role, field string) {
	p.texts = append(p.texts, text)
	p.flags.Fields[role] = field
}

// guessFunctionField returns a field with a name such as query, for advice. It returns "" if there is none.
func guessFunctionField(operations []split.Record, names []string) string {
	return cmp.Or(vocab.FilterNames(names, func(name string) bool {
		values := split.ValuesIn(operations, name)
		return vocab.IsCalled(name, vocab.OtherFunctionNames...) && !slices.ContainsFunc(values, cell.LooksLikeOutcome) && !slices.ContainsFunc(values, cell.IsNumber)
	})...)
}

// describe returns a text that lists the parts, with a command line for some files.
func (p missingParts) describe(given mapping.Mapping, sources []split.Source) string {
	command := "stalemate check"
	for _, s := range sources {
		command += " " + shell.Word(s.Name)
	}
	if len(sources) > 1 {
		command += " --merge"
	}
	return fmt.Sprintf("If each record is one operation, stalemate needs to know:\n  - %s\nReplace the words in capitals, and run:\n  %s %s",
		strings.Join(p.texts, "\n  - "), command, given.With(p.flags).FormatFlags())
}

// withMissingParts adds all that a file lacks to an error about one such part, so that one more run can succeed.
func (f *file) withMissingParts(err error) error {
	bad, ok := errors.AsType[*histories.InputError](err)
	if missing := f.findMissingParts(); ok && len(missing.texts) > 1 {
		bad.Message += "\n" + missing.describe(f.Mapping, f.input.sources)
	}
	return err
}

// adviseOnFunctions says how to explain the functions of the files that no built-in model has. It returns "" if there are none.
func (r *reading) adviseOnFunctions(h *histories.History) string {
	flags := mapping.Mapping{Functions: map[string]string{}}
	for _, name := range h.Functions {
		if !functions.Named(name).Known() && len(flags.Functions) < maxWords {
			flags.Functions[name] = "FUNCTION"
		}
	}
	if len(flags.Functions) == 0 || r.OwnNames {
		return ""
	}
	return "say what each unknown function means, with a function such as read, write or acquire in place of FUNCTION, or none to leave it out: " + flags.FormatFlags()
}
