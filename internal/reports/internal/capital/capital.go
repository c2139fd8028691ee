// Package capital begins a sentence with a capital letter, unless it begins with a name.
package capital

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// UnlessName capitalizes the first word of a text about the verdict v. The text stays as it is if that word names one
// of v's nodes, faults, keys or levels, whose case matters. It also stays if it begins with anything other than a plain
// word, such as n1.
func UnlessName(text string, v *verdicts.Verdict) string {
	rest := strings.TrimLeft(text, "abcdefghijklmnopqrstuvwxyz-")
	firstWord := text[:len(text)-len(rest)]
	isPlainWord := rest == "" || strings.ContainsAny(rest[:1], " ,:;'")
	if !isPlainWord || isName(firstWord, v) {
		return text
	}
	return english.Capitalized(text)
}

// isName reports whether a word is the name of a level, node, key or fault in v.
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

// namesIn returns the nodes and keys that appear in the result for one read path.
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
