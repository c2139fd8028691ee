package incident

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// A leader leads the cluster, or a key. A key that has leaders of its own is not the business of the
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
	// ofLeaders is set if the values of registers are leaders, as in the model Leadership.
	ofLeaders bool
}

// ScopesOf returns the scopes of a history. ofLeaders is set for the model Leadership.
func ScopesOf(h *histories.History, ofLeaders bool) *Scopes {
	return newScopes(h, findTerms(h, nil), ofLeaders)
}

func newScopes(h *histories.History, all []*leaderTerm, ofLeaders bool) *Scopes {
	s := &Scopes{h: h, led: map[histories.Value]bool{}, ofLeaders: ofLeaders}
	for _, r := range all {
		if !r.Key.IsNil() {
			s.led[r.Key] = true
		}
	}
	return s
}

// asBroker reports whether an operation asks a broker who leads. A controller that is also a broker
// answers that as any other broker does.
func (s *Scopes) asBroker(op *histories.Operation) bool {
	path := s.h.Paths[op.Path]
	return s.ofLeaders && (path == "broker" || path == "role")
}

// ledKeyOf returns what the node that answers a read of one key has to lead: that key, or with Nil the cluster.
func (s *Scopes) ledKeyOf(read *histories.Operation) histories.Value {
	return s.ofKey(s.h.Keys[read.Key])
}

func (s *Scopes) ofKey(key histories.Value) histories.Value {
	if len(s.led) > 0 && s.led[key] {
		return key
	}
	return histories.Nil
}

// covers reports whether an operation is the business of the leader of a key, or with Nil of the cluster.
func (s *Scopes) covers(key histories.Value, op *histories.Operation) bool {
	switch {
	case s.asBroker(op):
		return false
	case len(s.led) == 0 || !op.F.HasSteps():
		return s.ledKeyOf(op) == key
	}
	// Messages go to their logs, which the steps name.
	from, to, told := s.h.Data.Steps(op.Result)
	if !told {
		from, to, _ = s.h.Data.Steps(op.Argument)
	}
	var led []histories.Value
	for n := from; n < to; n++ {
		index, _ := s.h.Data.StepKey(n)
		log := s.h.Data.Unpack(s.h.Data.StepKeys()[index])
		if !s.led[log] {
			log = histories.Nil
		}
		led = append(led, log)
	}
	return slices.Contains(led, key)
}

// NamesLeaders reports whether the values of an operation's key are leaders. The model Leadership also
// allows keys with data, which then have leaders of their own.
func (s *Scopes) NamesLeaders(op *histories.Operation) bool {
	return s.ofLeaders && s.ledKeyOf(op).IsNil()
}
