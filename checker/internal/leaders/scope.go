package leaders

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file says which leader is responsible for an operation. A leader leads the cluster, one key
// or one shard. The cluster's leader is not responsible for a key that has leaders of its own:
//
//	n1 leads the cluster, and n2 leads the key x
//	n3 takes over the cluster
//	a read of x at n1 returns an old value
//
// n1 is a deposed leader, but not of x. So the read neither counts as a deposed leader's stale
// read, nor as a test of a deposed leader.
//
// The thing that a leader leads is identified by a histories.Value, which we call the "led key". It
// is the name of the key or the shard, or Nil for the cluster. Above, the led key of x is x, and
// the led key of any other key is Nil.

// Scopes maps operations and their keys to led keys.
type Scopes struct {
	h *histories.History
	// led has the keys and shards that have leaders of their own.
	led map[histories.Value]bool
	// ofKey has the led key for each key of an operation, and ofStepKey for each key of a step in a
	// transaction. Both are empty if led is.
	ofKey, ofStepKey []histories.Value
	// ledAreShards is set if the entries of led must be shards, because none of them is a key of
	// any operation. An operation that names no shard may then belong to any of them.
	ledAreShards bool
	// valuesAreLeaders is set if the values of registers are the names of leaders, as in the model
	// Leadership.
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
	// A term does not say whether its Key names a key or a shard. The loop above has guessed shards,
	// except in the model Leadership. resolveLedKey withdraws that guess if an entry of led turns out
	// to be one of the history's keys.
	for _, key := range h.Keys {
		s.ofKey = append(s.ofKey, s.resolveLedKey(key))
	}
	for _, key := range h.Data.StepKeys() {
		s.ofStepKey = append(s.ofStepKey, s.resolveLedKey(h.Data.Unpack(key)))
	}
	for i := 0; h.HasShards() && i < len(h.Operations); i++ {
		s.assignKeysToShard(&h.Operations[i])
	}
	return s
}

// assignKeysToShard notes that the keys of an operation belong to the operation's shard. Other
// operations on these keys then need not name the shard.
func (s *Scopes) assignKeysToShard(op *histories.Operation) {
	for a := range written.Accesses(s.h, op) {
		led := s.ledEntryOf(a.Key)
		*led = cmp.Or(*led, s.h.ShardOf(op))
	}
}

// ledEntryOf returns the entry of ofKey or ofStepKey for a key. A history has one table of keys for plain
// operations, and one for the steps of transactions. A negative written.Key is the bitwise complement of
// an index into the second table.
func (s *Scopes) ledEntryOf(key written.Key) *histories.Value {
	if key < 0 {
		return &s.ofStepKey[^key]
	}
	return &s.ofKey[key]
}

// resolveLedKey returns the led key for a key of the history: the key itself if it has leaders of its
// own, and otherwise Nil. In the first case it also clears ledAreShards.
func (s *Scopes) resolveLedKey(key histories.Value) histories.Value {
	if !s.led[key] {
		return histories.Nil
	}
	s.ledAreShards = false
	return key
}

// LedKeys counts the keys and shards that have leaders of their own.
func (s *Scopes) LedKeys() int { return len(s.led) }

// AsBroker reports whether an operation asks a Kafka broker who leads a partition, in the model
// Leadership. A controller that is also a broker answers that as any other broker does, so no
// leader is responsible.
func (s *Scopes) AsBroker(op *histories.Operation) bool {
	return s.valuesAreLeaders && (s.h.Paths[op.Path] == "broker" || s.h.Paths[op.Path] == "role")
}

// LedKeyOf returns the led key for an operation on one key: that key, its shard, or Nil for the
// cluster.
func (s *Scopes) LedKeyOf(read *histories.Operation) histories.Value {
	if shard := s.h.ShardOf(read); !shard.IsNil() {
		return shard
	}
	return s.LedKeyFor(written.Key(read.Key))
}

// LedKeyFor is like LedKeyOf, but takes a key.
func (s *Scopes) LedKeyFor(key written.Key) histories.Value {
	if len(s.led) == 0 {
		return histories.Nil
	}
	return *s.ledEntryOf(key)
}

// appendLedKeys appends the led keys of any operation. A transaction may have several, and an
// operation for which AsBroker is true has none.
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

// writesUnder reports whether a write changes a key whose led key is led. A transaction may write
// under one leader, and only read under another.
func (s *Scopes) writesUnder(write *histories.Operation, led histories.Value) bool {
	for a := range written.Accesses(s.h, write) {
		if a.Changes() && s.LedKeyFor(a.Key) == led {
			return true
		}
	}
	return false
}

// NamesLeaders reports whether the values of an operation's key are the names of leaders. In the
// model Leadership that is true of every key, except for keys that have leaders of their own. Such
// keys hold ordinary data, unless their leaders come from polls of these very keys.
func (s *Scopes) NamesLeaders(op *histories.Operation) bool {
	return s.valuesAreLeaders && (s.h.HasRoleAnswers() || s.LedKeyOf(op).IsNil())
}

// isKeyUnder reports whether led is the led key of a key. The caller must have taken the key from
// an operation that belongs to led. If the history has shards, the answer is then always yes, since
// all keys of an operation are in one shard.
func (s *Scopes) isKeyUnder(led histories.Value, key written.Key) bool {
	return s.h.HasShards() || s.LedKeyFor(key) == led
}
