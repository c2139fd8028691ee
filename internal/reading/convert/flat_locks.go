package convert

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file translates a log in which instances say when they got and lost a lock, or the lead, to an election.

var (
	downWords     = strings.Fields("down dead offline unreachable unavailable notrunning refused connectionrefused")
	instanceNames = slices.Concat(
		strings.Fields("instance instanceid holder owner candidate identity member participant"), vocab.Roles["process"],
		strings.Fields("node nodeid nodename pod podname host hostname server serverid replica app service who name pid id"),
	)
	lockNames = strings.Fields("lock lockname lockpath lockid lockkey lease leasename election resource key path znode")
)

func isLockWord(word string) bool {
	return vocab.LockEvents[word] != 0 && vocab.LockEvents[word] != vocab.WorksAsLeader
}

// findLockField returns the field that says who leads, and a function that interprets its value in a line. The field
// has words such as "acquired", or else the roles that a poller saw, whatever its name.
func (g *flatLog) findLockField() (field string, eventOf func(flatLine) vocab.LockEvent) {
	field = g.findWordField(isLockWord)
	if _, given := g.Fields["f"]; field == "" && !given {
		field = cmp.Or(vocab.FilterNames(g.names, g.holdsRoles)...)
	}
	hasRoles := g.holdsRoles(field)
	_, hasKey := g.Fields["key"]
	isElection := !hasKey && len(g.findFields(lockNames...)) == 0
	return field, func(line flatLine) vocab.LockEvent {
		word := g.foldedFunction(line.Get(field))
		if vocab.LockEvents[word] != 0 || !hasRoles {
			return vocab.LockEvents[word]
		}
		if isElection && slices.Contains(downWords, word) {
			return vocab.IsDown
		}
		return map[cell.NodeState]vocab.LockEvent{cell.Leading: vocab.TakesLead, cell.Following: vocab.EndsOrFollows}[cell.StateOfWord(histories.String(word))]
	}
}

func (g *flatLog) holdsRoles(field string) bool {
	var values []histories.Value
	for _, line := range g.lines {
		if v := line.Get(field); cell.IsFilled(v) {
			values = append(values, v)
		}
	}
	return cell.AreRoles(values) && !mapping.HasRelation(g.Ignore, field, mapping.Same)
}

func (g *flatLog) isLockLog() bool {
	word, eventOf := g.findLockField()
	takes := false
	for _, line := range g.lines {
		function := g.foldedFunction(line.Get(word))
		// A request for a lock begins while another client still holds it. Such operations need the model mutex.
		isRequest := len(g.times) > 1 && (function == "acquire" || function == "lock" || g.times[1] != g.BestNameForRole("duration", g.names))
		if isRequest || (split.IsOwnEvent(line.Record) && line.Get("f") == line.Get(word)) {
			return false
		}
		takes = takes || eventOf(line) == vocab.TakesLead || eventOf(line) == vocab.GivesUpLead
	}
	// Operations on registers, and polls of leaders, may have a role such as "leader" on each answer.
	function := g.findField("f", slices.Concat(vocab.Roles["f"], vocab.OtherFunctionNames)...)
	hasOtherSubject := (vocab.IsCalled(word, "role", "state", "status") || (word != function && g.holdsRoles(word))) &&
		(function != "" || g.findField("leader", vocab.Roles["leader"]...) != "" || g.findField("value", vocab.Roles["value"]...) != "")
	isQuery := func(w string) bool { return vocab.RegisterFunction(w) == "read" || functions.Named(w).Reads() }
	return takes && !hasOtherSubject && g.findWordField(isQuery) == ""
}

// A lockChange is a line that says who has a lock.
type lockChange struct {
	flatLine
	event          vocab.LockEvent
	instance, lock string
	wasHolder      bool
}

type holder struct{ instance, lock string }

