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

// interruptions returns the interruptions that are possible and were not tried yet.
func (d *drawer) interruptions() (all []interruption) {
	for _, party := range d.parties() {
		if !d.failsOver() || !slices.ContainsFunc(d.stoppers(party), recovers) {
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

func (d *drawer) deposersFor(i interruption) []nemesis.Fault {
	return wanted(d.possible, func(f nemesis.Fault) bool { return f.Deposes() && d.overlaps(f) && recovers(f) == i.restarts })
}

func (d *drawer) shortChain(i interruption) []Fault {
	d.tried[fmt.Sprint(i)]++
	c := d.newChain()
	c.begin(c.weighted(c.deposersFor(i)), thisAct)
	c.at += step
	crash := Fault{c.at, step, c.weighted(c.crashes(i.party)).Name()}
	if i.cued {
		crash = c.atFirst(crash, groupOf(i.party), c.syncAt(1), systems.CatchUp, election)
	}
	c.lines = append(c.lines, crash)
	c.at += c.time(1.5, 2)
	return c.finish()
}
