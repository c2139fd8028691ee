package histories

import (
	"cmp"
	"slices"
)

// fieldOffset is the field in which an answer says how far its node had applied a log.
const fieldOffset = "offset"

// offsetTable has the offsets that answers name, in the order of their positions.
type offsetTable []offsetAt

type offsetAt struct {
	position int32
	offset   int64
}

func (t *offsetTable) recordEvent(e *Event, position int32) {
	if offset, isNumber := e.extraField(fieldOffset).AsInt(); isNumber && offset >= 0 && e.Type == OK {
		*t = append(*t, offsetAt{position, offset})
	}
}

// OffsetOf returns the field "offset" of an operation's answer. For a read of who leads a partition, that is the last
// record of the metadata log that the node had applied.
func (h *History) OffsetOf(op *Operation) (offset int64, ok bool) {
	n, found := slices.BinarySearchFunc(h.offsets, op.Completed, func(o offsetAt, position int32) int {
		return cmp.Compare(o.position, position)
	})
	if !found {
		return 0, false
	}
	return h.offsets[n].offset, true
}
