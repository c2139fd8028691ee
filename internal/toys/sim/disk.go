package sim

import (
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// disk is a host's disk, which survives crashes of the node. It stores the content twice:
// as the node sees it, and as it is certain to survive a crash. unsafe contains the writes
// between the two, in order.
type disk struct {
	host   *host
	seen   content
	safe   content
	unsafe []write
	synced int           // how many writes have become safe so far
	busy   time.Duration // when the last Sync is complete
	slow   time.Duration // added to every Sync
	rand   *rand.Rand
}

type content struct {
	logs  map[string][][]byte
	files map[string][]byte
}

func newContent() content {
	return content{logs: map[string][][]byte{}, files: map[string][]byte{}}
}

// write is one change to a disk.
type write func(*content)

func (c *content) clone() content {
	d := content{logs: maps.Clone(c.logs), files: maps.Clone(c.files)}
	for name, l := range d.logs {
		d.logs[name] = slices.Clip(l)
	}
	return d
}

func (d *disk) write(w write) {
	w(&d.seen)
	d.unsafe = append(d.unsafe, w)
}

func (d *disk) random() *rand.Rand {
	if d.rand == nil {
		d.rand = d.host.world.stream("disk "+string(d.host.id), 0)
	}
	return d.rand
}

// sync makes all writes so far safe and then calls done. Syncs of a disk run one after the
// other.
func (d *disk) sync(done func()) {
	h, w := d.host, d.host.world
	upTo := d.synced + len(d.unsafe)
	d.busy = max(d.busy, w.now) + w.config.Sync.draw(d.random()) + d.slow
	life := h.life
	w.at(d.busy, func() {
		if h.life != life {
			return
		}
		// The disk continues while the process is paused.
		d.makeSafe(upTo)
		it := w.agenda.take()
		it.kind, it.host, it.boot, it.run = callback, h, life, done
		h.accept(it)
	})
}

func (d *disk) makeSafe(upTo int) {
	n := upTo - d.synced
	if n <= 0 {
		return
	}
	for _, w := range d.unsafe[:n] {
		w(&d.safe)
	}
	d.unsafe = slices.Delete(d.unsafe, 0, n)
	d.synced = upTo
}

// crash keeps a random prefix of the unsafe writes, since some may have reached the disk
// without a Sync.
func (d *disk) crash() {
	if n := len(d.unsafe); n > 0 {
		d.makeSafe(d.synced + d.random().IntN(n+1))
		d.synced += len(d.unsafe)
		d.unsafe = nil
		d.seen = d.safe.clone()
	}
	d.busy = 0
}

// diskView is the node.Disk of a node from one boot to the next crash.
type diskView struct{ env *env }

func (v diskView) write(w write) {
	if v.env.effect() {
		v.env.host.disk.write(w)
	}
}

func (v diskView) Append(log string, records ...[]byte) {
	records = slices.Clone(records)
	v.write(func(c *content) { c.logs[log] = append(c.logs[log], records...) })
}

func (v diskView) Truncate(log string, n int) {
	keep := max(0, n)
	v.write(func(c *content) {
		// Limit the capacity, so that append does not change slices that were returned
		// before.
		if l := c.logs[log]; keep < len(l) {
			c.logs[log] = l[:keep:keep]
		}
	})
}

func (v diskView) Records(log string) [][]byte {
	return slices.Clip(v.env.host.disk.seen.logs[log])
}

func (v diskView) Write(file string, data []byte) {
	data = slices.Clone(data)
	v.write(func(c *content) { c.files[file] = data })
}

func (v diskView) Read(file string) []byte { return v.env.host.disk.seen.files[file] }

func (v diskView) Sync(done func()) {
	if !v.env.effect() {
		return
	}
	if v.env.host.pauses > 0 && v.env.interrupted(func() { v.env.host.disk.sync(done) }) {
		return
	}
	v.env.host.disk.sync(done)
}

var _ node.Disk = diskView{}
