package convert

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// missingParts is what a file with one record per operation lacks, and the flags that would supply it.
type missingParts struct {
	texts []string
	flags mapping.Mapping
	// hasBlanks is set if the user has to complete the flags.
	hasBlanks bool
	// asFlatLog has the flags for a log of a queue or a lock, if the records may be one.
	asFlatLog mapping.Mapping
}

// areOnlyNested reports whether each part has its usual name, in an object that the layout would not open by itself.
func (p missingParts) areOnlyNested() bool {
	isOuter := func(name string) bool { return !strings.Contains(name, ".") }
	return !p.hasBlanks && !slices.ContainsFunc(slices.Collect(maps.Values(p.flags.Fields)), isOuter)
}

// findMissingParts examines the first records of a file. It returns nothing for files with events or nested requests.
func (f *file) findMissingParts() (missing missingParts) {
	operations := split.WithoutOwnEvents(f.raw)
	if f.isTranslated || len(operations) == 0 || layout.HasCallsOrRequests(f.Mapping, operations) {
		return missing
	}
	m := f.layoutMapping()
	outer := split.FieldNames(operations)
	operations = xslices.ConvertAll(operations, split.Flatten)
	names := split.FieldNames(operations)
	has := func(role string) bool {
		return m.BestNameForRole(role, outer) != "" || (m.Fields[role] != "" && m.BestNameForRole(role, names) != "")
	}
	missing.flags = mapping.Mapping{Fields: map[string]string{}, Functions: map[string]string{}}
	// add names the field if only one fits, and otherwise offers those that do.
	add := func(text, role string, fits func(histories.Value) bool) {
		candidates := vocab.FilterNames(names, func(name string) bool {
			hasRole := slices.ContainsFunc([]string{"f", "key", "value", "process", "time", "call", "return", "duration", "node"}, func(role string) bool { return m.BestNameForRole(role, outer) == name })
			values := split.ValuesIn(operations, name)
			return !hasRole && !missing.flags.AssignsRoleTo(name) && len(values) > 0 && !slices.ContainsFunc(values, func(v histories.Value) bool { return !fits(v) })
		})
		missing.flags.Fields[role] = m.BestNameForRole(role, candidates)
		if role == "f" {
			missing.flags.Fields[role] = cmp.Or(missing.flags.Fields[role], guessFunctionField(operations, names))
		}
		if missing.flags.Fields[role] == "" {
			missing.flags.Fields[role] = "NAME"
			missing.hasBlanks = true
			text += " (candidates: " + vocab.ListFirstNames(candidates) + ")"
		}
		missing.texts = append(missing.texts, text)
	}
	isTime := func(v histories.Value) bool {
		_, err := cell.ParseStamp(v, 0)
		return err == nil
	}
	if !has("f") {
		add("the field with the function", "f", func(v histories.Value) bool { return !isTime(v) && !cell.IsMap(v) })
	}
	function := cmp.Or(m.BestNameForRole("f", outer), missing.flags.Fields["f"], m.BestNameForRole("f", names))
	hasTime := has("time") || has("call") || has("return")
	if !hasTime {
		add("the field with the start", "call", isTime)
	}
	hasOneTime := !has("duration") && !(has("call") && has("return"))
	switch {
	case !hasOneTime:
	case m.BestNameForRole("duration", names) != "" || (hasTime && !has("call")):
		add("the field with the duration", "duration", isTime)
	default:
		add("the field with the end", "return", isTime)
	}
	needsValues := function == "NAME"
	for _, v := range split.ValuesIn(operations, function) {
		marker, _ := vocab.MarkerOf(cell.Word(v))
		isKnown := functions.Named(m.ModelFunction(v)).Known() || vocab.SignOf(m.ModelFunction(v)) != 0
		isUnknown := marker == "" && m.Functions[cell.Word(v)] == "" && !isKnown
		if isUnknown && len(missing.flags.Functions) < maxWords {
			missing.flags.Functions[cell.Word(v)] = "FUNCTION"
		}
		needsValues = needsValues || isUnknown || vocab.WritesItsValue(m.ModelFunction(v))
	}
	if needsValues && !has("value") && !has("input") && !has("new") {
		add("the field with the written value", "value", func(v histories.Value) bool { return !cell.IsMap(v) })
	}
	if unknown := slices.Sorted(maps.Keys(missing.flags.Functions)); len(unknown) > 0 {
		missing.hasBlanks = true
		missing.texts = append(missing.texts, "the meaning of "+vocab.ListFirstNames(unknown)+" (read, write, delete, cas, or none to leave it out)")
		if hasOneTime {
			missing.asFlatLog = mapping.Mapping{Fields: map[string]string{"f": function}, Functions: missing.flags.Functions}
		}
		if hasOneTime && !hasTime {
			missing.asFlatLog.Fields["time"] = missing.flags.Fields["call"]
		}
	}
	return missing
}