func (g *flatLog) translateLocks() error {
	word, eventOf := g.findLockField()
	g.used[word] = true
	g.useOneTime(g.times[0])
	if err := g.sortLines(word); err != nil {
		return err
	}
	instance := cmp.Or(g.findField("process"), g.findField("node", instanceNames...))
	g.used[instance] = true
	locks := g.takeKeyFields(lockNames...)
	changes, instances := g.parseLockChanges(word, eventOf, instance, locks)
	if len(instances) < 2 || len(changes) == 0 {
		return g.lines[0].errorf("expected lines of several instances in this log of a lock or an election, found %d; "+
			"if each instance has its own log, give them all with --merge; if a field names them, set --field node=NAME", len(instances))
	}
	hasSeveralLocks := slices.ContainsFunc(changes, func(c lockChange) bool { return c.lock != changes[0].lock })
	if err := g.errIfHolderMayHaveDied(changes, word, hasSeveralLocks); err != nil {
		return err
	}
	if hasSeveralLocks {
		g.askAboutLockFields(changes, locks)
		g.addNote("a log of several locks: each %s is a mutex, and %s says when an instance got it and gave it up", strings.Join(locks, " and "), word)
		g.addMutexOperations(changes)
		return nil
	}
	g.addNote("a log of a lock or an election: %s names the instance, and %s says when it took and gave up the lead", instance, word)
	g.addElectionEvents(changes, instances, word)
	return nil
}

// parseLockChanges returns the lines that matter, and the names of all instances.
func (g *flatLog) parseLockChanges(word string, eventOf func(flatLine) vocab.LockEvent, instance string, locks []string) (changes []lockChange, instances []string) {
	holds := map[holder]bool{}
	// unexplained has the unknown words of each instance since its last change. They are in doubt only if a change
	// seems to be missing there, as in "acquired, evicted, acquired".
	unexplained := map[string][]string{}
	possible := map[string][]string{}
	suspect := func(instance, function string) {
		for _, w := range unexplained[instance] {
			if !slices.Contains(possible[w], function) {
				possible[w] = append(possible[w], function)
			}
		}
	}
	var unknown []string
	lastLock := map[string]string{}
	locksOf := map[string][]string{} // all that an instance has taken
	failed := 0
	requests := g.findRequestWords(word, eventOf, instance)
	flag := g.findField("value", vocab.Roles["value"]...)
	for _, line := range g.lines {
		c := lockChange{flatLine: line, event: eventOf(line), instance: cell.Word(line.Get(instance))}
		if c.instance == "" {
			c.instance = line.file.name
		}
		c.lock = cmp.Or(joinKey(line.Record, locks), lastLock[c.instance])
		lastLock[c.instance] = c.lock
		c.wasHolder = holds[holder{c.instance, c.lock}]
		if c.event == vocab.TakesLead && line.Get(flag) == cell.No { // such as event=is_leader value=false
			c.event = vocab.EndsOrFollows
			g.used[flag] = true
		}
		switch {
		case slices.Contains(requests, g.foldedFunction(line.Get(word))):
		case c.event == vocab.EndsOrFollows && len(locks) > 0 && joinKey(line.Record, locks) == "":
			// An instance that crashes loses all of its locks.
			for _, lock := range locksOf[c.instance] {
				if holds[holder{c.instance, lock}] {
					holds[holder{c.instance, lock}] = false
					c.lock = lock
					c.wasHolder = true
					changes = append(changes, c)
					delete(unexplained, c.instance)
				}
			}
			delete(locksOf, c.instance)
		case c.event == 0:
			unknown = append(unknown, cell.Word(line.Get(word)))
			unexplained[c.instance] = append(unexplained[c.instance], cell.Word(line.Get(word)))
		case c.event == vocab.TakesLead && g.reportsFailure(line):
			failed++
		case (c.event == vocab.EndsOrFollows || c.event == vocab.IsDown) && !c.wasHolder:
		case c.event == vocab.WorksAsLeader || c.event == vocab.IsDown:
			changes = append(changes, c)
		default:
			if c.event == vocab.TakesLead && c.wasHolder {
				suspect(c.instance, "resigns")
			}
			if c.event != vocab.TakesLead && !c.wasHolder {
				suspect(c.instance, "leads")
			}
			if c.event == vocab.TakesLead && !c.wasHolder {
				locksOf[c.instance] = append(locksOf[c.instance], c.lock)
			}
			delete(unexplained, c.instance)
			holds[holder{c.instance, c.lock}] = c.event == vocab.TakesLead
			changes = append(changes, c)
		}
	}
	instances = slices.Sorted(maps.Keys(lastLock))
	for _, name := range instances {
		if holds[holder{name, lastLock[name]}] {
			suspect(name, "resigns")
		}
	}
	g.askAboutWords(word, unknown, func(w string) []string { return possible[w] })
	if failed > 0 {
		g.addNote("attempts that are left out, because their line reports a failure: %d", failed)
	}
	return changes, instances
}

