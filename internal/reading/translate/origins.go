package translate

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/timeline"
)

// origins implements histories.Origins. An operation takes 12 bytes.
type origins struct {
	operations []origin // in the order of their invokes
	wordings   []wording
	numbers    map[wording]int32
	recent     cell.Memo[wording, int32]
}

type origin struct{ invoked, line, wording int32 }

// A wording is what many operations have in common: their file, and the word for their function.
type wording struct{ file, function string }

func (o *origins) add(position int, call *timeline.Item, isMerged bool) {
	w := wording{function: call.Word}
	if isMerged {
		w.file = call.File
	}
	number := o.recent.Get(w, func(w wording) int32 {
		if _, isKnown := o.numbers[w]; !isKnown {
			o.numbers[w] = int32(len(o.wordings))
			o.wordings = append(o.wordings, w)
		}
		return o.numbers[w]
	})
	o.operations = append(o.operations, origin{int32(position), int32(call.Line), number})
}

func (o *origins) Of(invoked int32) histories.Origin {
	i, found := slices.BinarySearchFunc(o.operations, invoked, func(op origin, at int32) int { return cmp.Compare(op.invoked, at) })
	if !found {
		return histories.Origin{}
	}
	w := o.wordings[o.operations[i].wording]
	return histories.Origin{File: w.file, Line: int(o.operations[i].line), Function: w.function}
}
