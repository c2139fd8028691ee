package convert

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/infer/outcome"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// Every pass collects what it had to guess, as a mapping that would explain it. Options.Strict refuses
// files for which that is not empty.

// StandardWords returns the folded words for each meaning, and for each function that has other names.
func StandardWords() map[string][]string {
	words := map[string][]string{}
	for _, w := range slices.Sorted(maps.Keys(vocab.UsualWords)) {
		words[vocab.MeaningNames[vocab.UsualWords[w]]] = append(words[vocab.MeaningNames[vocab.UsualWords[w]]], w)
	}
	for _, w := range slices.Sorted(maps.Keys(vocab.Synonyms)) {
		words[vocab.Synonyms[w]] = append(words[vocab.Synonyms[w]], w)
	}
	return words
}

// isStandardName reports whether the name of a field is a usual name for a role, a position in a
// list, or the tag of a variant, as in {"Put": …} or {"Ok": …}.
func isStandardName(name string) bool {
	last := vocab.Fold(vocab.LastPart(name))
	if last == "" || vocab.IsDigits(last) || vocab.UsualWords[last] != 0 || functions.Named(vocab.SynonymOf(last)).Known() || vocab.IsCalled(name, slices.Concat(vocab.Contents, vocab.Results, vocab.Tags)...) {
		return true
	}
	return slices.ContainsFunc(mapping.AllRoles(), func(role string) bool { return mapping.Mapping{}.BestNameForRole(role, []string{name}) != "" })
}

// explainFields collects the fields of a layout whose roles were guessed.
func (f *file) explainFields(l *layout.Layout, s *layout.Sample) {
	if f.isTranslated {
		return
	}
	for role, patterns := range l.Of {
		isGuessed := func(name string) bool {
			return mapping.HasRelation(patterns, name, mapping.Same) && !isStandardName(name) && !f.AssignsRoleTo(name) && !f.HasWordsFor(name)
		}
		if guessed := vocab.FilterNames(s.Names, isGuessed); len(guessed) > 0 && l.Preset.Name == "" && !slices.ContainsFunc(patterns, isTagPattern) {
			f.unexplained = f.unexplained.With(mapping.Mapping{Fields: map[string]string{role: strings.Join(guessed, ", ")}})
		}
	}
}

func isTagPattern(pattern string) bool { return strings.HasSuffix(pattern, ".*") }

// explainWord collects the value of a signal, unless it is a standard word or the mapping has it.
func (f *file) explainWord(s *layout.Signal, u outcome.SignalValue, st *outcome.SignalMeaning) {
	code, _ := u.Value.AsInt()
	isStandard := cell.IsFlagOrEmpty(u.Value) || f.meaningOf(u.Value) != 0 || (s.Role == layout.ErrorRole && cell.IsSuccess(u.Value)) || (s.Role == layout.OutcomeRole && vocab.StatusCodes[code] != 0)
	isResult := s.Role == layout.OutputRole && st.Meaning == vocab.Happened && len(st.Others) == 0
	if tellsWhetherKeyExisted(s, u, st) && !st.Stated && f.layout.Preset.Name == "" {
		f.dropResult(u.Function, s.Name)
	}
	switch {
	case st.Stated || isStandard || f.layout.Preset.Name != "" || len(f.unexplained.Words) == maxWords:
	case !isResult || (cell.IsMessage(u.Value) && vocab.IsConditional(u.Function) && f.layout.ReturnsByFunction[u.Function] == ""):
		f.unexplained = f.unexplained.With(mapping.Mapping{Words: map[string]string{mapping.ScopedWord(u.Function, s.Name, cell.Word(u.Value)): vocab.MeaningNames[st.Meaning]}})
	case slices.Contains([]string{"write", "cas", "delete", "append"}, u.Function):
		f.dropResult(u.Function, s.Name)
	}
}

// tellsWhetherKeyExisted reports whether a delete returned a count, a flag or a word that says so.
func tellsWhetherKeyExisted(s *layout.Signal, u outcome.SignalValue, st *outcome.SignalMeaning) bool {
	if u.Function != "delete" || u.Value.IsNil() || (st.Meaning != vocab.Happened && st.Meaning != vocab.Absent) {
		return false
	}
	isResult := s.Role == layout.OutputRole && (cell.IsNumber(u.Value) || cell.IsFalse(u.Value) || vocab.UsualWords[vocab.Fold(cell.Word(u.Value))] == vocab.Absent)
	return isResult || st.Meaning == vocab.Absent || s.Role == layout.FoundRole || s.Role == layout.MissingRole
}

// dropResult lists a result of a change that no check looks at. In our own format, a change may have any answer.
func (f *file) dropResult(function, field string) {
	if f.OwnNames || f.layout.ReturnsByFunction[function] != "" || f.unexplained.Returns[function] != "" {
		return
	}
	f.addNote("what %s returns in %s is not checked", function, field)
	f.unexplained = f.unexplained.With(mapping.Mapping{Returns: map[string]string{function: vocab.None}})
}

// refuseUnexplained returns an error that lists what a pass had to guess, and has a mapping file for it.
func (r *reading) refuseUnexplained() error {
	var open []string
	for _, role := range slices.Sorted(maps.Keys(r.unexplained.Fields)) {
		open = append(open, "the field "+r.unexplained.Fields[role])
	}
	for _, name := range r.idleNames() {
		isInCertainEvents := r.Explicit && r.translation == nil && !r.Survey.Known[name] // which failed, or whose outcome is unknown
		if !r.IdleByName[name].IsIgnored && !r.IsJepsen() && !isInCertainEvents {
			open = append(open, "the field "+name)
		}
	}
	open = append(open, vocab.FilterNames(r.idleMembers(), func(name string) bool { return !mapping.HasRelation(r.Ignore, name, mapping.Same) })...)
	for _, key := range slices.Sorted(maps.Keys(r.unexplained.Words)) {
		open = append(open, "the word "+key)
	}
	for _, word := range slices.Sorted(maps.Keys(r.unexplained.Functions)) {
		open = append(open, "the word "+word)
	}
	for _, function := range slices.Sorted(maps.Keys(r.unexplained.Returns)) {
		open = append(open, "what "+function+" returns")
	}
	if r.unexplained.TimeUnit != "" && (r.Timed || r.ClockError > 0) {
		open = append(open, "the unit of the times")
	}
	if r.timings.Guessed.FormatFlags() != "" {
		open = append(open, "the times and durations")
	}
	if len(open) == 0 {
		return r.refuseIdleParts()
	}
	e, err := r.input.explain(r.Options)
	if err != nil {
		return err
	}
	file, err := e.MappingFile()
	if err != nil {
		return err
	}
	return &histories.InputError{File: r.input.sources[0].Name, Code: histories.CodeDoubtful, Message: fmt.Sprintf(
		"strict input needs a mapping for %s; correct the guesses in this one, and give it with --mapping (--save-mapping FILE writes it):\n\n%s", vocab.ListFirstNames(open), strings.TrimSpace(string(file)))}
}
