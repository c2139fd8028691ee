package paxos

import (
	"fmt"
	"maps"
	"slices"
)

// Invariant returns a check for one trial: all nodes, at all times, apply the same command in a slot, and have
// the same data after it.
func Invariant() func(nodes map[string]*Store) error {
	commands := sightings[command]{}
	digests := sightings[uint32]{}
	checked := map[*Store]int{}
	checkNode := func(name string, s *Store) error {
		s.mu.Lock()
		defer s.mu.Unlock()
		for slot := s.applied; slot > checked[s] && s.chosen[slot] != ""; slot-- {
			if first := commands.first(slot, name, s.chosen[slot]); first.value != s.chosen[slot] {
				return fmt.Errorf("two commands were chosen for slot %d: %q at %s, and %q at %s", slot, first.value, first.node, s.chosen[slot], name)
			}
		}
		checked[s] = s.applied
		if first := digests.first(s.applied, name, s.digest); first.value != s.digest {
			return fmt.Errorf("after slot %d, %s has other data than %s had", s.applied, name, first.node)
		}
		return nil
	}
	var names []string
	return func(nodes map[string]*Store) error {
		names = slices.AppendSeq(names[:0], maps.Keys(nodes))
		slices.Sort(names)
		for _, name := range names {
			if err := checkNode(name, nodes[name]); err != nil {
				return err
			}
		}
		return nil
	}
}

type sighting[T comparable] struct {
	node  string
	value T
}

type sightings[T comparable] map[int]sighting[T]

// first returns the earliest sighting for a slot, which may be this one.
func (all sightings[T]) first(slot int, node string, value T) sighting[T] {
	if _, ok := all[slot]; !ok {
		all[slot] = sighting[T]{node, value}
	}
	return all[slot]
}
