package checker

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file reports nodes whose last read was stale, and that were not read again after the system
// had settled. Reads after that point are called final reads. endCheck is in ending.go.

// looksStuckAfter is for how long a node must have missed a write, with no fault in force, to look
// stuck rather than slow.
const looksStuckAfter = int64(5 * time.Second)

// maxNodesInWarning is how many nodes a warning names.
const maxNodesInWarning = 6

// reviewUnreadNodes reports the nodes that the final reads left out, although they were stale:
//
//	write 1 at a
//	read nil at b
//	the system settles
//	read 1 at a
//
// Nothing shows that b caught up, so v gets a warning. It gets a doubt instead, which turns a pass
// into undecided, if b looks stuck, the history has final reads, and b's read path promises at
// least ordered lag. Without any final reads, only a pass gets the warning. Verdict.LookStuck lists
// b if it looks stuck.
func (e *endCheck) reviewUnreadNodes(ctx context.Context, v *Verdict) {
	hasFinalReads := e.final != histories.Open
	needsNoWarning := !hasFinalReads && (v.Kept != Holds || v.Warns(CodeMaybeLost))
	if (needsNoWarning && v.Verdict == ClassDivergent) || len(e.keys) == 0 || v.Warns(CodeNoFinalAnswer) {
		return
	}
	isLeaderOnly := leaderOnlyPaths(e.h, false)
	var lagging, stuck []string
	stale := "stale"
	for n := range e.keys {
		k := &e.keys[n]
		for _, read := range e.lastReadsBeforeFinal(k, isLeaderOnly) {
			op := e.operation(read)
			path := e.h.Paths[op.Path]
			if len(e.options.Paths) > 0 && !slices.Contains(e.options.Paths, path) {
				continue
			}
			name := cmp.Or(e.h.Nodes[op.Node], "a client") + words.Prefixed(" on path ", path)
			missed, decided := e.findMissedChange(ctx, k, read)
			if !decided {
				stale = "possibly stale"
			}
			if missed == noOp {
				continue
			}
			looksStuck := e.faultFreeTimeBetween(e.changeThatMadeStale(op, missed), op) >= looksStuckAfter && !e.allows(KindStuck)
			if looksStuck {
				v.LookStuck = append(v.LookStuck, name)
			}
			if looksStuck && hasFinalReads && e.promise(path).Implies(OrderedLag) {
				stuck = append(stuck, name)
			} else {
				lagging = append(lagging, name)
			}
		}
	}
	slices.Sort(v.LookStuck)
	v.LookStuck = slices.Compact(v.LookStuck)
	const text = "no final read shows whether %s caught up after %s"
	switch {
	case needsNoWarning:
	case len(stuck) > 0:
		v.Doubt(CodeNoFinalAnswer, fmt.Sprintf(text, listSomeNodes(stuck), "being "+stale+" for seconds with no fault in force"))
	case len(lagging) > 0:
		v.Warn(CodeNoFinalReads, fmt.Sprintf(text, listSomeNodes(lagging), "a last read that was "+stale))
	}
}

// changeThatMadeStale returns the change since which a read was stale, given the result of
// findMissedChange. For a counter that result is only the last change before the read, by which a
// stuck node would always seem to be just one change behind.
func (e *endCheck) changeThatMadeStale(read *histories.Operation, missed int32) *histories.Operation {
	if e.readsIdentifyMissedWrite() {
		return &e.h.Operations[missed]
	}
	return written.FirstToComplete(&e.h.Operations[missed], e.writes.FirstMissed(read))
}

// listSomeNodes lists the first few names in sorted order, and counts the rest.
func listSomeNodes(names []string) string {
	slices.Sort(names)
	names = slices.Compact(names)
	if more := len(names) - maxNodesInWarning; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNodesInWarning], ", "), more)
	}
	return words.Nodes(names)
}

// lastReadsBeforeFinal returns the last read of a key for each node and path that has no final read
// of that key. On a path that only leaders serve, all nodes count as one, since a former leader no
// longer answers there.
func (e *endCheck) lastReadsBeforeFinal(k *keyAccesses, isLeaderOnly []bool) (reads []keyAccess) {
	seen := map[recorded.NodeAndPath]bool{}
	var previous recorded.NodeAndPath
	for n, read := range slices.Backward(k.reads) {
		at := read.at
		if isLeaderOnly[at.Path] {
			at.Node = 0
		}
		isRepeated := n < len(k.reads)-1 && at == previous
		previous = at
		if isRepeated || seen[at] {
			continue
		}
		seen[at] = true
		if e.operation(read).Invoked <= e.final {
			reads = append(reads, read)
		}
	}
	return reads
}

// faultFreeTimeBetween returns for how many nanoseconds before a read both the write and all faults
// had ended. The result is at most 0 if the history has no times.
func (e *endCheck) faultFreeTimeBetween(write, read *histories.Operation) int64 {
	if write.Return == histories.UnknownTime || read.Call == histories.UnknownTime {
		return 0
	}
	since := write.Return
	for _, f := range e.faults {
		if f.Start < read.Completed {
			since = max(since, min(f.To, read.Call))
		}
	}
	return read.Call - since
}

// leaderOnlyPaths reports for each of History.Paths whether only leaders serve it. On such a path,
// a former leader is not expected to answer a final read.
//
// The history may declare that. Otherwise it is assumed if every node that answered on the path has
// led at some time, no two nodes took turns serving a key before the first fault, and no two nodes
// served a key in the final reads. If onlyClusterLeaders is set, leading a single key does not
// count as having led.
func leaderOnlyPaths(h *histories.History, onlyClusterLeaders bool) []bool {
	hasLed := make([]bool, len(h.Nodes))
	for _, t := range h.Terms() {
		if node := slices.Index(h.Nodes, t.Node); node > 0 && (t.Key.IsNil() || !onlyClusterLeaders) {
			hasLed[node] = true
		}
	}
	final := recorded.FinalReads(h)
	firstFault := recorded.NextFaultStart(recorded.Faults(h), -1)
	type service struct {
		key     int32
		path    int16
		isFinal bool
	}
	// servers lists the nodes that served each key and path, in the order in which they began to.
	servers := map[service][]int16{}
	roles := recorded.RolesIn(h, nil, nil)
	isLeaderOnly := slices.Repeat([]bool{true}, len(h.Paths))
	for i := range h.Operations {
		op := &h.Operations[i]
		if !isLeaderOnly[op.Path] || op.Outcome != histories.Happened || !roles.Reads(op) {
			continue
		}
		isLeaderOnly[op.Path] = hasLed[op.Node]
		// Only reads before the first fault and final reads count. In between, a deposed leader may
		// still answer beside its successor.
		s := service{op.Key, op.Path, op.Invoked > final}
		if op.Invoked > firstFault && !s.isFinal {
			continue
		}
		switch nodes := servers[s]; {
		case len(nodes) > 0 && nodes[len(nodes)-1] == op.Node:
		case len(nodes) > 0 && s.isFinal, slices.Contains(nodes, op.Node):
			isLeaderOnly[op.Path] = false
		default:
			servers[s] = append(nodes, op.Node)
		}
	}
	declared := h.LeaderOnly().Paths
	for path, name := range h.Paths {
		isLeaderOnly[path] = isLeaderOnly[path] || slices.Contains(declared, name)
	}
	return isLeaderOnly
}
