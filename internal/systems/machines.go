package systems

import (
	"context"
	"errors"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/foldercopy"
)

// Hardware is a set of things that can be done to the machine of a node.
type Hardware uint

// The members of the set.
const (
	Disks       Hardware = 1 << iota // faults of the disk, and power loss
	EmptyDisks                       // Machine.Wipe
	ClockAhead                       // a positive offset of the clock
	ClockBehind                      // a negative one
	ClockRates                       // a rate other than 1
	Dials                            // a record of the addresses that a node dials, to check cuts at proxies
	Folders                          // with Disks: a power loss that undoes changes of names, see PowerCut
	Membership                       // members that can be removed and added, which Kafka must be formatted for

	Clocks = ClockAhead | ClockBehind | ClockRates
)

// NoHardware is the empty set, for nodes whose disks and clocks get no faults.
const NoHardware Hardware = 0

// Equipment is the hardware of a system in a place. The zero value has none.
type Equipment struct {
	system System
	place  Place
}

// Lacks is like SystemAbilities.Lacks.
func (e Equipment) Lacks(h Hardware) error {
	if e.system == nil {
		return errors.New("the nodes have no disks and clocks of their own")
	}
	return e.system.Abilities().Lacks(e.place, h)
}

// ShapeIn returns the shape of a system in a place, with its equipment.
func ShapeIn(s System, p Place) Shape {
	shape := s.Shape(p)
	if (p == Processes || p == Containers) && !shape.Foreign {
		shape.Terminable = true
	}
	if s.Abilities().Lacks != nil {
		shape.Equipment = Equipment{s, p}
	}
	return shape
}

// MachineOf returns the machine of a node, or nil if it has none.
func MachineOf(c Cluster, node string) Machine {
	if machine := c.Abilities().Machine; machine != nil {
		return machine(node)
	}
	return nil
}

// FlushDisks makes all that some nodes have written count as synced. Servers do not expect to
// lose power right after their first start: ZooKeeper never syncs its first snapshot.
func FlushDisks(c Cluster, nodes []string) {
	for _, node := range nodes {
		if m := MachineOf(c, node); m != nil {
			m.Flush()
		}
	}
}

// Machine is the disk and the clock of one node.
type Machine interface {
	// DiskUsed reports whether the node has ever written to the disk.
	DiskUsed() bool
	// BreakDisk puts a fault in force until heal is called. Faults may overlap. hits returns
	// how many of the node's calls it has affected. A node that ends after an
	// injected error does not count as having died: the caller has to start it again.
	BreakDisk(DiskFault) (hits func() int, heal func(), err error)
	// AwaitSync waits for the n-th sync from now of a file whose name matches a pattern of
	// path.Match. That sync waits until release is called.
	AwaitSync(ctx context.Context, pattern string, n int) (release func(), err error)
	// Flush makes all that the node has written count as synced.
	Flush()
	// DropUnsynced undoes the writes that were not synced. The node must not be running.
	DropUnsynced(context.Context) error
	// Wipe leaves only the files that the node was installed with. It must not be running.
	Wipe() error
	// SkewClock adds an offset to the clock and multiplies its rate, until heal is called.
	SkewClock(offset time.Duration, rate float64) (heal func() error, err error)
	// MachineAbilities returns what else the machine can do.
	MachineAbilities() MachineAbilities
}

// FileOpKind is a way in which a node changes what a crash would leave on its disk.
type FileOpKind string

// The kinds, by their names in a schedule.
const (
	FileSync     FileOpKind = "fsync"
	FileRename   FileOpKind = "rename"
	FileTruncate FileOpKind = "truncate" // which shortens a file, also when the file is opened
	FileRemove   FileOpKind = "remove"
	// ProcessStart stands for the operation before the first one of a process. It has no file.
	ProcessStart FileOpKind = "start"
)

// FileOp is an operation on a file or folder.
type FileOp struct {
	Kind FileOpKind `json:"kind"`
	// Name has no folder. Of a rename, it is the old name.
	Name string `json:"name,omitempty"`
}

// A FileOpObserver is told of a node's operation and of the one before it. It must not block. If it returns a function,
// the disk is stopped as by MachineAbilities.AwaitFileOp, and goes on when that function has run.
type FileOpObserver func(op, previous FileOp) (whileStopped func())

// DiskCopy is what a crash would leave of a node's data.
type DiskCopy struct {
	// Killed has the files as they are, and PowerLost has them without the writes that were not synced.
	Killed, PowerLost foldercopy.Folder
	// Loss describes the difference.
	Loss         histories.DiskLoss
	Installation Installation
}

// Installation describes what a node was given before its first start. The same node of another cluster has been given
// another folder, and a configuration that names it.
type Installation struct {
	// Home is the path of the node's folder as the node sees it.
	Home string `json:"home"`
	// Checksums has the SHA-256 of each file that was installed among the node's data, by its path there.
	Checksums map[string]string `json:"checksums,omitempty"`
}

// PowerCut is what a power loss does besides dropping unsynced writes.
type PowerCut struct {
	Tear  bool   // files keep the first part of their last unsynced write of several sectors
	Seed  uint64 // chooses that part
	Names bool   // what was created, renamed or deleted since the last sync is undone; it needs Folders
}

// DiskFault is what is wrong with a disk.
type DiskFault struct {
	Delay   time.Duration // of each sync
	Stalled bool          // syncs wait
	Failing bool          // syncs fail with EIO
	Full    bool          // writes fail with ENOSPC
	Off     bool          // writes and syncs wait
}
