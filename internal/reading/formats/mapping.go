package formats

import (
	"cmp"
	_ "embed"
	"fmt"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/text/yamltabs"
)

// Mapping says what the fields and words of a file mean. What it leaves open is detected.
//
// A field within another is named like input.key, and an element of a list like args.0. A * stands
// for any one name. Case does not matter.
type Mapping struct {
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
	// IgnoreFiles has patterns for the files in a folder that are no histories, as for path.Match.
	IgnoreFiles []string `yaml:"ignore-files,omitempty"`

	// initial is the initial value of the keys. Only a choice has one.
	initial histories.Value
	// keyed is like Options.Keyed. Only a choice has it.
	keyed *bool
	// order is like Options.Order. Only a choice has it.
	order Order
	// clockError is like Options.ClockError. Only a choice has it.
	clockError time.Duration
	// constantLabel is input.constantLabel, for the detection of a layout.
	constantLabel string
	// knowsVerbs is set if words such as SELECT are functions of registers. Only inferRegisterWords sets it.
	knowsVerbs bool
	// consulted receives the keys of the Words that were found. It may be nil.
	consulted map[string]bool
}

// none unsets a part of a mapping.
const none = "none"

// ParseMapping reads a mapping from YAML or JSON. A key may be repeated, like its flag, so that the answer to an
// open question is one more line.
func ParseMapping(text []byte) (m Mapping, err error) {
	const expected = "expected the maps field, function, word and returns, the lists ignore, skip and ignore-files, and time-unit, duration-unit and leader-per: %w"
	if err := yamltabs.RefuseOddSpaces(text); err != nil {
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
	return m, m.validate()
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
	return len(m.Fields)+len(m.Functions)+len(m.Words)+len(m.Returns)+len(m.Ignore)+len(m.Skip) > 0 || m.DurationUnit != "" || m.LeaderPer != ""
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
		Fields: both(m.Fields, other.Fields), Functions: both(m.Functions, other.Functions), Words: both(m.Words, other.Words), Returns: both(m.Returns, other.Returns),
		Ignore: slices.Concat(m.Ignore, other.Ignore), Skip: slices.Concat(m.Skip, other.Skip), IgnoreFiles: slices.Concat(m.IgnoreFiles, other.IgnoreFiles),
		TimeUnit: cmp.Or(other.TimeUnit, m.TimeUnit), initial: cmp.Or(other.initial, m.initial), keyed: cmp.Or(other.keyed, m.keyed),
		order: cmp.Or(other.order, m.order), clockError: cmp.Or(other.clockError, m.clockError),
		DurationUnit: cmp.Or(other.DurationUnit, m.DurationUnit), LeaderPer: cmp.Or(other.LeaderPer, m.LeaderPer),
		knowsVerbs: m.knowsVerbs || other.knowsVerbs, constantLabel: cmp.Or(other.constantLabel, m.constantLabel),
	}
}

// Roles lists the roles that a mapping can give to fields.
func Roles() []string { return slices.Sorted(maps.Keys(roles)) }

