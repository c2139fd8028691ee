package formats

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/lexicon"
)

// The checks learn who leads from the events "leads", "claims" and "resigns". If a file has a role on each answer
// instead, it is read twice. The first pass collects the answers, and the second inserts the events that they imply:
//
//	db1 answers as primary    db1 leads
//	db2 answers as primary    db2 leads
//	db1 answers as primary    db1 claims, just after that answer
//	db1 answers as replica    db1 resigns, just before that request
//
// So the checks see that db1 had the role throughout the third operation, and not during the fourth. elections.go
// decides whether an answer such as the third is a claim or a new election.

// A LeaderScope says what a node leads if it answers as leader. The zero value is detected.
type LeaderScope string

// The scopes.
const (
	LeaderPerCluster LeaderScope = "cluster"
	LeaderPerKey     LeaderScope = "key"
)

// A roleSighting is an operation whose answer shows the state of its node.
type roleSighting struct {
	*histories.Operation
	state nodeState
	epoch histories.Version
}

// position returns where the event about the sighting would stand.
func (s roleSighting) position() int32 {
	if s.state == following {
		return s.Invoked
	}
	return s.Completed
}

// An insertion is an event, and its place among the events of the files.
type insertion struct {
	event    histories.Event
	position int32
	isAfter  bool // it follows the event at that position
}

// A rolePlan is the events that the roles on answers imply.
type rolePlan struct {
	insertions []insertion // in order
	scope      LeaderScope
	// mayBePerKey is set if the scope is the cluster, but leaders of partitions would explain the answers too.
	mayBePerKey bool
	// unknownRoles counts the successful operations that tell no role.
	unknownRoles int
}

// A placedAnswer is the number of a roleAnswer, and the position of the completion that has it.
type placedAnswer struct{ position, number int32 }

// planRoleEvents returns the plan for the history of a first pass.
func (r *reading) planRoleEvents(h *histories.History) *rolePlan {
	sightings, unknownRoles := r.collectSightings(h)
	plan := &rolePlan{scope: r.LeaderPer, unknownRoles: unknownRoles}
	if plan.scope == "" {
		plan.scope, plan.mayBePerKey = detectLeaderScope(sightings)
	}
	byKey := make([][]roleSighting, len(h.Keys))
	if plan.scope == LeaderPerKey {
		for _, s := range sightings {
			byKey[s.Key] = append(byKey[s.Key], s)
		}
	} else {
		byKey[0] = sightings
	}
	writes := indexWrites(h)
	for i, ofKey := range byKey {
		key := histories.Nil
		if plan.scope == LeaderPerKey {
			key = h.Keys[i]
		}
		plan.insertions = append(plan.insertions, traceElections(h, writes, key, ofKey)...)
	}
	if len(plan.insertions) > 0 && len(h.Groups()) == 0 {
		plan.insertions = slices.Insert(plan.insertions, 0, insertion{event: membersOf(h, unknownRoles > 0)})
	}
	slices.SortStableFunc(plan.insertions, func(a, b insertion) int {
		return cmp.Or(cmp.Compare(a.position, b.position), compareTrueFirst(b.isAfter, a.isAfter))
	})
	return plan
}

// membersOf returns the event that lists the nodes. It tells the checks that no answer can belong to a term that is
// missing. That is only so if every answer has a role.
func membersOf(h *histories.History, mayMissTerms bool) histories.Event {
	e := histories.Group{Nodes: slices.Sorted(slices.Values(h.Nodes[1:]))}.Event()
	if mayMissTerms {
		e.Extra = append(e.Extra, histories.Field{Name: lexicon.Polled, Value: yes})
	}
	return e
}

// collectSightings returns the sightings in the order of their positions.
//
// An operation without an answer is none: after a timeout, a script can only log what it believed before. A node that
// refuses a request as a follower did answer. A refusal as leader is left out, since it may be such a belief too.
func (r *reading) collectSightings(h *histories.History) (sightings []roleSighting, unknownRoles int) {
	var writesWithoutRole []*histories.Operation
	for i := range h.Operations {
		op := &h.Operations[i]
		var answer roleAnswer
		at, found := slices.BinarySearchFunc(r.placedAnswers, op.Completed, func(a placedAnswer, position int32) int { return cmp.Compare(a.position, position) })
		if found && op.Node != 0 {
			answer = r.roleAnswers.all[r.placedAnswers[at].number-1]
		}
		state := answer.stateOf(h.Nodes[op.Node])
		switch {
		case state == following || (state == leading && op.Outcome == histories.Happened):
			sightings = append(sightings, roleSighting{op, state, answer.epoch})
		case op.Outcome == histories.Happened:
			unknownRoles++
			if op.Node != 0 && isWrite(h, op) {
				writesWithoutRole = append(writesWithoutRole, op)
			}
		}
	}
	byPosition := func(a, b roleSighting) int { return cmp.Compare(a.position(), b.position()) }
	slices.SortFunc(sightings, byPosition)
	sightings = append(sightings, writesOfLaterLeaders(sightings, writesWithoutRole)...)
	slices.SortFunc(sightings, byPosition)
	return sightings, unknownRoles
}

