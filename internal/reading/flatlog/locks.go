package flatlog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file translates a log of locks or of an election to the events of an election, in which each lock is a key.

func (g *flatLog) translateLocks() error {
	word := g.fieldOf("f")
	trace := g.traceLocks(g.holdsRoles(word))
	if len(trace.instances) < 2 || len(trace.changes) == 0 {
		return g.lines[0].errorf("expected lines of several instances in this log of a lock or an election, found %d; "+
			"if each instance has its own log, give them all with --merge; if a field names them, set --field node=NAME (candidates: %s)",
			len(trace.instances), vocab.ListFirstNames(vocab.FilterNames(g.names, g.isFree)))
	}
	if err := g.checkInstancesAreNamed(trace); err != nil {
		return err
	}
	if err := g.askAboutLocks(trace); err != nil {
		return err
	}
	g.LeftOut["attempts that report a failure"] += trace.failedTakes
	g.LeftOut["lines that the mapping leaves out, or without a word"] += trace.skipped
	if trace.failedReleases > 0 {
		g.addNote("releases that report a failure: %d; the answer assumes that the instance stopped using the lock even so", trace.failedReleases)
	}
	if trace.workWithoutName > 0 && hasSeveralLocks(trace.changes) {
		g.addNote("some work names no lock, and the answer assumes that it was done only under its lock")
	}
	for _, event := range []vocab.LockEvent{vocab.TakesLead, vocab.GivesUpLead, vocab.EndsOrFollows} {
		if i := slices.IndexFunc(trace.changes, func(c lockChange) bool { return c.event == event }); i >= 0 {
			c := trace.changes[i]
			g.addExample(c.Line, "%s %s %s", c.instance, map[bool]string{true: "holds", false: "no longer holds"}[event == vocab.TakesLead], cmp.Or(c.lock, "the lead"))
		}
	}
	instance := cmp.Or(strings.Join(g.fieldsOf(g.instanceRole()), " with "), "each file")
	g.describe("a log of locks or an election: %s names the instance, and %s says when it took and gave up a lock or the lead", instance, word)
	g.addMembers(trace)
	g.addElectionEvents(trace)
	// These records are events, which have one time and a type.
	g.RecordMapping.Fields = map[string]string{"time": g.times[0]}
	g.AreEvents = true
	return nil
}

// checkInstancesAreNamed refuses a file in which only some changes name their instance. The name of the file would
// otherwise stand for a further instance.
func (g *flatLog) checkInstancesAreNamed(trace lockTrace) error {
	hasNames := map[string]bool{}
	for _, c := range trace.changes {
		hasNames[c.File] = hasNames[c.File] || c.instance != c.File
	}
	i := slices.IndexFunc(trace.changes, func(c lockChange) bool { return c.instance == c.File && hasNames[c.File] })
	if i < 0 {
		return nil
	}
	return trace.changes[i].errorf("expected the instance in the field %s, as in other lines; if another field has it in all lines, set --field node=NAME (candidates: %s)",
		strings.Join(g.fieldsOf(g.instanceRole()), " or "), vocab.ListFirstNames(vocab.FilterNames(g.names, g.isFree)))
}

var infoType = textField("type", "info")

// addMembers puts the list of instances before the markers, and makes events of both.
func (g *flatLog) addMembers(trace lockTrace) {
	markers := g.translated
	g.translated = make([]*Line, 0, 1+len(markers)+len(trace.changes))
	members := histories.List(xslices.ConvertAll(trace.instances, histories.String)...)
	g.addRecord(g.lines[0], append(eventRecord(histories.Cluster, vocab.MembersEvent, members), textField("role", histories.InstanceRole),
		histories.Field{Name: histories.FieldLocks, Value: histories.Bool(trace.isOfLocks())},
		histories.Field{Name: histories.FieldMayDie, Value: histories.Bool(true)})...)
	g.translated = append(g.translated, markers...)
	for i, record := range g.translated {
		g.translated[i] = record.withFields(g.translatedTable, append(record.appendFields(nil), infoType))
	}
}