func (m Mapping) validate() error {
	if _, err := ParseUnit(m.TimeUnit); err != nil && m.TimeUnit != "" {
		return fmt.Errorf("time-unit: %w", err)
	}
	if _, err := ParseUnit(m.DurationUnit); err != nil && m.DurationUnit != "" {
		return fmt.Errorf("--duration-unit: %w", err)
	}
	if scopes := []LeaderScope{LeaderPerCluster, LeaderPerKey}; m.LeaderPer != "" && !slices.Contains(scopes, m.LeaderPer) {
		return fmt.Errorf("--leader-per %s: %s", m.LeaderPer, suggest.Among(string(m.LeaderPer), scopes))
	}
	for _, pattern := range m.IgnoreFiles {
		if _, err := path.Match(pattern, ""); err != nil {
			return fmt.Errorf("--ignore-files %s: %w", pattern, err)
		}
	}
	for _, role := range slices.Sorted(maps.Keys(m.Fields)) {
		if roles[role] == nil {
			return fmt.Errorf("--field %s=%s: no role %q; %s", role, m.Fields[role], role, suggest.Listed(role, Roles(), "stalemate help fields"))
		}
	}
	for _, w := range slices.Sorted(maps.Keys(m.Words)) {
		if meanings[m.Words[w]] == 0 {
			hint := suggest.Or(m.Words[w], slices.Sorted(maps.Keys(meanings)), "expected call, return, ok, fail, unknown or absent after the =")
			return fmt.Errorf("--word %s=%s: %s", w, m.Words[w], hint)
		}
	}
	for _, f := range slices.Sorted(maps.Keys(m.Returns)) {
		if choices := possibleReturns(m.modelFunction(histories.String(f))); !slices.Contains(choices, m.Returns[f]) {
			return fmt.Errorf("--returns %s=%s: %s", f, m.Returns[f], suggest.Or(m.Returns[f], choices, "expected "+strings.Join(choices, " or ")+" after the ="))
		}
	}
	return nil
}

// patternsForRole returns the fields that the mapping gives a role.
func (m Mapping) patternsForRole(role string) (patterns []string, given bool) {
	text, given := m.Fields[role]
	if !given || text == none {
		return nil, given
	}
	for pattern := range strings.SplitSeq(text, "|") {
		patterns = append(patterns, strings.TrimSpace(pattern))
	}
	return patterns, true
}

// assignsRoleTo reports whether the mapping gives a field its role.
func (m Mapping) assignsRoleTo(name string) bool {
	for role := range m.Fields {
		if patterns, _ := m.patternsForRole(role); hasRelation(patterns, name, same) {
			return true
		}
	}
	return false
}

// relation is how a field stands to the one that a pattern names.
type relation uint8

const (
	same relation = 1 << iota
	within
	around
)

func relationOf(pattern, name string) relation {
	for {
		p, patterns, deeper := strings.Cut(pattern, ".")
		n, names, nested := strings.Cut(name, ".")
		switch {
		case p != "*" && !strings.EqualFold(p, strings.TrimSpace(n)):
			return 0
		case deeper && nested:
			pattern = patterns
			name = names
		case deeper:
			return around
		case nested:
			return within
		default:
			return same
		}
	}
}

// hasRelation reports whether a field stands in one of some relations to any of the patterns.
func hasRelation(patterns []string, name string, how relation) bool {
	return slices.ContainsFunc(patterns, func(p string) bool { return p != "" && relationOf(p, name)&how != 0 })
}

// A preset is the mapping for what a known program saves.
type preset struct {
	Name    string
	Mapping `yaml:",inline"`
	// Signs are fields that its records have.
	Signs []string
	// Unread lists fields that mark reads which no model describes, and Unfit the same for changes.
	Unread, Unfit []string
	// Several lists fields that mark reads of several keys, and Each is the list of what they found.
	Several []string
	Each    string
}

//go:embed presets.yaml
var presetsYAML []byte

var presets = sync.OnceValue(func() (all []preset) {
	if err := yaml.Unmarshal(presetsYAML, &all); err != nil {
		panic(err)
	}
	return all
})

// presetFor returns the preset whose signs a record has, or the zero one.
func presetFor(rec record) preset {
	fields := slices.Clone(rec.fields)
	for _, f := range rec.fields {
		if pairs, _ := f.Value.Pairs(); len(pairs) > 0 {
			fields = withEntries(fields, f)
		}
	}
	if len(fields) == len(rec.fields) {
		return preset{}
	}
	names := fieldNames([]record{{fields: fields}})
	for _, p := range presets() {
		if !slices.ContainsFunc(p.Signs, func(sign string) bool { return !slices.Contains(names, sign) }) {
			return p
		}
	}
	return preset{}
}
