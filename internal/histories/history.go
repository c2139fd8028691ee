package histories

import "time"

// A history is all that a run and a check share, so anybody's recording can be checked like one of ours. It may have
// millions of operations. They refer to names and values by index, so that the garbage collector need not scan them.

// History is a whole run as its clients saw it: the operations in order of invocation,
// and the faults injected meanwhile.
type History struct {
	// Operations in order of Invoked.
	Operations []Operation
	// Faults are the events of processes that are not clients, in order.
	Faults []Event
	// Functions, Keys, Nodes and Paths are the names that operations refer to by index.
	// Index 0 of Nodes and Paths is "" (unknown); index 0 of Keys is Nil if some
	// operation has no key.
	Functions []string
	Keys      []Value
	Nodes     []string
	Paths     []string
	// Data converts an operation's Argument and Result back into values.
	Data Data
	// Events is the number of events in the source.
	Events int
	// Whole is true if the source is known to be complete: from its closing line, or from
	// a format that cannot be cut off unnoticed.
	Whole bool
	// Revisions is true if the versions of writes are in one order for all keys; see UseRevisions.
	Revisions bool
	// ClientsOverlap is true if operations of one client may overlap, because the events were ordered by clocks that
	// are coarse or may differ. The client still made them one after another, in the order of Invoked.
	ClientsOverlap bool
	// ClockError is how far those clocks may differ. Each Return includes it, and the times of Faults do not.
	ClockError time.Duration
	// NilMayBeUnknown is true if the source is in one of Jepsen's formats, in which a read may return nil for a
	// result that is unknown. Otherwise a read of nil found no value.
	NilMayBeUnknown bool
	// MessageKeys has the indexes of the keys whose operations are worded as messages with offsets, and not as values
	// with versions. A check sets it in its own copy of the history.
	MessageKeys map[int32]bool
	// Notes describe what was odd but not wrong: time running backwards, a process
	// used again after an unknown outcome, a truncated last line.
	Notes []Note
	// ClientNames has the name that a converted log has for each client, unless that is the client's number. A client
	// gets a new number after an unknown outcome, so several numbers may have one name.
	ClientNames map[int32]string
	// Origins is nil unless the history was converted from a log; see OriginOf.
	Origins Origins

	// waits says how long clients waited before they recorded an unknown outcome, by Invoked.
	waits map[int32]int64
	// clientCaches are the read paths that WithClientCaches has named.
	clientCaches []string
	// shards is nil unless HasShards.
	shards  *shardTable
	offsets offsetTable
	roles   roleTable
	// consumerGroups is nil unless HasConsumerGroups.
	consumerGroups *consumerGroupTable
	// spans is shared by all forks of a fork, and nil in any other history.
	faults *faultCache
	// labels is shared in the same way, so that all parts of a verdict show a value alike.
	labels *labelCache
}

// WaitedUntil returns when the client of an operation got its answer, or gave up. It is OpenTime if
// the history records neither.
func (h *History) WaitedUntil(op *Operation) int64 {
	if op.Return != OpenTime {
		return op.Return
	}
	if wait, ok := h.waits[op.Invoked]; ok {
		return op.Call + wait
	}
	return OpenTime
}

// Fork returns a history with the same operations. Values can be added to its Data
// without changing h.
func (h *History) Fork() *History {
	own := *h
	own.Data = h.Data.Fork()
	if own.faults == nil {
		own.faults = &faultCache{}
	}
	if own.labels == nil {
		own.labels = newLabelCache(h)
	}
	return &own
}
