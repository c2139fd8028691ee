// Package seeded is the part of a guest that talks to its host. Package syscall imports it, so it begins before any
// code that could see the real machine. In other programs it does nothing.
package seeded

import (
	"internal/runtime/syscall/linux"
	"runtime"
	"sync"
	"unsafe"
)

// The numbers of Linux that this package needs.
const (
	sysRead, sysWrite, sysClose, sysMmap, sysPwrite, sysWritev = 0, 1, 3, 9, 18, 20
	sysSetsockopt, sysFcntl, sysExitGroup, sysAccept4          = 54, 72, 231, 288
	sysFsync, sysFdatasync                                     = 74, 75

	errInterrupted, errAgain = 4, 11
)

// ourFolders is empty, since the network and the disks are in the host.
var ourFolders []string

var (
	box *mailbox
	// mainModule is the path of the program's module.
	mainModule string
	// mu is only for the race detector, which does not know that goroutines take turns.
	mu sync.Mutex
)

func init() {
	if SeededHooks.enterAsGuest == nil {
		return
	}
	openMailbox()
	runtime.Gosched() // goroutines of earlier packages reach their first wait
	setHooks()
	SeededHooks.enterAsGuest()
	AsKernel(func() {
		mainModule = box.text()
		awaitTurn()
	})
	hurry = make(chan struct{}, 1)
	go carryTurns()
	go carryCalls()
	if box.debugging&StopAtStart != 0 {
		runtime.Breakpoint() // the node is about to start: set your breakpoints, and continue
	}
}

func openMailbox() {
	const readAndWrite, shared, setFlags, closeOnExec = 3, 1, 2, 1
	address, _, errno := linux.Syscall6(sysMmap, 0, sharedSize, readAndWrite, shared, memoryFile, 0)
	if errno != 0 {
		panic("stalemate: the program cannot map the memory of its trial")
	}
	box = *(**mailbox)(unsafe.Pointer(&address))
	box.guestAddress = address
	for fd := uintptr(memoryFile); fd < lifelineFile; fd++ {
		linux.Syscall6(sysFcntl, fd, setFlags, closeOnExec, 0, 0, 0)
	}
}

// carryTurns is the courier.
func carryTurns() {
	SeededHooks.setInKernel(true)
	for {
		box.nextTimer = SeededHooks.awaitOthers()
		box.isBusy = false
		awaitTurn()
	}
}

// hurry gets a value at the first call of a turn that usually takes no time. isHurried is set from then on.
var (
	hurry     chan struct{}
	isHurried bool
)

// carryCalls ends a turn early for such a call. Like any goroutine, it runs when the seed says so. Without it, all
// other goroutines would overtake the caller each time, and a race that the caller has to win would never show.
func carryCalls() {
	SeededHooks.setInKernel(true)
	for range hurry {
		box.isBusy = true
		awaitTurn()
	}
}

// awaitTurn wakes the host, and obeys it until the next turn has begun.
func awaitTurn() {
	mu.Lock()
	defer mu.Unlock()
	box.instant = SeededHooks.instant()
	for {
		passByte(sysWrite, doneFile)
		passByte(sysRead, ordersFile)
		if box.order == takeTurn {
			break
		}
		answerQuestion(&box.question)
	}
	followClock()
	takeForecasts()
	takeAnswers()
}

var passedByte byte

func passByte(call, fd uintptr) {
	for {
		n, _, errno := linux.Syscall6(call, fd, uintptr(unsafe.Pointer(&passedByte)), 1, 0, 0, 0)
		if n == 1 {
			return
		}
		if errno != errInterrupted { // the host has ended
			linux.Syscall6(sysExitGroup, 1, 0, 0, 0, 0, 0)
		}
	}
}

var nodeClock Clock

func followClock() {
	SeededHooks.preemption = box.preemption
	SeededHooks.historyBegan = box.historyBegan
	if box.clock != nodeClock { // which may have changed during a pause
		nodeClock = box.clock
		SeededHooks.setInstant(clockState{now: min(nodeClock.since, box.instant.now)})
		SeededHooks.setClock(SeededHooks.process(), nodeClock)
	}
	SeededHooks.setInstant(box.instant)
}

func answerQuestion(q *Request) {
	yes := false
	switch box.order {
	case deliverSignal:
		yes = SeededHooks.process().Signal(int(q.Number))
	case makeCall:
		c := SystemCall{Number: q.Number, Args: q.Args}
		if box.length > 0 {
			c.SetPointer(0, unsafe.Pointer(&box.data))
		}
		q.Result, q.Errno = c.makeForReal()
	case describeCaller:
		stack := make(Stack, deepestStack)
		stack = stack[:SeededHooks.callers(slots[q.ID].goroutine, stack)]
		box.setText(stack.ProgramCaller())
		yes = stack.PreparesChild()
	case listStacks:
		box.setText(AllStacks())
	case listLocks:
		box.setText(Locks())
	}
	if yes {
		q.Result = 1
	}
}

func (c *SystemCall) makeForReal() (result, errno uintptr) {
	a := c.currentArgs()
	result, _, errno = linux.Syscall6(c.Number, a[0], a[1], a[2], a[3], a[4], a[5])
	return result, errno
}
