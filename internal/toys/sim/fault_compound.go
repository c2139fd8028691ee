package sim

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Inject begins several faults now, which the history records as the one fault whole. They last
// until end or Heal is called, whatever their times are. A part that selects a message must be a
// delay-message, DropRequests or KeepRequests.
//
// The traits of whole decide what becomes of the unsynced writes of a node that is killed: a power
// loss drops them all, and any other kill keeps them all.
func (w *World) Inject(whole histories.Fault, parts []Fault) (end func()) {
	a := &active{fault: whole}
	var (
		undos []func()
		disks []*disk // that are slowed
	)
	_ = whole.Begin(w.Record, func() error {
		for _, part := range parts {
			hosts := w.resolve(part.Nodes)
			switch part.Kind {
			case "delay-message":
				undos = append(undos, w.delayNext(part, a))
				continue
			case DropRequests, KeepRequests:
				undos = append(undos, w.setTrap(part, a))
				continue
			case "kill-node":
				settleDisks(hosts, whole.Traits)
			case "slow-disk":
				for _, h := range hosts {
					disks = append(disks, h.disk)
				}
			}
			if undo := kindNamed(part.Kind).inject(w, &part, hosts); undo != nil {
				undos = append(undos, undo)
			}
		}
		return nil
	})
	begun := w.now
	a.explain = func() {
		synced := slices.ContainsFunc(disks, func(d *disk) bool { return d.busy > begun })
		if len(disks) > 0 && !synced {
			a.fault.NoEffect = "nothing was synced meanwhile"
		}
	}
	a.undo = func() {
		for _, undo := range undos {
			undo()
		}
	}
	w.active = append(w.active, a)
	return func() { w.endIfActive(a) }
}

// settleDisks leaves no unsynced write on the disks of hosts that are about to crash.
func settleDisks(hosts []*host, traits histories.Traits) {
	for _, h := range hosts {
		d := h.disk
		if !traits.Any(histories.CutsPower) {
			d.makeSafe(d.synced + len(d.unsafe))
			continue
		}
		d.synced += len(d.unsafe)
		d.unsafe = nil
		d.seen = d.safe.clone()
	}
}

// matchesRequest reports whether a message is one of the requests that a part is about.
func (w *World) matchesRequest(part Fault, e *Envelope) bool {
	return !e.Answer && e.Kind() == part.Message && w.among(e.From, part.Nodes) && w.among(e.To, part.Peers)
}

// delayNext delays the next message that a part selects. Until there is one, the whole fault has
// no effect.
func (w *World) delayNext(part Fault, whole *active) (cancel func()) {
	whole.fault.NoEffect = "no " + part.Message + " was sent meanwhile"
	done := false
	return w.Intercept(func(e *Envelope, fate *Fate) {
		if done || !w.matchesRequest(part, e) {
			return
		}
		done = true
		fate.Delay += part.Amount
		whole.fault.NoEffect = ""
	})
}
