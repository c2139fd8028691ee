package nemesis

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// Disk and clock faults work only on nodes that were started with a simulated disk or clock, which
// this package calls hardware. A systems.Machine controls the hardware of one node. This file has
// the helpers that such faults share.

// HardwareFor returns the hardware that nodes must be started with, given the names of the actions
// and events that a run uses, such as "slow-disk" and "fsync".
func HardwareFor(names []string) (h systems.Hardware) {
	for _, a := range hardwareActions() {
		if slices.Contains(names, a.name) {
			h |= a.hardware
		}
	}
	if slices.ContainsFunc(names, isFileOpEvent) {
		h |= systems.Disks
	}
	return h
}

// withHardware returns a copy of the action that is available only in clusters with this hardware.
func (a action) withHardware(h systems.Hardware) action {
	a.hardware = h
	a.available = hardwareNeeded(h)
	return a
}

// hardwareNeeded returns a check that fails for clusters whose nodes cannot have this hardware.
func hardwareNeeded(h systems.Hardware) func(systems.Shape) error {
	return func(s systems.Shape) error {
		if err := nodesNeeded(1)(s); err != nil {
			return err
		}
		return s.Equipment.Lacks(h) // nil, or an error that says what is missing
	}
}

// forEachMachine calls do in parallel for the machine of each node, with the node's index in nodes.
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
