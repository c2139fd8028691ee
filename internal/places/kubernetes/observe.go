package kubernetes

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file has what a run and its pods tell each other about faults.

// SetFaulty says whether any fault is in force, which may make a liveness probe fail.
func (a *Adopted) SetFaulty(faulty bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.faulty = faulty
	a.healed = time.Now()
}

// wasDisturbed reports whether a fault was in force within the time that a server usually gets to shut down.
func (a *Adopted) wasDisturbed() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.faulty || time.Since(a.healed) < 30*time.Second
}

// Observe makes record the function that is told what Kubernetes, or another of its users, does to a node. Nil ends that.
func (a *Adopted) Observe(record func(histories.Fault)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.observer = record
}

func (n *node) reportOutsideFault(name, what string, traits histories.Traits, wipes bool) {
	if wipes {
		traits |= histories.Wipes
	}
	n.addWarning(what)
	n.Adopted.mu.Lock()
	defer n.Adopted.mu.Unlock()
	if n.observer != nil {
		n.observer(histories.Fault{Name: name, Targets: []string{n.name}, What: what, Traits: traits})
	}
}
