package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file generates the JSON Schemas in docs/reference from the Go types. It works on the source and not by
// reflection, because reflection shows neither comments nor constants. To update the schemas, run
//
//	go test ./cmd/stalemate -run TestSchemasAreCurrent -rewrite

const (
	verdictSchema = "docs/reference/verdict.schema.json"
	logsSchema    = "docs/reference/logs.schema.json"
	watchSchema   = "docs/reference/watch.schema.json"

	generalRules = "This file is generated from the Go types and their comments. A field that is empty, zero or false may be absent. " +
		"Later releases may add fields, and may add values to those that are listed. Fields that end in _ms are milliseconds, " +
		"counted from the start of the history if they are points in time. Fields that end in _ns are nanoseconds."
)

// schemaFiles lists the schemas. They require only the fields that every release writes.
var schemaFiles = []struct {
	path, goType, title string
	required            []string
}{
	{
		verdictSchema, "verdicts.StoredVerdict", "The verdict that stalemate check --json prints, and that a run stores as verdict.json",
		[]string{"format", "verdict", "holds", "strongest_held", "weakest_broken", "anomalies", "warnings"},
	},
	{
		logsSchema, "forensics.Report", "The verdict that stalemate check --json prints for Kafka's logs and for saved answers",
		[]string{"verdict", "observers", "files"},
	},
	{
		watchSchema, "reports.WatchResult", "The result that stalemate watch kafka --json prints",
		[]string{"cluster", "answer", "exit_code", "reasons"},
	},
}

// stringFields has the fields of type string that hold the values of an enumeration, with a key of declarations.constants.
var stringFields = map[string]string{
	"forensics.Report.Verdict":      "forensics.Divergent",
	"reports.WatchHazard.Kind":      "kafkameta.HazardKind",
	"reports.WatchReservation.Kind": "kafkacompare.ReservationKind",
	"reports.WatchResult.Phase":     "kafkacompare.Phase",
}

// constantsNotInJSON are left out of the enumerations. The codes among them belong to errors, and not to warnings.
var constantsNotInJSON = []string{
	"histories.CodeNotKeyed", "histories.CodeJoined", "histories.CodeTimeUnit", "histories.AllTraits", "verdicts.EngineAuto",
}

// schema is a JSON Schema, or a part of one.
type schema struct {
	Dialect              string             `json:"$schema,omitempty"`
	Title                string             `json:"title,omitempty"`
	Const                string             `json:"const,omitempty"`
	Description          string             `json:"description,omitempty"`
	Ref                  string             `json:"$ref,omitempty"`
	Type                 string             `json:"type,omitempty"`
	Pattern              string             `json:"pattern,omitempty"`
	Required             []string           `json:"required,omitempty"`
	AnyOf                []*schema          `json:"anyOf,omitempty"`
	Not                  *schema            `json:"not,omitempty"`
	Items                *schema            `json:"items,omitempty"`
	Properties           map[string]*schema `json:"properties,omitempty"`
	PropertyNames        *schema            `json:"propertyNames,omitempty"`
	AdditionalProperties *schema            `json:"additionalProperties,omitempty"`
	Definitions          map[string]*schema `json:"$defs,omitempty"`
}

// walk calls visit for s and for every schema within it. s may be nil.
func (s *schema) walk(visit func(*schema)) {
	if s == nil {
		return
	}
	visit(s)
	parts := append([]*schema{s.Items, s.PropertyNames, s.AdditionalProperties}, s.AnyOf...)
	parts = slices.AppendSeq(parts, maps.Values(s.Properties))
	parts = slices.AppendSeq(parts, maps.Values(s.Definitions))
	for _, part := range parts {
		part.walk(visit)
	}
}

// schemaGenerator collects the definitions of one schema.
type schemaGenerator struct {
	declarations
	t           *testing.T
	definitions map[string]*schema
}

