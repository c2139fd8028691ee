package naming

import (
	"slices"
	"unicode/utf8"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/shorten"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// ShortenOperations prepares the operations of a proof for a place where a key and a value together have room for width
// characters. It returns copies with shortened keys, and the function that formats their values. Both keep the places
// where they differ from the others in the proof.
func ShortenOperations(ops []verdicts.Witness, width int) (shortened []verdicts.Witness, show func(histories.Value) string) {
	var keys, values []string
	for _, op := range ops {
		keys = append(keys, op.Key)
		for _, v := range shownValues(op) {
			values = append(values, v.Display())
		}
	}
	keyWidth := min(maxLength(keys), max(width/2, width-maxLength(values)))
	keyLabels := shorten.Among(keys, keyWidth)
	valueLabels := shorten.Among(values, width-keyWidth)
	shortened = slices.Clone(ops)
	for i := range shortened {
		shortened[i].Key = keyLabels.Of(ops[i].Key)
	}
	return shortened, func(v histories.Value) string { return valueLabels.Of(v.Display()) }
}

// shownValues returns the parts of an operation's value that reports show separately.
func shownValues(op verdicts.Witness) (values []histories.Value) {
	if first, second, isPair := op.Value.AsPair(); isPair && op.F == "cas" {
		return []histories.Value{first, second}
	}
	steps, isTransaction := op.Value.AsTransaction()
	if !isTransaction || op.F != "txn" {
		return []histories.Value{op.Value}
	}
	for _, step := range steps {
		values = append(values, step.Key, step.Value)
	}
	return values
}

// ShortenNodes returns labels for the nodes of some operations, which also tell them from the other nodes of a verdict.
// The verdict may be nil.
func ShortenNodes(v *verdicts.Verdict, ops []verdicts.Witness, width int) *shorten.Labels {
	nodes := NodesWithReads(v)
	for _, op := range ops {
		nodes = append(nodes, op.Node)
	}
	return shorten.Among(nodes, width)
}

// NodesWithReads returns the nodes that served reads. The verdict may be nil.
func NodesWithReads(v *verdicts.Verdict) (nodes []string) {
	if v == nil {
		return nil
	}
	for _, part := range v.Parts() {
		for _, node := range part.Nodes {
			nodes = append(nodes, node.Name)
		}
	}
	return nodes
}

func maxLength(texts []string) (length int) {
	for _, text := range texts {
		length = max(length, utf8.RuneCountInString(text))
	}
	return length
}
