package histories

import "strconv"

// A history numbers its clients and events, and gives functions the names that models use. A proof is easier to find
// in the user's log if it uses the log's own words.

// An Origin says where an operation stands in the log from which it was converted, and what that log calls it.
type Origin struct {
	// File is empty unless several files were merged.
	File string
	// Line counts from 1. It is 0 if it is not known.
	Line int
	// Function is the log's word for the function, such as "PUT", if that is not the history's own.
	Function string
	// Label is the source's own text for the whole operation, such as "get() -> 1". It is empty for most sources.
	Label string
}

// Origins knows the origins of the operations of one history.
type Origins interface {
	// Of returns the origin of the operation that was invoked at a position.
	Of(invoked int32) Origin
}

// OriginOf returns the origin of an operation. It is the zero value if the history was not converted from a log.
func (h *History) OriginOf(op *Operation) Origin {
	if h.Origins == nil {
		return Origin{}
	}
	return h.Origins.Of(op.Invoked)
}

// ClientName returns what the source calls a client, such as "Thread-1" or "3".
func (h *History) ClientName(process int32) string {
	if name, ok := h.ClientNames[process]; ok {
		return name
	}
	return strconv.Itoa(int(process))
}

// DescribeClient names a client in a sentence: "Thread-1", or "client 3" if it has only a number.
func (h *History) DescribeClient(process int32) string { return DescribeClient(h.ClientName(process)) }

// DescribeClient is like [History.DescribeClient] for a name.
func DescribeClient(name string) string {
	if _, err := strconv.Atoi(name); err == nil {
		return "client " + name
	}
	return name
}
