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

// At the end of a run, the system is left to settle, and clients then make the final reads, which
// must be fresh. A node that gets no final read escapes that check. This file reports such a node
// if its last read was stale.
//
// The methods belong to endCheck, whose field final is the position at which the system settled.
// That position is histories.Open if the history has no final reads.

// looksStuckAfter is for how long a node must have missed a write, with no fault in force, to look
// stuck rather than slow. The value is a judgement: a lower one would cast doubt on slow followers,
// and a higher one would overlook stuck nodes in short runs.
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
// The warning becomes a doubt, which turns a pass into undecided, if all of these are true:
//
//   - n2 looks stuck.
//   - The history has final reads.
//   - The read path must keep at least ordered lag, which a stuck node violates.
func (e *endCheck) reviewUnreadNodes(ctx context.Context, v *Verdict) {
	// The function has two results: a warning or doubt for the user, and the list LookStuck for
	// policies. First decide whether either is needed.
	hasFinalReads := e.final != histories.Open
	// If a history has no final reads at all, it is common for a last read to be stale. A warning
	// is then useful only if the history passes, and has no warning of a lost write yet.
	passesQuietly := v.Kept == Holds && !v.Warns(CodeMaybeLost)
	shouldWarn := hasFinalReads || passesQuietly
	// The loop below also fills in LookStuck, which tells policies that the history may be
	// divergent. That is needed even without a warning, unless the verdict is already divergent.
	hasNothingToAdd := !shouldWarn && v.Verdict == ClassDivergent
	isAlreadyReported := v.Warns(CodeNoFinalAnswer)
	if hasNothingToAdd || isAlreadyReported || len(e.keys()) == 0 {
		return
	}
	// Examine the last read of each node that has no final read, and sort the stale ones by
	// severity.
	isLeaderOnly := leaderOnlyPaths(e.h, false /* onlyClusterLeaders */)
	var nodesToWarnOf, nodesToDoubt []string
	staleWording := "stale"
	for n := range e.keys() {
		k := &e.keys()[n]
		for _, read := range e.lastReadsBeforeFinal(k, isLeaderOnly) {
			op := e.operation(read)
			path := e.h.Paths[op.Path]
			if len(e.options.Paths) > 0 && !slices.Contains(e.options.Paths, path) {
				continue // the user did not ask for this path
			}
			name := cmp.Or(e.h.Nodes[op.Node], "a client") + words.Prefixed(" on path ", path)
			// missed is a change that the read lacks, or noOp if none was found. decided is false if
			// the check could not tell whether the read was stale.
			missed, decided := e.findMissedChange(ctx, k, read)
			if !decided {
				staleWording = "possibly stale"
			}
			// Polls of leaders have no acknowledged writes. Only another poll shows what a node lacks.
			if missed == noOp && e.model.valuesAreLeaders && e.h.HasRoleAnswers() {
				hasLaterEpoch := func(other keyAccess) bool { return e.operation(other).Version > op.Version }
				if i := slices.IndexFunc(k.reads, hasLaterEpoch); i >= 0 && e.operation(k.reads[i]).Precedes(op) {
					missed = k.reads[i].op
				}
			}
			if missed == noOp {
				continue
			}
			// The user may have allowed stuck nodes (KindStuck). Such a node then gets only the
			// warning.
			staleFor := e.faultFreeTimeBetween(e.changeThatMadeStale(op, missed), op)
			looksStuck := staleFor >= looksStuckAfter && !e.allows(KindStuck)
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
	case !shouldWarn:
	case len(nodesToDoubt) > 0:
		v.Doubt(CodeNoFinalAnswer, fmt.Sprintf(text, listSomeNodes(nodesToDoubt), "being "+staleWording+" for seconds with no fault in force"))
	case len(nodesToWarnOf) > 0:
		v.Warn(CodeNoFinalReads, fmt.Sprintf(text, listSomeNodes(nodesToWarnOf), "a last read that was "+staleWording))
	}
}

// changeThatMadeStale returns the earliest change that a stale read is known to lack. missed is the
// result of findMissedChange. For registers, sets and lists, missed is already the earliest such
// change. For a counter it is not:
//
//	at 1 s   add 1
//	at 9 s   add 1
//	at 10 s  read 0 at n2
//
// Here missed is the addition at 9 s, the last one before the read. But n2 has been stale since 1
// s. The index of writes is asked for that earlier addition.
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
		// Consecutive reads are often at the same node. Comparing with previous saves a lookup in
		// the map then.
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

// faultFreeTimeBetween returns how many nanoseconds a node had to catch up with a write before a
// read. The time runs from the write's response or from the end of the last fault, whichever is
// later, to the start of the read. The result is 0 if the history has no times.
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
//   - A node answered as follower, or never led. If onlyClusterLeaders is set, leading a single key
//     does not count as having led.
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
	// The final reads of a key and path are tracked apart from the earlier reads.
	type readGroup struct {
		key     int32
		path    int16
		isFinal bool
	}
	// servers lists the nodes that served each key and path, in the order in which they began to.
	servers := map[readGroup][]int16{}
	roles := recorded.RolesIn(h, nil, nil)
	isLeaderOnly := slices.Repeat([]bool{true}, len(h.Paths))
	for i := range h.Operations {
		op := &h.Operations[i]
		if !isLeaderOnly[op.Path] || op.Outcome != histories.Happened || !roles.Reads(op) {
			continue
		}
		isLeaderOnly[op.Path] = hasLed[op.Node] && h.RoleAnswerOf(op).Role != histories.FollowerRole
		// Between the first fault and the final reads, a deposed leader may answer beside its
		// successor. Two serving nodes then do not show that one is a follower, so skip these
		// reads.
		s := readGroup{op.Key, op.Path, op.Invoked > final}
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
