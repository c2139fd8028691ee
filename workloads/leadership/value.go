package leadership

import (
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// Value returns the value that records a leader in a leader epoch: "b2/5", or "none/6" if
// the partition has no leader.
func Value(leader, epoch int32) histories.Value { return histories.String(Text(leader, epoch)) }

// Move returns the invocation of a request for another leader. It has no value: what is
// written, the leader with its new epoch, is known only from the answer.
func Move(p protocol.Partition, do Action, target int32) histories.Event {
	return histories.Event{F: "write", Key: histories.String(p.String()), Extra: []histories.Field{
		{Name: "request", Value: histories.String(string(do) + " b" + strconv.Itoa(int(target)))},
		{Name: "target", Value: histories.Int(int64(target))},
	}}
}

// Elects reports whether Move has made an event. If that asks for an election, it also returns the broker, and else 0.
func Elects(e *histories.Event) (target int32, isMove bool) {
	requestedLeader, _ := intField(e, "target")
	target = int32(requestedLeader)
	if target != 0 && slices.Contains(e.Extra, Move(protocol.Partition{}, Elect, target).Extra[0]) {
		return target, true
	}
	return 0, target != 0
}

// Text returns Value as a string.
func Text(leader, epoch int32) string {
	who := "none"
	if leader != protocol.NoLeader {
		who = "b" + strconv.Itoa(int(leader))
	}
	return who + "/" + strconv.Itoa(int(epoch))
}

// ParseText is the inverse of Text.
func ParseText(text string) (leader, epoch int32, ok bool) {
	who, number, found := strings.Cut(text, "/")
	e, err := strconv.ParseInt(number, 10, 32)
	if !found || err != nil {
		return 0, 0, false
	}
	if who == "none" {
		return protocol.NoLeader, int32(e), true
	}
	n, err := strconv.ParseInt(strings.TrimPrefix(who, "b"), 10, 32)
	return int32(n), int32(e), err == nil && strings.HasPrefix(who, "b")
}
