package sim

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// recorder records the history of a world.
type recorder struct {
	chunks  [][]histories.Event // events are large, so growing must not copy them
	count   int
	clients int // the next process number
	observe func(histories.Event)
}

const chunk = 256

// History returns what clients did and saw so far, and the faults. It is empty if
// Config.Record is set.
func (w *World) History() []histories.Event { return slices.Concat(w.recorder.chunks...) }

// OnRecord has f called with each further event of the history, in place of any earlier function. f may be nil.
func (w *World) OnRecord(f func(histories.Event)) { w.recorder.observe = f }

// Record adds an event to the history. It sets the index and the time.
func (w *World) Record(e histories.Event) {
	r := &w.recorder
	e.Index = r.count
	e.Time = int64(w.now)
	r.count++
	if r.observe != nil {
		r.observe(e)
	}
	if w.config.Record != nil {
		w.config.Record(&e)
		return
	}
	last := len(r.chunks) - 1
	if last < 0 || len(r.chunks[last]) == chunk {
		r.chunks = append(r.chunks, make([]histories.Event, 0, chunk))
		last++
	}
	r.chunks[last] = append(r.chunks[last], e)
}

// Recording records the operations of one client, which does one thing at a time.
// After an operation whose outcome is unknown the client is a new process, since
// the old operation may still be in progress.
type Recording struct {
	world   *World
	process int
	open    histories.Event
}

// Recording returns the recording of a new client of the history.
func (w *World) Recording() *Recording {
	r := &Recording{world: w}
	r.renew()
	return r
}

func (r *Recording) renew() {
	r.process = r.world.recorder.clients
	r.world.recorder.clients++
}

// Invoke records that the client begins an operation, described by F, Key, Value, Node and
// Path of the event.
func (r *Recording) Invoke(e histories.Event) {
	e.Type = histories.Invoke
	e.Process = histories.Process{Client: r.process}
	r.open = e
	r.world.Record(e)
}

// OK records that the operation succeeded. Only Value, Version and Extra of the result are
// used, and Node if another node answered than was asked.
func (r *Recording) OK(result histories.Event) {
	e := r.open
	e.Type, e.Value, e.Version, e.Extra = histories.OK, result.Value, result.Version, result.Extra
	e.Node = cmp.Or(result.Node, e.Node)
	r.world.Record(e)
}

// Fail records that the operation certainly did not happen, and why.
func (r *Recording) Fail(why string) { r.end(histories.Fail, why) }

// Info records that the outcome of the operation is unknown, and why.
func (r *Recording) Info(why string) {
	r.end(histories.Info, why)
	r.renew()
}

func (r *Recording) end(t histories.Type, why string) {
	e := r.open
	e.Type, e.Error = t, why
	r.world.Record(e)
}
