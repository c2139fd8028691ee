package kernel

import (
	"runtime"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
)

// This file gives turns to the real processes of programs. Goroutines of the node stand in for the
// program's goroutines: one passes the turns, and one makes each call that the program waits for. So a
// pause or a kill of the node holds them.

type guest struct {
	*seeded.Guest
	kernel  *Kernel
	process *Process
	// habits points to the node's Habits.
	habits  *Habits
	command seeded.GuestCommand
	// children is handed to the guest's process once the guest may have child processes. Until then
	// nobody has to look for them.
	children *children
	// woken has a value if the guest needs a turn.
	woken chan struct{}
	forecaster
}

// Exec starts a program as a part of the caller's node.
func (k *Kernel) Exec(program Program) (err error) {
	node := k.callingProcess()
	g := &guest{kernel: k, habits: &node.Habits, command: program.GuestCommand, woken: make(chan struct{}, 1)}
	g.process = &Process{
		Hostname: node.Hostname, Sockets: node.Sockets, Files: node.Files, Dir: node.Dir, BootedAt: node.BootedAt,
		Stdout: program.Output, Stderr: program.Output, ClosedInput: node.ClosedInput || program.IsTool, tempDir: program.TempDir,
		processState: processState{guest: g, workingDir: nodePath{name: program.Dir}},
	}
	g.changed = []uintptr{uintptr(unix.Stdout), uintptr(unix.Stderr)}
	seeded.AsKernel(func() {
		k.mu.Lock()
		defer k.mu.Unlock()
		if g.Guest, err = seeded.StartGuest(program.GuestCommand, allSignatures()); err != nil {
			return
		}
		g.children = newChildren(g.Pid())
		g.children.markParent()
		g.swapUmask(usualUmask)
		if program.IsTool {
			node.tools = append(node.tools, g)
		} else {
			node.program = g
		}
		go seeded.AsKernel(func() { g.passTurns(program) })
	})
	return err
}

func (p *Process) guests() []*guest {
	if p.program == nil {
		return p.tools
	}
	return append(slices.Clip(p.tools), p.program)
}

func (g *guest) wakeUp() {
	select {
	case g.woken <- struct{}{}:
	default:
	}
}

func (g *guest) passTurns(program Program) {
	alarm := time.AfterFunc(0, g.wakeUp)
	var alarmAt time.Time
	hasRested := false
	for {
		<-g.woken
		runtime.Gosched() // so that one turn gets all that happens at this instant
		turn := g.takeTurn(program.Clock())
		if turn.Ended != nil {
			if program.IsTool {
				g.closeDescriptorsOfTool()
			}
			program.Ended(statusOf(*turn.Ended), string(turn.Printed))
			return
		}
		if len(turn.Printed) > 0 {
			_, _ = g.process.Stderr.Write(turn.Printed) // the log keeps its errors
		}
		if turn.IsBusy {
			go g.wakeUp() // a goroutine that only ever yields would be taken for one that spins
			continue
		}
		if !turn.NextTimer.IsZero() && !turn.NextTimer.Equal(alarmAt) {
			alarmAt = turn.NextTimer
			alarm.Reset(max(1, time.Until(alarmAt)))
		}
		if !hasRested && g.isAtRest() {
			hasRested = true
			program.Rests()
		}
	}
}

func (g *guest) isAtRest() bool {
	runtime.Gosched()
	return len(g.woken) == 0 && !g.process.Files.IsBusy()
}

func statusOf(s unix.WaitStatus) int {
	if s.Signaled() {
		return statusOfSignals + int(s.Signal())
	}
	return s.ExitStatus()
}

// takeTurn makes the posted calls at once, while their forecasts hold. That also takes no turn of a goroutine, so a
// further line in a log does not change the run.
func (g *guest) takeTurn(clock seeded.Clock) seeded.Turn {
	g.kernel.mu.Lock()
	defer g.kernel.mu.Unlock()
	if len(g.woken) > 0 {
		<-g.woken
	}
	g.sendForecasts()
	turn := g.TakeTurn(clock)
	for r := g.NextRequest(); r != nil; r = g.NextRequest() {
		if r.Posted {
			g.makePostedCall(r)
		} else if !g.HasEnded() {
			g.beginCall(r)
		}
	}
	return turn
}

