package recorded

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// KeyedDatum is a value of a key, keyedVersion a version of one.
type KeyedDatum struct {
	Key   int32
	Value histories.Datum
}

// StepsOf returns the range of an operation's steps in History.Data. It uses the response if there
// is one, and otherwise the request.
func StepsOf(h *histories.History, op *histories.Operation) (from, to uint32) {
	from, to, answered := h.Data.Steps(op.Result)
	if !answered {
		from, to, _ = h.Data.Steps(op.Argument)
	}
	return from, to
}

// StepKeys returns the keys in the steps of transactions. A step is one read or write within a
// transaction. A history lists these keys apart from History.Keys, the keys of plain operations.
func StepKeys(h *histories.History) []histories.Value {
	return xslices.ConvertAll(h.Data.StepKeys(), h.Data.Unpack)
}

func IsDelete(h *histories.History, op *histories.Operation) bool {
	return model.FunctionName(h, op.F) == functions.Delete.Name()
}

// ValueLeftBy returns the value that a write, a compare-and-set or a delete leaves.
func ValueLeftBy(h *histories.History, op *histories.Operation) histories.Datum {
	if op.F > histories.Batch && IsDelete(h, op) {
		return model.NilDatum
	}
	return model.Written(op)
}

// IsAppend reports whether an operation appends to a value outside of a transaction.
func IsAppend(h *histories.History, op *histories.Operation) bool {
	return model.FunctionName(h, op.F) == functions.Append.Name()
}

// ReadPaths lists the paths that ok reads took, by index into History.Paths.
func ReadPaths(h *histories.History) []int16 {
	used := make([]bool, len(h.Paths))
	for i := range h.Operations {
		if op := &h.Operations[i]; op.F == histories.Read && op.Outcome == histories.Happened {
			used[op.Path] = true
		}
	}
	var paths []int16
	for p, yes := range used {
		if yes {
			paths = append(paths, int16(p))
		}
	}
	return paths
}

func LacksRealTime(h *histories.History) bool {
	return slices.ContainsFunc(h.Notes, func(n histories.Note) bool { return n.Code == histories.CodeNoRealTime })
}
