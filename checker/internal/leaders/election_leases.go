package leaders

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file ends each holding of a lock when its lease runs out. It adds a resignation there, so that the later steps
// need not know of leases. With a lease of 10 s:
//
//	a gets the lock at 0 s, and b at 16 s                        a held nothing after 10 s
//	a gets it at 0 s, b at 16 s, and a releases it at 17 s       the same; the release came too late to matter
//	a gets it at 0 s, b at 16 s, and a works at 17 s             a worked while b held the lock
//	a gets it at 0 s, and b at 3 s                               both held it from 3 s on
//
// A grant is logged after it was made, so its lease ends a little earlier than the log suggests. A service that hands
// the lock over at that very moment is healthy, and so the last moments of a lease prove nothing.

const (
	// The logging of a grant may be delayed by a tenth of its lease, but by maxLoggingDelay at most.
	maxLoggingDelay       = verdicts.Reaction
	leasesPerLoggingDelay = 10
	// coarseTick is the step of a clock that shows only whole seconds.
	coarseTick = int64(time.Second)
	never      = histories.OpenTime
)

// A holding is a time in which an instance has a lock, or the lead.
type holding struct {
	// last is its latest event, and grant the latest one that began or renewed it.
	last, grant *instanceEvent
	// The lease surely lasts until validUntil, and ends at expiresAt at the latest. Without a lease, both are never.
	validUntil, expiresAt int64
	// length is that of the lease, or 0.
	length int64
}

// leaseResult is the events of one lock after leases were applied to them.
type leaseResult struct {
	events []*instanceEvent
	// lateReleases counts the releases that came after another instance had got the lock, because the lease had run out.
	lateReleases int
	// tooClose has each grant that seems to be early by no more than the clock can tell.
	tooClose []succession
}

// A succession is a grant to an instance, and the latest event of another instance that had not released the lock.
type succession struct{ old, next *instanceEvent }

type leaseTracker struct {
	leaseResult
	clock electionClock
	// leased has the current holdings with a lease. holders also has the instances that hold the lock without one.
	leased  []*holding
	holders map[string]*holding
	// expired has the holdings whose lease ran out, until their instance releases the lock or gets it again.
	expired map[string]*holding
	// latest is the holding that began last.
	latest *holding
}

// electionClock says how exact the times of a history are.
type electionClock struct {
	// maxError is how far the clocks of two instances may differ.
	maxError int64
	// isCoarse is set if all times are whole seconds.
	isCoarse bool
}

// applyLeases goes through the events of one lock, in order. If dropsHarmlessWork is set, it leaves out the work of an
// instance that does not have the lock while no other one has it either.
func applyLeases(events []*instanceEvent, clock electionClock, dropsHarmlessWork bool) leaseResult {
	t := leaseTracker{clock: clock, holders: map[string]*holding{}, expired: map[string]*holding{}}
	t.events = make([]*instanceEvent, 0, len(events))
	for _, e := range events {
		t.expireBefore(e)
		own := t.holders[e.node]
		switch {
		case e.isGrant():
			t.grant(e)
		case e.kind == workEvent && own != nil:
			own.last = e
		case e.kind == workEvent:
			if dropsHarmlessWork && len(t.holders) == 0 {
				continue
			}
		case own != nil:
			own.validUntil = min(own.validUntil, e.recordedAt)
			t.remove(own)
		case t.expired[e.node] != nil:
			if t.expired[e.node] != t.latest {
				t.lateReleases++
			}
			delete(t.expired, e.node)
			continue
		}
		t.events = append(t.events, e)
	}
	for len(t.leased) > 0 {
		t.expire(t.leased[0], t.leased[0].expiresAt)
	}
	// The log may end within a lease that another grant has cut. That grant was too early even so.
	for _, h := range slices.Backward(t.leased) {
		if h != t.latest {
			t.expire(h, events[len(events)-1].recordedAt)
		}
	}
	return t.leaseResult
}

// expireBefore ends the holdings whose lease may have run out before an event. A holder whose renewal succeeds has not
// lost the lock, unless an earlier event has shown that.
func (t *leaseTracker) expireBefore(e *instanceEvent) {
	for _, h := range slices.Backward(t.leased) {
		isRenewal := e.isGrant() && e.node == h.grant.node
		isRivalGrant := e.isGrant() && !isRenewal
		left := h.validUntil - t.clock.maxError - e.recordedAt
		switch {
		case isRenewal && (h == t.latest || left > 0):
		case left <= 0:
			t.expire(h, min(h.expiresAt, e.recordedAt))
		case isRivalGrant && t.clock.isCoarse && left < coarseTick:
			// With times in whole seconds, grants at 1.002 s and 10.999 s seem to be only 9 s apart.
			t.tooClose = append(t.tooClose, succession{h.grant, e})
			t.expire(h, e.recordedAt)
		}
	}
}

// expire adds a resignation for a holding.
func (t *leaseTracker) expire(h *holding, at int64) {
	at = max(at, h.last.recordedAt)
	moment := histories.Moment{Earliest: at, Latest: at + t.clock.maxError, Position: h.last.at.Position}
	t.events = append(t.events, &instanceEvent{node: h.grant.node, kind: resignationEvent, at: moment, noticed: at, recordedAt: at, isDated: true, isExpiry: true})
	t.expired[h.grant.node] = h
	t.remove(h)
}

func (t *leaseTracker) remove(h *holding) {
	delete(t.holders, h.grant.node)
	if i := slices.Index(t.leased, h); i >= 0 {
		t.leased = slices.Delete(t.leased, i, i+1)
	}
}

// grant begins or renews a holding, and adds what it has learned to the event.
func (t *leaseTracker) grant(e *instanceEvent) {
	grant := histories.GrantOf(e.source)
	h := t.holders[e.node]
	isRenewal := h != nil
	if !isRenewal {
		h = &holding{validUntil: never, expiresAt: never}
		e.earliestGrant = t.earliestGrant(e, grant)
		e.cutsLease = t.runningLease()
		if old := t.expired[e.node]; old != nil {
			h.length = old.length
			e.resumes = old == t.latest
		}
		delete(t.expired, e.node)
		t.holders[e.node] = h
		t.latest = h
	}
	h.grant = e
	h.last = e
	if grant.Lease > 0 {
		h.length = grant.Lease
	}
	if h.length == 0 {
		return
	}
	if h.expiresAt == never {
		t.leased = append(t.leased, h)
	}
	from := e.earliestGrant
	if grant.HasKnownEnd {
		from = e.recordedAt
	}
	h.expiresAt = e.recordedAt + h.length
	h.validUntil = from + h.length - min(maxLoggingDelay, h.length/leasesPerLoggingDelay)
}

// earliestGrant returns when the service may have granted a request. A request that waits for the lock is granted only
// after the previous holding. The exception is an answer that took so long that its whole lease fits before that holding.
func (t *leaseTracker) earliestGrant(e *instanceEvent, grant histories.Grant) int64 {
	previous := t.latest
	if previous == nil || previous.validUntil > e.recordedAt {
		return e.earliestGrant
	}
	mayHaveComeFirst := grant.Lease > 0 && (grant.HasKnownEnd || e.earliestGrant+grant.Lease <= previous.grant.recordedAt)
	if mayHaveComeFirst {
		return e.earliestGrant
	}
	return max(e.earliestGrant, previous.validUntil)
}

// runningLease returns a copy of the latest holding whose lease is still running, or nil.
func (t *leaseTracker) runningLease() *holding {
	if len(t.leased) == 0 {
		return nil
	}
	return new(*t.leased[len(t.leased)-1])
}
