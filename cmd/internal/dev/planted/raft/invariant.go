package raft

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/host"
)

// safety checks the properties from which Raft's proof follows. It remembers what it has seen in one trial.
type safety struct {
	votes   map[ballot]string
	leaders map[int]string // by term
	// committed has the terms of entries by their index, and newest the highest such index.
	committed map[int]int
	newest    int
}

// A ballot is a node's one vote in a term.
type ballot struct {
	voter string
	term  int
}

// logEnd is what an election compares of a node, and whether that has the newest committed entry.
type logEnd struct {
	name        string
	term, index int
	isComplete  bool
}

// Invariant is for inprocess.Cluster.
func Invariant() func(map[string]host.Store) error {
	s := &safety{votes: map[ballot]string{}, leaders: map[int]string{}, committed: map[int]int{}}
	return func(nodes map[string]host.Store) (err error) {
		names := slices.Sorted(maps.Keys(nodes))
		for _, name := range names {
			err = errors.Join(err, s.note(nodes[name].(*node)))
		}
		var ends []logEnd
		for _, name := range names {
			ends = append(ends, s.endOf(nodes[name].(*node)))
		}
		return errors.Join(err, s.checkElectable(ends))
	}
}

// firstSeen returns the value that a key has, and gives it one if it has none.
func firstSeen[K, V comparable](seen map[K]V, key K, value V) V {
	if first, ok := seen[key]; ok {
		return first
	}
	seen[key] = value
	return value
}

func (s *safety) note(n *node) error {
	n.Lock()
	defer n.Unlock()
	s.newest = max(s.newest, n.commit)
	switch {
	case firstSeen(s.committed, n.commit, n.commitTerm) != n.commitTerm:
		return fmt.Errorf("%s commits entry %d of term %d, but that of term %d was committed", n.Name, n.commit, n.commitTerm, s.committed[n.commit])
	case n.vote != "" && firstSeen(s.votes, ballot{n.Name, n.term}, n.vote) != n.vote:
		return fmt.Errorf("%s votes twice in term %d", n.Name, n.term)
	case n.role == leader && firstSeen(s.leaders, n.term, n.Name) != n.Name:
		return fmt.Errorf("%s leads in term %d, as %s did", n.Name, n.term, s.leaders[n.term])
	}
	return nil
}

func (s *safety) endOf(n *node) logEnd {
	n.Lock()
	defer n.Unlock()
	return logEnd{n.Name, n.termAt(n.last()), n.last(), n.termAt(s.newest) == s.committed[s.newest]}
}

// checkElectable returns an error if a node lacks a committed entry, and another would vote for it. Of three
// nodes, these two are a majority.
func (s *safety) checkElectable(ends []logEnd) error {
	for _, candidate := range ends {
		for _, voter := range ends {
			asNew := candidate.term > voter.term || (candidate.term == voter.term && candidate.index >= voter.index)
			if asNew && voter != candidate && !candidate.isComplete {
				return fmt.Errorf("%s lacks the committed entry %d, but %s would elect it", candidate.name, s.newest, voter.name)
			}
		}
	}
	return nil
}
