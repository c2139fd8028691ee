package hunt

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// A trial is a row of moves. A move is a few faults that belong together. It begins when writes
// succeed, and ends with all of them healed. Its times count from 0.

const (
	timeStep        = 10 * time.Millisecond // the shortest time in a move
	maxNestedFaults = 4                     // faults during another one
)

// kindsOfMoves returns the moves that the cluster allows. One that is listed twice is drawn twice as often.
func (d *scheduleGenerator) kindsOfMoves() []func() []Fault {
	single := func() []Fault { return d.singleFaultMove(d.randomFault()) }
	kinds := []func() []Fault{single, single, d.nestedFaultsMove, d.nestedFaultsMove, d.nestedFaultsMove}
	if d.failsOver() && len(d.deposingFaults()) > 0 {
		kinds = append(kinds, func() []Fault { return d.singleFaultMove(d.pickWeighted(d.deposingFaults())) })
		if !slices.ContainsFunc(d.pool, nemesis.Fault.Alone) {
			kinds = append(kinds, d.successiveLeadersMove, d.successiveLeadersMove, d.successiveLeadersMove, d.disturbedElectionsMove, d.disturbedElectionsMove, d.disturbedElectionsMove)
			if len(d.followerStoppingFaults()) > 0 {
				kinds = append(kinds, d.catchUpFromDisturbedNodeMove, d.catchUpFromDisturbedNodeMove, d.catchUpFromDisturbedNodeMove, d.catchUpFromDisturbedNodeMove, d.oldLeaderReturnsMove, d.oldLeaderReturnsMove)
			}
		}
	}
	if len(d.followerStoppingFaults()) > 0 {
		kinds = append(kinds, d.faultDuringCatchUpMove, d.faultDuringCatchUpMove, d.faultDuringCatchUpMove, d.faultDuringCatchUpMove)
	}
	if crashes := filterFaults(d.pool, crashesMost); len(crashes) > 0 {
		kinds = append(kinds, func() []Fault { return d.repeatedBlackoutMove(crashes) })
	}
	if d.failsOver() && slices.ContainsFunc(d.possible, func(f nemesis.Fault) bool { return f.Deposes() && d.canOverlap(f) }) {
		chains := len(kinds) / 2
		if d.settings.Shape.BrokerLeads || d.settings.Shape.KeyLeaders { // the other moves are made for leaders that their peers elect
			chains = 2 * len(kinds)
		}
		kinds = append(kinds, slices.Repeat([]func() []Fault{d.chainMove}, chains)...)
	}
	if d.traits.Cheap {
		kinds = d.withCheapMoves(kinds)
	}
	if d.failsOver() && slices.ContainsFunc(d.possible, onClock) && len(d.survivedDeposers()) > 0 { // the user has asked for clocks
		kinds = append(kinds, slices.Repeat([]func() []Fault{d.skewedFailover}, len(kinds))...)
	}
	return kinds
}

// failsOver reports whether another node can be seen to take the leader's place.
func (d *scheduleGenerator) failsOver() bool {
	shape := d.settings.Shape
	return shape.Nodes > 1 && !shape.FixedLeader && (!shape.Leaderless || shape.KeyLeaders)
}

// randomDuration returns a random time between from and to times the length of a failover.
func (d *scheduleGenerator) randomDuration(from, to float64) time.Duration {
	return max(timeStep, time.Duration((from+d.rng.Float64()*(to-from))*float64(d.failover)).Round(timeStep))
}

// awaitLine returns a line that awaits a state.
func (d *scheduleGenerator) awaitLine(at time.Duration, s nemesis.State) Fault {
	if s.OfLeader() {
		return Fault{at, d.electionTimeout, s.Await()}
	}
	return Fault{at, d.writeTimeout, s.Await()}
}

// openingLine returns the first line of a move. Just after a write was acknowledged, the followers do
// not know that it is committed, and may not have synced it. Before that, their answers are on the way.
func (d *scheduleGenerator) openingLine() Fault {
	return d.awaitLine(0, pickRandom(d.rng, []nemesis.State{nemesis.Written, nemesis.Writing}))
}

// singleFaultMove returns a move with one fault. At the leader it mostly lasts until a successor has
// written, and else ends during the election.
func (d *scheduleGenerator) singleFaultMove(f nemesis.Fault) []Fault {
	switch {
	case f.Deposes() && d.failsOver() && d.rng.IntN(4) > 0:
		return d.deposeMove(f)
	case hitsMostNodes(f) && f.Traits().Any(histories.Kills):
		return []Fault{d.openingLine(), {0, timeStep, f.Name()}}
	case f.Deposes() || hitsMostNodes(f):
		return []Fault{d.openingLine(), {0, d.randomDuration(0.1, 1.3), f.Name()}}
	}
	return []Fault{d.openingLine(), {0, d.randomDuration(0.5, 3), f.Name()}}
}

func (d *scheduleGenerator) deposeMove(f nemesis.Fault) []Fault {
	return []Fault{d.openingLine(), {0, timeStep + d.randomDuration(0.05, 0.7), f.Name()}, d.awaitLine(timeStep, nemesis.FailedOver)}
}

// repeatedBlackoutMove crashes most nodes a few times in a row. What they have acknowledged must be on their disks.
func (d *scheduleGenerator) repeatedBlackoutMove(crashes []nemesis.Fault) (move []Fault) {
	for range 2 + d.rng.IntN(2) {
		move = append(move, shiftLines(d.singleFaultMove(d.pickWeighted(crashes)), scheduleEnd(move)+d.randomDuration(0, 0.5))...)
	}
	return move
}