func (g *flatLog) addElectionEvents(trace lockTrace) {
	hasNames := slices.ContainsFunc(trace.changes, func(c lockChange) bool { return c.lock != "" })
	isMerged := slices.ContainsFunc(g.lines, func(line *Line) bool { return line.File != g.lines[0].File })
	appendTerms := g.grantTerms(trace)
	lastClaim := map[holder]histories.Value{}
	previous := map[holder]histories.Value{} // the time of its previous line
	// Only a poller repeats a role. Its first sighting of a leader may then also be its last.
	isPolled := trace.hasRoles && slices.ContainsFunc(trace.changes, func(c lockChange) bool { return c.event == vocab.TakesLead && c.wasHolder })
	var fields []histories.Field
	for _, c := range trace.changes {
		function := c.electionEvent()
		fields = append(fields[:0], infoType, textField("process", histories.Cluster.Name), textField("f", function), textField("node", c.instance))
		if hasNames {
			fields = append(fields, textField("key", cmp.Or(c.lock, trace.firstLock)))
		}
		if isMerged {
			fields = append(fields, textField(histories.FieldLogFile, c.File))
		}
		fields = append(fields, intField(histories.FieldLogLine, int64(c.Line.Line)))
		fields = appendTerms(fields, c)
		switch {
		case c.function == vocab.Rejoins:
			fields = append(fields, histories.Field{Name: vocab.EarliestField, Value: previous[c.holder]})
		case c.event == vocab.TakesLead && (c.wasHolder || isPolled):
			lastClaim[c.holder] = c.Get(g.times[0])
		case c.event == vocab.TakesLead:
			delete(lastClaim, c.holder)
		case c.event == vocab.EndsOrFollows && !lastClaim[c.holder].IsNil():
			// "leader, leader, follower" comes from a poller, which sees the change late.
			fields = append(fields, histories.Field{Name: vocab.EarliestField, Value: lastClaim[c.holder]})
		}
		previous[c.holder] = c.Get(g.times[0])
		g.addRecord(c.Line, fields...)
	}
}

func (c lockChange) electionEvent() string {
	switch {
	case c.event == vocab.WorksAsLeader:
		return "works"
	case c.event == vocab.IsDown:
		return lexicon.FoundDown
	case c.event == vocab.Renews || (c.event == vocab.TakesLead && c.wasHolder):
		return "claims"
	case c.event == vocab.TakesLead:
		return "leads"
	}
	return "resigns"
}

// grantTerms returns a function that appends the token, the term and the lease of a change to the fields of its event.
func (g *flatLog) grantTerms(trace lockTrace) func([]histories.Field, lockChange) []histories.Field {
	token := g.fieldOf("token")
	term := g.fieldOf("epoch")
	requested := g.fieldWithRole("return") // see useMomentsOfRequests
	timeUnit, _ := g.timeUnit()
	lease, _ := g.readAsLease(g.fieldOf("lease"), trace.changes)
	leaseName := histories.FieldLease
	if lease.isEnd {
		leaseName = histories.FieldExpiresIn
	}
	return func(fields []histories.Field, c lockChange) []histories.Field {
		isGrant := c.event == vocab.TakesLead || c.event == vocab.Renews
		if n, ok := parseToken(c.Get(token)); ok && (isGrant || c.event == vocab.WorksAsLeader) {
			fields = append(fields, intField(histories.FieldToken, n))
		}
		if !isGrant {
			return fields
		}
		if n, ok := parseToken(c.Get(term)); ok {
			fields = append(fields, intField(vocab.EpochField, n))
		}
		if length, ok := lease.lengthIn(c.Line); ok {
			fields = append(fields, intField(leaseName, max(length, 1)))
		}
		if start, err := cell.ParseStamp(c.Get(requested), 0); err == nil && start.Known {
			fields = append(fields, intField(histories.FieldWaited, nanoseconds(c.at, timeUnit)-nanoseconds(start, timeUnit)))
		}
		return fields
	}
}

func intField(name string, n int64) histories.Field {
	return histories.Field{Name: name, Value: histories.Int(n)}
}
