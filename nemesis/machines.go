package nemesis

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/systems"
)

// HardwareFor returns what nodes must be started with for the actions and triggers with these names.
func HardwareFor(names []string) (h systems.Hardware) {
	for _, a := range hardwareActions() {
		if slices.Contains(names, a.name) {
			h |= a.hardware
		}
	}
	if slices.Contains(names, fsyncEvent) {
		h |= systems.Disks
	}
	return h
}

// withHardware returns the action for clusters that have some hardware.
func (a action) withHardware(h systems.Hardware) action {
	a.hardware = h
	a.available = hardwareNeeded(h)
	return a
}

func hardwareNeeded(h systems.Hardware) func(systems.Shape) error {
	return func(s systems.Shape) error {
		if err := nodesNeeded(1)(s); err != nil {
			return err
		}
		return s.Equipment.Lacks(h)
	}
}

// forEachMachine calls do for the machines of all nodes at once, with each node's index.
func forEachMachine(c systems.Cluster, nodes []string, do func(int, systems.Machine) error) error {
	return forEachNode(nodes, func(node string) error {
		m := systems.MachineOf(c, node)
		if m == nil {
			return fmt.Errorf("%s was started without a disk and a clock of its own", node)
		}
		if err := do(slices.Index(nodes, node), m); err != nil {
			return fmt.Errorf("%s: %w", node, err)
		}
		return nil
	})
}
