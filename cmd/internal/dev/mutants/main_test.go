package main

import (
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

const sample = "cmd/internal/dev/mutants/testdata/sample"

func TestEachMutantOfASampleMeetsItsFate(t *testing.T) {
	needs.Declare(t, needs.Slow)
	if runtime.GOOS == "windows" {
		t.Skip("needs sh")
	}
	t.Chdir("../../../..")
	o := options{
		roots: []string{sample}, equivalents: sample + "/equivalent.txt", part: "1/1", run: ".", verbose: true,
		trialSettings: trialSettings{scales: []int{1, 2}, parallel: 2, maxTestCPUTime: time.Minute, progress: io.Discard},
	}
	var report strings.Builder
	if err := o.tryMutants(t.Context(), &report); !errors.Is(err, errSurvived) || !errors.Is(err, errRefuted) {
		t.Errorf("got the error %v, want one about survivors and a wrong entry", err)
	}
	want := `caught	line 4	low.go Adult: age >= 18 -> age < 18	by sample.TestAdult
survived	line 4	low.go Adult: age >= 18 -> age > 18
caught	line 7	low.go Larger: a > b -> (a > b) && false	by sample.TestLarger
caught	line 7	low.go Larger: a > b -> a <= b	by sample.TestLarger
explained	line 7	low.go Larger: a > b -> a >= b	Of equal numbers, either is the larger.
unreached	line 13	low.go Untested: n == 0 -> n != 0
caught	line 17	low.go Wait: ready() -> (ready()) && false	by sample.TestWait, which hung
  mutants  caught  explained  survived  unreached  file
        7       4          1         1          1  low.go
        7       4          1         1          1  all
`
	got := strings.ReplaceAll(report.String(), sample+"/low/", "")
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	left := []string{"low.go Adult: age >= 18 -> age > 18", "low.go Untested: n == 0 -> n != 0"}
	if diff := cmp.Diff(left, slices.Sorted(maps.Keys(leftIn(got)))); diff != "" {
		t.Errorf("for -again: %s", diff)
	}
}

func TestPartsHaveEachMutantOnce(t *testing.T) {
	all := make([]*mutant, 10)
	for n := range all {
		all[n] = &mutant{number: n}
	}
	var joined []*mutant
	for _, part := range []string{"1/3", "2/3", "3/3"} {
		some, err := partOf(all, part)
		if err != nil || len(some) < 3 {
			t.Fatalf("part %s: %d mutants, error %v", part, len(some), err)
		}
		joined = append(joined, some...)
	}
	if !slices.Equal(joined, all) {
		t.Error("the parts do not make the whole")
	}
	for _, part := range []string{"", "2", "0/3", "4/3", "1/0", "1/3x"} {
		if _, err := partOf(all, part); err == nil {
			t.Errorf("%q is taken as a part", part)
		}
	}
}

func TestMutantsAreChosenByFileOrFolder(t *testing.T) {
	all := []*mutant{{number: 0, file: "a/x.go"}, {number: 1, file: "a/b/y.go"}, {number: 2, file: "ab/z.go"}}
	for names, want := range map[string][]*mutant{
		"": all, "./a/": all[:1], "a/...": all[:2], "ab a/b/y.go a/b": all[1:], "a/y.go": nil,
	} {
		if got, err := mutantsWithin(all, strings.Fields(names)); !slices.Equal(got, want) || (err != nil) != (want == nil) {
			t.Errorf("%q: got %d mutants and the error %v, want %d mutants", names, len(got), err, len(want))
		}
	}
}

func TestWhatOnlyDescribesIsMutatedOnRequest(t *testing.T) {
	all := []*mutant{
		{number: 0, file: "checker/internal/hints/new.go", function: "f"},
		{number: 1, file: "checker/internal/hints/initial.go", function: "FirstValues"},
		{number: 2, file: "checker/internal/hints/initial.go", function: "initialZero"},
	}
	for _, c := range []struct {
		o    options
		want []*mutant
	}{
		{options{}, all[:2]},
		{options{names: []string{"checker/internal/hints"}}, all[:2]},
		{options{names: []string{"./checker/internal/hints/initial.go"}}, all[1:]},
		{options{all: true}, all},
	} {
		c.o.part = "1/1"
		if got, err := c.o.selectMutants(all); !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %d mutants and the error %v, want %d mutants", c.o, len(got), err, len(c.want))
		}
	}
}

// A function that decides must not drop out of the run because it was renamed.
func TestTheDescribingFilesExist(t *testing.T) {
	t.Chdir("../../../..")
	for file, deciding := range describing {
		s, err := readSource(file, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, function := range deciding {
			if !slices.ContainsFunc(s.mutants, func(m *mutant) bool { return m.function == function }) {
				t.Errorf("%s has no mutant in %s", file, function)
			}
		}
	}
}

func TestEntriesFindTheirMutants(t *testing.T) {
	all := []*mutant{
		{file: "a.go", function: "f", old: "x < y", new: "x <= y"},
		{file: "a.go", function: "f", old: "x == y", new: "x != y"},
		{file: "b.go", function: "f", old: "x < y", new: "x <= y"},
	}
	for text, want := range map[string]int{ // how many it explains, or 0 if it is an error
		"a.go f: x < y -> x <= y\n\tWhy.":                          1,
		"a.go f: *\n\tWhy.":                                        2,
		"a.go f: x < y -> x <= y\nb.go f: x < y -> x <= y\n\tWhy.": 2,
		"gone.go f: x == y -> x != y\n\tWhy.":                      1,
		"gone.go f: x < y -> x <= y\n\tWhy.":                       0,
		"a.go g: *\n\tWhy.":                                        0,
		"a.go f: *":                                                0,
		"\tWhy.":                                                   0,
	} {
		file := filepath.Join(t.TempDir(), "equivalent.txt")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, m := range all {
			m.argument = ""
		}
		_, err := readEntries(file, all)
		got := len(slices.DeleteFunc(slices.Clone(all), func(m *mutant) bool { return m.status() != explained }))
		if (err != nil) != (want == 0) || (err == nil && got != want) {
			t.Errorf("%q: explains %d mutants with the error %v, want %d", text, got, err, want)
		}
	}
}
