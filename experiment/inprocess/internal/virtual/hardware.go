package virtual

import (
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memdisk"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// hardware is a node as the faults of disks, power and clocks see it.
type hardware struct {
	*memdisk.Disk
	node *node
}

func (h hardware) MachineAbilities() systems.MachineAbilities {
	return systems.MachineAbilities{
		AwaitTear: h.AwaitTear,
		LosePower: h.LosePower,
	}
}

// BreakDisk also tells the node of a power loss, which switches the disk off and then kills the node.
func (h hardware) BreakDisk(what systems.DiskFault) (hits func() int, heal func(), err error) {
	hits, healDisk, err := h.Disk.BreakDisk(what)
	if err != nil || !what.Off {
		return hits, healDisk, err
	}
	h.node.powerLosses.Add(1)
	return hits, func() {
		h.node.powerLosses.Add(-1)
		healDisk()
	}, nil
}
