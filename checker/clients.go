package checker

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/isolation"
	"github.com/stalemate-io/stalemate/histories"
)

// Some histories do not record which client sent an operation, or which node answered it. Checks
// that follow one client or node then pass trivially. This file withdraws such passes, and warns
// about what could not be seen.

// sessionGuarantees are the four classic guarantees. They are checked for each client and key.
var sessionGuarantees = []Level{MonotonicReads, ReadYourWrites, MonotonicWrites, WritesFollowReads}

// needsClients reports whether a level can be checked only if the history names its clients. That
// is true of the levels that keep each client's order but not real time. A level that keeps real
// time needs no names, since real time includes each client's order.
func (l Level) needsClients() bool {
	// StrongSessionReadUncommitted is the weakest level that keeps each client's order, and
	// StrongReadUncommitted the weakest that keeps real time.
	return slices.Contains(sessionGuarantees, l) ||
		(l.Implies(Level(isolation.StrongSessionReadUncommitted)) && !l.Implies(Level(isolation.StrongReadUncommitted)))
}

const (
	noClientsText       = "the history names no clients, or each has only one operation"
	recordClientsAdvice = "record the client of each operation"
)

// withholdClientLevels is for a history in which no client has two operations. It makes the levels
// undecided that hold only for that reason. A level that follows from a stronger one, such as
// linearizability, still holds.
func withholdClientLevels(answers map[Level]Answer) {
	for l, answer := range answers {
		if answer == Holds && l.needsClients() {
			answers[l] = Undecided
		}
	}
	applyImplications(answers)
}

// warnOfMissingClientsAndNodes warns of the anomalies that the check could not have noticed because
// clients or nodes are not named, or because a client's operations overlap in time. Names matter
// only if some read path lags: it keeps ordered lag, but is not known to be linearizable. A
// linearizable history has no such anomalies.
//
// c.clients.IsShown is set if some client has two operations. c.clients.Overlaps has the
// consecutive operations of a client that seem to overlap because of clock error.
func (c *check) warnOfMissingClientsAndNodes(v *Verdict) {
	lags := false
	for _, part := range append(slices.Collect(maps.Values(v.Paths)), v) {
		lags = lags || (part.Levels[OrderedLag] == Holds && part.Levels[Linearizable] != Holds)
	}
	if c.model.subject == OfMessages {
		// Of the models of messages, only logs have steps, and only their consumers have a position
		// that could skip or go back.
		if lags && c.h.Data.StepCount() > 0 && !c.clients.IsShown {
			v.Warn(CodeNoClients, noClientsText+", so a consumer that skips messages or goes back is not noticed; "+recordClientsAdvice)
		}
		return
	}
	if lags && !c.clients.IsShown {
		v.Warn(CodeNoClients, noClientsText+", so a client that goes back or misses its own write is not noticed; "+recordClientsAdvice)
	}
	// Models of single objects warn of overlaps for each path themselves. Isolation levels follow
	// each client's order exactly, so for transactions only a result of ordered lag needs the
	// warning.
	needsOverlapWarning := c.model.subject == OfCoordination || (lags && c.model.subject == OfTransactions)
	if len(c.clients.Overlaps) > 0 && needsOverlapWarning {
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
		// Node 0 is the unnamed node.
		if op.Node == 0 && op.Outcome == histories.Happened && (op.F == histories.Read || model.ReturnedRead(c.h, op)) {
			return true
		}
	}
	return false
}
