package formats

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// Every pass collects what it had to guess, as a mapping that would explain it. Options.Strict refuses
// files for which that is not empty.

// StandardNames returns the folded names of fields for each role.
func StandardNames() map[string][]string { return roles }

// StandardWords returns the folded words for each meaning, and for each function that has other names.
func StandardWords() map[string][]string {
	words := map[string][]string{}
	for _, w := range slices.Sorted(maps.Keys(usualWords)) {
		words[meaningNames[usualWords[w]]] = append(words[meaningNames[usualWords[w]]], w)
	}
	for _, w := range slices.Sorted(maps.Keys(synonyms)) {
		words[synonyms[w]] = append(words[synonyms[w]], w)
	}
	return words
}

// isStandardName reports whether the name of a field is a usual name for a role, a position in a
// list, or the tag of a variant, as in {"Put": …} or {"Ok": …}.
func isStandardName(name string) bool {
	last := foldName(lastPart(name))
	if last == "" || isDigits(last) || usualWords[last] != 0 || functions.Named(synonymOf(last)).Known() || isCalled(name, slices.Concat(contents, results, tags)...) {
		return true
	}
	return slices.ContainsFunc(Roles(), func(role string) bool { return Mapping{}.bestNameForRole(role, []string{name}) != "" })
}

// explainFields collects the fields of a layout whose roles were guessed.
func (f *file) explainFields(l *layout, s *sample) {
	if f.isTranslated {
		return
	}
	for role, patterns := range l.of {
		isGuessed := func(name string) bool {
			return hasRelation(patterns, name, same) && !isStandardName(name) && !f.assignsRoleTo(name) && !f.hasWordsFor(name)
		}
		if guessed := filterNames(s.names, isGuessed); len(guessed) > 0 && l.preset.Name == "" && !slices.ContainsFunc(patterns, isTagPattern) {
			f.unexplained = f.unexplained.With(Mapping{Fields: map[string]string{role: strings.Join(guessed, ", ")}})
		}
	}
}

func isTagPattern(pattern string) bool { return strings.HasSuffix(pattern, ".*") }

// explainWord collects the value of a signal, unless it is a standard word or the mapping has it.
func (f *file) explainWord(s *signal, u signalValue, st *signalMeaning) {
	code, _ := u.value.AsInt()
	isStandard := isFlagOrEmpty(u.value) || f.meaningOf(u.value) != 0 || (s.role == errorRole && isSuccess(u.value)) || (s.role == outcomeRole && statusCodes[code] != 0)
	isResult := s.role == outputRole && st.meaning == happened && len(st.others) == 0
	if tellsWhetherKeyExisted(s, u, st) && !st.stated && f.layout.preset.Name == "" {
		f.dropResult(u.function, s.name)
	}
	switch {
	case st.stated || isStandard || f.layout.preset.Name != "" || len(f.unexplained.Words) == maxWords:
	case !isResult || (isMessage(u.value) && isConditional(u.function) && f.layout.returns[u.function] == ""):
		f.unexplained = f.unexplained.With(Mapping{Words: map[string]string{scopedWord(u.function, s.name, wordOf(u.value)): meaningNames[st.meaning]}})
	case slices.Contains([]string{"write", "cas", "delete", "append"}, u.function):
		f.dropResult(u.function, s.name)
	}
}

// tellsWhetherKeyExisted reports whether a delete returned a count, a flag or a word that says so.
func tellsWhetherKeyExisted(s *signal, u signalValue, st *signalMeaning) bool {
	if u.function != "delete" || u.value.IsNil() || (st.meaning != happened && st.meaning != absent) {
		return false
	}
	isResult := s.role == outputRole && (isNumber(u.value) || isFalse(u.value) || usualWords[foldName(wordOf(u.value))] == absent)
	return isResult || st.meaning == absent || s.role == foundRole || s.role == missingRole
}

// dropResult lists a result of a change that no check looks at. In our own format, a change may have any answer.
func (f *file) dropResult(function, field string) {
	if f.ownNames || f.layout.returns[function] != "" || f.unexplained.Returns[function] != "" {
		return
	}
	f.addNote("what %s returns in %s is not checked", function, field)
	f.unexplained = f.unexplained.With(Mapping{Returns: map[string]string{function: none}})
}

// refuseUnexplained returns an error that lists what a pass had to guess, and has a mapping file for it.
func (r *reading) refuseUnexplained() error {
	var open []string
	for _, role := range slices.Sorted(maps.Keys(r.unexplained.Fields)) {
		open = append(open, "the field "+r.unexplained.Fields[role])
	}
	for _, name := range r.idleNames() {
		isInCertainEvents := r.explicit && !r.survey.known[name] // which failed, or whose outcome is unknown
		if !r.idleByName[name].isIgnored && !r.isJepsen() && !isInCertainEvents {
			open = append(open, "the field "+name)
		}
	}
	open = append(open, filterNames(r.idleMembers(), func(name string) bool { return !hasRelation(r.Ignore, name, same) })...)
	for _, key := range slices.Sorted(maps.Keys(r.unexplained.Words)) {
		open = append(open, "the word "+key)
	}
	for _, function := range slices.Sorted(maps.Keys(r.unexplained.Returns)) {
		open = append(open, "what "+function+" returns")
	}
	if r.unexplained.TimeUnit != "" && (r.Timed || r.ClockError > 0) {
		open = append(open, "the unit of the times")
	}
	if r.guessedTiming.formatFlags() != "" {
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
	return &histories.InputError{File: r.input.sources[0].Name, Code: CodeDoubtful, Message: fmt.Sprintf(
		"strict input needs a mapping for %s; correct the guesses in this one, and give it with --mapping (--save-mapping FILE writes it):\n\n%s", listFirstNames(open), strings.TrimSpace(string(file)))}
}