func TestSchemasAreCurrent(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	source := loadDeclarations(t)
	for _, file := range schemaFiles {
		g := schemaGenerator{source, t, map[string]*schema{}}
		whole := g.schemaOf(source.types[file.goType].Type())
		whole.Dialect = "https://json-schema.org/draft/2020-12/schema"
		whole.Title = file.title
		whole.Description = generalRules
		whole.Required = file.required
		whole.Definitions = g.definitions
		whole.walk(g.rejectGoNames)

		var text bytes.Buffer
		encoder := json.NewEncoder(&text)
		encoder.SetEscapeHTML(false)
		encoder.SetIndent("", "  ")
		if err := encoder.Encode(whole); err != nil {
			t.Fatal(err)
		}
		if rewrite() {
			if err := os.WriteFile(filepath.Join(root, file.path), text.Bytes(), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if fileIn(t, root, file.path) != text.String() {
			t.Errorf("%s is out of date; run go test ./cmd/stalemate -run TestSchemasAreCurrent -rewrite", file.path)
		}
	}
}

// schemaOf returns the schema of what encoding/json writes for a value that is not nil.
func (g schemaGenerator) schemaOf(goType types.Type) *schema {
	switch x := types.Unalias(goType).(type) {
	case *types.Pointer:
		return g.schemaOf(x.Elem())
	case *types.Slice:
		return &schema{Type: "array", Items: g.schemaOf(x.Elem())}
	case *types.Map:
		s := &schema{Type: "object", AdditionalProperties: g.schemaOf(x.Elem())}
		if keys := g.schemaOf(x.Key()); keys.Ref != "" {
			s.PropertyNames = keys
		}
		return s
	case *types.Named:
		return g.referenceTo(x)
	case *types.Basic:
		switch {
		case x.Info()&types.IsBoolean != 0:
			return &schema{Type: "boolean"}
		case x.Info()&types.IsInteger != 0:
			return &schema{Type: "integer"}
		case x.Info()&types.IsFloat != 0:
			return &schema{Type: "number"}
		case x.Info()&types.IsString != 0:
			return &schema{Type: "string"}
		}
	}
	g.t.Fatalf("the generator does not know the JSON of %v", goType)
	return nil
}

// referenceTo returns a reference to the definition of a type, and adds that definition if it is missing.
func (g schemaGenerator) referenceTo(x *types.Named) *schema {
	name := qualifiedName(x.Obj())
	switch name {
	case "time.Duration":
		return &schema{Type: "integer"}
	case "kafkameta.Source":
		return &schema{Type: "string"}
	}
	if g.types[name] == nil {
		g.t.Fatalf("add the package of %s to loadDeclarations", name)
	}
	if g.definitions[name] == nil {
		g.definitions[name] = &schema{} // A type may contain itself.
		definition := g.define(name, x)
		definition.Description = g.describeType(x)
		g.definitions[name] = definition
	}
	return &schema{Ref: "#/$defs/" + name}
}

// define returns the definition of a type, without its description. The types that marshal themselves come first.
func (g schemaGenerator) define(name string, x *types.Named) *schema {
	switch name {
	case "histories.Value":
		return &schema{}
	case "histories.Traits", "verdicts.Assumptions":
		return &schema{Type: "array", Items: g.enumeration(name)}
	case "kafkameta.Kind":
		return g.enumeration(name)
	case "kafkameta.Difference":
		return &schema{Type: "object", Properties: g.properties(g.types["kafkameta.differenceJSON"])}
	}
	for method := range types.NewMethodSet(types.NewPointer(x)).Methods() {
		if strings.HasPrefix(method.Obj().Name(), "Marshal") {
			g.t.Fatalf("%s has the method %s; tell the generator what it writes", name, method.Obj().Name())
		}
	}
	if _, ok := x.Underlying().(*types.Struct); ok {
		return &schema{Type: "object", Properties: g.properties(x.Obj())}
	}
	s := g.schemaOf(x.Underlying())
	if s.Type == "string" {
		return g.enumeration(name)
	}
	return s
}

// describeType returns the description of a type. Its first word is the type's name, even if a field has that name too.
func (g schemaGenerator) describeType(x *types.Named) string {
	const placeholder = "`type`"
	name := x.Obj().Name()
	fields, _ := x.Underlying().(*types.Struct)
	text := strings.Replace(g.comments[qualifiedName(x.Obj())], name, placeholder, 1)
	text = g.describe(text, x.Obj().Pkg(), fields)
	return strings.Replace(text, placeholder, name, 1)
}

// properties returns the properties of a struct, including those of embedded structs, and except the hidden ones.
func (g schemaGenerator) properties(owner *types.TypeName, hidden ...string) map[string]*schema {
	fields := owner.Type().Underlying().(*types.Struct)
	properties := map[string]*schema{}
	for i := range fields.NumFields() {
		field := fields.Field(i)
		key, _ := jsonTag(fields, i)
		isOwn := field.Exported() && key != "-" && !isInlined(fields, i)
		if isOwn && !slices.Contains(hidden, key) {
			properties[key] = g.property(owner, fields, i)
		}
	}
	// As in encoding/json, a field hides those of the same name in embedded structs.
	hidden = slices.AppendSeq(slices.Clone(hidden), maps.Keys(properties))
	for i := range fields.NumFields() {
		if isInlined(fields, i) {
			maps.Copy(properties, g.properties(fields.Field(i).Type().(*types.Named).Obj(), hidden...))
		}
	}
	return properties
}

// isInlined reports whether a field is an embedded struct whose fields JSON has in its place.
func isInlined(fields *types.Struct, i int) bool {
	return fields.Field(i).Embedded() && fields.Tag(i) == ""
}

// property returns the schema of one field, with its description.
func (g schemaGenerator) property(owner *types.TypeName, fields *types.Struct, i int) *schema {
	field := fields.Field(i)
	name := qualifiedName(owner) + "." + field.Name()
	s := g.schemaOf(field.Type())
	if key, ok := stringFields[name]; ok {
		s = g.enumeration(key)
	}
	description := g.describe(g.comments[name], owner.Pkg(), fields)
	if definition := g.definitions[strings.TrimPrefix(s.Ref, "#/$defs/")]; description == "" && definition != nil {
		description, _, _ = strings.Cut(definition.Description, "\n")
	}
	if description == "" {
		g.t.Errorf("%s needs a comment, which becomes its description in the schema", name)
	}

	_, isOmitted := jsonTag(fields, i)
	nilInJSON := "absent"
	if !isOmitted && canBeNil(field.Type()) {
		s = &schema{AnyOf: []*schema{s, {Type: "null"}}}
	}
	if !isOmitted {
		nilInJSON = "null"
	}
	s.Description = wordNil.ReplaceAllString(description, nilInJSON)
	return s
}

func canBeNil(goType types.Type) bool {
	switch goType.Underlying().(type) {
	case *types.Pointer, *types.Slice, *types.Map:
		return true
	}
	return false
}

// enumeration returns the schema of a string whose known values are the constants with a key. It accepts any other string too.
func (g schemaGenerator) enumeration(key string) *schema {
	var values []*schema
	add := func(value, description string) {
		i := slices.IndexFunc(values, func(s *schema) bool { return s.Const == value })
		if i >= 0 {
			values[i].Description = cmp.Or(values[i].Description, description)
		} else if value != "" {
			values = append(values, &schema{Const: value, Description: description})
		}
	}
	constants := g.constants[key]
	switch key {
	case "verdicts.Kind":
		for _, kind := range verdicts.Kinds() {
			add(string(kind), kind.Text())
		}
	case "verdicts.Assumptions":
		constants = nil // They are only the bits of the set.
		for _, assumption := range (^verdicts.Assumptions(0)).Explain("") {
			add(assumption.Name, "It is assumed that "+assumption.Text+".")
		}
	}
	for _, c := range constants {
		if !slices.Contains(constantsNotInJSON, qualifiedName(c)) {
			add(valueInJSON(c), g.describe(g.comments[qualifiedName(c)], c.Pkg(), nil))
		}
	}
	if key == "verdicts.Level" { // Some levels of transactions have no constant.
		for _, level := range verdicts.Levels() {
			add(string(level), "")
		}
	}
	return &schema{Type: "string", AnyOf: append(values, &schema{Type: "string"})}
}

var (
	// certainGoName matches names such as MaxEpisodes, StalenessMS and policy.Ruling.
	certainGoName = regexp.MustCompile(`\b\w*[a-z]\.?[A-Z]\w*`)
	productNames  = []string{"ZooKeeper"}
)

// rejectGoNames fails if a description names something that the reader of a schema cannot look up.
func (g schemaGenerator) rejectGoNames(s *schema) {
	for _, name := range certainGoName.FindAllString(s.Description, -1) {
		isDefinition := false
		for definition := range g.definitions {
			isDefinition = isDefinition || strings.HasSuffix(definition, "."+name)
		}
		if !isDefinition && !slices.Contains(productNames, name) {
			g.t.Errorf(`%s is not in the JSON; reword this comment, or move that part behind "In Go,": %s`, name, s.Description)
		}
	}
}
