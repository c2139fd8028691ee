package reference

import (
	"math/bits"
	"slices"
)

// This file answers the conditions on leaders by trying every course of events that the facts of a small history
// allow. It has no assumptions, and knows no system: a node that is cut off may win an election, and a deposed
// leader may return the newest value.
//
// Between two steps of a history, anything unseen may happen, any number of times: a node takes over, gives up the
// role, serves a request or answers a recorder. Courses that reach the same state are merged, and courses that
// contradict a step are dropped.

// Possible is the answer to whether a condition was broken.
type Possible uint8

// The answers. Impossible means that no course of events fits the facts.
const (
	Impossible Possible = iota
	No
	Yes
	Either
)

func (p Possible) String() string { return []string{"impossible", "no", "yes", "either"}[p] }

func possibleIf(isBroken bool) Possible {
	if isBroken {
		return Yes
	}
	return No
}

// A holder is a node with the role, or a request that such a node has served.
type holder struct {
	hasRole bool
	node    int8
	// age is 0 until the node is replaced. Of two holders, the one with the greater age has the older term.
	age int8
	// firstWrite is the step at which the first write under a later leader was acknowledged or read, or 0.
	firstWrite int8
	// laterWrites has a bit for each client whose write has taken effect under a later leader, and is not yet known.
	laterWrites uint8
}

type request struct {
	holder
	isServed bool
	// heldAt is the step at which a pause or kill began to hold its answer, or 0.
	heldAt int8
}

type courseState struct {
	nodes    [LeaderNodes]holder
	requests [LeaderClients]request
	// recorded counts the recorded takeovers that have happened.
	recorded int8
	// claimed is set for a node that has told the recorder that it leads, until its next word is recorded.
	claimed                [LeaderNodes]bool
	staleRead, longOverlap bool
}

// enumeration is at the moment before one step of a story.
type enumeration struct {
	LeaderStory
	now      int
	limit    int
	leads    []int               // the steps that record takeovers
	pending  [LeaderClients]*Act // the requests that are under way
	timedOut [LeaderClients]bool
	stopped  [LeaderNodes]bool // by a pause or a kill
}

// Conditions returns whether a deposed leader served a stale read, and whether an overlap lasted for more than some
// steps.
func (s LeaderStory) Conditions(limit int) (staleLeader, overlap Possible) {
	e := &enumeration{LeaderStory: s, limit: limit}
	for i, act := range s.Acts {
		if act.Kind == Leads {
			e.leads = append(e.leads, i)
		}
	}
	courses := []courseState{{}}
	for e.now = range s.Acts {
		courses = e.withUnseenEvents(courses)
		kept := courses[:0]
		for _, c := range courses {
			if e.fitsStep(&c) {
				e.forgetServers(&c)
				kept = append(kept, c)
			}
		}
		courses = kept
		e.passStep()
	}
	for _, c := range courses {
		staleLeader |= possibleIf(c.staleRead)
		overlap |= possibleIf(c.longOverlap)
	}
	return staleLeader, overlap
}

// forgetServers merges the courses that differ only in who served a write that timed out. It gets no answer, so that does
// not matter.
func (e *enumeration) forgetServers(c *courseState) {
	for client, r := range c.requests {
		if e.timedOut[client] {
			c.requests[client] = request{isServed: r.isServed}
		}
	}
}

func (e *enumeration) withUnseenEvents(from []courseState) (all []courseState) {
	seen := make(map[courseState]bool, 4*len(from))
	add := func(c courseState) {
		if c = c.withSmallAges(); !seen[c] {
			seen[c] = true
			all = append(all, c)
		}
	}
	for _, c := range from {
		add(c)
	}
	for i := 0; i < len(all); i++ {
		for node := range LeaderNodes {
			e.unseenEventsAt(node, all[i], add)
		}
	}
	return all
}

func (e *enumeration) unseenEventsAt(node int, c courseState, add func(courseState)) {
	if c.nodes[node].hasRole {
		gaveUp := c
		gaveUp.nodes[node] = holder{}
		add(gaveUp)
	}

	word := e.nextWord(node, c)
	if int(c.recorded) < len(e.leads) && e.Acts[e.leads[c.recorded]].Node == node && word < 0 && e.now >= e.earliestTakeover(int(c.recorded)) {
		elected := c.withTakeover(node)
		elected.recorded++
		add(elected)
	}
	if e.mayMissTerm(int(c.recorded)) && (word < 0 || !e.speaksOfRecordedTerm(word)) {
		add(c.withTakeover(node))
	}
	if e.stopped[node] {
		return
	}
	if e.Dated && word >= 0 && c.nodes[node].hasRole && e.now >= e.Acts[word].Earliest {
		claimed := c
		claimed.claimed[node] = true
		add(claimed)
	}
	for client, act := range e.pending {
		if act != nil && act.Node == node && !c.requests[client].isServed && (c.nodes[node].hasRole || !e.isLeaderOnly(act)) {
			served := c
			served.requests[client] = request{holder: c.nodes[node], isServed: true}
			if act.IsWrite && client > 0 && act.Value > e.newestBefore(e.now) {
				served.noteUnknownWrite(client, node)
			}
			e.forgetServers(&served)
			add(served)
		}
	}
}

func (c *courseState) noteUnknownWrite(client, node int) {
	server := c.nodes[node]
	c.eachHolder(func(h holder) holder {
		if h.firstWrite == 0 && h.isOlderThan(server, node) {
			h.laterWrites |= 1 << client
		}
		return h
	})
}

// isOlderThan reports whether a write that a node served is under a later leader than h.
func (h holder) isOlderThan(server holder, node int) bool {
	return h.age > 0 && int(h.node) != node && server.age <= h.age
}

