package mapping

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"reflect"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/shell"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/text/yamltext"
)

// Mapping says what the fields and words of a file mean. What it leaves open is detected.
//
// A field within another is named like input.key, and an element of a list like args.0. A * stands
// for any one name. Case does not matter.
type Mapping struct {
	// Patterns are regular expressions for lines of plain text. The first one that matches a line gives a record,
	// whose fields are the named groups. A pattern without named groups leaves its lines out.
	Patterns []string `yaml:"pattern,omitempty"`
	// Fields maps roles to fields. Of several fields with | between them, the first that is filled
	// counts. The field none unsets a role.
	Fields map[string]string `yaml:"field,omitempty"`
	// Functions maps the file's functions to ours, or to none to leave their operations out.
	Functions map[string]string `yaml:"function,omitempty"`
	// Words maps the file's words for events and outcomes to the keys of meanings. A word of the form
	// FIELD:VALUE or FUNCTION:FIELD:VALUE is scoped: it counts only there, and needs no role for the field.
	Words map[string]string `yaml:"word,omitempty"`
	// Returns says of a function that changes a key whether it returns the old value, the new one,
	// or none that is checked.
	Returns map[string]string `yaml:"returns,omitempty"`
	// Ignore lists fields that do not affect the verdict.
	Ignore []string `yaml:"ignore,omitempty"`
	// Skip lists fields that mark operations which are left out.
	Skip []string `yaml:"skip,omitempty"`
	// TimeUnit is the name of the unit of times that are numbers. Options.Unit takes precedence.
	TimeUnit string `yaml:"time-unit,omitempty"`
	// DurationUnit is the same for durations.
	DurationUnit string `yaml:"duration-unit,omitempty"`
	// LeaderPer says what a node leads if its answer has the role of the leader.
	LeaderPer LeaderScope `yaml:"leader-per,omitempty"`
	// OffsetReset says where the consumers in a log of messages began.
	OffsetReset OffsetReset `yaml:"offset-reset,omitempty"`
	// IgnoreFiles has patterns for the files in a folder that are no histories, as for path.Match.
	IgnoreFiles []string `yaml:"ignore-files,omitempty"`

	// ChosenInitial is the initial value of the keys. Only a choice has one.
	ChosenInitial histories.Value `yaml:"-"`
	// ChosenKeyed, ChosenOrder and ChosenClockError are the answers that the flags --keyed, --order and --clock-error give.
	ChosenKeyed      *bool         `yaml:"keyed,omitempty"`
	ChosenOrder      Order         `yaml:"order,omitempty"`
	ChosenClockError time.Duration `yaml:"clock-error,omitempty"`
}

// MaxClockError is the largest difference between clocks that the user may give.
const MaxClockError = 24 * time.Hour

// ParseMapping reads a mapping from YAML or JSON. A key may be repeated, like its flag, so that the answer to an
// open question is one more line.
func ParseMapping(text []byte) (m Mapping, err error) {
	const expected = "expected the maps field, function, word and returns, the lists pattern, ignore, skip and ignore-files, and time-unit, duration-unit, leader-per, offset-reset, keyed, order and clock-error: %w"
	text, err = yamltext.Decode(text)
	if err != nil {
		return m, err
	}
	var file yaml.Node
	if err := yaml.Unmarshal(text, &file); err != nil {
		return m, fmt.Errorf(expected, err)
	}
	if len(file.Content) == 0 {
		return m, nil
	}
	parts, err := splitEntries(file.Content[0])
	if err != nil {
		return m, err
	}
	for _, part := range parts {
		var more Mapping
		if err := part.Decode(&more); err != nil {
			return m, fmt.Errorf(expected, err)
		}
		m = m.With(more)
	}
	return m, m.Validate()
}

// splitEntries returns each entry of a mapping file as a map of its own. It refuses unknown keys.
func splitEntries(root *yaml.Node) (parts []*yaml.Node, err error) {
	if root.Kind != yaml.MappingNode {
		return []*yaml.Node{root}, nil
	}
	var known []string
	for field := range reflect.TypeFor[Mapping]().Fields() {
		if key, _, ok := strings.Cut(field.Tag.Get("yaml"), ","); ok {
			known = append(known, key)
		}
	}
	for entry := range slices.Chunk(root.Content, 2) {
		key := entry[0]
		if !slices.Contains(known, key.Value) && key.Tag != "!!merge" {
			return nil, fmt.Errorf("line %d: no key %q; %s", key.Line, key.Value, suggest.Among(key.Value, known))
		}
		parts = append(parts, &yaml.Node{Kind: yaml.MappingNode, Content: entry})
	}
	return parts, nil
}

// IsSet reports whether a mapping says anything about fields or words.
func (m Mapping) IsSet() bool {
	return len(m.Fields)+len(m.Functions)+len(m.Words)+len(m.Returns)+len(m.Ignore)+len(m.Skip) > 0 || m.DurationUnit != "" || m.LeaderPer != "" || m.OffsetReset != ""
}

// With returns a mapping in which another one takes precedence.
func (m Mapping) With(other Mapping) Mapping {
	both := func(a, b map[string]string) map[string]string {
		all := map[string]string{}
		maps.Copy(all, a)
		maps.Copy(all, b)
		return all
	}
	return Mapping{
		Patterns: slices.Concat(other.Patterns, m.Patterns),
		Fields:   both(m.Fields, other.Fields), Functions: both(m.Functions, other.Functions), Words: both(m.Words, other.Words), Returns: both(m.Returns, other.Returns),
		Ignore: slices.Concat(m.Ignore, other.Ignore), Skip: slices.Concat(m.Skip, other.Skip), IgnoreFiles: slices.Concat(m.IgnoreFiles, other.IgnoreFiles),
		TimeUnit: cmp.Or(other.TimeUnit, m.TimeUnit), ChosenInitial: cmp.Or(other.ChosenInitial, m.ChosenInitial), ChosenKeyed: cmp.Or(other.ChosenKeyed, m.ChosenKeyed),
		ChosenOrder: cmp.Or(other.ChosenOrder, m.ChosenOrder), ChosenClockError: cmp.Or(other.ChosenClockError, m.ChosenClockError),
		DurationUnit: cmp.Or(other.DurationUnit, m.DurationUnit), LeaderPer: cmp.Or(other.LeaderPer, m.LeaderPer), OffsetReset: cmp.Or(other.OffsetReset, m.OffsetReset),
	}
}

