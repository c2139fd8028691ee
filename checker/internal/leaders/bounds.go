package leaders

import (
	"math"

	"github.com/stalemate-io/stalemate/histories"
)

// instant is a moment of the history. Times come first, since a bound such as "earliest" has no position.
type instant struct {
	time     int64
	position int32
}

var (
	startOfTime = instant{math.MinInt64, -1}
	endOfTime   = instant{math.MaxInt64, histories.Open}
)

func (i instant) before(other instant) bool {
	return i.time < other.time || (i.time == other.time && i.position < other.position)
}

func earlier(a, b instant) instant {
	if b.before(a) {
		return b
	}
	return a
}

func later(a, b instant) instant {
	if a.before(b) {
		return b
	}
	return a
}

func (a *Account) instant(time int64, position int32) instant {
	if !a.timed {
		time = 0
	}
	return instant{time, position}
}

func (a *Account) sent(op *histories.Operation) instant { return a.instant(op.Call, op.Invoked) }

func (a *Account) returned(op *histories.Operation) instant {
	return a.instant(op.Return, op.Completed)
}

// earliest returns the lower bound of a moment. Unless all operations have times, the field earliest cannot be
// related to them.
func (a *Account) earliest(m histories.Moment) instant {
	if !a.timed && m.Earliest < m.Latest {
		return startOfTime
	}
	return a.instant(m.Earliest, m.Position)
}

// latest returns the upper bound of a moment. It allows for the error of clocks, as the return of each operation does.
func (a *Account) latest(m histories.Moment) instant {
	return a.instant(m.Latest+int64(a.h.ClockError), m.Position)
}

// Evidence is what shows that a deposed leader still had the role when it served a read.
type Evidence string

// Package checker explains these.
const (
	Claimed    Evidence = "claimed"
	LeaderOnly Evidence = "leader-only"
	CutOff     Evidence = "cut-off"
	Paused     Evidence = "paused"
)

// A change happens at most once, at a moment that is not known exactly: a node gives up its role, or a leader is
// replaced. So all evidence comes down to bounds on that moment. A change keeps the tightest bounds for each set of
// assumptions, since it is not known in advance which assumptions the history will contradict:
//
//	a claims      not yet, as a fact
//	a is killed   done, if a node comes back as a follower
//	a resigns     done, as a fact
type change struct{ notYet, done []bound }

type bound struct {
	at       instant
	proof    Assumptions
	evidence Evidence
}

func (c *change) noteNotYet(b bound) { c.notYet = tighten(c.notYet, b, later) }

func (c *change) noteDone(at instant, proof Assumptions) {
	c.done = tighten(c.done, bound{at: at, proof: proof}, earlier)
}

func tighten(bounds []bound, b bound, tighter func(a, b instant) instant) []bound {
	for i := range bounds {
		if old := &bounds[i]; old.proof == b.proof && old.evidence == b.evidence {
			old.at = tighter(old.at, b.at)
			return bounds
		}
	}
	return append(bounds, b)
}

// notYet proves that a change had not happened at an instant.
func (a *Account) notYet(c *change, at instant) (proof Assumptions, evidence Evidence) {
	proof = unproven
	for _, b := range c.notYet {
		if !b.at.before(at) && a.either(proof, b.proof) != proof {
			proof = b.proof
			evidence = b.evidence
		}
	}
	return proof, evidence
}

// done proves that a change had happened at an instant.
func (a *Account) done(c *change, at instant) Assumptions {
	proof := unproven
	for _, b := range c.done {
		if !at.before(b.at) {
			proof = a.either(proof, b.proof)
		}
	}
	return proof
}

// doneUnder returns the instant by which a change had happened according to just one proof, or endOfTime.
func (c *change) doneUnder(proof Assumptions) instant {
	for _, b := range c.done {
		if b.proof == proof {
			return b.at
		}
	}
	return endOfTime
}

// lastNotYet returns the last instant at which a change had not happened, under any assumptions.
func lastNotYet(c *change) instant {
	last := startOfTime
	for _, b := range c.notYet {
		last = later(last, b.at)
	}
	return last
}