// successiveLeadersMove hits two or three leaders in a row, each soon after it has taken over. The one before comes
// back at that moment, with writes that were never committed, and takes part in the next election.
func (d *scheduleGenerator) successiveLeadersMove() []Fault {
	move := []Fault{d.openingLine()}
	before := -1
	at := time.Duration(0)
	for left := 2 + d.rng.IntN(3)/2; left > 0; left-- {
		hit := len(move)
		move = append(move, Fault{At: at, What: d.pickWeighted(d.deposingFaults()).Name()})
		at += timeStep
		if before >= 0 {
			at += pickRandom(d.rng, []time.Duration{0, 0, d.randomDuration(0, 0.4)})
			move[before].For = at - move[before].At
		}
		state := nemesis.FailedOver
		if left > 1 && d.rng.IntN(3) == 0 && !d.settings.Shape.Leaderless {
			state = nemesis.Elected
		}
		move = append(move, d.awaitLine(at, state))
		before = hit
		at += pickRandom(d.rng, []time.Duration{0, 0, d.randomDuration(0, 0.5)})
	}
	move[before].For = at + d.randomDuration(0.05, 0.5) - move[before].At
	return move
}

// nestedFaultsMove returns a move with one fault, and other faults in a row while it lasts. It is often
// long enough for a node to fall far behind.
func (d *scheduleGenerator) nestedFaultsMove() []Fault {
	defer func(failover time.Duration) { d.failover = failover }(d.failover)
	d.failover = min(d.failover*pickRandom(d.rng, []time.Duration{1, 2, 2, 4}), max(d.failover, d.maxFailover))
	outer := d.randomFault()
	burst := []Fault{{0, d.randomDuration(0.05, 1.2), outer.Name()}}
	var at time.Duration
	for range d.rng.IntN(maxNestedFaults + 1) {
		f := d.randomFault()
		if outer.Alone() || f.Alone() || hitsMostNodes(outer) || hitsMostNodes(f) || d.settings.Shape.Nodes == 1 {
			continue
		}
		inner := Fault{at + d.randomDuration(0.1, 0.6), d.randomDuration(0.05, 1), f.Name()}
		at = inner.At + inner.For
		burst[0].For = max(inner.At+d.randomDuration(0.05, 1.2), burst[0].For)
		burst = append(burst, inner)
	}
	if !slices.ContainsFunc(d.pool, nemesis.Fault.Alone) && d.rng.IntN(4) == 0 {
		burst = slices.Insert(burst, 1, d.triggeredFault(outer, d.randomFault())...)
	}
	return append([]Fault{d.openingLine()}, burst...)
}

// hitsMostNodes reports whether a fault leaves too few nodes for another one to matter.
func hitsMostNodes(f nemesis.Fault) bool {
	return f.PlainTarget() == nemesis.AtAll || f.PlainTarget() == nemesis.AtMajority
}

// causesCrashRecovery reports whether a fault ends with its nodes recovering their data after a crash.
func causesCrashRecovery(f nemesis.Fault) bool {
	return f.Traits().Any(histories.Kills) && !f.Traits().Any(histories.Wipes)
}

// crashesMost reports whether a fault leaves the cluster with little but what is on its disks.
func crashesMost(f nemesis.Fault) bool { return hitsMostNodes(f) && causesCrashRecovery(f) }

// election is the event that a node wins one.
const election = "election"

// triggeredFault returns f at an event that is likely to follow a cause, or nothing.
func (d *scheduleGenerator) triggeredFault(cause, f nemesis.Fault) []Fault {
	var events []string
	if d.syncs && f.Hardware()&systems.Disks != 0 {
		events = append(events, d.randomSyncEvent(10))
	}
	if causesCrashRecovery(cause) {
		events = append(events, systems.CatchUp)
		if cause.Target() == nemesis.AtLeader && d.settings.Shape.Nodes > 1 {
			events = append(events, election)
		}
	}
	if events == nil {
		return nil
	}
	if t, ok := d.onEvent(Fault{0, d.randomDuration(0.05, 0.6), f.Name()}, "*", pickRandom(d.rng, events)); ok {
		return []Fault{t}
	}
	return nil
}

// randomSyncEvent returns the event of one of a node's next syncs, or "" if syncs cannot be seen.
func (d *scheduleGenerator) randomSyncEvent(maxSyncs int) string {
	return d.syncAt(1 + d.rng.IntN(maxSyncs))
}

func (d *scheduleGenerator) syncAt(nth int) string {
	if !d.syncs {
		return ""
	}
	return fmt.Sprint("fsync * #", nth)
}

// atFirst makes a fault wait for the first of some kinds of events that the system shows at a node.
// If it shows none, the fault comes a little later instead.
func (d *scheduleGenerator) atFirst(f Fault, node string, events ...string) Fault {
	for _, event := range events {
		if cued, ok := d.onEvent(f, node, event); ok {
			return cued
		}
	}
	f.At += d.randomDuration(0, 0.5)
	return f
}

// onEvent makes a fault wait for an event at a node, and reports whether the system shows that event.
func (d *scheduleGenerator) onEvent(f Fault, node, event string) (Fault, bool) {
	if event == "" || (event == election && !d.failsOver()) {
		return f, false
	}
	f.What = fmt.Sprintf("%s on %s %s within %v", f.What, node, event, d.writeTimeout)
	_, err := nemesis.ParseScript([]byte(Trial{Faults: []Fault{f}}.scheduleText()), "", d.settings)
	return f, err == nil
}
