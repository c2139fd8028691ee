// Package words formats the times, values and nodes of a history for the texts of a verdict.
// Package checker and its internal packages share it, so that they all call things the same. A
// history has its times in nanoseconds. The formats themselves are in package timetext.
package words

import (
	"fmt"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// MS converts nanoseconds to milliseconds, with microsecond precision.
func MS(ns int64) float64 { return float64(ns/1000) / 1000 }

// KnownMS is like MS, for an optional field of a verdict. It returns nil if the time was not
// recorded, or is the end of something that never ended.
func KnownMS(ns int64) *float64 {
	if ns == histories.UnknownTime || ns == histories.OpenTime {
		return nil
	}
	at := MS(ns)
	return &at
}

// Milliseconds formats a lag that is given in nanoseconds, the unit of a history.
func Milliseconds(ns int64) string { return timetext.Lag(time.Duration(ns)) }

// Seconds formats a time of a history for a proof.
func Seconds(ns int64) string { return timetext.ProofTime(time.Duration(ns)) }

// Moment says when an event happened, for a sentence: "7.4 s". If the history has no times, it
// gives the event's position in the history: "event 12".
func Moment(ns int64, position int32) string {
	if ns == histories.UnknownTime {
		return fmt.Sprintf("event %d", position)
	}
	return timetext.Time(time.Duration(ns))
}

// Plural returns a number with a noun: "1 read" or "2 reads".
func Plural(n int, what string) string { return english.Count(n, what) }

// Prefixed returns a text after a prefix, or "" if the text is empty.
func Prefixed(prefix, s string) string {
	if s == "" {
		return ""
	}
	return prefix + s
}

// Node returns how a sentence names a node. A bare number would read as a count, so 3 becomes "node
// 3". An operation that names no node is attributed to "the system".
func Node(node string) string {
	switch {
	case node == "":
		return "the system"
	case strings.Trim(node, "0123456789") == "":
		return "node " + node
	}
	return node
}

// ClientCache names a cache in a client, which gets its updates from a node. The node may be "".
func ClientCache(node string) string {
	if node == "" {
		return "a client's cache"
	}
	return "the client cache fed by " + Node(node)
}

// Reader names what answered the reads at a node on a path. That is the node, unless the path is a cache in the client.
func Reader(h *histories.History, node, path string) string {
	if histories.IsClientCache(h, path) {
		return ClientCache(node)
	}
	return Node(node)
}

// Nodes lists nodes in sorted order: "a", or "a, b and c".
func Nodes(nodes []string) string {
	names := slices.Sorted(slices.Values(nodes))
	for i := range names {
		names[i] = Node(names[i])
	}
	return english.List(names)
}

// NoLeader is what Leadership returns as the leader of a partition that has none.
const NoLeader = "nobody"

// Leadership splits a value of the model Leadership, which says who leads a Kafka partition: "b2/5"
// has the leader b2 and the epoch 5. The epoch may be empty. ok is false if the value is not a string.
func Leadership(v histories.Value) (leader, epoch string, ok bool) {
	text, ok := v.AsString()
	leader, epoch, _ = strings.Cut(text, "/")
	if leader == "none" {
		leader = NoLeader
	}
	return leader, epoch, ok
}

// Were counts things in the past.
func Were(n int, what string) string {
	if n == 1 {
		return "1 " + what + " was"
	}
	return english.Count(n, what) + " were"
}

// Place says where an operation began: in a line of the log that its history was converted from, or else in an event.
func Place(h *histories.History, op *histories.Operation) string {
	if origin := h.OriginOf(op); origin.Line > 0 {
		return fmt.Sprintf("line %d%s", origin.Line, Prefixed(" of ", origin.File))
	}
	return fmt.Sprintf("event %d", op.Invoked)
}

// Version returns the word for the version of a value. For a message, that is its offset.
func Version(isOfMessages bool) string {
	if isOfMessages {
		return "offset"
	}
	return "version"
}

// Versions returns the unit in which a stale read is behind.
func Versions(isOfMessages bool) string {
	if isOfMessages {
		return "messages"
	}
	return "versions"
}

// Number is like Place, but as short as in the table of a proof: "line a.jsonl:3".
func Number(h *histories.History, op *histories.Operation) string {
	if origin := h.OriginOf(op); origin.Line > 0 {
		return "line " + LineOfLog(origin.File, origin.Line)
	}
	return Place(h, op)
}

// LineOfLog returns "3", or "a.jsonl:3" if the log was merged from several files.
func LineOfLog(file string, line int) string {
	if file == "" {
		return fmt.Sprint(line)
	}
	return fmt.Sprintf("%s:%d", filepath.Base(file), line)
}

// Event names the event at a position. In a user's log, the call and the return of an operation go by its line, as its
// proof does. h may be nil.
func Event(h *histories.History, position int32) string {
	if h != nil && h.Origins != nil {
		invokedUntil := sort.Search(len(h.Operations), func(i int) bool { return h.Operations[i].Invoked > position })
		for _, op := range slices.Backward(h.Operations[:invokedUntil]) {
			if isOwn := op.Invoked == position || op.Completed == position; isOwn && h.OriginOf(&op).Line > 0 {
				return Number(h, &op)
			}
		}
	}
	return fmt.Sprintf("event %d", position)
}

// MomentIn is like Moment, but names an event without a time as Event does.
func MomentIn(h *histories.History, ns int64, position int32) string {
	if ns == histories.UnknownTime {
		return Event(h, position)
	}
	return Moment(ns, position)
}
