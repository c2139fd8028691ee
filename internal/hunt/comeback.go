package hunt

import (
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/systems"
)

const (
	mostSyncs      = 4 // of a node that catches up, before it is hit again
	longestAbsence = 12 * time.Second
)

// victim is who is hit while a follower catches up.
type victim int

const (
	theFollower victim = 1 << iota
	theLeader
)

// comeback takes a follower away, and strikes again while it catches up. Catching up changes several
// files and the node's memory, and must survive the loss of the node or its leader between any two
// of these steps.
func (d *drawer) comeback() []Fault {
	roles := d.followers()
	back := min(d.time(0.4, 1)*pick(d.rng, []time.Duration{1, 1, 1, 2, 2, 4, 16}), longestAbsence)
	move := []Fault{d.opening(), {0, back, d.weighted(d.absences()).Name() + " " + roles[0]}}

	deposers := wanted(d.possible, func(f nemesis.Fault) bool { return f.Deposes() && !d.alone(f) })
	events := pick(d.rng, [][]string{{d.sync(mostSyncs), systems.CatchUp}, {systems.CatchUp, d.sync(mostSyncs)}})
	victims := pick(d.rng, []victim{theFollower, theFollower, theLeader, theLeader, theFollower | theLeader})
	leaderAway := d.time(0.3, 1.5)
	switch d.rng.IntN(3) {
	case 0: // it returns to a new term, and its leader has forgotten what it had sent
		if killers := wanted(deposers, recovers); len(killers) > 0 {
			move = append(move, Fault{max(step, back-d.time(0.1, 1)), step, d.weighted(killers).Name()})
		}
	case 1: // it is needed for a majority, and afterwards stands in for the leader
		from := max(step, back-d.time(0, 0.3))
		move = append(move, Fault{from, back - from + d.time(1.2, 2), d.weighted(d.absences()).Name() + " " + strings.Join(roles[1:1+len(roles)/2], " ")})
		events, victims, leaderAway = []string{d.sync(mostSyncs), systems.CatchUp}, theFollower|theLeader, d.time(2.5, 4)
	}

	move = append(move, d.slowReturn(roles[0], back)...)
	if crashes := wanted(d.absences(), recovers); victims&theFollower != 0 && len(crashes) > 0 {
		move = append(move, d.atFirst(Fault{back, d.time(0.05, 0.4), d.weighted(crashes).Name()}, roles[0], events...))
	}
	if victims&theLeader != 0 && len(deposers) > 0 {
		move = append(move, d.atFirst(Fault{back, leaderAway, d.weighted(deposers).Name()}, roles[0], events...))
	}
	return inOrder(move)
}

// slowReturn sometimes returns a fault that stretches the steps of a follower that returns at a time.
// A fault that waits for a line in its log would otherwise come after it has caught up.
func (d *drawer) slowReturn(follower string, back time.Duration) []Fault {
	if d.rng.IntN(2) == 0 || !d.slowsLinks() {
		return nil
	}
	return []Fault{{step, back + d.time(1.5, 3), d.withDelay(slowLink, d.time(0.04, 0.15)) + " " + follower}}
}

const slowLink = "slow-link"

// slowsLinks reports whether that fault is possible.
func (d *drawer) slowsLinks() bool {
	return slices.ContainsFunc(d.possible, func(f nemesis.Fault) bool { return f.Action() == slowLink })
}