// listCandidates lists the fields without a role, after a message that asks for a name. f may be nil.
func (f *file) listCandidates() string {
	if f == nil || f.cols == nil {
		return ""
	}
	free := vocab.FilterNames(slices.Sorted(maps.Keys(f.cols.ByName)), func(name string) bool { return f.cols.ByName[name].Idle })
	return " (candidates: " + vocab.ListFirstNames(free) + ")"
}

// guessFunctionField returns a field with a name such as query, for advice. It returns "" if there is none.
func guessFunctionField(operations []split.Record, names []string) string {
	return cmp.Or(vocab.FilterNames(names, func(name string) bool {
		values := split.ValuesIn(operations, name)
		isWord := func(v histories.Value) bool { return !cell.LooksLikeOutcome(v) && !cell.IsNumber(v) }
		return vocab.IsCalled(name, vocab.OtherFunctionNames...) && slices.ContainsFunc(values, isWord) && !slices.ContainsFunc(values, cell.IsNumber)
	})...)
}

// checkCommand returns the command that checks some sources as one history.
func checkCommand(sources []split.Source) string {
	command := "stalemate check"
	for _, s := range sources {
		command += " " + shell.Word(cmp.Or(s.Argument, s.Name))
	}
	if len(sources) > 1 {
		command += " --merge"
	}
	return command
}

// describe returns a text that lists the parts, with a command line for some files.
func (p missingParts) describe(given mapping.Mapping, sources []split.Source) string {
	command := checkCommand(sources)
	instruction := "Run"
	if p.hasBlanks {
		instruction = "Replace the words in capitals, and run"
	}
	text := fmt.Sprintf("If each record is one operation, stalemate needs to know:\n  - %s\n%s:\n  %s %s",
		strings.Join(p.texts, "\n  - "), instruction, command, given.With(p.flags).FormatFlags())
	if p.asFlatLog.IsSet() {
		text += fmt.Sprintf("\nIf it is the log of a queue or a lock, put send, poll, leads, resigns or none for each FUNCTION in:\n  %s %s", command, given.With(p.asFlatLog).FormatFlags())
	}
	return text
}

// withMissingParts replaces an error about one part that a file lacks by a list of all, so that one more run can succeed.
func (f *file) withMissingParts(err error) error {
	bad, ok := errors.AsType[*histories.InputError](err)
	missing := f.findMissingParts()
	switch {
	case !ok || len(missing.texts) == 0:
	case missing.flags.Fields["call"] == "NAME" && slices.ContainsFunc(f.raw, reportsElection):
		bad.Message = untimedElection + ", or name its field with --field time=NAME"
	default:
		bad.Message = fmt.Sprintf("the fields %s do not show what each record means. %s", vocab.ListFirstNames(split.FieldNames(f.raw)), missing.describe(f.Mapping, f.input.sources))
		if hint, hasHint := strings.CutPrefix(f.layout.UntimedHint, "; "); hasHint {
			bad.Message += "\n" + english.Capitalized(hint)
		}
	}
	return err
}

// reportsElection reports whether a record has words such as "became leader", which are no function of a request.
func reportsElection(rec split.Record) bool {
	return slices.ContainsFunc(rec.Fields, func(field histories.Field) bool {
		word := vocab.FoldLockWord(cell.Word(field.Value))
		return vocab.LockEvents[word] == vocab.TakesLead && !cell.IsRoleWord(field.Value) && !functions.Named(word).Known() && word != "lock"
	})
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
