// Package words formats times, values and nodes for the texts of a verdict.
package words

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/english"
	"github.com/stalemate-io/stalemate/internal/timetext"
)

// MS converts nanoseconds to milliseconds, with microsecond precision.
func MS(ns int64) float64 { return float64(ns/1000) / 1000 }

// KnownMS converts a time to milliseconds; nil if there is no such time.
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

// Moment formats a time to a tenth of a second, or the position if there is no time.
func Moment(ns int64, position int32) string {
	if ns == histories.UnknownTime {
		return fmt.Sprintf("event %d", position)
	}
	return timetext.Time(time.Duration(ns))
}

// Plural returns a number with the name of what is counted.
func Plural(n int, what string) string { return english.Count(n, what) }

// Prefixed returns a text after a prefix, or "" if the text is empty.
func Prefixed(prefix, s string) string {
	if s == "" {
		return ""
	}
	return prefix + s
}

// Node returns how a sentence names a node. A bare number would read as a count.
func Node(node string) string {
	switch {
	case node == "":
		return "the system"
	case strings.Trim(node, "0123456789") == "":
		return "node " + node
	}
	return node
}

// Nodes returns "a", or "a, b and c".
func Nodes(nodes []string) string {
	names := slices.Sorted(slices.Values(nodes))
	for i := range names {
		names[i] = Node(names[i])
	}
	return english.List(names)
}

// NoLeader is who leads a partition without a leader.
const NoLeader = "nobody"

// Leadership splits a value of the model Leadership: "b2/5" has the leader b2 and the epoch 5. The epoch may be missing.
func Leadership(v histories.Value) (leader, epoch string, ok bool) {
	text, ok := v.AsString()
	leader, epoch, _ = strings.Cut(text, "/")
	if leader == "none" {
		leader = NoLeader
	}
	return leader, epoch, ok
}
