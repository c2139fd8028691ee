package formats

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// This file has the additional fields that relate operations to leaders.

const (
	shardField    = "shard"
	earliestField = "earliest"
)

// mattersForRegisters reports whether package histories looks at an additional field of a read or a write.
func mattersForRegisters(f histories.Field) bool { return f == finalMark || f.Name == shardField }

// acceptShards takes the field shard from those without a role, if leaders lead its values. Where operations have no
// keys, it may still be their key.
func (r *reading) acceptShards(h *histories.History) {
	if !h.HasShards() || (h.Keys[0].IsNil() && len(h.Data.StepKeys()) == 0) {
		return
	}
	outdated := r.idleFieldsNote()
	r.notes = slices.DeleteFunc(r.notes, func(note string) bool { return note == outdated })
	r.idle = slices.DeleteFunc(r.idle, func(idle *idleField) bool { return idle.name == shardField })
	r.noteIdleFields()
}

// convertEarliest converts the field earliest of an event as its time was converted. A value that does not fit
// the file's clock stays as it is, and counts nanoseconds since the start.
func (f *file) convertEarliest(it *item) {
	i := slices.IndexFunc(it.Extra, func(x histories.Field) bool { return x.Name == earliestField })
	if i < 0 || it.Time == histories.UnknownTime {
		return
	}
	s, err := parseStamp(it.Extra[i].Value, f.layout.units[timeRole])
	if err != nil || !s.known {
		return
	}
	n, err := f.nanoseconds(s)
	if sinceOrigin := n - f.clock.origin; err == nil && sinceOrigin <= it.Time && (f.clock.origin <= 0 || n > f.clock.origin/2) {
		it.Extra[i].Value = histories.Int(max(0, sinceOrigin))
	}
}
