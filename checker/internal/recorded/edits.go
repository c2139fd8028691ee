package recorded

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Without returns a history in which some writes failed. What their transactions read is
// ignored too.
func Without(h *histories.History, writes []int32) *histories.History {
	left := *h
	left.Operations = slices.Clone(h.Operations)
	for _, i := range writes {
		op := &left.Operations[i]
		op.Outcome = histories.Failed
		if op.F == histories.Txn {
			ForgetReads(h, op)
		}
	}
	return &left
}

// CopyOperations returns a copy of h whose operations may be changed without affecting h.
func CopyOperations(h *histories.History) *histories.History { return Without(h, nil) }

// ForgetReads removes what a transaction read, so that only its writes count. These are the
// ones of the answer, which has their versions, and the request may have none.
func ForgetReads(h *histories.History, op *histories.Operation) {
	if _, _, answered := h.Data.Steps(op.Result); answered {
		op.Argument = h.Data.Asked(op.Result)
	}
	op.Result = model.NilDatum
}
