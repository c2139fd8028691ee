package hunt

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/nemesis"
)

// disturbedElectionsMove hits the leader, and keeps disturbing the elections that follow. Two rows of brief faults run
// beside each other. A partition holds messages back, so votes and answers arrive one election late,
// candidates compete, and leaders take over without finishing their first write.
func (d *scheduleGenerator) disturbedElectionsMove() []Fault {
	first := d.pickWeighted(d.deposingFaults())
	length := d.randomDuration(1.5, 4)
	move := []Fault{d.openingLine(), {0, min(length, d.randomDuration(0.6, 3)), first.Name()}}
	// Nodes have no roles during an election.
	brief := func(f nemesis.Fault) bool {
		return !f.Alone() && (f.Target() == nemesis.AtNode || f.Target() == "")
	}
	links := filterFaults(d.possible, func(f nemesis.Fault) bool { return brief(f) && f.Family() == nemesis.Network })
	for _, row := range [][]nemesis.Fault{links, pickRandom(d.rng, [][]nemesis.Fault{links, filterFaults(d.pool, brief)})} {
		for at := d.randomDuration(0, 0.8); at < length && len(row) > 0; {
			f := pickRandom(d.rng, row)
			line := Fault{at, d.randomDuration(0.15, 0.8), f.Name()}
			if !causesCrashRecovery(f) {
				move = append(move, line)
				at += line.For + d.randomDuration(0, 0.3)
				continue
			}
			// A voter that crashes must remember its vote. Later faults would wait for its restart.
			line.For = d.randomDuration(0, 0.1)
			if atSync, ok := d.onEvent(line, "*", d.randomSyncEvent(3)); ok && d.rng.IntN(2) == 0 {
				line = atSync
			}
			move = append(move, line)
			break
		}
	}
	return inOrder(move)
}

// inOrder sorts the lines of a move by their time.
func inOrder(move []Fault) []Fault {
	slices.SortStableFunc(move, func(a, b Fault) int { return cmp.Compare(a.At, b.At) })
	return move
}
