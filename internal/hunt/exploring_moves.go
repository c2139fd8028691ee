package hunt

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Every trial saves the crash points that it passes. But random faults take long to pass those of a catch-up or of
// the repair of a log. So some trials explore: their moves lead a server through these steps one after another.

// explored is the name under which scheduleGenerator.tried counts the moves that explore.
const explored = "exploration"

const (
	// firstExploringTrials explore in a row, and after them one trial in exploringInterval does.
	firstExploringTrials, exploringInterval = 2, 3
	exploringMoves                          = 3
)

// isExploringTrial reports whether the nth trial since the hunt was begun or resumed explores.
func isExploringTrial(n int) bool { return n < firstExploringTrials || n%exploringInterval == 0 }

// imageRequest returns which crashes the trials are to save, or nil if they can save none. In each image all nodes
// are killed, so the hunt must be allowed to do that. whyNone is set if nothing else is lacking.
func (d *scheduleGenerator) imageRequest(unsynced []string) (_ *crashimage.Request, whyNone string) {
	hasDisks := d.disks && !d.traits.Cheap && d.settings.Shape.Equipment.Lacks(systems.Disks) == nil
	crashes := filterFaults(slices.Concat(d.possible, d.spared), causesCrashRecovery)
	hitsAll := func(f nemesis.Fault) bool { return f.Target() == nemesis.AtAll || d.settings.Shape.Nodes == 1 }
	if !hasDisks || len(crashes) == 0 {
		return nil, ""
	}
	if !slices.ContainsFunc(crashes, hitsAll) {
		return nil, "--faults has neither kill-all nor power-loss-all"
	}
	powerLosses := xslices.Count(crashes, func(f nemesis.Fault) bool { return f.Traits().Any(histories.CutsPower) })
	return &crashimage.Request{Kills: powerLosses < len(crashes), PowerLosses: powerLosses > 0, Unsynced: unsynced}, ""
}

// exploringSchedule returns the schedule of a trial that explores. Settings change what a server does with its
// files, so each set of them is explored in all ways.
func (d *scheduleGenerator) exploringSchedule(flags []Flag) (lines []Fault) {
	explorations := d.explorations()
	withSettings := explored + " with" + formatFlags(xslices.Filter(flags, func(f Flag) bool { return f.Name == "set" }))
	for range exploringMoves {
		lines = d.appendMove(lines, explorations[d.tried[withSettings]%len(explorations)]())
		d.tried[withSettings]++
		d.tried[explored]++
	}
	return d.endSchedule(lines)
}

// explorations returns moves that make nodes catch up, vote, repair their logs and recover. The first reaches most points.
func (d *scheduleGenerator) explorations() (moves []func() []Fault) {
	add := func(faults []nemesis.Fault, move func(nemesis.Fault) []Fault) {
		if len(faults) > 0 {
			moves = append(moves, func() []Fault { return move(d.pickWeighted(faults)) })
		}
	}
	stoppers := d.followerStoppingFaults()
	var deposers []nemesis.Fault
	if d.failsOver() {
		deposers = filterFaults(d.possible, func(f nemesis.Fault) bool { return f.Deposes() && d.canOverlap(f) })
	}
	add(filterFaults(stoppers, causesCrashRecovery), d.absenceOverTermsMove)
	add(filterFaults(deposers, onNetwork), d.deposeMove)
	add(d.crashFaults(nemesis.AtNode), func(f nemesis.Fault) []Fault { return []Fault{d.openingLine(), {0, timeStep, f.Name()}} })
	add(filterFaults(stoppers, onNetwork), d.absenceOverTermsMove)
	add(filterFaults(deposers, causesCrashRecovery), d.deposeMove)
	add(stoppers, d.absenceMove)
	add(filterFaults(d.possible, crashesMost), d.singleFaultMove)
	return moves
}

// absenceMove takes a follower away for long enough to fall far behind. The first absence of a hunt is short, since
// the length of a failover is only a guess then.
func (d *scheduleGenerator) absenceMove(f nemesis.Fault) []Fault {
	back := d.randomDuration(2, 3)
	if d.tried[explored] > 0 {
		back *= pickRandom(d.rng, []time.Duration{1, 2, 2, 4})
	}
	return []Fault{d.openingLine(), {0, min(back, maxAbsence), f.Name() + " " + d.shuffledFollowers()[0]}}
}

// absenceOverTermsMove also restarts the leader soon after the absence began. So the follower misses a new term, and
// the leader restarts with writes that the follower lacks.
func (d *scheduleGenerator) absenceOverTermsMove(f nemesis.Fault) []Fault {
	move := d.absenceMove(f)
	if killers := d.crashFaults(nemesis.AtLeader); len(killers) > 0 {
		at := d.randomDuration(0.3, 0.5)
		move = append(move, Fault{at, timeStep, d.pickWeighted(killers).Name()}, d.awaitWrite(at+2*timeStep))
	}
	return move
}

// awaitWrite returns a line that waits for a write, but not for long, since too few nodes may be up.
func (d *scheduleGenerator) awaitWrite(at time.Duration) Fault {
	return Fault{at, min(d.writeTimeout, 8*d.failover), nemesis.Written.Await()}
}
