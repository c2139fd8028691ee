package sim

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// These kinds exist only as parts of Inject. They do to the requests of the kind Message what systems.Catch does on
// a real link: the sender's call is reset, so it does not wait for its timeout.
const (
	DropRequests = "drop-requests" // all are lost
	KeepRequests = "keep-requests" // a few arrive only when the fault ends
)

// As on the links of real nodes.
const (
	resetAfter = 20 * time.Millisecond
	keepWindow = time.Second // counts from the first request that is kept
	maxKept    = 5
)

// A requestTrap intercepts requests on the simulated links.
type requestTrap struct {
	drops  bool
	whole  *active
	sprung time.Duration // when it kept the first request
	kept   []*item
}

// setTrap begins a part of one of these kinds. Until a request is caught, the whole fault has no effect.
func (w *World) setTrap(part Fault, whole *active) (release func()) {
	whole.fault.NoEffect = "no " + part.Message + " was sent meanwhile"
	t := &requestTrap{drops: part.Kind == DropRequests, whole: whole}
	remove := w.Intercept(func(e *Envelope, fate *Fate) {
		if w.matchesRequest(part, e) && t.isDue(w.now) {
			fate.trap = t
		}
	})
	return func() {
		remove()
		for _, it := range t.kept {
			w.carry(it.from.link(it.host), it, nil, 0, false)
		}
	}
}

func (t *requestTrap) isDue(now time.Duration) bool {
	if len(t.kept) == 0 {
		return true
	}
	since := now - t.sprung
	return since < keepWindow && since >= time.Duration(len(t.kept))*keepWindow/maxKept
}

func (t *requestTrap) catchRequest(w *World, it *item) {
	t.whole.fault.NoEffect = ""
	if it.call != nil {
		w.respond(it.call, node.ErrReset, w.now+resetAfter)
	}
	if t.drops {
		w.drop(it, "a fault selected it")
		return
	}
	if len(t.kept) == 0 {
		t.sprung = w.now
	}
	t.kept = append(t.kept, it)
	w.message(Held, it, "")
}
