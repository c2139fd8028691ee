package hunt

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/systems"
)

// A chain is a move of one to three acts, each of which takes a leader away. Before that it may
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
type chain struct {
	drawer
	lines []Fault
	open  []openFault
	at    time.Duration
	acts  int // that have ended
}

// span is how long a fault of a chain lasts.
type span int

const (
	blink   span = iota // too short for others to notice that a node was away
	thisAct             // until the next leader falls
	nextAct
	outlasting // until the cluster has recovered from all other faults
)

// openFault is a line whose end is not known yet.
type openFault struct {
	line, act int
	span      span
	absent    bool // its node takes no part meanwhile
}

func (d *drawer) newChain() *chain {
	c := &chain{drawer: *d, lines: []Fault{d.opening()}}
	c.possible = wanted(d.possible, d.overlaps)
	c.writeLimit = 3 * d.failover // an event that comes later belongs to another move
	return c
}

func (d *drawer) chain() []Fault {
	c := d.newChain()
	served := true
	for left := pick(d.rng, []int{1, 2, 2, 3}); left > 0; left-- {
		if left > 1 && d.rng.IntN(2) == 0 {
			c.holdMessages()
		}
		c.act(served)
		served = c.awaitSuccessor()
	}
	return c.finish()
}

// finish ends the faults that are open, and returns the move.
func (c *chain) finish() []Fault {
	c.at += c.time(0, 0.5)
	c.heal(func(f openFault) bool { return f.span != outlasting })
	c.at += c.time(0.3, 1)
	c.heal(func(openFault) bool { return true })
	return inOrder(c.lines)
}

const holdConnections = "hold-connections"

// holdMessages keeps what a party sends next until the chain is over. Nodes send it again, so this
// hardly disturbs the acts.
func (c *chain) holdMessages() {
	party := pick(c.rng, append(c.parties(), nemesis.AtAll))
	held := slices.ContainsFunc(c.open, func(f openFault) bool { return f.span == outlasting })
	i := slices.IndexFunc(c.possible, func(f nemesis.Fault) bool { return f.Action() == holdConnections && f.Target() == party })
	if i >= 0 && !held {
		c.begin(c.possible[i], outlasting)
	}
}

// act takes a leader away. served says whether it has had the time to serve clients. Until then it
// may not be known, and only its first sync or its election shows it.
func (c *chain) act(served bool) {
	if served {
		if c.rng.IntN(2) == 0 {
			c.weaken()
		} else if c.rng.IntN(3) > 0 {
			c.leaveBehind()
		}
		c.begin(c.weighted(wanted(c.possible, nemesis.Fault.Deposes)), pick(c.rng, []span{thisAct, thisAct, thisAct, nextAct}))
	} else {
		c.cue(c.stoppers(nemesis.AtNode), c.parties()[0], c.time(1.1, 2))
		c.at += c.time(0.8, 1.3)
	}
	c.at += step
	c.heal(func(f openFault) bool {
		return (f.span == thisAct && f.act < c.acts) || (f.span == nextAct && f.act+1 < c.acts)
	})
	if c.rng.IntN(2) == 0 {
		c.interrupt()
	}
	c.acts++
}

// leaveBehind keeps the leader's last writes from one follower, too briefly for anybody to notice.
// The candidates of the election then differ in what they have.
func (c *chain) leaveBehind() {
	if !c.slowsLinks() || c.peers() < 2 {
		return
	}
	delay := c.time(1.5, 2)
	c.lines = append(c.lines, Fault{c.at, delay, c.withDelay(slowLink, delay) + " " + c.followers()[0]})
	c.at += c.time(0.1, 0.4)
}

// weaken disturbs a party without deposing the leader, for a moment or until the others notice.
func (c *chain) weaken() {
	party := pick(c.rng, append(c.parties(), nemesis.AtLeader, nemesis.AtKeyLeader))
	faults := wanted(c.possible, func(f nemesis.Fault) bool { return f.Target() == party && !f.Deposes() })
	if len(faults) == 0 { // these choose links
		faults = wanted(c.possible, func(f nemesis.Fault) bool { return f.Target() == "" })
	}
	if links := wanted(faults, onNetwork); len(links) > 0 && c.rng.IntN(3) > 0 {
		faults = links
	}
	if len(faults) == 0 {
		return
	}
	f := pick(c.rng, faults)
	spans := []span{blink, thisAct, nextAct, outlasting, outlasting}
	if takesAway(f) {
		spans = []span{blink, thisAct, thisAct}
	}
	c.begin(f, pick(c.rng, spans))
	if last := len(c.open) - 1; last >= 0 && c.open[last].line == len(c.lines)-1 {
		c.open[last].act-- // it belongs to the time before the leader falls
	}
	c.at += pick(c.rng, []time.Duration{step, c.time(0.1, 0.7), c.time(1.2, 2)})
}

