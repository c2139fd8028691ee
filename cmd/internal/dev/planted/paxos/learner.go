package paxos

import (
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
)

// choose notes that a majority has cast a vote. Slots are chosen in any order, and applied in order.
func (s *Store) choose(v vote) {
	if v.slot > s.applied {
		s.chosen[v.slot] = v.command
		s.applyChosen()
	}
}

func (s *Store) applyChosen() {
	for s.chosen[s.applied+1] != "" {
		s.applied++
		s.apply(s.chosen[s.applied])
	}
}

func (s *Store) apply(c command) {
	if c == noOp {
		return
	}
	words := strings.Split(string(c), " ")
	id := words[0]
	key := words[2]
	var a answer
	if words[1] == "cas" && s.data[key] != words[4] {
		a.err = inprocess.ErrConflict
	} else {
		s.set(key, words[3])
	}
	if answers, ok := s.waiting[id]; ok {
		delete(s.waiting, id)
		answers <- a
	}
}

func (s *Store) set(key, value string) {
	if old, ok := s.data[key]; ok {
		s.digest -= checksum(key + " " + old)
	}
	s.data[key] = value
	s.digest += checksum(key + " " + value)
}

// pairs returns the items of a snapshot.
func (s *Store) pairs() []string {
	items := slices.Sorted(maps.Keys(s.data))
	for i, key := range items {
		items[i] = key + " " + s.data[key]
	}
	return items
}

func (s *Store) install(m message) {
	clear(s.data)
	s.digest = 0
	for _, item := range m.items {
		key, value, _ := strings.Cut(item, " ")
		s.set(key, value)
	}
	s.applied = max(s.applied, m.applied)
	s.applyChosen()
}

// sendCatchUp sends the commands after a slot, or a snapshot if one of them is gone.
func (s *Store) sendCatchUp(to string, after int) {
	var items []string
	for slot := after + 1; slot <= s.applied; slot++ {
		c, ok := s.chosen[slot]
		if !ok {
			s.send(to, snapshot, s.pairs()...)
			return
		}
		items = append(items, vote{slot: slot, command: c}.text())
	}
	s.send(to, learn, items...)
}

func (s *Store) onCatchUp(m message) {
	switch {
	case s.lead != nil: // follow relies on a leader applying only what it has proposed
	case m.kind == learn:
		for _, item := range m.items {
			s.choose(parseVote(item))
		}
	case s.wantsSnapshot(m):
		s.node.Log.Printf("installing a snapshot of slot %d", m.applied)
		s.install(m)
	}
}
