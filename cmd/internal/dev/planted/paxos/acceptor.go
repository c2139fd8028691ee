package paxos

import (
	"maps"
	"slices"
	"strconv"
)

// raisePromise ends this node's part in all lower ballots.
func (s *Store) raisePromise(ballot int) {
	if ballot <= s.promised {
		return
	}
	s.resign()
	s.promised = ballot
	s.leader = ""
	s.record()
}

func (s *Store) onPrepare(from string, m message) {
	switch {
	case m.ballot < s.promised:
		s.send(from, reject)
	case s.boundByGrant() || s.holdsLease(): // the candidate will ask again
	case s.mustCatchUp(m):
		s.sendCatchUp(from, m.applied)
	default:
		s.raisePromise(m.ballot)
		s.send(from, promise, s.votesAfter(m.applied)...)
	}
}

func (s *Store) votesAfter(last int) (items []string) {
	for _, slot := range slices.Sorted(maps.Keys(s.votes)) {
		if slot > last {
			items = append(items, s.votes[slot].text())
		}
	}
	return items
}

// follow takes the sender for the leader, unless its ballot is too low. A vote in its ballot is chosen
// if the leader has applied that slot.
func (s *Store) follow(from string, m message) bool {
	if m.ballot < s.promised {
		s.send(from, reject)
		return false
	}
	s.raisePromise(m.ballot)
	s.leader = from
	for s.applied < m.applied && s.votes[s.applied+1].ballot == m.ballot {
		s.choose(s.votes[s.applied+1])
	}
	return true
}

func (s *Store) onAccept(from string, m message) {
	if !s.follow(from, m) {
		return
	}
	slots := make([]string, len(m.items))
	for i, item := range m.items {
		v := parseVote(item)
		s.cast(v)
		slots[i] = strconv.Itoa(v.slot)
	}
	s.send(from, accepted, slots...)
}

func (s *Store) cast(v vote) {
	if s.votes[v.slot] != v {
		s.votes[v.slot] = v
		s.record(v.text())
	}
}
