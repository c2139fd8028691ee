//go:build linux && (amd64 || arm64)

package disk

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Disk is the disk of one node. What is not synced outlasts the node's processes, as it does in a
// kernel. The methods may be called from any goroutine; systems.Machine describes most of them.
type Disk struct {
	config Config
	erred  atomic.Bool
	missed atomic.Bool // the address of a dial could not be read

	mu        sync.Mutex
	listeners map[*listener]bool
	cache     pageCacheModel
	contents  contentCache
	running   runningCalls
	observer  *observer
	faults    map[*fault]bool
	watches   map[*watch]bool
	waiting   []*heldCall // until a fault or a watch ends
	lastOp    systems.FileOp
	used      bool
	blind     error // why a call could not be inspected
}

type fault struct {
	systems.DiskFault
	hits int
}

// New returns a healthy disk.
func New(c Config) *Disk {
	d := &Disk{config: c, listeners: map[*listener]bool{}, faults: map[*fault]bool{}, watches: map[*watch]bool{}}
	d.cache = newCache(&d.config)
	d.contents.mapped = map[inode]bool{}
	d.running = runningCalls{}
	return d
}

// Start calls start, which has to start a command made with Config.Wrap, and returns once that is on
// the disk, or died returns an error.
func (d *Disk) Start(start, died func() error) error {
	l, err := startListener(d.config, start, died)
	if err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.listeners[l] = true
	d.lastOp = systems.FileOp{Kind: systems.ProcessStart}
	d.erred.Store(false)
	go d.serve(l)
	return nil
}

func (d *Disk) serve(l *listener) {
	for r, ok := l.next(); ok; r, ok = l.next() {
		if arg, dials := addressArguments[r.number]; dials { // a process has only one seccomp listener, so this one gets its dials too
			d.dial(l, r, arg)
		} else {
			d.receive(&heldCall{request: r, signature: signatures[r.number], from: l})
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.listeners, l)
	if len(d.listeners) == 0 {
		d.cache.endAllWritesThrough()
	}
	l.close()
}

func (d *Disk) receive(c *heldCall) {
	err := c.inspectEffect(&d.config)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.cache.through.endWrite(c.thread) // a new call shows that the thread's last write has returned
	delete(d.running, c.thread)
	switch {
	case err != nil:
		// A call on a closed descriptor does nothing. Any other may be a sync.
		if !errors.Is(err, unix.ENOENT) && c.from.isCallWaiting(c.id) {
			d.blind = fmt.Errorf("the node's writes cannot be followed: %w", err)
		}
		c.from.answerCall(c.id, 0)
	case c.syncsWholeDisk || c.reachUnknown || d.config.containsPath(c.path):
		d.used = d.used || (!c.syncsWholeDisk && (c.durable || c.kind == writes || c.kind == mapsFile))
		d.notifyWatches(c)
		d.answerOrDefer(c)
	default:
		if c.durable {
			d.cache.followSync(c) // the file may have another name on the disk
		}
		c.from.answerCall(c.id, 0)
	}
}

// answerOrDefer answers a call on the disk, or arranges to be called again. mu must be held.
func (d *Disk) answerOrDefer(c *heldCall) {
	if !c.from.isCallWaiting(c.id) {
		return
	}
	var (
		wait  bool
		delay time.Duration
		errno unix.Errno
	)
	for w := range d.watches {
		wait = wait || w.holds(c)
	}
	for f := range d.faults {
		switch {
		case f.Off, f.Stalled && c.durable:
			wait = true
		case f.Full && c.kind == writes:
			errno = unix.ENOSPC
		case f.Failing && c.durable && c.number != unix.SYS_SYNC: // which cannot report an error
			errno = unix.EIO
		case f.Delay > 0 && c.durable && !c.delayed:
			delay += f.Delay
		default:
			continue
		}
		f.hits++
	}
	switch {
	case wait:
		d.waiting = append(d.waiting, c)
	case delay > 0:
		c.delayed = true
		time.AfterFunc(delay, func() {
			d.mu.Lock()
			defer d.mu.Unlock()
			d.answerOrDefer(c)
		})
	case errno != 0:
		d.erred.Store(true)
		c.from.answerCall(c.id, errno)
	default:
		d.cache.trackCall(c)
		d.contents.trackCall(c)
		if !c.isPureSync() {
			d.running.add(c)
		}
		c.allowed = true
		c.from.answerCall(c.id, 0)
	}
}

// removalFunc returns a function that removes a fault or a watch, and decides the waiting calls again.
func (d *Disk) removalFunc(remove func()) func() {
	return func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		remove()
		waiting := d.waiting
		d.waiting = nil
		for _, c := range waiting {
			d.answerOrDefer(c)
		}
	}
}

// Break puts a fault in force.
func (d *Disk) Break(how systems.DiskFault) (hits func() int, heal func()) {
	f := &fault{DiskFault: how}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.faults[f] = true
	return func() int {
		d.mu.Lock()
		defer d.mu.Unlock()
		return f.hits
	}, d.removalFunc(func() { delete(d.faults, f) })
}

// Erred reports whether a fault has made a call fail since the last start.
func (d *Disk) Erred() bool { return d.erred.Load() }

// Used reports whether a file on the disk was ever written or synced.
func (d *Disk) Used() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.used
}

// Flush makes all writes so far count as synced.
func (d *Disk) Flush() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.cache.flush()
	clear(d.contents.files) // the caller may be about to replace them
}

// LosePower waits until all processes on the disk have ended, and undoes what they did not sync.
func (d *Disk) LosePower(ctx context.Context, how systems.PowerCut) (histories.DiskLoss, error) {
	if how.Names && !d.config.Names {
		return histories.DiskLoss{}, errors.New("the node was started without a disk that follows its folders")
	}
	if err := d.awaitEnd(ctx); err != nil {
		return histories.DiskLoss{}, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.blind != nil {
		return histories.DiskLoss{}, d.blind
	}
	clear(d.contents.files)
	return d.cache.undoUnsynced(how)
}

func (d *Disk) awaitEnd(ctx context.Context) error {
	d.mu.Lock()
	listeners := maps.Clone(d.listeners)
	d.mu.Unlock()
	for l := range listeners {
		select {
		case <-l.done:
		case <-ctx.Done():
			return fmt.Errorf("a process of the node has outlived it: %s: %w", describeSurvivors(&d.config), context.Cause(ctx))
		}
	}
	return nil
}

// Close releases the disk. Processes that are still on it can no longer write.
func (d *Disk) Close() {
	d.mu.Lock()
	for l := range d.listeners {
		l.interrupt()
	}
	d.mu.Unlock()
	_ = d.awaitEnd(context.Background())
	d.mu.Lock()
	defer d.mu.Unlock()
	d.cache.mapped.forgetAll()
	d.cache.flush()
}
