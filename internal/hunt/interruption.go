package hunt

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/systems"
)

// An interruption describes one of the shortest chains: a leader falls, and a party crashes during the
// failover. There are few of them, so a hunt tries each before it leaves chains to chance.
type interruption struct {
	party    nemesis.Target
	restarts bool // the leader, which otherwise returns with what it had in memory
	cued     bool // by the party's first step; otherwise it crashes before anybody has noticed
}

// untriedInterruptions returns the interruptions that are possible and were not tried yet.
func (d *scheduleGenerator) untriedInterruptions() (all []interruption) {
	for _, party := range d.targetsAroundLeader() {
		if !d.failsOver() || !slices.ContainsFunc(d.stoppingFaults(party), causesCrashRecovery) {
			continue
		}
		for _, i := range []interruption{{party, false, true}, {party, true, true}, {party, false, false}, {party, true, false}} {
			if d.tried[fmt.Sprint(i)] == 0 && len(d.deposersFor(i)) > 0 {
				all = append(all, i)
			}
		}
	}
	return all
}

func (d *scheduleGenerator) deposersFor(i interruption) []nemesis.Fault {
	return filterFaults(d.possible, func(f nemesis.Fault) bool {
		return f.Deposes() && d.canOverlap(f) && causesCrashRecovery(f) == i.restarts
	})
}

func (d *scheduleGenerator) shortChain(i interruption) []Fault {
	d.tried[fmt.Sprint(i)]++
	c := d.newChain()
	c.beginFault(c.pickWeighted(c.deposersFor(i)), thisAct)
	c.at += timeStep
	crash := Fault{c.at, timeStep, c.pickWeighted(c.crashFaults(i.party)).Name()}
	if i.cued {
		crash = c.atFirst(crash, groupOf(i.party), c.syncAt(1), systems.CatchUp, election)
	}
	c.lines = append(c.lines, crash)
	c.at += c.randomDuration(1.5, 2)
	return c.finishMove()
}