// writesOfLaterLeaders returns a sighting for each write without a role whose node next answers as leader, and did not
// last answer as follower. Some scripts log the role only for reads, which would hide the order of the leaders.
func writesOfLaterLeaders(sightings []roleSighting, writes []*histories.Operation) (implied []roleSighting) {
	if len(writes) == 0 {
		return nil
	}
	byNode := map[int16][]roleSighting{}
	for _, s := range sightings {
		byNode[s.Node] = append(byNode[s.Node], s)
	}
	for _, write := range writes {
		own := byNode[write.Node]
		next, _ := slices.BinarySearchFunc(own, write.Completed, func(s roleSighting, position int32) int { return cmp.Compare(s.position(), position) })
		if next < len(own) && own[next].state == leading && (next == 0 || own[next-1].state == leading) {
			implied = append(implied, roleSighting{write, leading, own[next].epoch})
		}
	}
	return implied
}

// detectLeaderScope tells one leader for all keys from leaders of partitions. Each of these shows partitions:
//
//	a leads x; a follows for y; a leads x         with no change of any key's leader in between
//	a leads x; b leads y; a leads x               and no key ever changes its leader
//	a leads x; b leads y; a leads x; b leads y    before any key has changed its leader
//
// If a goes on leading x only after b has taken over another key, a partition may have moved. But a may also be a
// deposed leader, and b was just not asked about x. The scope is then open.
func detectLeaderScope(sightings []roleSighting) (scope LeaderScope, isOpen bool) {
	var newest int16
	lastChange := int32(-1) // the position at which some key last changed its leader
	leaderOfKey := map[int32]roleSighting{}
	firstLeading := map[int16]roleSighting{}
	lastFollowing := map[int16]roleSighting{}
	goesOn := map[int16]bool{}
	for _, s := range sightings {
		if s.state == following {
			lastFollowing[s.Node] = s
			continue
		}
		previous, hadLeader := leaderOfKey[s.Key]
		switch {
		case hadLeader && previous.Node != s.Node:
			lastChange = s.Completed
		case hadLeader:
			follows, hasFollowed := lastFollowing[s.Node]
			followedInBetween := hasFollowed && follows.Key != s.Key && previous.Precedes(follows.Operation) && follows.Precedes(s.Operation)
			if s.Node != newest && firstLeading[newest].Precedes(s.Operation) {
				goesOn[s.Node] = true
			}
			if (followedInBetween && lastChange < previous.Completed) || (len(goesOn) > 1 && lastChange < 0) {
				return LeaderPerKey, false
			}
		}
		leaderOfKey[s.Key] = s
		if _, hasLed := firstLeading[s.Node]; !hasLed {
			firstLeading[s.Node] = s
		}
		newest = s.Node
	}
	if len(goesOn) > 0 && lastChange < 0 {
		return LeaderPerKey, false
	}
	return LeaderPerCluster, len(goesOn) > 0
}

// deliverEvent passes an event of the files to r.take, with the planned events before and after it.
func (r *reading) deliverEvent(it *item) error {
	if len(r.insertions) == 0 {
		return r.take(it)
	}
	if err := r.insertPlanned(it, false); err != nil {
		return err
	}
	if err := r.take(it); err != nil {
		return err
	}
	err := r.insertPlanned(it, true)
	r.delivered++
	return err
}

func (r *reading) insertPlanned(beside *item, isAfter bool) error {
	for len(r.insertions) > 0 && r.insertions[0].position == r.delivered && r.insertions[0].isAfter == isAfter {
		inserted := item{Event: r.insertions[0].event, file: beside.file, line: beside.line}
		inserted.Index = -1
		inserted.Time = beside.Time
		r.insertions = r.insertions[1:]
		if err := r.take(&inserted); err != nil {
			return err
		}
	}
	return nil
}

// explainRolePlan notes how the roles were read, and asks about the scope if that is open.
func (r *reading) explainRolePlan(plan *rolePlan, file string) {
	if plan == nil || len(plan.insertions) == 0 {
		return
	}
	if plan.scope == LeaderPerKey {
		r.addNote("each answer tells whether its node leads its key; if one node leads all keys, set --leader-per cluster")
	} else {
		r.addNote("each answer tells whether its node leads")
	}
	if plan.unknownRoles > 0 {
		r.addNote("answers without a role: %d", plan.unknownRoles)
	}
	if plan.mayBePerKey {
		r.addQuestion(&question{
			id: "leader scope", text: "two nodes answer as leader by turns, for different keys", example: example{file: file},
			choices: []choice{
				{text: "one node should lead all keys", Mapping: Mapping{LeaderPer: LeaderPerCluster}},
				{text: "each key has its own leader", Mapping: Mapping{LeaderPer: LeaderPerKey}},
			},
		})
	}
}
