package hints_test

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func typeHint(v *checker.Verdict) string {
	for _, note := range v.Notes {
		if note.Code == verdicts.CodeChangedType {
			return note.Text
		}
	}
	return ""
}

func TestAChangedTypeGetsAHint(t *testing.T) {
	const numberAsString = `7 was written as a number and read as a string; 7 and "7" count as different values`
	for story, want := range map[string]string{
		`write x 7; read x "7"`:                                        numberAsString,
		`write x 7; cas x ["7" 8]`:                                     numberAsString,
		`write x [1 7]; read x [1 "7"]`:                                numberAsString,
		`write x {:a 7}; read x {:a "7"}`:                              numberAsString,
		`write x 7; read x 7 path=a; read x "7" path=b`:                numberAsString,
		`add 6; add 7; read #{6 "7"}`:                                  numberAsString,
		`enqueue 7; dequeue "7"`:                                       numberAsString,
		`txn [[:append 1 7]]; txn [[:r 1 ["7"]]]`:                      numberAsString,
		`txn [[:w 1 7]]; txn [[:r 1 "7"]]`:                             numberAsString,
		`write x "7"; read x 7`:                                        `"7" was written as a string and read as a number`,
		`write x 7; read x 7.0`:                                        `7 was written as a number and read as a floating-point number`,
		`write x true; read x "true"`:                                  `true was written as a boolean and read as a string`,
		`write x :red; read x "red"`:                                   `:red was written as a keyword and read as a string`,
		`read x "null"; write x 1`:                                     `the initial value nil was read as a string`,
		`write x 1; write x nil; read x "nil"`:                         `nil was written, and read as a string`,
		`write x 99999999999999999999N; read x "99999999999999999999"`: `was written as a number and read as a string`,
	} {
		if got := typeHint(check(t, story, checker.Options{})); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", story, got, want)
		}
	}
}

func TestNoHintIfTypesExplainNothing(t *testing.T) {
	for why, story := range map[string]string{
		"the history passes":                `write x 7; read x 7; write x "7"; read x "7"`,
		"both types were written":           `write x 7; write x "7"; 1: a read x "7"; 1: a read x 7`,
		"the value differs too":             `write x 7; read x "8"`,
		"the spelling differs too":          `write x 7; read x "007"`,
		"it was written to another key":     `write y 7; write x 1; read x "7"`,
		"it was written only later":         `write x 1; read x "7"; write x 7`,
		"its write failed":                  `write x 1; write x 7 fail; read x "7"`,
		"nil is the initial value":          `write x "null"; 1: a read x "null"; 1: a read x nil`,
		"a list is not its element":         `write x 7; read x ["7"]`,
		"another key of a transaction":      `txn [[:append 2 7]]; txn [[:r 1 ["7"]]]`,
		"strings are lost like any element": `add "7"; add "8"; read #{"8"}`,
	} {
		if got := typeHint(check(t, story, checker.Options{})); got != "" {
			t.Errorf("%s, but got %q", why, got)
		}
	}
	withInitial := checker.Options{Default: histories.String("7")}
	if got := typeHint(check(t, `write x 7; 1: a read x 7; 1: a read x "7"`, withInitial)); got != "" {
		t.Errorf("the string is the initial value, but got %q", got)
	}
}

func TestStoriesShowWhereLongValuesDiffer(t *testing.T) {
	start := strings.Repeat("same-", 20)
	story := strings.ReplaceAll("write x Vred; write x Vblue; 1: a read x Vblue; 1: a read x Vred", "V", start)
	summary := check(t, story, checker.Options{}).Incident.Divergence.Summary
	if strings.Contains(summary, start) || !strings.Contains(summary, "-blue to ") || !strings.HasSuffix(summary, "-red") {
		t.Errorf("got %q", summary)
	}
}

func check(t *testing.T, text string, o checker.Options) *checker.Verdict {
	t.Helper()
	v, err := checker.Check(t.Context(), script.History(t, text), o)
	if err != nil {
		t.Fatal(err)
	}
	return v
}
