package main

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
)

// The tests in this file compare the schemas with real output, by a validator that knows nothing of the generator.

func readSchema(t *testing.T, path string) *schema {
	t.Helper()
	var s schema
	if err := json.Unmarshal([]byte(fileIn(t, root, path)), &s); err != nil {
		t.Fatal(err)
	}
	return &s
}

// validator checks JSON against a schema as it is published, and against a strict form of it. The strict form rejects
// every field and every value of an enumeration that the schema does not list.
type validator struct {
	published, strict *jsonschema.Schema
}

func newValidator(t *testing.T, path string) validator {
	t.Helper()
	strict := readSchema(t, path)
	strict.walk(func(s *schema) {
		if s.Properties != nil {
			s.AdditionalProperties = &schema{Not: &schema{}}
		}
		if s.Type == "string" && len(s.AnyOf) > 0 {
			s.AnyOf[len(s.AnyOf)-1].Pattern = "^$" // The last choice accepted any string, and now only stands for no value.
		}
	})
	strictText, err := json.Marshal(strict)
	if err != nil {
		t.Fatal(err)
	}
	return validator{compileSchema(t, []byte(fileIn(t, root, path))), compileSchema(t, strictText)}
}

func compileSchema(t *testing.T, text []byte) *jsonschema.Schema {
	t.Helper()
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	compiler := jsonschema.NewCompiler()
	if err := compiler.AddResource("urn:schema", document); err != nil {
		t.Fatal(err)
	}
	compiled, err := compiler.Compile("urn:schema")
	if err != nil {
		t.Fatal(err)
	}
	return compiled
}

func validateJSON(s *jsonschema.Schema, text string) error {
	value, err := jsonschema.UnmarshalJSON(strings.NewReader(text))
	if err != nil {
		return err
	}
	return s.Validate(value)
}

// requireDescribed fails unless the text is valid, and the schema lists all its fields and values.
func (v validator) requireDescribed(t *testing.T, name, text string) {
	t.Helper()
	if err := validateJSON(v.published, text); err != nil {
		t.Errorf("%s is not valid: %v", name, err)
	} else if err := validateJSON(v.strict, text); err != nil {
		t.Errorf("%s has a field or value that the schema does not list: %v", name, err)
	}
}

// printedJSON returns what a command prints to stdout with --json.
func printedJSON(t *testing.T, args ...string) string {
	t.Helper()
	out, _ := stalemate(t, "", append(args, "--json")...)
	// The output also has what went to stderr, before and after the JSON.
	var printed json.RawMessage
	start := max(0, strings.Index(out, "{\n"))
	if err := json.NewDecoder(strings.NewReader(out[start:])).Decode(&printed); err != nil {
		t.Fatalf("%v: %v:\n%s", args, err, out)
	}
	return string(printed)
}

func TestSchemasDescribeStoredVerdicts(t *testing.T) {
	t.Parallel()
	ofHistories := newValidator(t, verdictSchema)
	ofLogs := newValidator(t, logsSchema)
	count := 0
	err := filepath.WalkDir("testdata/stored", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.Name() != runs.VerdictFile {
			return err
		}
		count++
		text := fileIn(t, ".", path)
		if strings.Contains(text, `"observers":`) {
			ofLogs.requireDescribed(t, path, text)
		} else {
			ofHistories.requireDescribed(t, path, todaysName(text))
		}
		return nil
	})
	if err != nil || count == 0 {
		t.Fatalf("found %d verdicts: %v", count, err)
	}
}

