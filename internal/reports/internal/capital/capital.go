// Package capital begins a sentence with a capital letter, unless it begins with a name.
package capital

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// UnlessName capitalizes a text about a verdict. It leaves alone the names of its nodes, faults, keys
// and levels, whose case matters, and anything else that is not a plain word, such as n1.
func UnlessName(text string, v *verdicts.Verdict) string {
	first := text[:len(text)-len(strings.TrimLeft(text, "abcdefghijklmnopqrstuvwxyz-"))]
	isWord := first == text || strings.ContainsAny(text[len(first):len(first)+1], " ,:;'")
	if !isWord || isName(first, v) {
		return text
	}
	return english.Capitalized(text)
}

// isName reports whether a verdict knows a word as the name of something.
func isName(word string, v *verdicts.Verdict) bool {
	var names []string
	for _, part := range v.Parts() {
		if part.Levels[verdicts.Level(word)] != "" {
			return true
		}
		names = append(names, namesIn(part)...)
	}
	for _, e := range v.Episodes {
		names = append(names, e.Node)
	}
	if t := v.Tested; t != nil {
		for _, f := range t.Faults {
			names = append(append(names, f.Name), f.Targets...)
		}
		for _, c := range t.Crashes {
			names = append(names, c.Node)
		}
		for _, n := range t.NotRestarted {
			names = append(names, n.Node)
		}
	}
	return slices.Contains(names, word)
}

// namesIn returns the nodes and keys that the result of a path names.
func namesIn(path *verdicts.PathResult) []string {
	names := xslices.ConvertAll(path.Nodes, func(node verdicts.Share) string { return node.Name })
	for _, a := range path.Anomalies {
		names = append(names, a.Key, a.Node)
		for _, w := range a.Witness {
			names = append(names, w.Node)
		}
	}
	return names
}
