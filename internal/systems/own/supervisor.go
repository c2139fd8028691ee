package own

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/rolelines"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Many applications exit when they lose the lead, and rely on a supervisor to start them again. This file is that
// supervisor.

const (
	restartDelay     = time.Second
	exitPollInterval = 20 * time.Millisecond
)

// contender is an instance of an election, and its process.
type contender struct {
	*rolelines.Instance
	application *rolelines.Application // of all instances

	// changing is held while the process is started, killed or paused.
	changing sync.Mutex
	// hasExited is set from when the process has ended by itself until it runs again.
	hasExited atomic.Bool
	exits     atomic.Int64
	// leftOrphans is set if other processes of the instance still ran at such an exit.
	leftOrphans atomic.Bool
	// isKilled is set until the place has shown the end of a container that a fault kills.
	isKilled atomic.Bool
}

// forPlace returns what a place needs to know about containers or pods.
func (all contenders) forPlace(f *file) systems.Instances {
	return systems.Instances{
		Names: slices.Sorted(maps.Keys(all)), APIServer: f.store.outside, StartWithin: f.startLimit(), Ended: all.containerEnded,
		Printed: func(name, line string, from, to time.Time) { all[name].TakeStamped(line, from, to) },
		Asked:   func(name string) func(bool) { return all[name].NoteStream() },
		Polled:  func(name string, completeUntil time.Time) { all[name].NotePoll(completeUntil) },
	}
}

// containerEnded is systems.Instances.Ended.
func (all contenders) containerEnded(name string) {
	in := all[name]
	in.NoteEnd()
	if !in.isKilled.Swap(false) {
		in.noteExit()
	}
}

func (in *contender) noteExit() {
	if !in.hasExited.Swap(true) {
		in.exits.Add(1)
	}
}

// superviseInstances restarts the instances that exit, until stop is called.
func (c *cluster) superviseInstances() (stop func()) {
	return background.StartEach(context.Background(), slices.Collect(maps.Values(c.contenders)), func(ctx context.Context, in *contender) {
		for sleep.For(ctx, exitPollInterval) {
			if c.isExited(in) && sleep.For(ctx, restartDelay) {
				_ = c.whileRunning(ctx, in, func() error { return nil }) // it is tried again
			}
		}
	})
}

// isDown reports whether a node is a process that does not run.
func (c *cluster) isDown(node string) bool {
	return c.Members[node] != nil && errors.Is(c.Members[node].Asleep(), places.ErrStopped)
}

// noteDown ends the role of a process that is down. It reports false if the next one may be starting, whose first
// lines would be taken for the last of this one.
func (c *cluster) noteDown(in *contender) bool {
	if !in.changing.TryLock() {
		return false
	}
	defer in.changing.Unlock()
	if !c.isDown(in.Name) {
		return false
	}
	in.NoteEnd()
	return true
}

// startHost starts a node again after a fault.
func (c *cluster) startHost(ctx context.Context, node string) error {
	if in := c.contenders[node]; in != nil {
		in.changing.Lock()
		defer in.changing.Unlock()
		if c.isDown(node) { // no look may have met it meanwhile
			in.NoteEnd()
		}
	}
	return c.hosts().Start(ctx, node)
}

func (c *cluster) isExited(in *contender) bool {
	in.changing.Lock()
	defer in.changing.Unlock()
	return c.lookForExit(in)
}

// lookForExit must be called with in.changing held.
func (c *cluster) lookForExit(in *contender) bool {
	if process := c.Members[in.Name]; process != nil && process.Died() != nil {
		in.NoteEnd()
		in.noteExit()
		if died, ok := errors.AsType[*local.DiedError](process.Died()); ok && died.LeftOrphans {
			in.leftOrphans.Store(true)
		}
	}
	return in.hasExited.Load()
}

// whileRunning does something to an instance that has to run. One that has exited is started first, also if it
// exits at that very moment.
func (c *cluster) whileRunning(ctx context.Context, in *contender, do func() error) error {
	in.changing.Lock()
	defer in.changing.Unlock()
	for {
		if c.lookForExit(in) {
			if err := c.hosts().Start(ctx, in.Name); err != nil {
				return err
			}
			in.hasExited.Store(false)
		}
		err := do()
		if err == nil || !sleep.For(ctx, in.Delays.Silence) || !c.lookForExit(in) {
			return err
		}
	}
}

func (c *cluster) killInstance(ctx context.Context, in *contender) error {
	in.NoteKill(time.Now())
	in.isKilled.Store(true)
	err := c.hosts().Kill(ctx, in.Name)
	if err != nil {
		in.isKilled.Store(false)
		in.NoteKill(time.Time{})
	}
	return err
}

// processesDied is Died for processes, among which instances may exit.
func (c *cluster) processesDied() (err error) {
	for _, name := range slices.Sorted(maps.Keys(c.Members)) {
		if c.contenders[name] == nil {
			err = errors.Join(err, c.Members[name].Died())
		}
	}
	if c.startedStore != nil {
		err = errors.Join(err, c.startedStore.Died())
	}
	return err
}

// IsReady implements systems.ClusterAbilities.IsReady.
func (c *cluster) IsReady(ctx context.Context, node string) bool {
	if in := c.contenders[node]; in != nil && in.hasExited.Load() {
		return false
	}
	return c.tryReady(ctx, node) == nil
}

func (all contenders) close() error { return systems.Each(all, (*contender).Close) }
