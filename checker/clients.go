package checker

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/histories"
)

// Some histories do not record which client sent an operation, or which node answered it. Checks
// that follow one client or node then pass trivially. This file withdraws such passes, and warns
// about what could not be seen.

const (
	noClientsText       = "the history names no clients, or each has only one operation"
	recordClientsAdvice = "record the client of each operation"
)

// withholdClientLevels is for a history in which no client has two operations. A level such as read
// your writes cannot fail there, so its answer is changed from Holds to Undecided. applyImplications
// then restores each level that follows from a stronger one, such as linearizability.
func withholdClientLevels(answers map[Level]Answer) {
	for l, answer := range answers {
		if answer == Holds && l.needsClients() {
			answers[l] = Undecided
		}
	}
	applyImplications(answers)
}

// warnOfMissingClientsAndNodes warns of anomalies that the check could not have noticed. For example,
// "read 2; read 1" is an anomaly if one client or one node saw both values in this order. Without
// their names, it passes as lag. It also passes if clock error makes the two reads seem to overlap.
//
// A linearizable history has no such anomalies. So most warnings are given only if some read path
// lags: it keeps ordered lag, but is not known to be linearizable.
func (c *check) warnOfMissingClientsAndNodes(v *Verdict) {
	knowsClientOrder := c.clients.IsShown // some client has two operations
	lags := false
	for _, part := range append(slices.Collect(maps.Values(v.Paths)), v) {
		lags = lags || (part.Levels[OrderedLag] == Holds && part.Levels[Linearizable] != Holds)
	}
	if c.model.subject == OfMessages {
		// Only the consumer of a log has an offset that could skip or go back. A log's operations consist
		// of steps, such as sends and polls, whereas a queue's operations have none.
		isLog := c.h.Data.StepCount() > 0
		if lags && isLog && !knowsClientOrder {
			v.Warn(CodeNoClients, noClientsText+", so a consumer that skips messages or goes back is not noticed; "+recordClientsAdvice)
		}
		return
	}
	if lags && !knowsClientOrder {
		v.Warn(CodeNoClients, noClientsText+", so a client that goes back or misses its own write is not noticed; "+recordClientsAdvice)
	}
	// c.clients.Overlaps lists the consecutive operations of a client that seem to overlap, so that
	// their order is unknown. Whether that needs a warning here depends on the model:
	//   - Coordination: always.
	//   - Transactions: only if a path lags, since overlaps affect ordered lag but no isolation level.
	//   - Registers, sets and counters: never, since the check of each read path has already warned.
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
