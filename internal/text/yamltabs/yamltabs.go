// Package yamltabs reads YAML that is indented with tabs, which the standard forbids. It also finds characters that
// only look like spaces.
package yamltabs

import (
	"bytes"
	"fmt"

	"go.yaml.in/yaml/v3"
)

// Expand replaces the tabs in the indentation of an otherwise invalid text by spaces. It
// returns an error, in the form of the YAML parser's, if the width of a tab matters, or as RefuseOddSpaces does.
func Expand(text []byte) ([]byte, error) {
	if err := RefuseOddSpaces(text); err != nil {
		return nil, err
	}
	result, first := expandTabs(text, 2)
	if first == 0 || normalizeYAML(text) != nil {
		return text, nil
	}
	meant := normalizeYAML(result)
	if meant != nil && !bytes.Contains(text, []byte("\n ")) {
		return result, nil // there are only tabs
	}
	for _, width := range []int{4, 8} {
		wider, _ := expandTabs(text, width)
		switch m := normalizeYAML(wider); {
		case m == nil:
		case meant == nil:
			result = wider
			meant = m
		case !bytes.Equal(m, meant):
			return nil, fmt.Errorf("yaml: line %d: tabs and spaces are mixed, and the width of a tab changes the meaning; indent with spaces", first)
		}
	}
	return result, nil
}

// expandTabs expands the tabs in the indentation. It also returns the first line that it changed, or 0.
func expandTabs(text []byte, width int) (out []byte, first int) {
	n := 0
	for line := range bytes.Lines(text) {
		rest := bytes.TrimLeft(line, " \t")
		indent := line[:len(line)-len(rest)]
		n++
		if first == 0 && bytes.ContainsRune(indent, '\t') {
			first = n
		}
		out = append(append(out, bytes.ReplaceAll(indent, []byte{'\t'}, bytes.Repeat([]byte{' '}, width))...), rest...)
	}
	return out, first
}

// normalizeYAML returns a text with uniform indentation, or nil if it is invalid.
func normalizeYAML(text []byte) []byte {
	var document yaml.Node
	if yaml.Unmarshal(text, &document) != nil {
		return nil
	}
	out, _ := yaml.Marshal(&document)
	return out
}
