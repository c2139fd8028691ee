package layout

import (
	_ "embed"
	"slices"
	"sync"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
)

// A preset is the mapping for what a known program saves.
type preset struct {
	Name            string
	mapping.Mapping `yaml:",inline"`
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
func presetFor(rec split.Record) preset {
	fields := slices.Clone(rec.Fields)
	for _, f := range rec.Fields {
		if pairs, _ := f.Value.Pairs(); len(pairs) > 0 {
			fields = split.WithEntries(fields, f)
		}
	}
	if len(fields) == len(rec.Fields) {
		return preset{}
	}
	names := split.FieldNames([]split.Record{{Fields: fields}})
	for _, p := range presets() {
		if !slices.ContainsFunc(p.Signs, func(sign string) bool { return !slices.Contains(names, sign) }) {
			return p
		}
	}
	return preset{}
}
