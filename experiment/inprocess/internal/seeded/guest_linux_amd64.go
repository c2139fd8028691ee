package seeded

import (
	"errors"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A Guest is a real process that runs one node, as its host sees it. Its methods have to be called within [AsKernel].
// Once it has ended, questions get empty answers.
type Guest struct {
	realProcess
	box *mailbox
	// forecasts is how much of the mailbox's data they take.
	forecasts uintptr
}

// giveOrder has the guest carry out an order.
func (g *Guest) giveOrder(o guestOrder) {
	if g.ended { // its pid may be 0, and a signal to that would go to the whole group of this process
		return
	}
	g.box.order = o
	if quitting.Load() {
		_ = unix.Kill(g.pid, unix.SIGQUIT)
	} else {
		_, _ = unix.Write(g.orders, []byte{0}) // the read tells if it has ended
	}
	g.awaitDone()
}

func (g *Guest) awaitDone() {
	runningGuest.Store(int64(g.pid))
	defer runningGuest.Store(0)
	for {
		if n, err := unix.Read(g.done, []byte{0}); !errors.Is(err, syscall.EINTR) {
			g.ended = n != 1
			return
		}
	}
}

// HasEnded reports whether the process has ended, or the guest is closed.
func (g *Guest) HasEnded() bool { return g.ended }

// Turn is what has become of one.
type Turn struct {
	// IsBusy is set if the guest has ended it early, and needs another at the same instant. Otherwise NextTimer is
	// when it needs one, unless that is zero.
	IsBusy    bool
	NextTimer time.Time
	// Printed is from C code, children and Go's runtime.
	Printed []byte
	// Ended is nil unless the process has.
	Ended *unix.WaitStatus
}

// TakeTurn lets the guest run with a clock.
func (g *Guest) TakeTurn(c Clock) Turn {
	g.box.instant = SeededHooks.instant()
	lastTurn.Store(g.box.instant.now)
	g.box.clock = c
	g.box.preemption, g.box.historyBegan = settingsOfRuntime()
	g.box.length = g.forecasts
	g.forecasts = 0
	g.giveOrder(takeTurn)
	SeededHooks.setInstant(g.box.instant)
	t := Turn{IsBusy: g.box.isBusy, Printed: g.newOutput()}
	if g.box.nextTimer != 0 {
		t.NextTimer = time.Unix(0, g.box.nextTimer)
	}
	if g.ended {
		t.Ended = new(g.Kill())
	}
	return t
}

//go:norace
func settingsOfRuntime() (Preemption, int64) { return SeededHooks.preemption, SeededHooks.historyBegan }

// NextRequest returns the requests of the last turn one by one, and then nil.
func (g *Guest) NextRequest() *Request { return g.box.pop(&g.box.requests) }

// Answer hands a request back in the next turn.
func (g *Guest) Answer(r *Request) { g.box.push(&g.box.answers, r) }

// Foretell adds a forecast for the next turn, which has to follow without a question in between. forecast gets the room
// for the unread bytes.
func (g *Guest) Foretell(forecast func(input []byte) Forecast) {
	const maxInput = 32 << 10
	f, input := g.box.forecastAt(g.forecasts)
	if len(input) < len(g.box.data)/2 {
		input = nil
	}
	*f = forecast(input[:min(len(input), maxInput)])
	g.forecasts += f.size()
}

func (g *Guest) askQuestion(o guestOrder, question Request, text string) (answer string, yes bool) {
	g.box.question = question
	g.box.setText(text)
	g.giveOrder(o)
	return g.box.text(), g.box.question.Result != 0
}

// Signal hands a signal to the guest, and reports whether the guest catches or ignores it. See [Process.Signal].
func (g *Guest) Signal(number int) bool {
	_, handled := g.askQuestion(deliverSignal, Request{Number: uintptr(number)}, "")
	return handled
}

// MakeCall has the guest make a system call for real. Unless path is "", it is the first argument.
func (g *Guest) MakeCall(number uintptr, path string, args [6]uintptr) (int, error) {
	if path != "" {
		path += "\x00"
	}
	g.askQuestion(makeCall, Request{Number: number, Args: args, Errno: uintptr(syscall.ESRCH)}, path)
	if errno := g.box.question.Errno; errno != 0 {
		return 0, syscall.Errno(errno)
	}
	return int(g.box.question.Result), nil
}

// OwnAddress returns where the guest has an argument of one of its requests. 0 stays 0.
func (g *Guest) OwnAddress(inHost uintptr) uintptr {
	if inHost == 0 {
		return 0
	}
	return inHost - g.box.hostAddress + g.box.guestAddress
}

// DescribeCaller returns what the methods of [Stack] say of the goroutine that waits for an answer.
func (g *Guest) DescribeCaller(r *Request) (programCaller string, preparesChild bool) {
	if r.Posted {
		return "", false
	}
	return g.askQuestion(describeCaller, Request{ID: r.ID}, "")
}

// Goroutines returns what [AllStacks] and [Locks] return in the guest.
func (g *Guest) Goroutines() (stacks, locks string) {
	stacks, _ = g.askQuestion(listStacks, Request{}, "")
	locks, _ = g.askQuestion(listLocks, Request{}, "")
	return stacks, locks
}
