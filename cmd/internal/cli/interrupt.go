package cli

import (
	"io"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
)

// interruptGuard ends everything immediately on the second interrupt. The first one cancels
// the command's context, which ends the run in an orderly way; whoever interrupts
// twice does not want to wait for that.
type interruptGuard struct {
	signals chan os.Signal
	done    chan struct{}
	wait    sync.WaitGroup

	mu   sync.Mutex
	held []io.Closer
}

// NewInterruptGuard starts to listen for interrupts, and reports them in report. Release it
// when the run has ended.
func NewInterruptGuard(report *Progress) *interruptGuard {
	g := &interruptGuard{signals: make(chan os.Signal, 2), done: make(chan struct{})}
	signal.Notify(g.signals, os.Interrupt, syscall.SIGTERM)
	g.wait.Go(func() {
		if !g.signalled() {
			return
		}
		report.Say("interrupted: stopping and healing; interrupt again to kill everything at once")
		if !g.signalled() {
			return
		}
		g.mu.Lock()
		defer g.mu.Unlock()
		for _, c := range g.held {
			_ = c.Close()
		}
		os.Exit(ExitFailed)
	})
	return g
}

// signalled waits for a signal, and reports whether one came before the release.
func (g *interruptGuard) signalled() bool {
	select {
	case <-g.signals:
		return true
	case <-g.done:
		return false
	}
}

// Holds adds something to close on the second interrupt.
func (g *interruptGuard) Holds(c io.Closer) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.held = append(g.held, c)
}

// HoldsFor is like holds, until the function that it returns is called.
func (g *interruptGuard) HoldsFor(c io.Closer) (forget func()) {
	held := &struct{ io.Closer }{c} // c may not be comparable
	g.Holds(held)
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.held = slices.DeleteFunc(g.held, func(other io.Closer) bool { return other == held })
	}
}

// Release stops listening.
func (g *interruptGuard) Release() {
	signal.Stop(g.signals)
	close(g.done)
	g.wait.Wait()
}
