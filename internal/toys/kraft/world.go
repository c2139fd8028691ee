package kraft

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// World is where nodes run, such as the simulator's.
type World interface {
	Add(node.ID, node.New) error
	// Machine is a node that is up, nil for one that is not.
	Machine(node.ID) node.Machine
	// Role returns the node that has a role at the moment.
	Role(name string, who func() []node.ID)
}

// Add adds a cluster's controllers and brokers to a world, and defines the role
// @controller, so that faults can target the active controller.
func Add(w World, cfg Config) error {
	if err := cfg.Validate(); err != nil {
		return err
	}
	for _, id := range cfg.Controllers {
		if err := w.Add(id, NewController(cfg)); err != nil {
			return fmt.Errorf("kraft: %w", err)
		}
	}
	for _, b := range cfg.Brokers {
		if err := w.Add(protocol.Broker(b), NewBroker(cfg)); err != nil {
			return fmt.Errorf("kraft: %w", err)
		}
	}
	w.Role("controller", func() []node.ID {
		if id := ActiveController(w, cfg); id != "" {
			return []node.ID{id}
		}
		return nil
	})
	return nil
}

// ActiveController returns the active controller, or an empty ID if there is none. If a
// deposed one still believes that it is active, the one with the newest epoch counts.
func ActiveController(w World, cfg Config) node.ID {
	best, epoch := node.ID(""), int32(-1)
	for _, id := range cfg.Controllers {
		if c, ok := w.Machine(id).(*Controller); ok && c.Active() && c.replica.Standing().Epoch > epoch {
			best, epoch = id, c.replica.Standing().Epoch
		}
	}
	return best
}
