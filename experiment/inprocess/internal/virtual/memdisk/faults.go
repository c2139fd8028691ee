package memdisk

import (
	"context"
	"path"
	"runtime"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// fault is in force on a disk.
type fault struct {
	systems.DiskFault
	hits int
	// thaw is not nil if the fault has frozen the node.
	thaw func()
}

func (d *Disk) BreakDisk(what systems.DiskFault) (hits func() int, heal func(), err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	f := &fault{DiskFault: what}
	d.faults = append(d.faults, f)
	hits = func() int {
		d.mu.Lock()
		defer d.mu.Unlock()
		return f.hits
	}
	heal = func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.faults = slices.DeleteFunc(d.faults, func(other *fault) bool { return other == f })
		if f.thaw != nil {
			f.thaw()
			f.thaw = nil
		}
		close(d.healed)
		d.healed = make(chan struct{})
	}
	return hits, heal, nil
}

// IsIntact reports whether no fault is in force. A write then neither waits nor fails.
func (v *Volume) IsIntact() bool {
	v.disk.mu.Lock()
	defer v.disk.mu.Unlock()
	return len(v.disk.faults) == 0
}

// firstMatchingFault returns the first fault in force that passes a test, and counts the call that it affects.
func (v *Volume) firstMatchingFault(test func(*fault) bool) *fault {
	d := v.disk
	i := slices.IndexFunc(d.faults, test)
	if i < 0 || d.mounted != v {
		return nil
	}
	d.faults[i].hits++
	return d.faults[i]
}

// The methods below are called with the lock held, and release it while they wait.

// beforeSync lets a sync take its time, and returns its error.
func (v *Volume) beforeSync(name string, n *inode) error {
	v.showSync(name, n)
	v.waitWhile(func(f *fault) bool { return f.Off || f.Stalled })
	if v.firstMatchingFault(func(f *fault) bool { return f.Failing }) != nil {
		return v.injectedError(syscall.EIO)
	}
	o := v.disk.options
	var delay time.Duration
	if slow := v.firstMatchingFault(func(f *fault) bool { return f.Delay > 0 }); slow != nil {
		delay = slow.Delay
	}
	switch {
	case v.disk.mounted != v:
	case o.Freeze == nil:
		v.sleep(delay + o.SyncTime())
	case delay > 0:
		time.AfterFunc(delay, o.Freeze())
	}
	return nil
}

// injectedError returns an injected error, or nil if the node has crashed in its place.
func (v *Volume) injectedError(err error) error {
	v.disk.mu.Unlock()
	defer v.disk.mu.Lock()
	if v.disk.options.MayFail() {
		return err
	}
	return nil
}

func (v *Volume) waitWhile(test func(*fault) bool) {
	d := v.disk
	for f := v.firstMatchingFault(test); f != nil; f = v.firstMatchingFault(test) {
		if d.options.Freeze == nil {
			v.awaitEither(d.healed, nil)
			continue
		}
		if f.thaw == nil {
			f.thaw = d.options.Freeze()
		}
		return
	}
}

func (v *Volume) sleep(length time.Duration) {
	if length > 0 {
		var timer *time.Timer
		seeded.AsKernel(func() { timer = time.NewTimer(length) }) // not by the clock of the node
		defer timer.Stop()
		v.awaitEither(nil, timer.C)
	}
}

// awaitEither waits for one of two channels, or for the end of the node.
func (v *Volume) awaitEither(healed <-chan struct{}, timeout <-chan time.Time) {
	d := v.disk
	d.options.Waiting.Add(1)
	defer d.options.Waiting.Add(-1)
	v.waiting.Add(1)
	defer v.waiting.Add(-1)
	d.mu.Unlock()
	defer d.mu.Lock()
	select {
	case <-healed:
	case <-timeout:
	case <-v.detached:
	}
}

// syncWatch waits for a sync.
type syncWatch struct {
	// matches is asked about each sync, until it returns true.
	matches  func(name string, n *inode) bool
	reached  chan struct{}
	released atomic.Bool
}

func (d *Disk) AwaitSync(ctx context.Context, pattern string, nth int) (release func(), err error) {
	if _, err := path.Match(pattern, ""); err != nil {
		return nil, err
	}
	return d.awaitSync(ctx, func(name string, _ *inode) bool {
		if matches, _ := path.Match(pattern, path.Base(name)); matches || pattern == "*" {
			nth--
		}
		return nth <= 0
	})
}

// AwaitTear implements systems.MachineAbilities.AwaitTear.
func (d *Disk) AwaitTear(ctx context.Context) (release func(), err error) {
	return d.awaitSync(ctx, func(_ string, n *inode) bool { return n.canTear() })
}

func (d *Disk) awaitSync(ctx context.Context, matches func(string, *inode) bool) (release func(), err error) {
	w := &syncWatch{matches: matches, reached: make(chan struct{})}
	release = func() { w.released.Store(true) }
	d.mu.Lock()
	d.watches = append(d.watches, w)
	d.mu.Unlock()
	select {
	case <-w.reached:
		return release, nil
	case <-ctx.Done():
	}
	release()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.watches = slices.DeleteFunc(d.watches, func(other *syncWatch) bool { return other == w })
	return nil, ctx.Err()
}

// maxYields is for how long a sync is held for a watch. A fault begins within far fewer.
const maxYields = 2000

// showSync tells the watches about a sync, and holds it until they release it. It yields rather than
// waits, since its caller may hold a mutex. So no time passes, and a fault that needs some comes too late.
func (v *Volume) showSync(name string, n *inode) {
	d := v.disk
	if d.mounted != v || len(d.watches) == 0 {
		return
	}
	var reached []*syncWatch
	d.watches = slices.DeleteFunc(d.watches, func(w *syncWatch) bool {
		if !w.matches(name, n) {
			return false
		}
		reached = append(reached, w)
		return true
	})
	d.mu.Unlock()
	defer d.mu.Lock()
	for _, w := range reached {
		close(w.reached)
	}
	for _, w := range reached {
		for yields := 0; yields < maxYields && !w.released.Load(); yields++ {
			runtime.Gosched()
		}
	}
}
