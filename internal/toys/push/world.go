package push

import (
	"errors"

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

// Look reads a node of the store directly, without a session or a delay.
type Look func(path string) (node.Stat, []byte, bool)

// Add adds the nodes of a cluster to a world, controllers first, and defines the role
// @controller, so that faults can target the active controller.
func Add(w World, store Look, cfg Config) error {
	if err := cfg.Validate(); err != nil {
		return err
	}
	if store == nil {
		return errors.New("push: the controllers need a store; configure one in the world")
	}
	for _, id := range cfg.ControllerIDs() {
		if err := w.Add(id, NewController(cfg)); err != nil {
			return err
		}
	}
	for _, id := range cfg.BrokerIDs() {
		if err := w.Add(id, NewBroker(cfg)); err != nil {
			return err
		}
	}
	w.Role("controller", func() []node.ID {
		if id := ActiveController(w, store); id != "" {
			return []node.ID{id}
		}
		return nil
	})
	return nil
}

// ActiveController returns the controller that holds /controller in the store, if it is up
// and knows that it was elected; otherwise an empty ID. It never returns a deposed
// controller that still believes it is active.
func ActiveController(w World, store Look) node.ID {
	_, data, ok := store(controllerPath)
	if !ok {
		return ""
	}
	id := protocol.Node(controllerIn(data))
	if c, ok := w.Machine(id).(*Controller); !ok || !c.active {
		return ""
	}
	return id
}
