package own

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// schema is the part of JSON Schema that schema.json uses.
type schema struct {
	Ref                  string            `json:"$ref"`
	Type                 any               `json:"type"`
	Required             []string          `json:"required"`
	Properties           map[string]schema `json:"properties"`
	PropertyNames        *schema           `json:"propertyNames"`
	AdditionalProperties json.RawMessage   `json:"additionalProperties"`
	MinProperties        int               `json:"minProperties"`
	MinLength            int               `json:"minLength"`
	Pattern              string            `json:"pattern"`
	Enum                 []string          `json:"enum"`
	Items                *schema           `json:"items"`
	AnyOf                []schema          `json:"anyOf"`
	Definitions          map[string]schema `json:"definitions"`
}

func (s schema) check(root schema, v any) error {
	if s.Ref != "" {
		return root.Definitions[strings.TrimPrefix(s.Ref, "#/definitions/")].check(root, v)
	}
	kind := map[string]string{"map[string]interface {}": "object", "[]interface {}": "array", "int": "integer", "float64": "number"}[fmt.Sprintf("%T", v)]
	if kind == "" {
		kind = fmt.Sprintf("%T", v)
	}
	if types := fmt.Sprint(s.Type); s.Type != nil && !strings.Contains(types, kind) && !(kind == "integer" && types == "number") {
		return fmt.Errorf("%v is %s, not %s", v, kind, types)
	}
	switch v := v.(type) {
	case string:
		if s.Enum != nil && !slices.Contains(s.Enum, v) || len(v) < s.MinLength || !regexp.MustCompile(s.Pattern).MatchString(v) {
			return fmt.Errorf("%q does not fit", v)
		}
	case []any:
		for _, one := range v {
			if err := s.Items.check(root, one); err != nil {
				return err
			}
		}
	case map[string]any:
		for _, name := range s.Required {
			if v[name] == nil {
				return fmt.Errorf("no %s", name)
			}
		}
		if s.AnyOf != nil && !slices.ContainsFunc(s.AnyOf, func(s schema) bool { return s.check(root, v) == nil }) {
			return fmt.Errorf("none of several")
		}
		if len(v) < s.MinProperties {
			return fmt.Errorf("too few entries")
		}
		for name, value := range v {
			if err := s.entry(root, name, value); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s schema) entry(root schema, name string, value any) error {
	if s.PropertyNames != nil {
		if err := s.PropertyNames.check(root, name); err != nil {
			return err
		}
	}
	if p, ok := s.Properties[name]; ok {
		return p.check(root, value)
	}
	if s.AdditionalProperties == nil {
		return nil
	}
	var others schema
	if json.Unmarshal(s.AdditionalProperties, &others) != nil {
		return fmt.Errorf("no %s is known", name)
	}
	return others.check(root, value)
}

func readSchema(t *testing.T) (s schema) {
	t.Helper()
	text, err := os.ReadFile("../../../docs/reference/experiment.schema.json")
	must(t, err)
	must(t, json.Unmarshal(text, &s))
	return s
}

// What an editor accepts the parser accepts, and the other way round. Which settings of the
// experiment there are is tested in package experiment.
func TestTheSchemaAgreesWithTheParser(t *testing.T) {
	s := readSchema(t)
	for name := range keys {
		if _, ok := s.Properties[name]; !ok {
			t.Errorf("schema.json does not have %s", name)
		}
	}
	var promises schema
	must(t, json.Unmarshal(s.Properties["reads"].AdditionalProperties, &promises))
	var levels []string
	for _, l := range verdicts.Levels() {
		levels = append(levels, string(l))
	}
	if got, want := slices.Sorted(slices.Values(promises.Enum)), slices.Sorted(slices.Values(levels)); !slices.Equal(got, want) {
		t.Errorf("schema.json has the promises %v, and there are %v", got, want)
	}
	whole := aNode + aClient + aRead
	for text, good := range map[string]bool{
		whole: true,
		whole + "name: a\nports: [client, port]\nwrites: n1\nleader: echo n1\n":                       true,
		whole + "faults: [kill, pause]\ntime: 10s\nrate: 100\nseed: 3\n":                              true,
		aNode + aRead + "client: redis\n":                                                             true,
		aNode + aRead + "client: {read: 'GET /${key}', write: 'PUT /${key}', version: header ETag}\n": true,
		aNode + aRead + "client: {read: /key}\n":                                                      false,
		aNode + aRead + "client: {reed: GET /key}\n":                                                  false,
		aNode + aRead + "client: {read: GET /key, value: node.value}\n":                               false,
		whole + "faults: [kill, {name: cut, break: 'x ${node}', heal: y, on: [n1], timeout: 2m}]\n":   true,
		whole + "faults: [{name: cut, break: x}]\n":                                                   false,
		whole + "faults: [{name: cut, break: x, heal: y, in: n1}]\n":                                  false,
		aClient + aRead + "addresses: {a: 'b:1'}\n":                                                   true,
		aClient + aRead + "compose: c.yml\nservices: [a, b]\nports: 80\n":                             true,
		aClient + aRead + "compose: c.yml\nservices: [a, b]\n":                                        false,
		aClient + aRead + "services: [a, b]\nports: 80\n":                                             false,
		aClient + aRead + "addresses: {a: b}\n":                                                       false,
		aNode + aClient:                                                                               false,
		aNode + aRead:                                                                                 false,
		aClient + aRead:                                                                               false,
		"processes: {a/b: x}\n" + aClient + aRead:                                                     false,
		"processes: {}\n" + aClient + aRead:                                                           false,
		"processes: [a]\n" + aClient + aRead:                                                          false,
		aNode + aClient + "reads: {get: someday}\n":                                                   false,
		aNode + aClient + "reads: linearizable\n":                                                     false,
		aNode + "client: ''\n" + aRead:                                                                false,
		whole + "name: a b\n":                                                                         false,
		whole + "writes: {n1: yes}\n":                                                                 false,
	} {
		var value map[string]any
		must(t, yaml.Unmarshal([]byte(text), &value))
		editor := s.check(s, value)
		_, parser := read(t, text)
		if (editor == nil) != good || (parser == nil) != good {
			t.Errorf("%sexpected %v, the schema says %v, the parser %v", text, good, editor, parser)
		}
	}
}
