package convert

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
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

// ownWord returns the file's word for the function of the present call, or "" if a proof should use ours. That is so
// if the operation has become another one, as a conditional write becomes a cas.
func (f *file) ownWord(call *timeline.Item) string {
	switch {
	case call.F != f.called.name:
		return ""
	case f.isTranslated:
		return wordForProofs(f.word, call.F)
	}
	return f.called.word
}

// wordForProofs returns a file's word for a function, or "" if it is our own word, a code or a whole statement.
func wordForProofs(word, function string) string {
	if word == function || vocab.IsDigits(word) || strings.ContainsRune(word, ' ') {
		return ""
	}
	return word
}

// nameClients gives the clients of a history the names that they have in the files. callers has the number with
// which each operation was passed to the builder, which renumbers a client after an unknown outcome.
func (r *reading) nameClients(h *histories.History, callers []int32) {
	names := map[int]string{}
	for i, number := range r.clientNumbers {
		names[number] = r.clients[i]
	}
	h.ClientNames = map[int32]string{}
	for i, caller := range callers {
		process := h.Operations[i].Process
		if r.clientLabels[caller] == cell.Nobody.Client {
			h.ClientNames[process] = "a client"
			continue
		}
		if process == caller && len(names)+len(r.clientLabels) == 0 {
			continue
		}
		number := int(caller)
		if label, ok := r.clientLabels[caller]; ok {
			number = label
		}
		if name, isNamed := names[number]; isNamed {
			h.ClientNames[process] = name
		} else if number != int(process) {
			h.ClientNames[process] = strconv.Itoa(number)
		}
	}
}
