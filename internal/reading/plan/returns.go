package plan

import (
	"cmp"

	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// ReturnsOf returns what the mapping says that a function returns, or "". It may name the function by any of its words.
// What it says about add also holds for increments.
func (p *Plan) ReturnsOf(f *Function) string {
	how := cmp.Or(p.Returns[f.Word], p.Returns[f.Name])
	for word, stated := range p.Returns {
		isSameFunction := vocab.FunctionOf(vocab.Requests, word) == f.Name || (word == "add" && vocab.Adds(f.Name))
		if how == "" && isSameFunction {
			how = stated
		}
	}
	return how
}
