package leaders

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// A leader leads the cluster, a key or a shard. A key that has leaders of its own is not the business of the
// cluster's leader:
//
//	b1 leads the cluster, and b2 leads the key t-0
//	b3 takes over the cluster
//	a read of t-0 at b1 returns an old value
//
// b1 is a deposed leader, but not of t-0. The read neither makes an episode of a deposed leader, nor
// tests for one.

// Scopes says whose business an operation is.
type Scopes struct {
	h *histories.History
	// led are the keys that have leaders of their own.
	led map[histories.Value]bool
	// ofKey and ofStepKey have what leads each key of operations and of their steps, by its index.
	ofKey, ofStepKey []histories.Value
	// ledAreShards is set if something is led, and none of it is a key. An operation may then belong to any of it.
	ledAreShards bool
	// valuesAreLeaders is set if the values of registers are leaders, as in the model Leadership.
	valuesAreLeaders bool
}

// ScopesOf returns the scopes of a history. valuesAreLeaders is set for the model Leadership.
func ScopesOf(h *histories.History, valuesAreLeaders bool) *Scopes {
	return ScopesOfTerms(h, h.Terms(), valuesAreLeaders)
}

// ScopesOfTerms is ScopesOf for a caller that already has the terms.
func ScopesOfTerms(h *histories.History, all []histories.Term, valuesAreLeaders bool) *Scopes {
	s := &Scopes{h: h, led: map[histories.Value]bool{}, valuesAreLeaders: valuesAreLeaders}
	for _, t := range all {
		if !t.Key.IsNil() {
			s.led[t.Key] = true
			s.ledAreShards = !valuesAreLeaders
		}
	}
	if len(s.led) == 0 {
		return s
	}
	for _, key := range h.Keys {
		s.ofKey = append(s.ofKey, s.registerKey(key))
	}
	for _, key := range h.Data.StepKeys() {
		s.ofStepKey = append(s.ofStepKey, s.registerKey(h.Data.Unpack(key)))
	}
	for i := 0; h.HasShards() && i < len(h.Operations); i++ {
		s.assignKeysToShard(&h.Operations[i])
	}
	return s
}

// assignKeysToShard notes the shard of an operation's keys, for the operations that name none.
func (s *Scopes) assignKeysToShard(op *histories.Operation) {
	for a := range written.Accesses(s.h, op) {
		led := s.ledEntryOf(a.Key)
		*led = cmp.Or(*led, s.h.ShardOf(op))
	}
}

// ledEntryOf returns where the table says what leads a key. The key of a step is stored as the complement of its index.
func (s *Scopes) ledEntryOf(key written.Key) *histories.Value {
	if key < 0 {
		return &s.ofStepKey[^key]
	}
	return &s.ofKey[key]
}

// registerKey returns a key if it has leaders of its own, and otherwise Nil. One such key clears ledAreShards.
func (s *Scopes) registerKey(key histories.Value) histories.Value {
	if !s.led[key] {
		return histories.Nil
	}
	s.ledAreShards = false
	return key
}

// LedKeys counts the keys and shards that have leaders of their own.
func (s *Scopes) LedKeys() int { return len(s.led) }

// AsBroker reports whether an operation asks a broker who leads. A controller that is also a broker
// answers that as any other broker does.
func (s *Scopes) AsBroker(op *histories.Operation) bool {
	return s.valuesAreLeaders && (s.h.Paths[op.Path] == "broker" || s.h.Paths[op.Path] == "role")
}

// LedKeyOf returns what the node that answers a read of one key has to lead: that key, its shard, or with Nil the cluster.
func (s *Scopes) LedKeyOf(read *histories.Operation) histories.Value {
	if shard := s.h.ShardOf(read); !shard.IsNil() {
		return shard
	}
	return s.LedKeyFor(written.Key(read.Key))
}

// LedKeyFor is like LedKeyOf for a key.
func (s *Scopes) LedKeyFor(key written.Key) histories.Value {
	if len(s.led) == 0 {
		return histories.Nil
	}
	return *s.ledEntryOf(key)
}

// appendLedKeys is like LedKeyOf for any operation. The steps of one may have several leaders.
func (s *Scopes) appendLedKeys(led []histories.Value, op *histories.Operation) []histories.Value {
	switch {
	case s.AsBroker(op):
		return led
	case len(s.led) == 0 || !op.F.HasSteps() || !s.h.ShardOf(op).IsNil():
		return append(led, s.LedKeyOf(op))
	}
	for a := range written.Accesses(s.h, op) {
		if key := s.LedKeyFor(a.Key); !slices.Contains(led, key) {
			led = append(led, key)
		}
	}
	return led
}

// writesUnder reports whether a write changes something under one of its leaders. A transaction may only read there.
func (s *Scopes) writesUnder(write *histories.Operation, led histories.Value) bool {
	for a := range written.Accesses(s.h, write) {
		if a.Changes() && s.LedKeyFor(a.Key) == led {
			return true
		}
	}
	return false
}

// NamesLeaders reports whether the values of an operation's key are leaders. The model Leadership also
// allows keys with data, which then have leaders of their own.
func (s *Scopes) NamesLeaders(op *histories.Operation) bool {
	return s.valuesAreLeaders && s.LedKeyOf(op).IsNil()
}

// isKeyUnder reports whether a key of one of a leadership's operations is the business of that leadership.
func (s *Scopes) isKeyUnder(led histories.Value, key written.Key) bool {
	return s.h.HasShards() || s.LedKeyFor(key) == led
}
