package checker

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/isolation"
	"github.com/stalemate-io/stalemate/histories"
)

// This file says what a history cannot show if it does not tell who asked, or who answered.

// sessionGuarantees are the four levels for each client and key.
var sessionGuarantees = []Level{MonotonicReads, ReadYourWrites, MonotonicWrites, WritesFollowReads}

// needsClients reports whether a level keeps the order of each client, but not real time, which includes that order.
func (l Level) needsClients() bool {
	return slices.Contains(sessionGuarantees, l) ||
		(l.Implies(Level(isolation.StrongSessionReadUncommitted)) && !l.Implies(Level(isolation.StrongReadUncommitted)))
}

const (
	noClientsText       = "the history names no clients, or each has only one operation"
	recordClientsAdvice = "record the client of each operation"
)

// withholdClientLevels takes back the levels that hold only because no client has two operations. Those that
// follow from another level stay.
func withholdClientLevels(answers map[Level]Answer) {
	for l, answer := range answers {
		if answer == Holds && l.needsClients() {
			answers[l] = Undecided
		}
	}
	applyImplications(answers)
}

// warnOfMissingClientsAndNodes names what a check could not see without clients or nodes. Neither matters to a
// linearizable history.
func (c *check) warnOfMissingClientsAndNodes(v *Verdict) {
	lags := false
	for _, part := range append(slices.Collect(maps.Values(v.Paths)), v) {
		lags = lags || (part.Levels[OrderedLag] == Holds && part.Levels[Linearizable] != Holds)
	}
	if c.model.subject == OfMessages {
		if lags && c.h.Data.StepCount() > 0 && !c.clients.IsShown { // only logs have steps, and consumers with a position
			v.Warn(CodeNoClients, noClientsText+", so a consumer that skips messages or goes back is not noticed; "+recordClientsAdvice)
		}
		return
	}
	if lags && !c.clients.IsShown {
		v.Warn(CodeNoClients, noClientsText+", so a client that goes back or misses its own write is not noticed; "+recordClientsAdvice)
	}
	// Objects have this warning for each path, and the isolation levels keep the order of clients exactly.
	if len(c.clients.Overlaps) > 0 && (c.model.subject == OfCoordination || (lags && c.model.subject == OfTransactions)) {
		v.Warn(CodeClientsOverlap, clientsOverlapText)
	}
	if lags && c.hasReadWithoutNode() {
		v.Warn(CodeNoNodes, "reads do not name their node, so a node that goes back to an older state is noticed only if one client saw both")
	}
}

// hasReadWithoutNode reports whether something was read from a node that the history does not name.
func (c *check) hasReadWithoutNode() bool {
	for i := range c.h.Operations {
		op := &c.h.Operations[i]
		if op.Node == 0 && op.Outcome == histories.Happened && (op.F == histories.Read || model.ReturnedRead(c.h, op)) {
			return true
		}
	}
	return false
}