// beginCall starts the goroutine of a call. A wait for a socket belongs to no node, so that it returns after a kill,
// and frees its memory.
func (g *guest) beginCall(r *seeded.Request) {
	begin := func() { go seeded.AsKernel(func() { g.handleRequest(r) }) }
	if r.Number == seeded.CallPoll && seeded.IsSocket(r.Args[1]) {
		seeded.OutsideOfNodes(begin)
	} else {
		begin()
	}
}

func (g *guest) makePostedCall(r *seeded.Request) {
	n, err := g.makeCall(r)
	isShort := r.Number != unix.SYS_WRITEV && n < int(r.Args[2])
	if r.Number != seeded.CallPoll && !seeded.IsSocket(r.Args[0]) && (err != nil || isShort) {
		g.kernel.reportRemarkOnce(Remark{Text: postedCallFailed})
	}
}

func (g *guest) handleRequest(r *seeded.Request) {
	g.kernel.mu.Lock()
	defer g.kernel.mu.Unlock()
	if g.HasEnded() { // and its requests are gone
		return
	}
	n, err := g.makeCall(r)
	if g.HasEnded() {
		g.wakeUp() // in case it has died at a question
		return
	}
	r.Result, r.Errno = asRegisters(n, err)
	g.Answer(r)
	g.wakeUp()
}

func (g *guest) makeCall(r *seeded.Request) (int, error) {
	e := entryOf(r.Number, true)
	g.noteChangesBy(e, r.Args)
	defer g.noteChangesBy(e, r.Args) // the guest may have had turns meanwhile
	for i, p := range e.Parameters {
		if p == aFile && !g.mayUse(int(int32(r.Args[i]))) {
			return 0, syscall.EBADF
		}
	}
	return e.dispatchCall(call{&seeded.SystemCall{Number: r.Number, Args: r.Args}, g.kernel, g.process, r})
}

// mayUse keeps a guest from the files of others. It may close a descriptor twice, whose number another node has by then.
func (g *guest) mayUse(fd int) bool {
	if fd <= unix.Stderr || seeded.IsSocket(uintptr(fd)) {
		return true
	}
	f := g.kernel.files[fd]
	return f != nil && f.opener == g.process
}

func (g *guest) killAndCloseFiles() {
	g.Close()
	g.process.children.kill()
	g.closeFiles()
}

func (g *guest) closeFiles() {
	for fd, f := range g.kernel.files {
		if f.opener == g.process {
			_ = unix.Close(fd) // it is open
			delete(g.kernel.files, fd)
		}
	}
}

// closeDescriptorsOfTool frees the ports and locks of a program that has ended while its node goes on.
func (g *guest) closeDescriptorsOfTool() {
	g.kernel.mu.Lock()
	defer g.kernel.mu.Unlock()
	g.closeFiles()
	for _, s := range g.kernel.sockets {
		if s != nil && s.opener == g.process {
			_ = s.Close() // Poll may have closed it
		}
	}
	g.process.Sockets.NoteChange()
}

// withPrograms calls f for the program of each running node.
func (k *Kernel) withPrograms(f func(node *Process, g *guest)) {
	seeded.AsKernel(func() {
		k.mu.Lock()
		defer k.mu.Unlock()
		for _, p := range k.running {
			if p.program != nil {
				f(p, p.program)
			}
		}
	})
}

// KillPrograms is called before this process exits. Linux would kill them too, but nobody would wait for that.
func (k *Kernel) KillPrograms() {
	seeded.AsKernel(func() {
		k.mu.Lock()
		defer k.mu.Unlock()
		for _, p := range k.running {
			for _, g := range p.guests() {
				g.Kill()
				g.process.children.kill()
			}
			p.children.kill()
		}
	})
}

// NoteClock lets the program of a node move its timers, after the node's clock has changed.
func (k *Kernel) NoteClock(p *Process) {
	k.withPrograms(func(node *Process, g *guest) {
		if node == p {
			g.wakeUp()
		}
	})
}

// GoroutinesOfProgram is seeded.Guest.Goroutines. It returns nothing for a node without a program.
func (k *Kernel) GoroutinesOfProgram(id seeded.Process) (stacks, locks string) {
	k.withPrograms(func(node *Process, g *guest) {
		if node == k.processes[id] {
			stacks, locks = g.Goroutines()
		}
	})
	return stacks, locks
}
