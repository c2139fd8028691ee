package hunt

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/systems"
)

// A trial is a row of moves. A move is a few faults that belong together. It begins when writes
// succeed, and ends with all of them healed. Its times count from 0.

const (
	step       = 10 * time.Millisecond // the shortest time in a move
	mostWithin = 4                     // faults during another one
)

// kindsOfMoves returns the moves that the cluster allows. One that is listed twice is drawn twice as often.
func (d *drawer) kindsOfMoves() []func() []Fault {
	single := func() []Fault { return d.single(d.any()) }
	kinds := []func() []Fault{single, single, d.burst, d.burst, d.burst}
	if d.failsOver() && len(d.deposers()) > 0 {
		kinds = append(kinds, func() []Fault { return d.single(d.weighted(d.deposers())) })
		if !slices.ContainsFunc(d.pool, d.alone) {
			kinds = append(kinds, d.cascade, d.cascade, d.cascade, d.storm, d.storm, d.storm)
			if len(d.absences()) > 0 {
				kinds = append(kinds, d.relay, d.relay, d.relay, d.relay, d.interregnum, d.interregnum)
			}
		}
	}
	if len(d.absences()) > 0 {
		kinds = append(kinds, d.comeback, d.comeback, d.comeback, d.comeback)
	}
	if crashes := wanted(d.pool, crashesMost); len(crashes) > 0 {
		kinds = append(kinds, func() []Fault { return d.blackouts(crashes) })
	}
	if d.failsOver() && slices.ContainsFunc(d.possible, func(f nemesis.Fault) bool { return f.Deposes() && d.overlaps(f) }) {
		chains := len(kinds) / 2
		if d.settings.Shape.BrokerLeads || d.settings.Shape.KeyLeaders { // the other moves are made for leaders that their peers elect
			chains = 2 * len(kinds)
		}
		kinds = append(kinds, slices.Repeat([]func() []Fault{d.chain}, chains)...)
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
func (d *drawer) failsOver() bool {
	shape := d.settings.Shape
	return shape.Nodes > 1 && !shape.FixedLeader && (!shape.Leaderless || shape.KeyLeaders)
}

// time returns a time between two multiples of a failover.
func (d *drawer) time(from, to float64) time.Duration {
	return max(step, time.Duration((from+d.rng.Float64()*(to-from))*float64(d.failover)).Round(step))
}

// await returns a line that awaits a state.
func (d *drawer) await(at time.Duration, s nemesis.State) Fault {
	if s.OfLeader() {
		return Fault{at, d.electionLimit, s.Await()}
	}
	return Fault{at, d.writeLimit, s.Await()}
}

// opening returns the first line of a move. Just after a write was acknowledged, the followers do
// not know that it is committed, and may not have synced it. Before that, their answers are on the way.
func (d *drawer) opening() Fault {
	return d.await(0, pick(d.rng, []nemesis.State{nemesis.Written, nemesis.Writing}))
}

// single is one fault. At the leader it mostly lasts until a successor has written, and else ends
// during the election.
func (d *drawer) single(f nemesis.Fault) []Fault {
	switch {
	case f.Deposes() && d.failsOver() && d.rng.IntN(4) > 0:
		return d.depose(f)
	case wide(f) && f.Traits().Any(histories.Kills):
		return []Fault{d.opening(), {0, step, f.Name()}}
	case f.Deposes() || wide(f):
		return []Fault{d.opening(), {0, d.time(0.1, 1.3), f.Name()}}
	}
	return []Fault{d.opening(), {0, d.time(0.5, 3), f.Name()}}
}

func (d *drawer) depose(f nemesis.Fault) []Fault {
	return []Fault{d.opening(), {0, step + d.time(0.05, 0.7), f.Name()}, d.await(step, nemesis.FailedOver)}
}

// blackouts crashes most nodes a few times in a row. What they have acknowledged must be on their disks.
func (d *drawer) blackouts(crashes []nemesis.Fault) (move []Fault) {
	for range 2 + d.rng.IntN(2) {
		move = append(move, shifted(d.single(d.weighted(crashes)), end(move)+d.time(0, 0.5))...)
	}
	return move
}

// cascade hits two or three leaders in a row, each soon after it has taken over. The one before comes
// back at that moment, with writes that were never committed, and takes part in the next election.
func (d *drawer) cascade() []Fault {
	move := []Fault{d.opening()}
	before := -1
	at := time.Duration(0)
	for left := 2 + d.rng.IntN(3)/2; left > 0; left-- {
		hit := len(move)
		move = append(move, Fault{At: at, What: d.weighted(d.deposers()).Name()})
		at += step
		if before >= 0 {
			at += pick(d.rng, []time.Duration{0, 0, d.time(0, 0.4)})
			move[before].For = at - move[before].At
		}
		state := nemesis.FailedOver
		if left > 1 && d.rng.IntN(3) == 0 && !d.settings.Shape.Leaderless {
			state = nemesis.Elected
		}
		move = append(move, d.await(at, state))
		before = hit
		at += pick(d.rng, []time.Duration{0, 0, d.time(0, 0.5)})
	}
	move[before].For = at + d.time(0.05, 0.5) - move[before].At
	return move
}

// burst is a fault, and others in a row while it lasts. It is often long enough for a node to fall far behind.
func (d *drawer) burst() []Fault {
	defer func(failover time.Duration) { d.failover = failover }(d.failover)
	d.failover = min(d.failover*pick(d.rng, []time.Duration{1, 2, 2, 4}), max(d.failover, d.longest))
	outer := d.any()
	burst := []Fault{{0, d.time(0.05, 1.2), outer.Name()}}
	var at time.Duration
	for range d.rng.IntN(mostWithin + 1) {
		f := d.any()
		if d.alone(outer) || d.alone(f) || wide(outer) || wide(f) || d.settings.Shape.Nodes == 1 {
			continue
		}
		inner := Fault{at + d.time(0.1, 0.6), d.time(0.05, 1), f.Name()}
		at = inner.At + inner.For
		burst[0].For = max(inner.At+d.time(0.05, 1.2), burst[0].For)
		burst = append(burst, inner)
	}
	if !slices.ContainsFunc(d.pool, d.alone) && d.rng.IntN(4) == 0 {
		burst = slices.Insert(burst, 1, d.triggered(outer, d.any())...)
	}
	return append([]Fault{d.opening()}, burst...)
}

// alone reports whether a fault cannot overlap with others.
func (d *drawer) alone(f nemesis.Fault) bool { return f.Alone() || d.settings.Shape.OneFault }

// wide reports whether a fault leaves too few nodes for another one to matter.
func wide(f nemesis.Fault) bool {
	return f.PlainTarget() == nemesis.AtAll || f.PlainTarget() == nemesis.AtMajority
}

// recovers reports whether a fault ends with its nodes recovering their data after a crash.
func recovers(f nemesis.Fault) bool {
	return f.Traits().Any(histories.Kills) && !f.Traits().Any(histories.Wipes)
}

// crashesMost reports whether a fault leaves the cluster with little but what is on its disks.
func crashesMost(f nemesis.Fault) bool { return wide(f) && recovers(f) }

// election is the event that a node wins one.
const election = "election"

// triggered returns f at an event that is likely to follow a cause, or nothing.
func (d *drawer) triggered(cause, f nemesis.Fault) []Fault {
	var events []string
	if d.syncs && f.Hardware()&systems.Disks != 0 {
		events = append(events, d.sync(10))
	}
	if recovers(cause) {
		events = append(events, systems.CatchUp)
		if cause.Target() == nemesis.AtLeader && d.settings.Shape.Nodes > 1 {
			events = append(events, election)
		}
	}
	if events == nil {
		return nil
	}
	if t, ok := d.onEvent(Fault{0, d.time(0.05, 0.6), f.Name()}, "*", pick(d.rng, events)); ok {
		return []Fault{t}
	}
	return nil
}

// sync returns the event of one of a node's next syncs, or "" if syncs cannot be seen.
func (d *drawer) sync(most int) string { return d.syncAt(1 + d.rng.IntN(most)) }

func (d *drawer) syncAt(nth int) string {
	if !d.syncs {
		return ""
	}
	return fmt.Sprint("fsync * #", nth)
}

// atFirst makes a fault wait for the first of some kinds of events that the system shows at a node.
// If it shows none, the fault comes a little later instead.
func (d *drawer) atFirst(f Fault, node string, events ...string) Fault {
	for _, event := range events {
		if cued, ok := d.onEvent(f, node, event); ok {
			return cued
		}
	}
	f.At += d.time(0, 0.5)
	return f
}

// onEvent makes a fault wait for an event at a node, and reports whether the system shows that event.
func (d *drawer) onEvent(f Fault, node, event string) (Fault, bool) {
	if event == "" || (event == election && !d.failsOver()) {
		return f, false
	}
	f.What = fmt.Sprintf("%s on %s %s within %v", f.What, node, event, d.writeLimit)
	_, err := nemesis.ParseScript([]byte(Trial{Faults: []Fault{f}}.schedule()), "", d.settings)
	return f, err == nil
}
