package histories

import (
	"cmp"
	"fmt"
	"slices"
)

// A shard is a group of keys that share one leader. An operation names its shard in the field
// "shard". An event about a leader names the shard in the same field, or in its field "key". This
// file connects the two, so that the checker knows whose leadership matters for an operation. A
// Term is one node's period as a leader, and Term.Key says what the node led.

const fieldShard = "shard"

// shardTable stores the shard of each client event, because Operation has no room for it.
type shardTable struct {
	// byPosition has, for each position in the history, 1 + the index into names, or 0 if the event
	// has no shard. It ends at the last event that has one.
	byPosition []int32
	names      []Value
	index      map[Value]int32 // from a name to 1 + its index into names
}

// recordEvent stores the shard of e, if it has one. Positions must increase from call to call.
func (t *shardTable) recordEvent(e *Event, position int32) {
	name := e.extraField(fieldShard)
	if name.IsNil() {
		return
	}
	if t.index == nil {
		t.index = map[Value]int32{}
	}
	if t.index[name] == 0 {
		t.names = append(t.names, name)
		t.index[name] = int32(len(t.names))
	}
	// Pad with zeros for the events since the last one that had a shard.
	t.byPosition = append(t.byPosition, make([]int32, int(position)-len(t.byPosition))...)
	t.byPosition = append(t.byPosition, t.index[name])
}

// withTermKeys returns a copy of the table in which each shard is named as in Term.Key, so that
// callers can compare the two directly.
//
// It returns nil if no shard of an operation has a recorded leader, since the field "shard" may
// then mean anything. It also returns nil if a leader event names a key that operations use, since
// leaders then belong to single keys.
func (t *shardTable) withTermKeys(h *History) *shardTable {
	if len(t.names) == 0 {
		return nil
	}
	operationKeys := h.keySpellings()
	// termKeys maps each shard that has a leader to its Term.Key. Its keys are normalized by LogKey,
	// so that "7" and 7 name the same shard.
	termKeys := map[Value]Value{}
	for i := range h.Faults { // all events that are not from clients, not only faults
		e := &h.Faults[i]
		if _, isReport := parseRoleReport(e); !isReport {
			continue
		}
		if _, isKey := operationKeys[LogKey(e.Key)]; isKey && !e.Key.IsNil() {
			return nil
		}
		name := cmp.Or(e.Key, e.extraField(fieldShard))
		termKeys[LogKey(name)] = cmp.Or(e.Key, shardKey(name))
	}
	hasLeader := func(name Value) bool { return !termKeys[LogKey(name)].IsNil() }
	if !slices.ContainsFunc(t.names, hasLeader) {
		return nil
	}
	renamed := &shardTable{byPosition: t.byPosition}
	for _, name := range t.names {
		renamed.names = append(renamed.names, cmp.Or(termKeys[LogKey(name)], shardKey(name)))
	}
	return renamed
}

// shardKey returns the Term.Key for a shard. A number becomes a string such as "shard 7", so that
// the shard 7 is not mistaken for the key 7.
func shardKey(name Value) Value {
	if number, isNumber := LogKey(name).AsInt(); isNumber {
		return String(fmt.Sprint("shard ", number))
	}
	return name
}

// HasShards reports whether operations name shards that have leaders.
func (h *History) HasShards() bool { return h.shards != nil }

// ShardOf returns the shard of an operation, in the form that Term.Key has. It returns Nil if the
// operation names no shard.
func (h *History) ShardOf(op *Operation) Value {
	t := h.shards
	if t == nil {
		return Nil
	}
	for _, position := range [...]int32{op.Completed, op.Invoked} {
		if position >= 0 && int(position) < len(t.byPosition) && t.byPosition[position] > 0 {
			return t.names[t.byPosition[position]-1]
		}
	}
	return Nil
}
