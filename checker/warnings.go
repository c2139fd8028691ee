package checker

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/objects"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file warns of what the check could not see, because the history does not name clients or nodes, or because no
// read reached a node. These warnings change no answer. warnings_hints.go suggests other options, and ignored_input.go
// reports input that the model did not use.

// warnOfMissingClientsAndNodes warns of anomalies that the check could not have noticed. For example,
// "read 2; read 1" is an anomaly if one client or one node saw both values in this order. Without
// their names, it passes as lag. It also passes if clock error makes the two reads seem to overlap.
//
// A linearizable history has no such anomalies. So most warnings are given only if some read path
// lags: it keeps ordered lag, but is not known to be linearizable.
func warnOfMissingClientsAndNodes(c *prepare.Input, v *draft) {
	knowsClientOrder := c.Clients.IsShown // some client has two operations
	isLagging := func(part *verdicts.PathResult) bool {
		return part.Levels[OrderedLag] == Holds && part.Levels[Linearizable] != Holds
	}
	lags := slices.ContainsFunc(v.Parts(), isLagging)
	if c.Model.Subject == verdicts.OfMessages {
		// Only the consumer of a log has an offset that could skip or go back. A log's operations consist
		// of steps, such as sends and polls, whereas a queue's operations have none.
		isLog := c.History.Data.StepCount() > 0
		if lags && isLog && !knowsClientOrder {
			v.Warn(verdicts.CodeNoClients, noClientsText+", so a consumer that skips messages or goes back is not noticed; "+recordClientsAdvice)
		}
		return
	}
	if lags && !knowsClientOrder {
		v.Warn(verdicts.CodeNoClients, noClientsText+", so a client that goes back or misses its own write is not noticed; "+recordClientsAdvice)
	}
	// c.Clients.Overlaps lists the consecutive operations of a client that seem to overlap, so that
	// their order is unknown. Only coordination needs a warning here. The checks of transactions keep the order of each
	// client, and those of registers, sets and counters have already warned if they could not.
	if len(c.Clients.Overlaps) > 0 && c.Model.Subject == verdicts.OfCoordination {
		v.Warn(verdicts.CodeClientsOverlap, objects.ClientsOverlapText)
	}
	if lags && hasReadWithoutNode(c) {
		v.Warn(verdicts.CodeNoNodes, "reads do not name their node, so a node that goes back to an older state is noticed only if one client saw both")
	}
}

// hasReadWithoutNode reports whether something was read from a node that the history does not name.
func hasReadWithoutNode(c *prepare.Input) bool {
	return slices.ContainsFunc(c.History.Operations, func(op histories.Operation) bool {
		// Node 0 is the unnamed node.
		return op.Node == 0 && op.Outcome == histories.Happened && (op.F == histories.Read || model.ReturnedRead(c.History, &op))
	})
}

// warnOfUnknownNodes warns if faults and leaders seem to name nodes differently than operations do,
// for example by address and not by host name. The check can then relate no wrong read to a fault
// or to a change of leader.
func (v *draft) warnOfUnknownNodes(h *histories.History) {
	hasWrongReads := len(v.Episodes) > 0
	operationsNameNodes := len(h.Nodes) > 1 // History.Nodes always begins with the unnamed node
	if !hasWrongReads || !operationsNameNodes {
		return
	}
	var named []string
	for _, f := range h.FaultSpans() {
		named = append(named, f.Targets...)
	}
	for _, t := range h.Terms() {
		named = append(named, t.Node)
	}
	for _, g := range h.Groups() {
		named = append(named, g.Nodes...)
	}
	if len(named) > 0 && !slices.ContainsFunc(named, func(node string) bool { return slices.Contains(h.Nodes, node) }) {
		v.Warn(verdicts.CodeUnknownNodes, fmt.Sprintf("faults or leaders name only nodes that no operation names, such as %s, while operations name %s; if these are the same nodes, spell them alike, or causes are missed",
			named[0], h.Nodes[1]))
	}
}

// warnOfDeposedController warns if a controller (the leader of the whole cluster, as in Kafka)
// still claimed its role for unusually long after its successor had taken over. It names the
// longest such overlap.
//
// The warning is needed because in the model Leadership brokers may answer all reads, so that no
// read can expose a deposed controller. If some reads did reach an old controller, the failovers
// already report on it, and there is no warning.
func (v *draft) warnOfDeposedController(h *histories.History) {
	if slices.ContainsFunc(v.Failovers, func(f verdicts.Failover) bool { return f.Key == "" && f.Reads > 0 }) {
		return
	}
	// A term is a period in which one node led. Terms without a key are about the whole cluster.
	// Claimed is when the node last said that it led, and Resigned is when it stepped down. Each such
	// time is known only as a range, from Earliest to Latest.
	terms := slices.DeleteFunc(h.Terms(), func(t histories.Term) bool { return !t.Key.IsNil() })
	longest := verdicts.OrdinaryOverlap // an overlap up to this length is not reported
	text := ""
	for i := 1; i < len(terms); i++ {
		old := terms[i-1]
		next := terms[i]
		if old.Claimed == nil || old.Node == next.Node || next.Began.Latest == histories.UnknownTime {
			continue
		}
		// Use the earliest possible end and the latest possible takeover, so that the overlap is
		// certain.
		until := old.Claimed.Earliest
		if old.Resigned != nil {
			until = max(until, old.Resigned.Earliest)
		}
		if overlap := time.Duration(until - next.Began.Latest); overlap > longest {
			longest = overlap
			text = fmt.Sprintf("the deposed controller %s stayed active for %s after %s took over, which no read can show", old.Node, timetext.Length(overlap), next.Node)
		}
	}
	if text != "" {
		v.Warn(verdicts.CodeDeposedController, text)
	}
}
