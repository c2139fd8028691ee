package mapping

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// This file converts between a mapping and the flags of the command.

// FormatFlags returns the flags that say the same as a mapping, as a shell needs them.
func (m Mapping) FormatFlags() string {
	var all []string
	add := func(flag string, values []string) {
		if len(values) > 0 {
			all = append(all, "--"+flag, shell.Word(strings.Join(values, ",")))
		}
	}
	for _, pattern := range m.Patterns {
		add("pattern", []string{pattern})
	}
	add("field", formatPairs(m.Fields))
	add("function", formatPairs(m.Functions))
	add("word", formatPairs(m.Words))
	add("returns", formatPairs(m.Returns))
	add("ignore", quoteListItems(m.Ignore))
	add("skip", quoteListItems(m.Skip))
	for _, s := range m.settings() {
		add(s.name, []string{s.value})
	}
	if !m.ChosenInitial.IsNil() {
		add("initial", []string{m.ChosenInitial.EDN()})
	}
	if m.ChosenKeyed != nil {
		all = append(all, fmt.Sprintf("--keyed=%t", *m.ChosenKeyed))
	}
	return strings.Join(all, " ")
}

type setting struct{ name, value string }

// settings returns the parts of a mapping that are set and have one value.
func (m Mapping) settings() []setting {
	all := []setting{{"time-unit", m.TimeUnit}, {"duration-unit", m.DurationUnit}, {"leader-per", string(m.LeaderPer)}, {"offset-reset", string(m.OffsetReset)}, {"order", string(m.ChosenOrder)}}
	if m.ChosenClockError != 0 {
		all = append(all, setting{"clock-error", strings.Replace(m.ChosenClockError.String(), "µ", "u", 1)})
	}
	return slices.DeleteFunc(all, func(s setting) bool { return s.value == "" })
}

// FieldFlag returns the flag that gives a role to a field.
func FieldFlag(role, field string) string {
	return Mapping{Fields: map[string]string{role: field}}.FormatFlags()
}

var escapeSeparators = strings.NewReplacer(",", `\,`, "=", `\=`).Replace

// formatPairs returns the entries of a map as ParsePairs reads them.
func formatPairs(entries map[string]string) (all []string) {
	entries = WithoutSecrets(entries) // which could not be recognized once they are escaped
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		all = append(all, escapeSeparators(name)+"="+escapeSeparators(entries[name]))
	}
	return all
}

// quoteListItems quotes names as a flag with a list needs them, which is as in CSV.
func quoteListItems(names []string) (all []string) {
	for _, name := range names {
		if strings.ContainsAny(name, ",\"\n") {
			name = `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
		}
		all = append(all, name)
	}
	return all
}

// ParsePairs reads a flag of the form a=b,c=d. A backslash makes a comma or an equals sign part of a name.
func ParsePairs(text string) (map[string]string, error) {
	unescape := strings.NewReplacer(`\,`, ",", `\=`, "=").Replace
	all := map[string]string{}
	for more := true; more; {
		var pair string
		pair, text, more = cutUnescaped(text, ',')
		name, value, _ := cutUnescaped(strings.TrimSpace(pair), '=')
		if name == "" || value == "" {
			return nil, fmt.Errorf("expected two names with = between them, found %q", pair)
		}
		all[unescape(name)] = unescape(value)
	}
	return all, nil
}

func cutUnescaped(text string, separator byte) (before, after string, found bool) {
	for i := range len(text) {
		if text[i] == separator && (i == 0 || text[i-1] != '\\') {
			return text[:i], text[i+1:], true
		}
	}
	return text, "", false
}

// FlowYAML returns a choice as lines of a mapping file. There are none if only a flag selects it.
func (m Mapping) FlowYAML() (lines []string) {
	for _, part := range []struct {
		name    string
		entries map[string]string
	}{{"field", m.Fields}, {"function", m.Functions}, {"word", WithoutSecrets(m.Words)}, {"returns", m.Returns}} {
		var entries []string
		for _, key := range slices.Sorted(maps.Keys(part.entries)) {
			entries = append(entries, strconv.Quote(key)+": "+strconv.Quote(part.entries[key]))
		}
		if len(entries) > 0 {
			lines = append(lines, part.name+": {"+strings.Join(entries, ", ")+"}")
		}
	}
	ignored := xslices.ConvertAll(m.Ignore, strconv.Quote)
	if len(ignored) > 0 {
		lines = append(lines, "ignore: ["+strings.Join(ignored, ", ")+"]")
	}
	for _, s := range m.settings() {
		lines = append(lines, s.name+": "+s.value)
	}
	for _, pattern := range m.Patterns {
		lines = append(lines, "pattern: ["+strconv.Quote(pattern)+"]")
	}
	if m.ChosenKeyed != nil {
		lines = append(lines, fmt.Sprint("keyed: ", *m.ChosenKeyed))
	}
	return lines
}
