package hunt

import (
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

const (
	maxCatchUpSyncs = 4 // of a node that catches up, before it is hit again
	maxAbsence      = 12 * time.Second
)

// catchUpVictim says which node is hit while a follower catches up.
type catchUpVictim int

const (
	theFollower catchUpVictim = 1 << iota
	theLeader
)

// faultDuringCatchUpMove takes a follower away, and strikes again while it catches up. Catching up changes several
// files and the node's memory, and must survive the loss of the node or its leader between any two
// of these steps.
func (d *scheduleGenerator) faultDuringCatchUpMove() []Fault {
	roles := d.shuffledFollowers()
	back := min(d.randomDuration(0.4, 1)*pickRandom(d.rng, []time.Duration{1, 1, 1, 2, 2, 4, 16}), maxAbsence)
	move := []Fault{d.openingLine(), {0, back, d.pickWeighted(d.followerStoppingFaults()).Name() + " " + roles[0]}}

	deposers := filterFaults(d.possible, func(f nemesis.Fault) bool { return f.Deposes() && !f.Alone() })
	events := pickRandom(d.rng, [][]string{{d.randomSyncEvent(maxCatchUpSyncs), systems.CatchUp}, {systems.CatchUp, d.randomSyncEvent(maxCatchUpSyncs)}})
	victims := pickRandom(d.rng, []catchUpVictim{theFollower, theFollower, theLeader, theLeader, theFollower | theLeader})
	leaderAway := d.randomDuration(0.3, 1.5)
	switch d.rng.IntN(3) {
	case 0: // it returns to a new term, and its leader has forgotten what it had sent
		if killers := filterFaults(deposers, causesCrashRecovery); len(killers) > 0 {
			move = append(move, Fault{max(timeStep, back-d.randomDuration(0.1, 1)), timeStep, d.pickWeighted(killers).Name()})
		}
	case 1: // it is needed for a majority, and afterwards stands in for the leader
		from := max(timeStep, back-d.randomDuration(0, 0.3))
		move = append(move, Fault{from, back - from + d.randomDuration(1.2, 2), d.pickWeighted(d.followerStoppingFaults()).Name() + " " + strings.Join(roles[1:1+len(roles)/2], " ")})
		events, victims, leaderAway = []string{d.randomSyncEvent(maxCatchUpSyncs), systems.CatchUp}, theFollower|theLeader, d.randomDuration(2.5, 4)
	}

	move = append(move, d.slowReturn(roles[0], back)...)
	if crashes := filterFaults(d.followerStoppingFaults(), causesCrashRecovery); victims&theFollower != 0 && len(crashes) > 0 {
		move = append(move, d.atFirst(Fault{back, d.randomDuration(0.05, 0.4), d.pickWeighted(crashes).Name()}, roles[0], events...))
	}
	if victims&theLeader != 0 && len(deposers) > 0 {
		move = append(move, d.atFirst(Fault{back, leaderAway, d.pickWeighted(deposers).Name()}, roles[0], events...))
	}
	return inOrder(move)
}

// slowReturn sometimes returns a fault that stretches the steps of a follower that returns at a time.
// A fault that waits for a line in its log would otherwise come after it has caught up.
func (d *scheduleGenerator) slowReturn(follower string, back time.Duration) []Fault {
	if d.rng.IntN(2) == 0 || !d.slowsLinks() {
		return nil
	}
	return []Fault{{timeStep, back + d.randomDuration(1.5, 3), d.withDelay(slowLink, d.randomDuration(0.04, 0.15)) + " " + follower}}
}

const slowLink = "slow-link"

// slowsLinks reports whether that fault is possible.
func (d *scheduleGenerator) slowsLinks() bool {
	return slices.ContainsFunc(d.possible, func(f nemesis.Fault) bool { return f.Action() == slowLink })
}