// CompilePatterns returns the regular expressions of the patterns.
func (m Mapping) CompilePatterns() (all []*regexp.Regexp, err error) {
	for _, pattern := range m.Patterns {
		compiled, err := regexp.Compile(pattern)
		if bad, ok := errors.AsType[*syntax.Error](err); ok {
			return nil, fmt.Errorf("--pattern %s: %s in `%s`; the syntax is Go's, which names a group as in (?P<key>\\S+), and has no lookaround", shell.Word(pattern), bad.Code, bad.Expr)
		}
		if pattern == "" {
			return nil, errors.New(`--pattern: expected a regular expression such as '(?P<op>GET|PUT) (?P<key>\S+)', found an empty text`)
		}
		all = append(all, compiled)
	}
	return all, nil
}

// Validate returns an error about the first bad pattern, or the first unknown role, meaning or unit.
func (m Mapping) Validate() error {
	if _, err := m.CompilePatterns(); err != nil {
		return err
	}
	if _, err := vocab.ParseUnit(m.TimeUnit); err != nil && m.TimeUnit != "" {
		return fmt.Errorf("time-unit: %w", err)
	}
	if _, err := vocab.ParseUnit(m.DurationUnit); err != nil && m.DurationUnit != "" {
		return fmt.Errorf("--duration-unit: %w", err)
	}
	if scopes := []LeaderScope{LeaderPerCluster, LeaderPerKey}; m.LeaderPer != "" && !slices.Contains(scopes, m.LeaderPer) {
		return fmt.Errorf("--leader-per %s: %s", m.LeaderPer, suggest.Among(string(m.LeaderPer), scopes))
	}
	if resets := []OffsetReset{ResetToEarliest, ResetToLatest}; m.OffsetReset != "" && !slices.Contains(resets, m.OffsetReset) {
		return fmt.Errorf("--offset-reset %s: %s", m.OffsetReset, suggest.Among(string(m.OffsetReset), resets))
	}
	if orders := []Order{ByFile, ByTime}; m.ChosenOrder != "" && !slices.Contains(orders, m.ChosenOrder) {
		return fmt.Errorf("order %s: %s", m.ChosenOrder, suggest.Among(string(m.ChosenOrder), orders))
	}
	if m.ChosenClockError < 0 || m.ChosenClockError > MaxClockError {
		return fmt.Errorf("clock-error: expected 0 to 24h, found %v", m.ChosenClockError)
	}
	for _, pattern := range m.IgnoreFiles {
		if _, err := path.Match(pattern, ""); err != nil {
			return fmt.Errorf("--ignore-files %s: %w", pattern, err)
		}
	}
	for _, role := range slices.Sorted(maps.Keys(m.Fields)) {
		if !slices.Contains(vocab.RoleNames(), role) {
			return fmt.Errorf("--field %s=%s: no role %q; %s", role, m.Fields[role], role, suggest.Listed(role, vocab.RoleNames(), "stalemate help fields"))
		}
	}
	for _, w := range slices.Sorted(maps.Keys(m.Words)) {
		if vocab.Meanings[m.Words[w]] == 0 {
			hint := suggest.Or(m.Words[w], slices.Sorted(maps.Keys(vocab.Meanings)), "expected call, return, ok, fail, unknown or absent after the =")
			return fmt.Errorf("--word %s=%s: %s", w, m.Words[w], hint)
		}
	}
	for _, f := range slices.Sorted(maps.Keys(m.Returns)) {
		if choices := vocab.PossibleReturns(vocab.FunctionOf(vocab.Requests, cmp.Or(m.Functions[f], f))); !slices.Contains(choices, m.Returns[f]) {
			return fmt.Errorf("--returns %s=%s: %s", f, m.Returns[f], suggest.Or(m.Returns[f], choices, "expected "+strings.Join(choices, " or ")+" after the ="))
		}
	}
	return nil
}

// Without returns a mapping that leaves open all roles, words and settings about which another one says something.
func (m Mapping) Without(other Mapping) Mapping {
	rest := m.With(Mapping{})
	deleteKeys(rest.Fields, other.Fields)
	deleteKeys(rest.Functions, other.Functions)
	deleteKeys(rest.Words, other.Words)
	deleteKeys(rest.Returns, other.Returns)
	rest.Ignore = slices.DeleteFunc(rest.Ignore, func(name string) bool { return slices.Contains(other.Ignore, name) })
	rest.TimeUnit = unless(other.TimeUnit, m.TimeUnit)
	rest.DurationUnit = unless(other.DurationUnit, m.DurationUnit)
	rest.LeaderPer = unless(other.LeaderPer, m.LeaderPer)
	rest.OffsetReset = unless(other.OffsetReset, m.OffsetReset)
	return rest
}

func deleteKeys(from, keys map[string]string) {
	maps.DeleteFunc(from, func(key, _ string) bool { return keys[key] != "" })
}

// unless returns a setting, or "" if another one is set.
func unless[S ~string](other, setting S) S {
	if other != "" {
		return ""
	}
	return setting
}
