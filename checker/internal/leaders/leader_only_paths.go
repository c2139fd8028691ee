package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// LeaderOnlyPaths reports for each of History.Paths whether only leaders serve it. On such a path,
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
func LeaderOnlyPaths(h *histories.History, onlyClusterLeaders bool) []bool {
	hasLed := make([]bool, len(h.Nodes))
	for _, term := range h.Terms() {
		if node := slices.Index(h.Nodes, term.Node); node > 0 && (term.Key.IsNil() || !onlyClusterLeaders) {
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
