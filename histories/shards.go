package histories

import (
	"cmp"
	"fmt"
	"slices"
)

// A shard is a group of keys with one leader. An operation names its shard in the field "shard". An event about a
// leader does so too, or has it in place of a key.
const fieldShard = "shard"

// shardTable has the shards that operations name.
type shardTable struct {
	// byPosition has for each position the index of a name, plus one. It ends at the last event that has one.
	byPosition []int32
	names      []Value
	index      map[Value]int32
}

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
	t.byPosition = append(t.byPosition, make([]int32, int(position)-len(t.byPosition))...)
	t.byPosition = append(t.byPosition, t.index[name])
}

// withTermKeys returns the table with the names that the terms of a history have as their keys. It returns nil if no shard
// has a leader, since the field may then mean anything.
func (t *shardTable) withTermKeys(h *History) *shardTable {
	if len(t.names) == 0 {
		return nil
	}
	keys := h.keySpellings()
	termKeys := map[Value]Value{}
	for i := range h.Faults {
		e := &h.Faults[i]
		if _, isReport := parseRoleReport(e); !isReport {
			continue
		}
		if _, isKey := keys[LogKey(e.Key)]; isKey && !e.Key.IsNil() {
			return nil
		}
		name := cmp.Or(e.Key, e.extraField(fieldShard))
		termKeys[LogKey(name)] = cmp.Or(e.Key, shardKey(name))
	}
	if !slices.ContainsFunc(t.names, func(name Value) bool { return !termKeys[LogKey(name)].IsNil() }) {
		return nil
	}
	renamed := &shardTable{byPosition: t.byPosition}
	for _, name := range t.names {
		renamed.names = append(renamed.names, cmp.Or(termKeys[LogKey(name)], shardKey(name)))
	}
	return renamed
}

// shardKey returns the Term.Key of a shard. The shard 7 is not the key 7.
func shardKey(name Value) Value {
	if number, isNumber := LogKey(name).AsInt(); isNumber {
		return String(fmt.Sprint("shard ", number))
	}
	return name
}

// HasShards reports whether operations name shards that have leaders.
func (h *History) HasShards() bool { return h.shards != nil }

// ShardOf returns the shard of an operation, as the Key of its terms. It is Nil if the operation names none.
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
