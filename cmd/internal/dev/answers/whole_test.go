package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
)

func TestEveryChangedByteIsFound(t *testing.T) {
	long := strings.Repeat("x", maxValueLength)
	shown := long[:valueContext]
	for _, test := range []struct {
		name, before, after string
		want                []string
	}{
		{"nothing changes", `{"a":1}`, `{"a":1}`, nil},
		{"a value changes", `{"a":{"b":1,"c":2}}`, `{"a":{"b":1,"c":3}}`, []string{"a.c: 2 -> 3"}},
		{"a number is written in another way", `{"a":1}`, `{"a":1.0}`, []string{"a: 1 -> 1.0"}},
		{"fields come and go", `{"a":1}`, `{"b":{"c": 2}}`, []string{"a: 1 -> absent", `b: absent -> {"c":2}`}},
		{"the answer comes first", `{"a":1,"final":1}`, `{"a":2,"final":2}`, []string{"final: 1 -> 2", "a: 1 -> 2"}},
		{"a list grows", `{"a":[1]}`, `{"a":[1,2]}`, []string{"a[1]: absent -> 2"}},
		{"an empty list becomes null", `{"a":[]}`, `{"a":null}`, []string{"a: [] -> null"}},
		{"the second result changes", `{"a":1} {"a":1}`, `{"a":1} {"a":2}`, []string{"[1].a: 1 -> 2"}},
		{"only white space changes", `[1,2]`, `[1, 2]`, []string{`(output): "[1,2]" -> "[1, 2]"`}},
		{"the output is no JSON", `PASS`, `FAIL`, []string{`(output): "PASS" -> "FAIL"`}},
		{"the output is gone", `{"a":1}`, ``, []string{`(output): {"a":1} -> absent`}},
		{"a long text ends differently", `["` + long + `a"]`, `["` + long + `b"]`, []string{`[0]: …` + shown + `a" -> …` + shown + `b"`}},
	} {
		var got []string
		for _, d := range resultDifferences(result{output: []byte(test.before)}, result{output: []byte(test.after)}) {
			got = append(got, d.String())
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}

func TestTheWholeComparisonListsCasesAndCountsPaths(t *testing.T) {
	cases := []testCase{{name: "same"}, {name: "code"}, {name: "list"}}
	old := map[string]result{
		"same": {output: []byte(`{"a":1}`)},
		"code": {output: []byte(`{"e":[{"n":1}]}`)},
		"list": {output: []byte(`{"e":[{"n":1},{"n":1}]}`)},
	}
	current := map[string]result{
		"same": {output: []byte(`{"a":1}`)},
		"code": {output: []byte(`{"e":[{"n":2}]}`), exitCode: cli.ExitUndecided},
		"list": {output: []byte(`{"e":[{"n":2},{"n":3}]}`), mayBeIncomplete: true},
	}
	const want = `since main: code
    (exit code): 0 -> 2
    e[0].n: 1 -> 2
since main: list
    a search may have hit a limit, so this may depend on the machine's speed
    e[0].n: 1 -> 2
    and 1 more

 cases  path
     2  e[].n
     1  (exit code)
main: 1 results are the same byte for byte, and 2 differ.
`
	var out strings.Builder
	if differing := printWholeComparison(&out, "main", cases, old, current); differing != 2 {
		t.Errorf("%d cases differ, want 2", differing)
	}
	if diff := cmp.Diff(want, out.String()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
