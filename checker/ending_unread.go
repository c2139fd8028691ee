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
// had settled. Reads after that point are called final reads.
//
// An endCheck has the reads and changes of each key (keys), and the position at which the system
// settled (final). That position is histories.Open if the history has no final reads. A read path
// is a way to read, such as a local or a quorum read.

// looksStuckAfter is for how long a node must have missed a write, with no fault in force, to look
// stuck rather than slow.
const looksStuckAfter = int64(5 * time.Second)

// maxNodesInWarning is how many nodes a warning names.
const maxNodesInWarning = 6

// reviewUnreadNodes reports the nodes that the final reads left out, although they were stale:
//
//	write 1 at n1
//	read nil at n2
//	the system settles
//	read 1 at n1
//
// Nothing shows that n2 caught up, so v gets a warning. If n2 looks stuck (see looksStuckAfter), it
// is also listed in Verdict.LookStuck.
//
// The warning becomes a doubt, which turns a pass into undecided, if n2 looks stuck, other nodes
// have final reads, and the read path must keep at least ordered lag, which a stuck node violates.
func (e *endCheck) reviewUnreadNodes(ctx context.Context, v *Verdict) {
	hasFinalReads := e.final != histories.Open
	// Without any final reads, a stale last read is common. It then deserves a warning only in a pass
	// that does not already warn of a lost write.
	needsNoWarning := !hasFinalReads && (v.Kept != Holds || v.Warns(CodeMaybeLost))
	// Unless the verdict is divergent anyway, go on even without a warning, to fill in LookStuck.
	hasNothingToAdd := needsNoWarning && v.Verdict == ClassDivergent
	isAlreadyReported := v.Warns(CodeNoFinalAnswer)
	if hasNothingToAdd || len(e.keys) == 0 || isAlreadyReported {
		return
	}
	isLeaderOnly := leaderOnlyPaths(e.h, false /* onlyClusterLeaders */)
	var nodesToWarnOf, nodesToDoubt []string
	staleWording := "stale"
	for n := range e.keys {
		k := &e.keys[n]
		for _, read := range e.lastReadsBeforeFinal(k, isLeaderOnly) {
			op := e.operation(read)
			path := e.h.Paths[op.Path]
			if len(e.options.Paths) > 0 && !slices.Contains(e.options.Paths, path) {
				continue // the user did not ask for this path
			}
			name := cmp.Or(e.h.Nodes[op.Node], "a client") + words.Prefixed(" on path ", path)
			missed, decided := e.findMissedChange(ctx, k, read)
			if !decided {
				staleWording = "possibly stale"
			}
			if missed == noOp {
				continue
			}
			looksStuck := e.faultFreeTimeBetween(e.changeThatMadeStale(op, missed), op) >= looksStuckAfter && !e.allows(KindStuck)
			if looksStuck {
				v.LookStuck = append(v.LookStuck, name)
			}
			if looksStuck && hasFinalReads && e.promise(path).Implies(OrderedLag) {
				nodesToDoubt = append(nodesToDoubt, name)
			} else {
				nodesToWarnOf = append(nodesToWarnOf, name)
			}
		}
	}
	slices.Sort(v.LookStuck)
	v.LookStuck = slices.Compact(v.LookStuck)
	const text = "no final read shows whether %s caught up after %s"
	switch {
	case needsNoWarning:
	case len(nodesToDoubt) > 0:
		v.Doubt(CodeNoFinalAnswer, fmt.Sprintf(text, listSomeNodes(nodesToDoubt), "being "+staleWording+" for seconds with no fault in force"))
	case len(nodesToWarnOf) > 0:
		v.Warn(CodeNoFinalReads, fmt.Sprintf(text, listSomeNodes(nodesToWarnOf), "a last read that was "+staleWording))
	}
}

// changeThatMadeStale returns the earliest change that a stale read is known to lack. missed is the
// result of findMissedChange, which for registers, sets and lists is already that change. For a
// counter it is only the last change before the read. Measured from there, a stuck node would
// always seem to be just one change behind, so the index of writes is asked for an earlier one.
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
		// Comparing with the previous read only saves a lookup in the map.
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
// The history may declare that. Otherwise it is assumed, unless one of these shows that a follower
// served the path:
//
//   - A node answered that never led. If onlyClusterLeaders is set, leading a single key does not
//     count as having led.
//   - Before the first fault, n1 served a key, then n2, and then n1 again. A single switch from n1
//     to n2 may be an ordinary change of leader.
//   - Two nodes served the same key in the final reads.
func leaderOnlyPaths(h *histories.History, onlyClusterLeaders bool) []bool {
	hasLed := make([]bool, len(h.Nodes))
	for _, t := range h.Terms() {
		if node := slices.Index(h.Nodes, t.Node); node > 0 && (t.Key.IsNil() || !onlyClusterLeaders) {
			hasLed[node] = true
		}
	}
	final := recorded.FinalReads(h)
	firstFault := recorded.NextFaultStart(recorded.Faults(h), -1) // -1 is before every position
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
		nodes := servers[s]
		if len(nodes) > 0 && nodes[len(nodes)-1] == op.Node {
			continue // the same node as last time
		}
		isSecondFinalServer := len(nodes) > 0 && s.isFinal
		isServingAgain := slices.Contains(nodes, op.Node)
		if isSecondFinalServer || isServingAgain {
			isLeaderOnly[op.Path] = false
		} else {
			servers[s] = append(nodes, op.Node)
		}
	}
	declared := h.LeaderOnly().Paths
	for path, name := range h.Paths {
		isLeaderOnly[path] = isLeaderOnly[path] || slices.Contains(declared, name)
	}
	return isLeaderOnly
}