// nextWord returns the step at which a node next claims or resigns, or -1 if a takeover of its own comes first.
func (e *enumeration) nextWord(node int, c courseState) int {
	for i := e.now; i < len(e.Acts); i++ {
		switch act := e.Acts[i]; {
		case act.Node != node:
		case act.Kind == Claims || act.Kind == Resigns:
			return i
		case act.Kind == Leads && slices.Index(e.leads, i) >= int(c.recorded):
			return -1
		}
	}
	return -1
}

// speaksOfRecordedTerm is false only for a resignation of a node that has no recorded term to resign from.
func (e *enumeration) speaksOfRecordedTerm(word int) bool {
	for _, act := range slices.Backward(e.Acts[:word]) {
		if act.Node == e.Acts[word].Node && (act.Kind == Leads || act.Kind == Resigns) {
			return act.Kind == Leads || e.Acts[word].Kind == Claims
		}
	}
	return e.Acts[word].Kind == Claims
}

func (e *enumeration) earliestTakeover(n int) int {
	switch {
	case n == 0:
		return 0
	case e.Dated:
		return e.Acts[e.leads[n]].Earliest
	}
	return e.leads[n-1] + 1
}

// mayMissTerm reports whether a takeover may be missing after some recorded ones.
func (e *enumeration) mayMissTerm(recorded int) bool {
	isBetweenEpochs := e.Epochs && recorded > 0 && recorded < len(e.leads)
	return !isBetweenEpochs && !(e.Members && e.Dated)
}

// eachHolder changes the nodes and requests that have the role. An answer that is being held stays as it was.
func (c *courseState) eachHolder(change func(holder) holder) {
	for i, h := range c.nodes {
		if h.hasRole {
			c.nodes[i] = change(h)
		}
	}
	for i, r := range c.requests {
		if r.hasRole && r.heldAt == 0 {
			c.requests[i].holder = change(r.holder)
		}
	}
}

func (c courseState) withTakeover(node int) courseState {
	c.eachHolder(func(h holder) holder {
		if h.age > 0 || int(h.node) != node {
			h.age++
		}
		return h
	})
	c.nodes[node] = holder{hasRole: true, node: int8(node)}
	return c
}

// withSmallAges keeps only the order of the ages, so that there are finitely many states.
func (c courseState) withSmallAges() courseState {
	used := uint(1) // a bit for each age
	c.eachHolder(func(h holder) holder {
		used |= 1 << h.age
		return h
	})
	c.eachHolder(func(h holder) holder {
		h.age = int8(bits.OnesCount(used % (1 << h.age)))
		return h
	})
	return c
}

// fitsStep reports whether a course agrees with the present step, and applies the step to it.
func (e *enumeration) fitsStep(c *courseState) bool {
	act := &e.Acts[e.now]
	hasClaimed := c.claimed[act.Node]
	if act.Kind == Claims || act.Kind == Resigns {
		c.claimed[act.Node] = false
	}
	switch act.Kind {
	case Leads:
		return int(c.recorded) > slices.Index(e.leads, e.now)
	case Claims:
		return hasClaimed || c.nodes[act.Node].hasRole
	case Resigns:
		return !c.nodes[act.Node].hasRole && (hasClaimed || !e.Dated || !e.speaksOfRecordedTerm(e.now))
	case Pause, Kill:
		for client, pending := range e.pending {
			if r := &c.requests[client]; r.isServed && pending.Node == act.Node && r.heldAt == 0 {
				r.heldAt = int8(e.now)
			}
		}
	case Answer:
		return e.fitsAnswer(c, act)
	}
	return true
}

func (e *enumeration) fitsAnswer(c *courseState, answer *Act) bool {
	r := c.requests[answer.Client]
	c.requests[answer.Client] = request{}
	c.eachHolder(func(h holder) holder {
		h.laterWrites &^= 1 << answer.Client
		return h
	})
	if answer.Fails {
		return true
	}
	if r.hasRole && r.age > 0 {
		c.staleRead = c.staleRead || e.isStale(e.now)
		c.longOverlap = c.longOverlap || (r.firstWrite > 0 && e.overlapsUntil(r, answer)-int(r.firstWrite) > e.limit)
	}
	isFirstRead := !answer.IsWrite && answer.Value > e.newestBefore(e.now)
	c.eachHolder(func(h holder) holder {
		showsLaterWrite := (answer.IsWrite && h.isOlderThan(r.holder, answer.Node)) || (isFirstRead && h.laterWrites != 0)
		if showsLaterWrite && h.firstWrite == 0 {
			h.firstWrite = int8(e.now)
			h.laterWrites = 0
		}
		return h
	})
	hasWrite := c.requests[1].isServed || c.requests[retryingClient].isServed
	return r.isServed && (hasWrite || !isFirstRead)
}

// overlapsUntil returns the step up to which a deposed leader's answer counts.
func (e *enumeration) overlapsUntil(r request, answer *Act) int {
	until := e.now
	if r.heldAt > 0 {
		until = int(r.heldAt)
	}
	for i := e.requestOf(e.now); i < e.now; i++ {
		switch act := e.Acts[i]; {
		case act.Kind != Resigns || act.Node != answer.Node:
		case e.isLeaderOnly(answer):
			return min(until, i)
		default:
			return 0
		}
	}
	return until
}

func (e *enumeration) passStep() {
	switch act := &e.Acts[e.now]; act.Kind {
	case Request:
		e.pending[act.Client] = act
	case Answer:
		e.pending[act.Client] = nil
	case Timeout:
		e.timedOut[act.Client] = true
	case Pause, Kill:
		e.stopped[act.Node] = true
	case Heal:
		e.stopped[act.Node] = false
	}
}
