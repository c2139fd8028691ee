package histories

import (
	"cmp"
	"slices"
)

// A completion may say how far the answering node had applied its log, as a KRaft broker does for
// the metadata log. Operation has no room for this rare field, so the Builder collects it in a side
// table.

// fieldOffset is the name of that field in Event.Extra.
const fieldOffset = "offset"

// offsetTable has the offsets of all completions, sorted by the completion's position in the
// history.
type offsetTable []offsetAt

type offsetAt struct {
	position int32
	offset   int64
}

// recordEvent adds the offset of e to the table, if e is a successful completion that has one.
func (t *offsetTable) recordEvent(e *Event, position int32) {
	if offset, isNumber := e.extraField(fieldOffset).AsInt(); isNumber && offset >= 0 && e.Type == OK {
		*t = append(*t, offsetAt{position, offset})
	}
}

// OffsetOf returns the field "offset" of an operation's completion, if it has one. For a read of a
// Kafka partition's leader, that is the last record of the metadata log that the node had applied.
func (h *History) OffsetOf(op *Operation) (offset int64, ok bool) {
	n, found := slices.BinarySearchFunc(h.offsets, op.Completed, func(o offsetAt, position int32) int {
		return cmp.Compare(o.position, position)
	})
	if !found {
		return 0, false
	}
	return h.offsets[n].offset, true
}
