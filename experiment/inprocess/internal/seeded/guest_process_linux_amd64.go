package seeded

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// This file starts and ends the real process of a guest.

type realProcess struct {
	pid   int
	ended bool
	// orders and done are the host's ends of the two pipes.
	orders, done int
	// output is a file in memory, which is the real standard output and error. printed is how much of it has been read.
	output     int
	outputView []byte
	printed    int

	// files and mappings are what Close frees.
	files    []int
	mappings [][]byte
}

// StartGuest starts a program as the caller's Process. The program does nothing until its first turn.
func StartGuest(c GuestCommand, signatures *Signatures) (*Guest, error) {
	SeededHooks.passesTurns = true
	g := new(Guest)
	if err := g.start(c, signatures); err != nil {
		g.Close()
		return nil, fmt.Errorf("starting %s: %w", c.Main.Name, err)
	}
	g.awaitDone()
	if c.Debugging != 0 && g.isTraced() {
		g.box.debugging = c.Debugging
	}
	return g, nil
}

func (g *Guest) start(c GuestCommand, signatures *Signatures) error {
	memory, view, err := g.newMemory()
	if err != nil {
		return err
	}
	g.box = (*mailbox)(unsafe.Pointer(&view[0]))
	g.box.hostAddress = uintptr(unsafe.Pointer(g.box))
	g.box.signatures = *signatures
	g.box.setText(c.Main.Module)
	if g.output, g.outputView, err = g.newMemory(); err != nil {
		return err
	}
	var input, orders, lifeline, done [2]int
	for _, ends := range []*[2]int{&input, &orders, &lifeline, &done} {
		if err := unix.Pipe2(ends[:], unix.O_CLOEXEC); err != nil {
			return err
		}
		g.files = append(g.files, ends[:]...)
	}
	g.closeFile(input[1]) // only C code and children read it, and the whole cluster would wait for them
	defer g.closeFile(done[1])
	defer g.closeFile(lifeline[0])
	g.orders = orders[1]
	g.done = done[0]
	var files []uintptr
	for _, fd := range []int{input[0], g.output, g.output, 3, memoryFile: memory, ordersFile: orders[0], doneFile: done[1], lifelineFile: lifeline[0]} {
		files = append(files, uintptr(fd))
	}
	g.pid, err = syscall.ForkExec(c.Path, slices.Concat([]string{c.Path}, c.Args), &syscall.ProcAttr{
		Dir: c.Dir, Env: c.environment(), Files: files, Sys: &syscall.SysProcAttr{Setpgid: true},
	})
	if err != nil {
		return err
	}
	return KillAtEndOf(lifeline[0], -g.pid)
}

// KillAtEndOf has Linux kill a process when the other end of a pipe is closed, or a group if pid is negative. Unlike
// Pdeathsig, that does not depend on the thread that has started the process.
func KillAtEndOf(pipe, pid int) (err error) {
	for _, setting := range [][2]int{{unix.F_SETOWN, pid}, {unix.F_SETSIG, int(unix.SIGKILL)}, {unix.F_SETFL, unix.O_ASYNC}} {
		_, failure := unix.FcntlInt(uintptr(pipe), setting[0], setting[1])
		err = errors.Join(err, failure)
	}
	return err
}

// newMemory returns a large file of zeros, and its mapping.
func (p *realProcess) newMemory() (fd int, view []byte, err error) {
	if fd, err = unix.MemfdCreate("stalemate", unix.MFD_CLOEXEC|unix.MFD_ALLOW_SEALING); err != nil {
		return 0, nil, err
	}
	p.files = append(p.files, fd)
	_, err = unix.FcntlInt(uintptr(fd), unix.F_ADD_SEALS, unix.F_SEAL_SHRINK)
	if err = errors.Join(err, unix.Ftruncate(fd, sharedSize)); err != nil {
		return 0, nil, err
	}
	view, err = unix.Mmap(fd, 0, sharedSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	p.mappings = append(p.mappings, view)
	return fd, view, err
}

func (p *realProcess) closeFile(fd int) {
	_ = unix.Close(fd) // it is open
	p.files = slices.DeleteFunc(p.files, func(other int) bool { return other == fd })
}

func (p *realProcess) isTraced() bool {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.pid))
	return err == nil && !bytes.Contains(status, []byte("\nTracerPid:\t0\n"))
}

// Pid returns the real identifier of the process.
func (p *realProcess) Pid() int { return p.pid }

// newOutput returns what has been printed since the last call. While the guest runs, a look
// at the next byte saves a system call in each turn.
func (g *Guest) newOutput() []byte {
	if g.outputView[g.printed] == 0 && !g.ended {
		return nil
	}
	end, _ := unix.Seek(g.output, 0, unix.SEEK_CUR) // which the guest shares
	text := slices.Clone(g.outputView[g.printed:min(max(g.printed, int(end)), sharedSize-1)])
	g.printed += len(text)
	return text
}

// Kill ends the process and its children, and returns how the process has ended. It may be called again.
func (p *realProcess) Kill() (status unix.WaitStatus) {
	p.ended = true
	if p.pid == 0 {
		return 0
	}
	_ = unix.Kill(-p.pid, unix.SIGKILL) // until the wait, no other group can have this number
	for {
		if _, err := unix.Wait4(p.pid, &status, 0, nil); !errors.Is(err, syscall.EINTR) {
			p.pid = 0
			return status
		}
	}
}

// Close kills the guest, and frees its requests.
func (g *Guest) Close() {
	g.Kill()
	for _, fd := range g.files {
		_ = unix.Close(fd) // it is open
	}
	for _, view := range g.mappings {
		_ = unix.Munmap(view) // it may be nil
	}
	*g = Guest{realProcess: realProcess{ended: true}}
}
