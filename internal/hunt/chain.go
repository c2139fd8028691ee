package hunt

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// A faultChain is a move of one to three acts, each of which takes a leader away. Before that it may
// weaken the cluster, and afterwards it may interrupt the failover. Every fault is made of four parts
// that are drawn separately:
//
//	party   the leader, a follower, or a node of some role
//	action  whatever can be done to that party
//	moment  a time, an election, a sync or a catch-up
//	span    a blink, its act, the next act too, or more than the whole chain
//
// So a kill of the controller at its sync loses a decision, and messages that are held for more than
// the whole chain arrive after later elections. Neither needs a move of its own.
type faultChain struct {
	scheduleGenerator
	lines []Fault
	open  []openFault
	at    time.Duration
	acts  int // that have ended
}

// faultLifetime is how long a fault of a chain lasts.
type faultLifetime int

const (
	blink   faultLifetime = iota // too short for others to notice that a node was away
	thisAct                      // until the next leader falls
	nextAct
	outlasting // until the cluster has recovered from all other faults
)

// openFault is a line whose end is not known yet.
type openFault struct {
	line, act int
	span      faultLifetime
	absent    bool // its node takes no part meanwhile
}

func (d *scheduleGenerator) chainMove() []Fault {
	c := &faultChain{scheduleGenerator: *d, lines: []Fault{d.openingLine()}}
	c.possible = filterFaults(d.possible, d.canOverlap)
	c.writeTimeout = 3 * d.failover // an event that comes later belongs to another move
	served := true
	for left := pickRandom(d.rng, []int{1, 2, 2, 3}); left > 0; left-- {
		if left > 1 && d.rng.IntN(2) == 0 {
			c.holdMessages()
		}
		c.removeLeader(served)
		served = c.awaitSuccessor()
	}
	c.at += c.randomDuration(0, 0.5)
	c.healFaults(func(f openFault) bool { return f.span != outlasting })
	c.at += c.randomDuration(0.3, 1)
	c.healFaults(func(openFault) bool { return true })
	return inOrder(c.lines)
}

const holdConnections = "hold-connections"

// holdMessages keeps what a party sends next until the chain is over. Nodes send it again, so this
// hardly disturbs the acts.
func (c *faultChain) holdMessages() {
	party := pickRandom(c.rng, append(c.targetsAroundLeader(), nemesis.AtAll))
	held := slices.ContainsFunc(c.open, func(f openFault) bool { return f.span == outlasting })
	i := slices.IndexFunc(c.possible, func(f nemesis.Fault) bool { return f.Action() == holdConnections && f.Target() == party })
	if i >= 0 && !held {
		c.beginFault(c.possible[i], outlasting)
	}
}

// removeLeader takes a leader away. served says whether it has had the time to serve clients. Until then it
// may not be known, and only its first sync or its election shows it.
func (c *faultChain) removeLeader(served bool) {
	if served {
		if c.rng.IntN(2) == 0 {
			c.weakenCluster()
		} else if c.rng.IntN(3) > 0 {
			c.leaveBehind()
		}
		c.beginFault(c.pickWeighted(filterFaults(c.possible, nemesis.Fault.Deposes)), pickRandom(c.rng, []faultLifetime{thisAct, thisAct, thisAct, nextAct}))
	} else {
		c.addFaultAtNextEvent(c.stoppingFaults(nemesis.AtNode), c.targetsAroundLeader()[0], c.randomDuration(1.1, 2))
		c.at += c.randomDuration(0.8, 1.3)
	}
	c.at += timeStep
	c.healFaults(func(f openFault) bool {
		return (f.span == thisAct && f.act < c.acts) || (f.span == nextAct && f.act+1 < c.acts)
	})
	if c.rng.IntN(2) == 0 {
		c.interruptFailover()
	}
	c.acts++
}

// leaveBehind keeps the leader's last writes from one follower, too briefly for anybody to notice.
// The candidates of the election then differ in what they have.
func (c *faultChain) leaveBehind() {
	if !c.slowsLinks() || c.replicaCount() < 2 {
		return
	}
	delay := c.randomDuration(1.5, 2)
	c.lines = append(c.lines, Fault{c.at, delay, c.withDelay(slowLink, delay) + " " + c.shuffledFollowers()[0]})
	c.at += c.randomDuration(0.1, 0.4)
}

// weakenCluster disturbs a party without deposing the leader, for a moment or until the others notice.
func (c *faultChain) weakenCluster() {
	party := pickRandom(c.rng, append(c.targetsAroundLeader(), nemesis.AtLeader, nemesis.AtKeyLeader))
	faults := filterFaults(c.possible, func(f nemesis.Fault) bool { return f.Target() == party && !f.Deposes() })
	if len(faults) == 0 { // these choose links
		faults = filterFaults(c.possible, func(f nemesis.Fault) bool { return f.Target() == "" })
	}
	if links := filterFaults(faults, onNetwork); len(links) > 0 && c.rng.IntN(3) > 0 {
		faults = links
	}
	if len(faults) == 0 {
		return
	}
	f := pickRandom(c.rng, faults)
	spans := []faultLifetime{blink, thisAct, nextAct, outlasting, outlasting}
	if takesAway(f) {
		spans = []faultLifetime{blink, thisAct, thisAct}
	}
	c.beginFault(f, pickRandom(c.rng, spans))
	if last := len(c.open) - 1; last >= 0 && c.open[last].line == len(c.lines)-1 {
		c.open[last].act-- // it belongs to the time before the leader falls
	}
	c.at += pickRandom(c.rng, []time.Duration{timeStep, c.randomDuration(0.1, 0.7), c.randomDuration(1.2, 2)})
}

