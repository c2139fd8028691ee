package flatlog

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file translates the log of one lock to an election, and the log of several locks to operations on mutexes.

func (g *flatLog) translateLocks() error {
	word := g.fieldOf("f")
	trace := g.traceLocks(g.holdsRoles(word))
	if len(trace.instances) < 2 || len(trace.changes) == 0 {
		return g.lines[0].errorf("expected lines of several instances in this log of a lock or an election, found %d; "+
			"if each instance has its own log, give them all with --merge; if a field names them, set --field node=NAME (candidates: %s)",
			len(trace.instances), vocab.ListFirstNames(vocab.FilterNames(g.names, g.isFree)))
	}
	g.LeftOut["attempts that report a failure"] += trace.failedTakes
	g.LeftOut["lines that the mapping leaves out, or without a word"] += trace.skipped
	if trace.failedReleases > 0 {
		g.addNote("releases that report a failure: %d; the answer assumes that the instance stopped using the lock even so", trace.failedReleases)
	}
	if err := g.errIfHolderMayHaveDied(trace.changes, word); err != nil {
		return err
	}
	g.doubtSharedTerms(trace.changes)
	for _, event := range []vocab.LockEvent{vocab.TakesLead, vocab.GivesUpLead, vocab.EndsOrFollows} {
		if i := slices.IndexFunc(trace.changes, func(c lockChange) bool { return c.event == event }); i >= 0 {
			c := trace.changes[i]
			g.addExample(c.Line, "%s %s %s", c.instance, map[bool]string{true: "holds", false: "no longer holds"}[event == vocab.TakesLead], cmp.Or(c.lock, "the lead"))
		}
	}
	if hasSeveralLocks(trace.changes) {
		g.describe("a log of several locks: each %s is a mutex, and %s says when an instance got it and gave it up", strings.Join(g.keyFields(), " and "), word)
		g.addMutexOperations(trace)
		return nil
	}
	instance := cmp.Or(strings.Join(g.fieldsOf(g.instanceRole()), " with "), "each file")
	g.describe("a log of a lock or an election: %s names the instance, and %s says when it took and gave up the lead", instance, word)
	g.noteFirstOverlap(trace.changes)
	g.addElectionEvents(trace)
	return nil
}

// noteFirstOverlap names the lines in which two instances first seem to lead, since the story of an election has only times.
func (g *flatLog) noteFirstOverlap(changes []lockChange) {
	var latest *lockChange // takeover
	for i, c := range changes {
		isActing := c.event == vocab.WorksAsLeader || (c.wasHolder && (c.event == vocab.TakesLead || c.event == vocab.GivesUpLead))
		switch {
		case c.event == vocab.TakesLead && !c.wasHolder:
			latest = &changes[i]
		case latest != nil && latest.instance != c.instance && isActing && latest.at != c.at:
			g.addNote("%s logs %q%s in line %d, after %s has logged %q in line %d", c.instance, c.Word, strings.TrimSuffix(" for "+c.lock, " for "), c.Line.Line, latest.instance, latest.Word, latest.Line.Line)
			return
		}
	}
}

// doubtSharedTerms doubts a log in which two instances led in the same term, even one after the other. Raft forbids
// that, but the numbers may also be each instance's own.
func (g *flatLog) doubtSharedTerms(changes []lockChange) {
	field := g.fieldWithRole("term")
	winners := map[[2]string]string{}
	for _, c := range changes {
		number, ok := parseCount(c.Get(field))
		if !ok || c.event != vocab.TakesLead {
			continue
		}
		term := [2]string{c.lock, strconv.FormatInt(number, 10)}
		winners[term] = cmp.Or(winners[term], c.instance)
		if winners[term] != c.instance {
			g.addDoubt("%s and %s both led in %s %d (line %d); if each instance counts its own, set %s",
				winners[term], c.instance, field, number, c.Line.Line, mapping.Mapping{Ignore: []string{field}}.FormatFlags())
			return
		}
	}
}

func (g *flatLog) addElectionEvents(trace lockTrace) {
	members := xslices.ConvertAll(trace.instances, histories.String)
	markers := g.Records
	g.Records = nil
	g.addRecord(g.lines[0], append(eventRecord(histories.Cluster, vocab.MembersEvent, histories.List(members...)), textField("role", "instance"))...)
	g.Records = append(g.Records, markers...)
	token := g.fieldWithRole("token")
	lastClaim := map[string]histories.Value{}
	// Only a poller repeats a role. Its first sighting of a leader may then also be its last.
	isPolled := trace.hasRoles && slices.ContainsFunc(trace.changes, func(c lockChange) bool { return c.event == vocab.TakesLead && c.wasHolder })
	for _, c := range trace.changes {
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
			fields = append(fields, histories.Field{Name: vocab.EarliestField, Value: lastClaim[c.instance]})
		}
		g.addRecord(c.Line, fields...)
	}
	// These records are events, which have one time and a type.
	g.RecordMapping.Fields = map[string]string{"time": g.times[0]}
	for i := range g.Records {
		g.Records[i].Fields = append(g.Records[i].Fields, textField("type", "info"))
	}
	g.AreEvents = true
}

