package hunt

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// A hunt first covers each kind of fault against the leaders and against all nodes. After that each trial
// explores a few kinds, so that they meet each other often, and prefers moves that are new.

// candidates is of how many moves the one is taken that was tried least.
const candidates = 3

// maxRememberedMoves limits the moves that a hunt counts. Then it begins anew.
const maxRememberedMoves = 20_000

// scheduleGenerator generates the random fault schedule of a trial. A schedule is a row of moves, and a
// move is a few faults that belong together: see moves.go.
type scheduleGenerator struct {
	rng      *rand.Rand
	settings nemesis.Settings
	disks    bool // can have faults
	syncs    bool // can be awaited
	traits   lab.Traits
	possible []nemesis.Fault
	amounts  map[string]string // that the user gave, by the names of faults
	pool     []nemesis.Fault   // of this trial
	tried    counts            // faults that were covered, and kinds in pools
	moves    counts            // that were tried
	unsynced []string          // see sparePower
	spared   []nemesis.Fault

	// failover is how long the system takes to replace its leader, and longest the most that it should.
	failover, maxFailover time.Duration
	// electionTimeout and writeTimeout are how long these are awaited.
	electionTimeout, writeTimeout time.Duration
}

// kindOf returns the name of a fault without its target.
func kindOf(f nemesis.Fault) string { return cmp.Or(f.Action(), f.Name()) }

// findFaults finds the faults that are possible, among the faults in the list if there is one. It leaves
// out useless kinds, unless there are no others.
func (d *scheduleGenerator) findFaults(x lab.Experiment, shape systems.Shape, list string, useless func(kind string) bool) error {
	d.settings = settingsOf(x)
	d.settings.Shape = &shape
	d.settings.LateLogs = !x.Place.LogsAtOnce()
	d.possible = slices.DeleteFunc(nemesis.Catalog(d.settings), func(f nemesis.Fault) bool {
		if f.Role() == systems.Controller && f.PlainTarget() == nemesis.AtLeader { // another name of the leader
			return true
		}
		if shape.Roles.Of(f.Role()) == 1 && hitsMostNodes(f) { // another name of its only node
			return true
		}
		if shape.Pods && f.Family() == nemesis.Processes && f.Traits().Any(histories.Kills) { // Kubernetes would soon wait five minutes after each
			return true
		}
		return f.OnRequest() || (!d.disks && f.Hardware() != 0)
	})
	if list != "" {
		if err := d.applyList(list); err != nil {
			return err
		}
	}
	d.possible = slices.DeleteFunc(d.possible, func(f nemesis.Fault) bool { return f.Available(shape) != nil })
	if rest := filterFaults(d.possible, func(f nemesis.Fault) bool { return !useless(kindOf(f)) }); len(rest) > 0 {
		d.possible = rest
	}
	return nil
}

// generateSchedule draws moves up to a size. It ends when writes succeed again.
func (d *scheduleGenerator) generateSchedule(limit scheduleSize) (lines []Fault) {
	uncovered := d.uncoveredFaults()
	var kinds []func() []Fault
	crashes := filterFaults(d.possible, crashesMost)
	for n, last := 0, limit.moves == 0; !last; n++ {
		if n == len(uncovered) {
			d.choosePool()
			kinds = d.kindsOfMoves()
		}
		var move []Fault
		switch last = limit.isNearlyFull(n, lines); {
		case last && len(d.spared) > 0 && d.rng.IntN(3) > 0:
			move = d.lastReplicaPowerLossMove()
		case n < len(uncovered):
			move = d.coverFault(uncovered[n])
		case n == 0 && limit.isYoung && d.canInterruptRestart() && d.rng.IntN(6) == 0:
			move = d.interruptedRestartMove()
		case last && !limit.isYoung && len(crashes) > 0 && d.rng.IntN(3) == 0: // shows what the trial has left on the disks
			move = d.singleFaultMove(d.pickWeighted(crashes))
		default:
			move = d.leastTriedMove(pickRandom(d.rng, kinds))
		}
		lines = d.appendMove(lines, d.withAmounts(move))
	}
	return d.endSchedule(lines)
}

// appendMove adds a move that begins when the cluster has recovered from the moves before it.
func (d *scheduleGenerator) appendMove(lines, move []Fault) []Fault {
	at := scheduleEnd(lines) + d.randomDuration(0.1, 0.8)
	if len(lines) > 0 {
		lines = append(lines, d.awaitLine(at, nemesis.Recovered))
	}
	return append(lines, shiftLines(move, at)...)
}

func (d *scheduleGenerator) endSchedule(lines []Fault) []Fault {
	return append(lines, d.awaitLine(scheduleEnd(lines)+timeStep, nemesis.Recovered))
}

