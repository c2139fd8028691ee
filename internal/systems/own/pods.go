package own

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/places/kubernetes"
)

// enoughNodes is a size of a cluster that allows all faults. It stands for the number of pods that were
// not found yet.
const enoughNodes = 5

// Pods returns the words with which the file chooses pods as its nodes, or nil.
func (s *System) Pods() []string { return slices.Clone(s.pods) }

// UsePods makes the pods that were found the nodes of such a file.
func (s *System) UsePods(found *kubernetes.Pods) {
	if s.foundPods == nil {
		s.instances = found.NamesOf(s.instances)
		s.store.nodes = found.NamesOf(s.store.nodes)
	}
	s.foundPods = found
	s.nodes = nil
	for _, name := range found.Names() {
		s.nodes = append(s.nodes, node{name: name, line: s.line["pods"]})
	}
}

// checkPods returns an error if the keys about pods do not fit the others.
func (f *file) checkPods() error {
	if key := f.firstKey("processes", "addresses", "compose", "services", "containers", "setup"); key != "" && f.pods != nil {
		return f.fail(f.line[key], "%s cannot be used with pods, which are nodes that run already", key)
	}
	if key := f.firstKey("namespace", "context", "helper-image"); key != "" && f.pods == nil {
		return f.fail(f.line[key], "%s has no effect without pods", key)
	}
	return nil
}