// interrupt stops a party during a failover, at some time or just when it takes its part in it.
func (c *chain) interrupt() {
	party := pick(c.rng, c.parties())
	faults := c.stoppers(party)
	if crashes := wanted(faults, recovers); len(crashes) > 0 && c.rng.IntN(4) > 0 {
		faults = crashes
	}
	length := pick(c.rng, []time.Duration{step, c.time(0, 0.3), c.time(0.5, 2)})
	if c.rng.IntN(3) > 0 {
		c.cue(faults, party, length)
	} else if len(faults) > 0 {
		c.lines = append(c.lines, Fault{c.at + c.time(0, 1), length, c.weighted(faults).Name()})
	}
}

// cue adds one of some faults, at the next thing that a node of a party does.
func (c *chain) cue(faults []nemesis.Fault, party nemesis.Target, length time.Duration) {
	if len(faults) == 0 {
		return
	}
	events := []string{c.syncAt(pick(c.rng, []int{1, 1, 1, 2, 3})), systems.CatchUp, election}
	if c.rng.IntN(4) == 0 && party == nemesis.AtFollower {
		events = events[1+c.rng.IntN(2):]
	}
	c.lines = append(c.lines, c.atFirst(Fault{c.at, length, c.weighted(faults).Name()}, groupOf(party), events...))
}

// groupOf returns the word of a schedule for all nodes that a target chooses from.
func groupOf(party nemesis.Target) string {
	if party == nemesis.AtNode {
		return "*"
	}
	return string(party)
}

// awaitSuccessor lets the failover take its course, or only begin. It reports which.
func (c *chain) awaitSuccessor() (served bool) {
	absent := len(slices.DeleteFunc(slices.Clone(c.open), func(f openFault) bool { return !f.absent }))
	switch {
	case c.rng.IntN(3) == 0:
		c.at += c.time(0.2, 0.7)
		return false
	case absent == 1:
		c.lines = append(c.lines, Fault{c.at, 3 * c.failover, nemesis.FailedOver.Await()})
		c.at += pick(c.rng, []time.Duration{0, c.time(0, 0.5)})
	default: // too few nodes may be left for a write
		c.at += c.time(1.1, 2)
	}
	return true
}

// begin adds a fault now.
func (c *chain) begin(f nemesis.Fault, s span) {
	if s != blink {
		c.open = append(c.open, openFault{len(c.lines), c.acts, s, f.Deposes() || takesAway(f)})
	}
	c.lines = append(c.lines, Fault{c.at, c.time(0, 0.3), f.Name()})
}

// heal ends the open faults that are due.
func (c *chain) heal(due func(openFault) bool) {
	for _, f := range c.open {
		if due(f) {
			c.lines[f.line].For = c.at - c.lines[f.line].At
		}
	}
	c.open = slices.DeleteFunc(c.open, due)
}

// parties returns the targets that stand for the nodes around a leader: a follower, and one node of each
// other role.
func (d *drawer) parties() (all []nemesis.Target) {
	shape := d.settings.Shape
	if !shape.Leaderless && d.peers() > 1 {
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

// overlaps reports whether a fault can be in force beside others, and begins at once.
func (d *drawer) overlaps(f nemesis.Fault) bool {
	return !d.alone(f) && !f.Traits().Any(histories.Tears)
}

// stoppers returns the faults that take a target away, and let it return with its data.
func (d *drawer) stoppers(target nemesis.Target) []nemesis.Fault {
	return wanted(d.possible, func(f nemesis.Fault) bool {
		return f.Target() == target && d.overlaps(f) && takesAway(f) && !f.Traits().Any(histories.Wipes)
	})
}

func takesAway(f nemesis.Fault) bool {
	return f.Traits().Any(histories.Kills | histories.Pauses | histories.Cuts)
}

func onNetwork(f nemesis.Fault) bool { return f.Family() == nemesis.Network }
