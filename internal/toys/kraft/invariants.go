package kraft

import (
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/kraft/metadata"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/raft"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Invariants checks at every step what must hold under all faults: the safety properties of
// the metadata log (raft.Watch), and that two nodes that have applied the same offset have
// the same image. Brokers can therefore be behind, but never contradict each other.
type Invariants struct {
	*raft.Watch
	images map[int64]sighting // by offset
	nodes  map[node.ID]*looked
}

// looked is how far a node has been checked since it booted.
type looked struct {
	machine node.Machine
	offset  int64
}

type sighting struct {
	fingerprint uint64
	by          node.ID
}

// NewInvariants returns the invariants of a cluster that has not started yet.
func NewInvariants() *Invariants {
	return &Invariants{
		Watch: raft.NewWatch(), images: map[int64]sighting{}, nodes: map[node.ID]*looked{},
	}
}

// Check returns an error if a node violates an invariant. It ignores nodes that are neither
// controllers nor brokers. It is fast if nothing has changed, so it can be called after
// every step of the node.
func (v *Invariants) Check(now time.Duration, id node.ID, m node.Machine) error {
	var image *metadata.Image
	var replica *raft.Replica
	var err error
	switch m := m.(type) {
	case *Controller:
		image, replica, err = m.image, m.replica, m.Err()
	case *Broker:
		image, replica, err = m.image, m.replica, m.Err()
	default:
		return nil
	}
	if err != nil {
		return fmt.Errorf("%s has stopped: %w", id, err)
	}
	if err := v.Observe(now, replica); err != nil {
		return err
	}
	l := v.nodes[id]
	if l == nil || l.machine != m {
		l = &looked{machine: m}
		v.nodes[id] = l
	}
	if l.offset == image.Offset {
		return nil
	}
	if image.Offset < l.offset {
		return fmt.Errorf("image of %s went back from offset %d to %d", id, l.offset, image.Offset)
	}
	l.offset = image.Offset
	f := image.Fingerprint()
	if s, ok := v.images[image.Offset]; ok && s.fingerprint != f {
		return fmt.Errorf("images differ: %s and %s have both applied the log up to offset %d", id, s.by, image.Offset)
	}
	v.images[image.Offset] = sighting{f, id}
	return nil
}