// addMutexOperations is for a log of several locks, since an election has only one leader.
func (g *flatLog) addMutexOperations(trace lockTrace) {
	add := func(line Line, h holder, function string) {
		g.addRecord(line, textField("process", "instance "+h.instance), textField("f", function), textField("key", h.lock))
	}
	locks := g.keyFields()
	lastSeen := map[holder]Line{} // the latest line in which an instance had a lock that it still has
	holders := map[string]int{}
	for _, c := range trace.changes {
		last, holds := lastSeen[c.holder]
		switch {
		case c.event == vocab.TakesLead:
			if !holds {
				add(c.Line, c.holder, "acquire")
				holders[c.lock]++
			}
			lastSeen[c.holder] = c.Line
		case c.event == vocab.WorksAsLeader && joinKey(c.Line, locks) == "":
			g.addNote("some work names no lock, and the answer assumes that it was done only under its lock")
		case c.event == vocab.WorksAsLeader && !holds: // the instance acted as if it held the lock for this moment
			add(c.Line, c.holder, "acquire")
			add(c.Line, c.holder, "release")
		case c.event == vocab.WorksAsLeader || !holds:
		case trace.hasRoles && holders[c.lock] > 1 && c.event != vocab.GivesUpLead:
			// A poller sees a change late, so only the last sighting shows that the node still led.
			g.addDoubt("the polls cannot show whether %s still led %s when another node took over, between lines %d and %d", c.instance, c.lock, last.Line, c.Line.Line)
			add(last, c.holder, "release")
		default:
			add(c.Line, c.holder, "release")
		}
		if holds && c.event != vocab.TakesLead && c.event != vocab.WorksAsLeader {
			delete(lastSeen, c.holder)
			holders[c.lock]--
		}
	}
}

// errIfHolderMayHaveDied refuses a log whose only overlaps are with holders that may have died:
//
//	a acquired; b acquired; b released; a released   a held the lock all the time
//	a acquired; b acquired; b released               a may have died, and its lease expired
//	a acquired; b acquired; b released; a acquired   the same, and then a was restarted
func (g *flatLog) errIfHolderMayHaveDied(changes []lockChange, word string) error {
	if len(mapping.OpenQuestions(g.Questions)) > 0 { // another choice may supply the missing release
		return nil
	}
	holders := map[string][]string{} // by lock
	overtakenBy := map[holder]*lockChange{}
	var takeover *lockChange // the first one
	var previous string
	mayFail := hasSeveralLocks(changes) // an election is undecided by itself while both instances keep the lead
	for i := range changes {
		c := &changes[i]
		self := c.holder
		successor := overtakenBy[self]
		acquiresAgain := c.event == vocab.TakesLead && len(holders[c.lock]) == 1
		handsOverInOneTick := successor != nil && c.at == successor.at && (c.event == vocab.GivesUpLead || c.event == vocab.EndsOrFollows)
		if successor != nil && !acquiresAgain && !handsOverInOneTick {
			return nil // the checker judges this overlap
		}
		if handsOverInOneTick && takeover == successor {
			takeover = nil
		}
		delete(overtakenBy, self)
		switch {
		case c.event == vocab.WorksAsLeader:
		case c.event != vocab.TakesLead:
			holders[c.lock] = slices.DeleteFunc(holders[c.lock], func(name string) bool { return name == c.instance })
			mayFail = mayFail || takeover != nil
		case !c.wasHolder:
			for _, name := range holders[c.lock] {
				overtakenBy[holder{name, c.lock}] = c
				if takeover == nil {
					takeover = c
					previous = name
				}
			}
			holders[c.lock] = append(holders[c.lock], c.instance)
		}
	}
	if takeover == nil || !mayFail {
		return nil
	}
	return takeover.errorf("the log cannot show whether %[1]q had died or still held the lock when %[2]q took it, since %[1]q logged no release; "+
		"add a line in which %[3]s is crashed, expired or released, with the time at which %[1]q stopped", previous, takeover.instance, word)
}
