package convert

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// This file finds what a log of locks leaves open, so that no verdict rests on a guess.

// findRequestWords returns the folded words for asking for a lock. In "acquire, acquired" the first line is only a
// request, which an instance may log while another one still holds the lock.
func (g *flatLog) findRequestWords(word string, eventOf func(flatLine) vocab.LockEvent, instance string) []string {
	requests := []string{"acquire", "lock"}
	type writer struct {
		file     *file
		instance string
	}
	hasRequested := map[writer]bool{}
	for _, line := range g.lines {
		w := writer{line.file, cell.Word(line.Get(instance))}
		function := g.foldedFunction(line.Get(word))
		switch {
		case slices.Contains(requests, function):
			hasRequested[w] = true
		case hasRequested[w] && eventOf(line) == vocab.TakesLead && !saysStillLeading(function):
			g.addNote("lines with acquire or lock are left out as requests, since %s follows them", cell.Word(line.Get(word)))
			return requests
		}
	}
	return nil
}

// saysStillLeading reports whether a folded word describes a state, which a holder may log again and again.
func saysStillLeading(word string) bool {
	return vocab.LockEvents[word] != vocab.TakesLead || slices.Contains([]string{"leader", "isleader", "leading"}, word)
}

// askAboutLockFields doubts each field of the lock's name in which no two instances share a value. It may hold the id
// of a lease, or the path of a contender's znode. Each holder would then have its own lock, and nothing could fail.
func (g *flatLog) askAboutLockFields(changes []lockChange, locks []string) {
	if _, given := g.Fields["key"]; given {
		return
	}
	for _, field := range locks {
		if isSharedByInstances(changes, field) {
			continue
		}
		asName := mapping.Mapping{Fields: map[string]string{"key": field}}
		if others := vocab.FilterNames(locks, func(name string) bool { return name != field }); len(others) > 0 {
			asName.Fields["scope"] = strings.Join(others, "|")
		}
		asID := mapping.Choice{Text: "it only identifies a holder or its lease", Mapping: mapping.Mapping{Ignore: []string{field}}}
		if vocab.IsCalled(field, "lock", "lockname", "leasename", "election", "resource") {
			asID.Support = mapping.Unsupported
		}
		g.questions = append(g.questions, &mapping.Question{
			ID: "field " + field, Field: field, Example: mapping.Example{File: g.lines[0].file.name},
			Text:    fmt.Sprintf("no two instances share a value of the field %s, so it may not name the lock", field),
			Choices: []mapping.Choice{{Text: "it names the lock", Mapping: asName}, asID},
		})
	}
}

func isSharedByInstances(changes []lockChange, field string) bool {
	users := map[string]string{}
	for _, c := range changes {
		value := cell.Word(c.Get(field))
		if user, ok := users[value]; ok && value != "" && user != c.instance {
			return true
		}
		users[value] = c.instance
	}
	return false
}

// errIfHolderMayHaveDied refuses a log whose only overlaps are with holders that may have died:
//
//	a acquired; b acquired; b released; a released   a held the lock all the time
//	a acquired; b acquired; b released               a may have died, and its lease expired
//	a acquired; b acquired; b released; a acquired   the same, and then a was restarted
func (g *flatLog) errIfHolderMayHaveDied(changes []lockChange, word string, hasSeveralLocks bool) error {
	if len(g.questions) > 0 { // an unknown word may be the missing release
		return nil
	}
	holders := map[string][]string{} // by lock
	overtakenBy := map[holder]*lockChange{}
	var takeover *lockChange // the first one
	var previous string
	mayFail := hasSeveralLocks // an election is undecided by itself while both instances keep the lead
	for i := range changes {
		c := &changes[i]
		self := holder{c.instance, c.lock}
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