func TestSchemasDescribeWhatCheckPrints(t *testing.T) {
	t.Parallel()
	transactions := filepath.Join(t.TempDir(), "history.jsonl")
	if err := os.WriteFile(transactions, []byte(strings.TrimSpace(writeSkew)), 0o600); err != nil {
		t.Fatal(err)
	}
	validators := map[string]validator{verdictSchema: newValidator(t, verdictSchema), logsSchema: newValidator(t, logsSchema)}
	for _, test := range []struct {
		schema string
		args   []string
		want   string // shows that the input is of the intended kind
	}{
		{verdictSchema, []string{"testdata/user-logs/logfmt-stale.log"}, `"dead_end"`},
		{verdictSchema, []string{"testdata/leaders/paused-leader-answers.jsonl", "--max-overlap=1s", "--max-outage=1s"}, `"failovers"`},
		{verdictSchema, []string{"testdata/losses/store-has-it.jsonl"}, `"proven"`},
		{verdictSchema, []string{"testdata/elections/curator.jsonl.gz"}, `"takeovers"`},
		{verdictSchema, []string{transactions}, `"cycle"`},
		{logsSchema, []string{"testdata/saved-logs/logs-deposed"}, `"dropped_records"`},
		{logsSchema, []string{"testdata/saved-logs/srvr-two-ensembles"}, `"findings"`},
		{logsSchema, []string{"testdata/saved-copies/replicas-differ"}, `"differing"`},
	} {
		out := printedJSON(t, append([]string{"check"}, test.args...)...)
		if !strings.Contains(out, test.want) {
			t.Errorf("the verdict on %s lacks %s", test.args[0], test.want)
		}
		validators[test.schema].requireDescribed(t, "the verdict on "+test.args[0], out)
	}
}

func TestSchemasDescribeADivergentRun(t *testing.T) {
	t.Parallel()
	store := runtest.Store(t)
	out := printedJSON(t, "run", "push", "--trouble=reordered-push", "--seed=7", "--store", store)
	if !strings.Contains(out, `"lanes"`) || !strings.Contains(out, `"class": "divergent"`) {
		t.Error("the run did not diverge")
	}
	v := newValidator(t, verdictSchema)
	v.requireDescribed(t, "the printed verdict", out)
	v.requireDescribed(t, "the stored verdict", fileIn(t, filepath.Join(store, "latest"), runs.VerdictFile))
}

func TestSchemasDescribeAWatch(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	cluster := launchKraft(t)
	out := printedJSON(t, "watch", "kafka", "--addr", cluster.ClientAddr("b1"), "--once", "--all-metadata")
	newValidator(t, watchSchema).requireDescribed(t, "the result of the watch", out)
}

func TestSchemasRejectWrongTypesAndAllowAdditions(t *testing.T) {
	t.Parallel()
	v := newValidator(t, verdictSchema)
	const required = `"format": 1, "verdict": "divergent", "holds": "violated", "strongest_held": [], "weakest_broken": [], "anomalies": [], "warnings": []`
	for _, test := range []struct {
		field             string
		isValid, isListed bool
	}{
		{`"stale_reads": 1`, true, true},
		{`"episodes": [{"fault": null, "assumes": ["isolation"]}]`, true, true},
		{`"new_field": 1`, true, false},
		{`"final": {"new_field": 1}`, true, false},
		{`"notes": [{"code": "new-code"}]`, true, false},
		{`"levels": {"new-level": "holds"}`, true, false},
		{`"stale_reads": "1"`, false, false},
		{`"stale_reads": 1.5`, false, false},
		{`"final": {"answer": true}`, false, false},
		{`"final": null`, false, false},
		{`"episodes": [{"assumes": 1}]`, false, false},
		{`"paths": {"leader": {"reads": []}}`, false, false},
	} {
		text := "{" + required + ", " + test.field + "}"
		if err := validateJSON(v.published, text); (err == nil) != test.isValid {
			t.Errorf("%s: want valid to be %v, got the error %v", test.field, test.isValid, err)
		}
		if err := validateJSON(v.strict, text); (err == nil) != test.isListed {
			t.Errorf("%s: want listed to be %v, got the error %v", test.field, test.isListed, err)
		}
	}
	if validateJSON(v.published, "{}") == nil {
		t.Error("an empty object counts as a verdict")
	}
}
