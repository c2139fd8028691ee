package leaders

import (
	"cmp"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// Some histories have no events about leaders. Instead, each answer says whether its node was leader or follower. This
// file infers the events from those roles, so that the rest of the package needs to know only events:
//
//	answer                   inferred event
//	a answers as leader      a leads
//	b answers as leader      b leads
//	a answers as leader      a claims (it still takes itself for the leader), just after that answer
//	a answers as follower    a resigns, just before that request
//
// The third answer may also mean that a was elected again. If the answers have epochs, those decide. Otherwise a counts
// as deposed, unless hasReturned finds a sign of a new election. Both conclusions rest on the assumption answer-order.
//
// If the history records some of these events itself, they are processed in order with the answers, and only the
// missing events are added.
//
// A leadership is whatever has a leader of its own: the cluster, a key or a shard. This file splits the answers by
// leadership, and adds the inferred events to the history. role_tracer.go walks through the answers of one leadership
// and writes the events. role_decisions.go decides what an answer as leader means, and role_look_ahead.go finds the
// evidence for that in the answers that follow. role_epochs.go handles the epochs on all other answers.

// assumedFlag is the name of a field that every inferred election has. Its value says whether the
// election rests on the assumption answer-order.
const assumedFlag = "assumed"

// WithInferredTerms returns a fork of a history that also has the events which the roles on its answers imply. The new
// events share their positions with existing events, so that none is renumbered. It returns h itself if h already has
// inferred elections. The other parameters are as for NewTimeline.
func WithInferredTerms(h *histories.History, roles *recorded.Roles, values func() *written.Index, valuesAreLeaders bool) *histories.History {
	if slices.ContainsFunc(h.Faults, isInferredElection) {
		return h
	}
	evidence := sync.OnceValue(func() *missFinder { return newMissFinder(&indexedHistory{h: h, roles: roles, values: values()}) })
	terms := h.Terms()
	scopes := ScopesOfTerms(h, terms, valuesAreLeaders)
	byKey, lacksRoles := collectSightings(h, roles, scopes)
	keys, reports := reportsByKey(h)
	if scopes.LedKeys() > 0 && len(reports[histories.Nil]) == 0 {
		// The history records leaders of keys, but none of the cluster (Nil). So the remaining answers are probably about
		// keys too, and need not have one common leader.
		delete(byKey, histories.Nil)
	}
	var events []histories.Event
	for _, key := range keys {
		t := termTracer{
			h:            h,
			roles:        roles,
			evidence:     evidence,
			key:          key,
			nodes:        map[string]*tracedNode{},
			highestEpoch: noEpochYet,
			reports:      reports[key],
		}
		events = append(events, t.trace(byKey[key])...)
		delete(byKey, key) // a key may be listed several times, and is traced once
	}
	namesNoLeaderOrMember := len(terms) == 0 && len(h.Groups()) == 0
	if len(events) > 0 && namesNoLeaderOrMember {
		events = append(events, inferredMembers(h, lacksRoles))
	}
	fork := h.Fork()
	fork.Faults = slices.Concat(h.Faults, events) // Faults has all events that are not from a client
	slices.SortStableFunc(fork.Faults, func(a, b histories.Event) int { return cmp.Compare(a.Index, b.Index) })
	return fork
}

// reportsByKey returns the recorded events about roles, by the key of their leadership. keys has every key that may have
// a leadership, some of them several times. It begins with Nil, which stands for the cluster.
func reportsByKey(h *histories.History) (keys []histories.Value, reports map[histories.Value][]histories.RoleReport) {
	keys = append([]histories.Value{histories.Nil}, h.Keys...)
	for _, key := range h.Data.StepKeys() {
		keys = append(keys, h.Data.Unpack(key))
	}
	reports = map[histories.Value][]histories.RoleReport{}
	for _, r := range h.RoleReports() {
		keys = append(keys, r.Key)
		reports[r.Key] = append(reports[r.Key], r)
	}
	return keys, reports
}

// inferredMembers returns an event that lists all nodes as the cluster's members. The later stages take such a list as a
// sign that no term is missing. That is true only if each answer has a role, so otherwise the list is marked as polled.
func inferredMembers(h *histories.History, lacksRoles bool) histories.Event {
	namedNodes := h.Nodes[1:]
	members := histories.Group{Nodes: slices.Sorted(slices.Values(namedNodes))}.Event()
	members.Time = h.Operations[0].Call
	members.Extra = []histories.Field{{Name: lexicon.Polled, Value: histories.Bool(lacksRoles)}}
	return members
}

func isInferredElection(e histories.Event) bool {
	return slices.ContainsFunc(e.Extra, func(f histories.Field) bool { return f.Name == assumedFlag })
}
