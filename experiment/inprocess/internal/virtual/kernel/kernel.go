// Package kernel answers the system calls of nodes under the seeded runtime. Their sockets come from
// package memnet. Their files are real, and each change of one is also made on a disk of package
// memdisk, which has the faults. table_linux_amd64.go says what becomes of each call. What is not
// simulated is reported as a [Remark].
//
// Only one goroutine runs at a time, and it is not interrupted unless it waits. The locks are for the race detector.
//
// Packages memnet and memdisk list how the network and the disks differ from Linux. This package adds these differences:
//
//   - The descriptors of sockets are too large for select, and TCP_INFO has no statistics.
//   - O_DIRECT checks the alignment of the offset and the length, but not of the buffer.
//   - splice, and copy_file_range within one file, fail with EINVAL. Go then reads and writes.
//   - F_SETLK keeps out no other node, since one real process holds the files of all.
//   - A Unix socket has no faults, and cannot pass descriptors. A file that is left over blocks a bind only in the
//     node's Dir and in a program's TMPDIR, since other files may belong to other nodes.
//   - A file's time of access is the time of its last change, and the time used by the processor is always 0.
//   - An open of a FIFO that waits for the other end stops the clock.
package kernel

import (
	"cmp"
	"io"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memdisk"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memnet"
)

// Kernel implements seeded.Kernel.
type Kernel struct {
	mu        sync.Mutex
	processes map[seeded.Process]*Process
	// running has the processes that have not ended.
	running []*Process
	// harness stands for the goroutines that belong to no node. It has no sockets and no directory.
	harness Process
	// source is the real working directory, which is the directory of the test's package.
	source       string
	report       func(Remark)
	reported     map[Remark]bool
	awaitedInput atomic.Bool
	descriptors
}

// AwaitedInput reports whether a node has waited for its standard input.
func (k *Kernel) AwaitedInput() bool { return k.awaitedInput.Load() }

// New returns a kernel without a process. report is called with the kernel's lock held.
func New(report func(Remark)) *Kernel {
	source, _ := syscall.Getwd() // without one, no relative path leads to a file of the test
	return &Kernel{
		processes: map[seeded.Process]*Process{}, source: strings.TrimSuffix(source, "/"),
		report: report, reported: map[Remark]bool{},
	}
}

// Process is one start of a node.
type Process struct {
	Hostname string
	Sockets  *memnet.Sockets
	// Files has the mirror of Dir, which is an absolute path without symbolic links.
	Files *memdisk.Volume
	Dir   string
	// Stdout and Stderr take what it writes to these descriptors.
	Stdout, Stderr io.Writer
	// ClosedInput makes its standard input empty. Otherwise a read of it waits for ever.
	ClosedInput bool
	// Exit and Panic are called by the goroutine that does that, which then never runs again.
	Exit  func(status int)
	Panic func(value any)
	// BootedAt is the reading of seeded.Monotonic at which its machine was switched on.
	BootedAt time.Duration

	// The kernel's lock guards the rest.
	ended bool
	// tempDir is the temporary directory of a guest.
	tempDir string
	processState
	Habits
}

// Habits say how a process has used its directory.
type Habits struct {
	// LockedRecords is set if it has taken a lock with F_SETLK, which belongs to the whole real process.
	LockedRecords bool
	// Bypassed is set if C code or a child of its program may have changed files behind the mirror.
	Bypassed bool
}

// Program is what a node runs as a real process.
type Program struct {
	seeded.GuestCommand
	TempDir string
	// Output is its standard output and error.
	Output io.Writer
	// IsTool is set for a program that runs beside the node's own.
	IsTool bool
	// Clock returns the node's clock.
	Clock func() seeded.Clock
	// Rests is called once, when the program first waits for something other than its disk.
	Rests func()
	// Ended is told how the process has ended by itself, and what Go's runtime and C code have printed in its last turn.
	Ended func(status int, lastWords string)
}

// Add makes the system calls of the goroutines with this id count as calls of the process p.
func (k *Kernel) Add(id seeded.Process, p *Process) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !p.ended {
		k.running = append(k.running, p)
	}
	k.processes[id] = p
}

// End frees the locks, files and mappings of a process, and keeps it from its directory.
func (k *Kernel) End(p *Process) Habits {
	k.mu.Lock()
	defer k.mu.Unlock()
	p.ended = true
	k.running = slices.DeleteFunc(k.running, func(other *Process) bool { return other == p })
	seeded.AsKernel(func() { k.releaseProcess(p) })
	return p.Habits
}

// callingProcess returns the process of the calling goroutine, or nil for stalemate itself.
func (k *Kernel) callingProcess() *Process {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.processes[seeded.Current()]
}

func (k *Kernel) Lookup(name string) (ip [4]byte, found bool) {
	p := k.callingProcess()
	if p == nil {
		return ip, false
	}
	address, found := p.Sockets.Lookup(cmp.Or(name, p.Hostname))
	return address.As4(), found
}

func (k *Kernel) NameOf(ip string) string {
	p := k.callingProcess()
	address, err := netip.ParseAddr(ip)
	if p == nil || err != nil {
		return ""
	}
	return p.Sockets.NameOf(address.Unmap())
}

func (k *Kernel) Exit(status int) {
	seeded.AsKernel(func() { k.callingProcess().Exit(status) })
	select {}
}

func (k *Kernel) Panic(value any) {
	seeded.AsKernel(func() { k.callingProcess().Panic(value) })
	select {}
}
