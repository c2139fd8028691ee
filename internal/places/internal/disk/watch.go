//go:build linux && (amd64 || arm64)

package disk

import (
	"context"
	"fmt"
	"path"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// A watch waits for an operation on a file, and stops the disk there, so that a fault can hit at that point.
type watch struct {
	matches func(c *heldCall, op systems.FileOp) bool
	matched *heldCall
	reached chan struct{}
}

// holds reports whether a call has to wait for the watch. A crash before a sync is enough to try both sides of it,
// since a kill keeps the writes and a power loss drops them. The other operations are durable at once, so only a
// crash after them leaves a new state.
func (w *watch) holds(c *heldCall) bool {
	if w.matched == nil || w.matched.durable {
		return w.matched == c
	}
	return w.matched != c
}

// changedFile describes the file that a call is to rename, remove or truncate. It returns zeros if there is none.
func (c *heldCall) changedFile() *unix.Stat_t {
	if c.names != nil {
		return c.lstat(c.names[0])
	}
	var stat unix.Stat_t
	_ = unix.Stat(c.procPath("fd/"+c.descriptorName(c.fd)), &stat)
	return &stat
}

// fileOp returns what a call does, unless that is no systems.FileOp or will change nothing.
func (c *heldCall) fileOp() (op systems.FileOp, ok bool) {
	op.Name = path.Base(c.path)
	if c.durable {
		op.Kind = systems.FileSync
		return op, true
	}
	if c.path == "" || c.kind == writes || c.kind == mapsFile {
		return op, false
	}
	file := c.changedFile()
	c.inode = inodeOf(file)
	c.size = file.Size
	switch c.kind {
	case renames:
		return systems.FileOp{Kind: systems.FileRename, Name: path.Base(c.names[0])}, file.Nlink > 0
	case removes:
		op.Kind = systems.FileRemove
		return op, file.Nlink > 0
	}
	op.Kind = systems.FileTruncate
	isShortened := (c.empties && file.Size > 0) || (c.kind == truncates && int64(c.args[1]) < file.Size)
	return op, isShortened && file.Mode&unix.S_IFMT == unix.S_IFREG
}

// maxEffectDelay is how long a call may take to change its file. A fault may keep it waiting.
const maxEffectDelay = time.Second

// awaitEffect waits until a rename, a removal or a truncation is done, and reports whether it has changed its file.
// A kill could otherwise overtake a call that was already allowed to continue. For a sync, it returns true at once.
func (d *Disk) awaitEffect(c *heldCall) bool {
	if c.durable {
		return true
	}
	isAllowed := func() bool {
		d.mu.Lock()
		defer d.mu.Unlock()
		return c.allowed
	}
	deadline := time.Now().Add(maxEffectDelay)
	for !isAllowed() && time.Now().Before(deadline) {
		time.Sleep(callPollInterval)
	}
	for hasEnded := d.followCall(c); time.Now().Before(deadline); time.Sleep(callPollInterval) {
		isOver := hasEnded()
		if file := c.changedFile(); inodeOf(file) != c.inode || file.Size < c.size {
			return true
		}
		if isOver {
			break
		}
	}
	return false
}

// An observer is told of each operation, and may stop the disk there for a moment.
type observer struct {
	systems.FileOpObserver
	stops sync.WaitGroup
}

// ObserveFileOps implements systems.MachineAbilities.ObserveFileOps. A disk has one observer at a time.
func (d *Disk) ObserveFileOps(observe systems.FileOpObserver) (end func()) {
	o := &observer{FileOpObserver: observe}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.observer = o
	return func() {
		d.mu.Lock()
		d.observer = nil
		d.mu.Unlock()
		o.stops.Wait()
	}
}

// notifyObserver shows a new call to the observer, and stops the disk for as long as that wants.
func (d *Disk) notifyObserver(c *heldCall, op systems.FileOp) {
	whileStopped := d.observer.FileOpObserver(op, d.lastOp)
	if whileStopped == nil {
		return
	}
	w := &watch{matched: c}
	d.watches[w] = true
	d.observer.stops.Go(func() {
		defer d.removalFunc(func() { delete(d.watches, w) })()
		if d.awaitEffect(c) {
			whileStopped()
		}
	})
}

// notifyWatches shows a new call to the watches.
func (d *Disk) notifyWatches(c *heldCall) {
	op, ok := c.fileOp()
	if !ok {
		return
	}
	for w := range d.watches {
		if w.matched == nil && w.matches(c, op) {
			w.matched = c
			close(w.reached)
		}
	}
	if c.deleted {
		return
	}
	if d.observer != nil {
		d.notifyObserver(c, op)
	}
	d.lastOp = op
}

// AwaitFileOp implements systems.MachineAbilities.AwaitFileOp. It skips the calls on deleted files, which AwaitSync counts.
func (d *Disk) AwaitFileOp(ctx context.Context, matches func(op, previous systems.FileOp) bool) (release func(), err error) {
	return d.awaitCall(ctx, func(c *heldCall, op systems.FileOp) bool { return !c.deleted && matches(op, d.lastOp) })
}

// AwaitSync waits for a sync and holds it.
func (d *Disk) AwaitSync(ctx context.Context, pattern string, n int) (release func(), err error) {
	if _, err := path.Match(pattern, ""); err != nil || n < 1 {
		return nil, fmt.Errorf("sync %d of %q: expected a positive number and a pattern such as *.wal", n, pattern)
	}
	return d.awaitCall(ctx, func(c *heldCall, op systems.FileOp) bool {
		if match, _ := path.Match(pattern, op.Name); match && c.durable {
			n--
		}
		return n == 0
	})
}

// AwaitTear waits for the sync of a write that can be torn, and holds it. If a watch has stopped the disk or a sync is held
// already, the moment has been chosen, and it returns at once.
func (d *Disk) AwaitTear(ctx context.Context) (release func(), err error) {
	d.mu.Lock()
	held := slices.ContainsFunc(d.waiting, func(c *heldCall) bool { return c.durable && c.from.isCallWaiting(c.id) })
	for w := range d.watches {
		held = held || w.matched != nil
	}
	d.mu.Unlock()
	if held {
		return func() {}, nil
	}
	return d.awaitCall(ctx, func(c *heldCall, _ systems.FileOp) bool { return d.cache.syncsTearableWrite(c) })
}

// awaitCall stops the disk at the first operation that matches. matches is called with mu held.
func (d *Disk) awaitCall(ctx context.Context, matches func(*heldCall, systems.FileOp) bool) (release func(), err error) {
	w := &watch{matches: matches, reached: make(chan struct{})}
	d.mu.Lock()
	d.watches[w] = true
	d.mu.Unlock()
	release = d.removalFunc(func() { delete(d.watches, w) })
	select {
	case <-w.reached:
		d.awaitEffect(w.matched)
		return release, nil
	case <-ctx.Done():
		release()
		return nil, context.Cause(ctx)
	}
}
