package main

import (
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
)

// changesBetween returns what compare finds in one case.
func changesBetween(r release, c testCase, before, after result) (found []string) {
	c.name = "case"
	comparison := compareResults(r, []testCase{c}, map[string]result{c.name: before}, map[string]result{c.name: after})
	for _, change := range comparison.changes {
		found = append(found, change.what)
	}
	return found
}

func TestChangedExitCodesAreFound(t *testing.T) {
	simulated := testCase{kind: simulatedRun}
	row := func(rightCodes ...string) testCase { return testCase{kind: corpusRow, rightCodes: rightCodes} }
	for _, test := range []struct {
		name          string
		c             testCase
		before, after int
		want          []string
	}{
		{"a run keeps its code", simulated, 2, 2, nil},
		{"a run becomes undecided", simulated, 0, 2, []string{"exit code 0 became 2"}},
		{"a run becomes decided", simulated, 2, 0, []string{"exit code 2 became 0"}},
		{"a run is now refused", simulated, 1, 254, []string{"exit code 1 became 254"}},
		{"the release did not know the run", simulated, 254, 1, nil},
		{"neither program knows the run", simulated, 254, 254, []string{"no verdict, but exit code 254"}},
		{"a right answer becomes wrong", row("0"), 0, 1, []string{"exit code 0 became 1"}},
		{"a wrong answer becomes right", row("1"), 0, 1, nil},
		{"a wrong answer stays wrong", row("1"), 0, 2, nil},
		{"undecided becomes the true answer", row("1", "2"), 2, 1, nil},
		{"the true answer becomes undecided", row("1", "2"), 1, 2, []string{"exit code 1 became 2"}},
		{"a file without right codes changes", row(), 1, 0, []string{"exit code 1 became 0"}},
		{"a file without right codes is now read", row(), 254, 0, nil},
		{"the program crashes", row("0"), 0, -1, []string{"exit code 0 became -1"}},
	} {
		got := changesBetween(releases[0], test.c, result{exitCode: test.before}, result{exitCode: test.after})
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}

func TestLostFieldsAreFound(t *testing.T) {
	for _, test := range []struct {
		name, before, after string
		want                []string
	}{
		{"values change and fields are added", `{"a":1}`, `{"a":2,"b":3}`, nil},
		{"a nested field is lost", `{"a":{"b":1,"c":2}}`, `{"a":{"b":1}}`, []string{"lost field a.c"}},
		{"an object is lost", `{"a":{"b":{"c":1}},"d":1}`, `{"d":1}`, []string{"lost field a"}},
		{"a field becomes null", `{"a":1}`, `{"a":null}`, []string{"lost field a"}},
		{"an object becomes a text", `{"a":{"b":1}}`, `{"a":"b"}`, []string{"lost field a.b"}},
		{"a list changes its order", `{"a":[{"b":1},{"c":1}]}`, `{"a":[{"c":1},{"b":1}]}`, nil},
		{"all elements lose a field", `{"a":[{"b":1,"c":1}]}`, `{"a":[{"b":1}]}`, []string{"lost field a.c"}},
		{"the second result loses a field", `{"a":1} {"b":1}`, `{"a":1} {}`, []string{"lost field b"}},
		{"the output is no longer JSON", `{"a":1}`, `PASS`, []string{"lost field a"}},
	} {
		before := result{output: []byte(test.before)}
		after := result{output: []byte(test.after)}
		if got := changesBetween(releases[0], testCase{}, before, after); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}

func TestFieldsAreOnlyComparedBetweenLikeResults(t *testing.T) {
	before := result{exitCode: cli.ExitViolated, output: []byte(`{"proof":1}`)}
	if got := changesBetween(releases[0], testCase{rightCodes: []string{"0"}}, before, result{exitCode: cli.ExitHolds}); got != nil {
		t.Errorf("a corrected answer: got %q", got)
	}
	if got := changesBetween(releases[0], testCase{}, before, result{exitCode: cli.ExitViolated, mayBeIncomplete: true}); got != nil {
		t.Errorf("a search that hit a limit: got %q", got)
	}
	if got := changesBetween(release{corpusCodesOnly: true}, testCase{}, before, result{exitCode: cli.ExitViolated}); got != nil {
		t.Errorf("an older release: got %q", got)
	}
}