// interruptFailover stops a party during a failover, at some time or just when it takes its part in it.
func (c *faultChain) interruptFailover() {
	party := pickRandom(c.rng, c.targetsAroundLeader())
	faults := c.stoppingFaults(party)
	if crashes := filterFaults(faults, causesCrashRecovery); len(crashes) > 0 && c.rng.IntN(4) > 0 {
		faults = crashes
	}
	length := pickRandom(c.rng, []time.Duration{timeStep, c.randomDuration(0, 0.3), c.randomDuration(0.5, 2)})
	if c.rng.IntN(3) > 0 {
		c.addFaultAtNextEvent(faults, party, length)
	} else if len(faults) > 0 {
		c.lines = append(c.lines, Fault{c.at + c.randomDuration(0, 1), length, c.pickWeighted(faults).Name()})
	}
}

// addFaultAtNextEvent adds one of some faults, at the next thing that a node of a party does.
func (c *faultChain) addFaultAtNextEvent(faults []nemesis.Fault, party nemesis.Target, length time.Duration) {
	if len(faults) == 0 {
		return
	}
	events := []string{c.syncAt(pickRandom(c.rng, []int{1, 1, 1, 2, 3})), systems.CatchUp, election}
	if c.rng.IntN(4) == 0 && party == nemesis.AtFollower {
		events = events[1+c.rng.IntN(2):]
	}
	c.lines = append(c.lines, c.atFirst(Fault{c.at, length, c.pickWeighted(faults).Name()}, groupOf(party), events...))
}

// groupOf returns the word of a schedule for all nodes that a target chooses from.
func groupOf(party nemesis.Target) string {
	if party == nemesis.AtNode {
		return "*"
	}
	return string(party)
}

// awaitSuccessor lets the failover take its course, or only begin. It reports which.
func (c *faultChain) awaitSuccessor() (served bool) {
	absent := len(slices.DeleteFunc(slices.Clone(c.open), func(f openFault) bool { return !f.absent }))
	switch {
	case c.rng.IntN(3) == 0:
		c.at += c.randomDuration(0.2, 0.7)
		return false
	case absent == 1:
		c.lines = append(c.lines, Fault{c.at, 3 * c.failover, nemesis.FailedOver.Await()})
		c.at += pickRandom(c.rng, []time.Duration{0, c.randomDuration(0, 0.5)})
	default: // too few nodes may be left for a write
		c.at += c.randomDuration(1.1, 2)
	}
	return true
}

// beginFault adds a fault now.
func (c *faultChain) beginFault(f nemesis.Fault, s faultLifetime) {
	if s != blink {
		c.open = append(c.open, openFault{len(c.lines), c.acts, s, f.Deposes() || takesAway(f)})
	}
	c.lines = append(c.lines, Fault{c.at, c.randomDuration(0, 0.3), f.Name()})
}

// healFaults ends the open faults that are due.
func (c *faultChain) healFaults(due func(openFault) bool) {
	for _, f := range c.open {
		if due(f) {
			c.lines[f.line].For = c.at - c.lines[f.line].At
		}
	}
	c.open = slices.DeleteFunc(c.open, due)
}

// targetsAroundLeader returns the targets that stand for the nodes around a leader: a follower, and one node of each
// other role.
func (d *scheduleGenerator) targetsAroundLeader() (all []nemesis.Target) {
	shape := d.settings.Shape
	if !shape.Leaderless && d.replicaCount() > 1 {
		all = append(all, nemesis.AtFollower)
	}
	for _, role := range systems.NodeRoles() {
		if shape.Roles.Of(role) > 0 && (role != systems.Broker || !shape.BrokerLeads) {
			all = append(all, nemesis.Target(role))
		}
	}
	if all == nil {
		return []nemesis.Target{nemesis.AtNode}
	}
	return all
}

// canOverlap reports whether a fault can be in force beside others, and begins at once.
func (d *scheduleGenerator) canOverlap(f nemesis.Fault) bool {
	return !f.Alone() && !f.Traits().Any(histories.Tears)
}

// stoppingFaults returns the faults that take a target away, and let it return with its data.
func (d *scheduleGenerator) stoppingFaults(target nemesis.Target) []nemesis.Fault {
	return filterFaults(d.possible, func(f nemesis.Fault) bool {
		return f.Target() == target && d.canOverlap(f) && takesAway(f) && !f.Traits().Any(histories.Wipes)
	})
}

func takesAway(f nemesis.Fault) bool {
	return f.Traits().Any(histories.Kills | histories.Pauses | histories.Cuts)
}

func onNetwork(f nemesis.Fault) bool { return f.Family() == nemesis.Network }