func (g *flatLog) addElectionEvents(changes []lockChange, instances []string, word string) {
	var members []histories.Value
	for _, name := range instances {
		members = append(members, histories.String(name))
	}
	markers := g.translated
	g.translated = nil
	g.addRecord(g.lines[0], append(eventRecord(histories.Cluster, membersEvent, histories.List(members...)), textField("role", "instance"))...)
	g.translated = append(g.translated, markers...)
	token := g.takeField("", "token", "fencingtoken", "fence")
	lastClaim := map[string]histories.Value{}
	// Only a poller repeats a role. Its first sighting of a leader may then also be its last.
	isPolled := slices.ContainsFunc(changes, func(c lockChange) bool { return c.event == vocab.TakesLead && c.wasHolder }) && g.holdsRoles(word)
	for _, c := range changes {
		function := "resigns"
		switch {
		case c.event == vocab.WorksAsLeader:
			function = "works"
		case c.event == vocab.IsDown:
			function = lexicon.FoundDown
		case c.event == vocab.TakesLead && c.wasHolder:
			function = "claims"
		case c.event == vocab.TakesLead:
			function = "leads"
		}
		fields := append(eventRecord(histories.Cluster, function, histories.Nil), textField("node", c.instance))
		switch {
		case function == "works":
			fields = append(fields, histories.Field{Name: "token", Value: c.Get(token)})
		case function == "claims" || (function == "leads" && isPolled):
			lastClaim[c.instance] = c.Get(g.times[0])
		case function == "leads":
			delete(lastClaim, c.instance)
		case c.event == vocab.EndsOrFollows && !lastClaim[c.instance].IsNil():
			// "leader, leader, follower" comes from a poller, which sees the change late.
			fields = append(fields, histories.Field{Name: earliestField, Value: lastClaim[c.instance]})
		}
		g.addRecord(c.flatLine, fields...)
	}
	// These records are events, which have one time and a type.
	g.timeRoles = map[string]string{"time": g.times[0]}
	for i := range g.translated {
		g.translated[i].Fields = append(g.translated[i].Fields, textField("type", "info"))
	}
	g.isOrderedByTime = true
}

// addMutexOperations is for a log of several locks, since an election has only one leader.
func (g *flatLog) addMutexOperations(changes []lockChange) {
	if slices.ContainsFunc(changes, func(c lockChange) bool { return c.event == vocab.WorksAsLeader }) {
		g.addNote("with several locks, the answer assumes that work was done only under its lock; to check that, give each lock its own file")
	}
	for _, c := range changes {
		function := "release"
		if c.event == vocab.TakesLead {
			function = "acquire"
		}
		if c.event != vocab.WorksAsLeader && c.wasHolder == (function == "release") {
			g.addRecord(c.flatLine, textField("process", "instance "+c.instance), textField("f", function), textField("key", c.lock))
		}
	}
}