// uncoveredFaults returns the faults that are still to be covered. The families take turns, and in each the
// kinds that matter most come first.
func (d *scheduleGenerator) uncoveredFaults() []nemesis.Fault {
	has := func(kind string, target nemesis.Target) bool {
		return slices.ContainsFunc(d.possible, func(f nemesis.Fault) bool { return kindOf(f) == kind && f.Target() == target })
	}
	faults := slices.DeleteFunc(slices.Clone(d.possible), func(f nemesis.Fault) bool {
		switch f.Target() {
		case "", nemesis.AtLeader, nemesis.AtKeyLeader, nemesis.AtAll:
			return false
		}
		return f.Target() != nemesis.AtNode || has(kindOf(f), nemesis.AtLeader)
	})
	rank := func(f nemesis.Fault) int {
		if f.Target() == "" {
			return 0
		}
		return weightOfKind(f)
	}
	slices.SortStableFunc(faults, func(a, b nemesis.Fault) int {
		return cmp.Or(cmp.Compare(rank(b), rank(a)), cmp.Compare(kindOf(a), kindOf(b)))
	})
	turn := map[string]int{}
	taken := map[nemesis.Family]int{}
	for _, f := range faults {
		turn[f.Name()] = taken[f.Family()]
		taken[f.Family()]++
	}
	slices.SortStableFunc(faults, func(a, b nemesis.Fault) int { return cmp.Compare(turn[a.Name()], turn[b.Name()]) })
	return slices.DeleteFunc(faults, func(f nemesis.Fault) bool { return d.tried[f.Name()] > 0 })
}

func (d *scheduleGenerator) coverFault(f nemesis.Fault) []Fault {
	d.tried[f.Name()]++
	if f.Deposes() && d.failsOver() {
		return d.deposeMove(f)
	}
	return d.singleFaultMove(f)
}

// leastTriedMove draws a few moves, and returns the one whose faults, roles and moments were tried least.
func (d *scheduleGenerator) leastTriedMove(draw func() []Fault) (best []Fault) {
	key := func(move []Fault) (text string) {
		for _, line := range move {
			text += line.What + ";"
		}
		return text
	}
	for range candidates {
		if move := draw(); best == nil || d.moves[key(move)] < d.moves[key(best)] {
			best = move
		}
	}
	if len(d.moves) >= maxRememberedMoves {
		clear(d.moves)
	}
	d.moves[key(best)]++
	return best
}

// choosePool chooses the kinds of faults of a trial. One of them can depose a leader, if any can.
// Each kind has a share of the trials by its weight, and the kinds that are furthest behind their share come first.
func (d *scheduleGenerator) choosePool() {
	var kinds []string
	for n := range 2 + d.rng.IntN(3) {
		best := ""
		least := math.Inf(1)
		for _, f := range d.possible {
			turn := (float64(d.tried["pool "+kindOf(f)]) + 0.5 + d.rng.Float64()) / float64(weightOfKind(f))
			if n == 0 && !f.Deposes() {
				turn += 1e9
			}
			if turn < least && !slices.Contains(kinds, kindOf(f)) {
				best = kindOf(f)
				least = turn
			}
		}
		kinds = append(kinds, best)
		d.tried["pool "+best]++
	}
	d.pool = filterFaults(d.possible, func(f nemesis.Fault) bool { return slices.Contains(kinds, kindOf(f)) })
}

func filterFaults(faults []nemesis.Fault, test func(nemesis.Fault) bool) []nemesis.Fault {
	return xslices.Filter(faults, test)
}

func (d *scheduleGenerator) deposingFaults() []nemesis.Fault {
	return filterFaults(d.pool, nemesis.Fault.Deposes)
}

func (d *scheduleGenerator) randomFault() nemesis.Fault { return d.pickWeighted(d.pool) }

// plainPerRole is how much more a target counts than one within a role. Targets within roles are many, and would
// otherwise take half of all draws.
const plainPerRole = 4

// pickWeighted picks one of the faults at random, by the weights of their kinds and targets.
func (d *scheduleGenerator) pickWeighted(from []nemesis.Fault) (chosen nemesis.Fault) {
	roles := slices.ContainsFunc(from, func(f nemesis.Fault) bool { return f.Role() != "" })
	sum := 0
	for _, f := range from {
		weight := weightOfKind(f) * weightOfTarget(f)
		if roles && f.Role() == "" {
			weight *= plainPerRole
		}
		if sum += weight; d.rng.IntN(sum) < weight {
			chosen = f
		}
	}
	return chosen
}

// weightOfKind prefers faults that take a node out of the cluster. A partition counts most, since
// there are several ways to kill.
func weightOfKind(f nemesis.Fault) int {
	switch t := f.Traits(); {
	case t.Any(histories.Tears):
		return 2
	case t.Any(histories.Cuts):
		return 6
	case t.Any(histories.Kills | histories.Pauses):
		return 4
	}
	return 1
}

// weightOfTarget prefers the roles that cause elections and let clients go on, and a crash of all
// nodes, which tests what is on their disks.
func weightOfTarget(f nemesis.Fault) int {
	switch t := f.Target(); {
	case t == nemesis.AtLeader, t == nemesis.AtFollower, t == "":
		return 4
	case t == nemesis.AtKeyLeader:
		return 8 // it stands for all keys
	case t == nemesis.AtAll && causesCrashRecovery(f):
		return 4
	}
	return 1
}

// PossibleFaults lists the faults that trials may have in a cluster of some shape.
func (h *Hunt) PossibleFaults(shape systems.Shape) ([]nemesis.Fault, error) {
	x, err := h.prepareExperiment(nil)
	if err != nil {
		return nil, err
	}
	var d scheduleGenerator
	err = d.findFaults(x, shape, h.Faults, h.isKindGivenUp)
	return d.possible, err
}
