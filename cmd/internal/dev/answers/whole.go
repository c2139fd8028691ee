package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

const (
	// maxDifferencesPerCase limits the lines about one case. The summary counts all differences.
	maxDifferencesPerCase = 12
	maxValueLength        = 100
	// valueContext is how much of the equal beginning of two long values is shown.
	valueContext = 30
)

// A difference is a place in a result at which two programs disagree.
type difference struct {
	// path is such as episodes[2].node, or one of the constants below.
	path string
	// before and after are JSON. They are empty if the result has nothing at the path.
	before, after string
}

// The paths of differences that are not inside a JSON value.
const (
	exitCodePath = "(exit code)"
	// outputPath is for output that is not JSON, and for equal values that were written in another way.
	outputPath = "(output)"
)

// printWholeComparison compares exit codes and output byte for byte. It prints each case that differs, and then in how
// many cases each path differs. It returns the number of cases that differ.
func printWholeComparison(out io.Writer, commit string, cases []testCase, old, current map[string]result) (differing int) {
	casesByPath := map[string]int{}
	for _, c := range cases {
		before, after := old[c.name], current[c.name]
		differences := resultDifferences(before, after)
		if len(differences) == 0 {
			continue
		}
		differing++
		fmt.Fprintf(out, "since %s: %s\n", commit, c.name)
		if before.mayBeIncomplete || after.mayBeIncomplete {
			fmt.Fprintln(out, "    a search may have hit a limit, so this may depend on the machine's speed")
		}
		for _, path := range printDifferences(out, differences) {
			casesByPath[path]++
		}
	}
	paths := slices.Sorted(maps.Keys(casesByPath))
	slices.SortStableFunc(paths, func(a, b string) int { return cmp.Compare(casesByPath[b], casesByPath[a]) })
	if differing > 0 {
		fmt.Fprintln(out, "\n cases  path")
	}
	for _, path := range paths {
		fmt.Fprintf(out, "%6d  %s\n", casesByPath[path], path)
	}
	fmt.Fprintf(out, "%s: %d results are the same byte for byte, and %d differ.\n", commit, len(cases)-differing, differing)
	return differing
}

var listIndex = regexp.MustCompile(`\[\d+\]`)

// printDifferences prints the differences of one case, and returns their paths without the indexes of lists. If a field
// differs in several elements of a list, only the first is printed.
func printDifferences(out io.Writer, differences []difference) (paths []string) {
	for _, d := range differences {
		path := listIndex.ReplaceAllString(d.path, "[]")
		if slices.Contains(paths, path) {
			continue
		}
		paths = append(paths, path)
		if len(paths) <= maxDifferencesPerCase {
			fmt.Fprintf(out, "    %s\n", d)
		}
	}
	if printed := min(len(paths), maxDifferencesPerCase); printed < len(differences) {
		fmt.Fprintf(out, "    and %d more\n", len(differences)-printed)
	}
	return paths
}

// String shows long values from shortly before the place where they differ.
func (d difference) String() string {
	before, after := []rune(d.before), []rune(d.after)
	equal := 0
	for equal < min(len(before), len(after)) && before[equal] == after[equal] {
		equal++
	}
	start := 0
	if max(len(before), len(after)) > maxValueLength {
		start = max(0, equal-valueContext)
	}
	return fmt.Sprintf("%s: %s -> %s", d.path, excerpt(before, start), excerpt(after, start))
}

func excerpt(value []rune, start int) string {
	if len(value) == 0 {
		return "absent"
	}
	end := min(len(value), start+maxValueLength)
	text := string(value[start:end])
	if start > 0 {
		text = "…" + text
	}
	if end < len(value) {
		text += "…"
	}
	return text
}

func resultDifferences(before, after result) (differences []difference) {
	if before.exitCode != after.exitCode {
		differences = append(differences, difference{exitCodePath, fmt.Sprint(before.exitCode), fmt.Sprint(after.exitCode)})
	}
	if bytes.Equal(before.output, after.output) {
		return differences
	}
	inValues := valueDifferences("", asOneValue(before.output), asOneValue(after.output))
	if len(inValues) == 0 {
		inValues = []difference{{outputPath, fmt.Sprintf("%q", before.output), fmt.Sprintf("%q", after.output)}}
	}
	return append(differences, inValues...)
}

// asOneValue returns the JSON at the beginning of a program's output, without white space. The results of several
// histories become a list.
func asOneValue(output []byte) json.RawMessage {
	var values [][]byte
	decoder := json.NewDecoder(bytes.NewReader(output))
	for {
		var value json.RawMessage
		var compact bytes.Buffer
		if decoder.Decode(&value) != nil || json.Compact(&compact, value) != nil {
			break
		}
		values = append(values, compact.Bytes())
	}
	joined := bytes.Join(values, []byte(","))
	if len(values) > 1 {
		return slices.Concat([]byte("["), joined, []byte("]"))
	}
	return joined
}

// valueDifferences returns the innermost places at which two values differ. The fields of an object are in alphabetical
// order, except that final comes first, since it has the answer.
func valueDifferences(path string, before, after json.RawMessage) (differences []difference) {
	if bytes.Equal(before, after) {
		return nil
	}
	var objectBefore, objectAfter map[string]json.RawMessage
	if decodeAs(before, "{", &objectBefore) && decodeAs(after, "{", &objectAfter) {
		names := slices.Concat(slices.Collect(maps.Keys(objectBefore)), slices.Collect(maps.Keys(objectAfter)))
		slices.Sort(names)
		names = slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "final" })
		for _, name := range slices.Insert(names, 0, "final") {
			child := strings.TrimPrefix(path+"."+name, ".")
			differences = append(differences, valueDifferences(child, objectBefore[name], objectAfter[name])...)
		}
		return differences
	}
	var listBefore, listAfter []json.RawMessage
	if decodeAs(before, "[", &listBefore) && decodeAs(after, "[", &listAfter) {
		for i := range max(len(listBefore), len(listAfter)) {
			child := fmt.Sprintf("%s[%d]", path, i)
			differences = append(differences, valueDifferences(child, elementAt(listBefore, i), elementAt(listAfter, i))...)
		}
		return differences
	}
	return []difference{{cmp.Or(path, outputPath), string(before), string(after)}}
}

// decodeAs decodes a value if it begins with the bracket. json.Unmarshal alone would also accept null.
func decodeAs[T map[string]json.RawMessage | []json.RawMessage](value json.RawMessage, bracket string, into *T) bool {
	return bytes.HasPrefix(value, []byte(bracket)) && json.Unmarshal(value, into) == nil
}

func elementAt(list []json.RawMessage, i int) json.RawMessage {
	if i < len(list) {
		return list[i]
	}
	return nil
}
