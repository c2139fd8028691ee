package main

import (
	"io"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
)

// guard ends everything immediately on the second interrupt. The first one cancels
// the command's context, which ends the run in an orderly way; whoever interrupts
// twice does not want to wait for that.
type guard struct {
	signals chan os.Signal
	done    chan struct{}
	wait    sync.WaitGroup

	mu   sync.Mutex
	held []io.Closer
}

// newGuard starts to listen for interrupts, and reports them in report. Release it
// when the run has ended.
func newGuard(report *progress) *guard {
	g := &guard{signals: make(chan os.Signal, 2), done: make(chan struct{})}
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
		os.Exit(exitFailed)
	})
	return g
}

// signalled waits for a signal, and reports whether one came before the release.
func (g *guard) signalled() bool {
	select {
	case <-g.signals:
		return true
	case <-g.done:
		return false
	}
}

// Holds adds something to close on the second interrupt.
func (g *guard) Holds(c io.Closer) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.held = append(g.held, c)
}

// HoldsFor is like holds, until the function that it returns is called.
func (g *guard) HoldsFor(c io.Closer) (forget func()) {
	held := &struct{ io.Closer }{c} // c may not be comparable
	g.Holds(held)
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.held = slices.DeleteFunc(g.held, func(other io.Closer) bool { return other == held })
	}
}

// Release stops listening.
func (g *guard) Release() {
	signal.Stop(g.signals)
	close(g.done)
	g.wait.Wait()
}
