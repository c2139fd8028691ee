package main

import (
	"html"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// reportsOfValues checks a history in testdata/values with the built program, and returns each report as plain text in one line.
func reportsOfValues(t *testing.T, name string) map[string]string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("testdata", "values", name))
	if err != nil {
		t.Fatal(err)
	}
	formats := []string{"markdown", "junit", "html", "svg"}
	c := program(t, "check", path, "--returns", "read=typed")
	for _, format := range formats {
		c.Args = append(c.Args, "--report", format+"=report."+format)
	}
	out, said, code := outcome(t, c)
	if code != exitViolated {
		t.Fatalf("exit code %d: %s", code, said)
	}
	all := map[string]string{"text": out}
	for _, format := range formats {
		content, err := os.ReadFile(filepath.Join(c.Dir, "report."+format))
		if err != nil {
			t.Fatal(err)
		}
		all[format] = html.UnescapeString(string(content))
	}
	for format, text := range all {
		all[format] = strings.Join(strings.Fields(text), " ")
	}
	return all
}

func TestDifferentValuesLookDifferentInEveryReport(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		file             string
		inAll, inPicture []string
		// hint is in all reports but the picture. Without one, no report may speak of types.
		hint string
	}{
		{file: "string-for-number.jsonl", inAll: []string{`x = "7"`}, hint: "7 was written as a number and read as a string"},
		{file: "strings-in-set.jsonl", inAll: []string{`["0" …] without 0`}, hint: "0 was written as a number and read as a string"},
		{file: "long-values.jsonl", inAll: []string{`"isr":[1]}`, `"isr":[1,2,3]}`}},
		{file: "long-names.jsonl", inAll: []string{"/0/state", "/1/state"}, inPicture: []string{"local:2182</text>", "/0/state</text>", "/1/state</text>"}},
	} {
		for format, text := range reportsOfValues(t, c.file) {
			wanted := append([]string{c.hint}, c.inAll...)
			if format == "svg" {
				wanted = append(c.inPicture, c.inAll...)
			}
			for _, want := range wanted {
				if !strings.Contains(text, want) {
					t.Errorf("%s as %s lacks %s", c.file, format, want)
				}
			}
			if c.hint == "" && strings.Contains(text, "was written as") {
				t.Errorf("%s as %s has a hint about types", c.file, format)
			}
		}
	}
}
