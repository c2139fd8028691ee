package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// A service is a class of operations that a node may serve or refuse depending on its role. All
// writes are one service, and the reads of each path are another. For example, a ZooKeeper follower
// serves reads and forwards writes, but a Redis replica refuses writes.
//
// A service that only leaders serve is evidence: a node that serves it must have the leader's role.
// The history may declare such services with the event "leader-only". Otherwise the stages infer them
// from what followers and old leaders did (followers.go, old_leaders.go).
type service int

const (
	// noService is the service of an operation that neither reads nor writes.
	noService    service = -1
	writeService service = 0
)

func readService(path int16) service { return service(path) + 1 }

// serviceCount returns the length of a table that has an entry for each service.
func serviceCount(h *histories.History) int { return len(h.Paths) + 1 }

func (x *indexedHistory) serviceOf(op *histories.Operation) service {
	switch {
	case x.roles.Writes(op):
		return writeService
	case x.roles.Reads(op):
		return readService(op.Path)
	}
	return noService
}

func (x *indexedHistory) addDeclarations() {
	declared := x.h.LeaderOnly()
	x.isDeclared[writeService] = declared.Writes
	for path, name := range x.h.Paths {
		x.isDeclared[readService(int16(path))] = slices.Contains(declared.Paths, name)
	}
}

// isDeclaredLeaderOnly reports whether the history declares that only leaders serve an operation.
func (x *indexedHistory) isDeclaredLeaderOnly(op *histories.Operation) bool {
	s := x.serviceOf(op)
	return s != noService && x.isDeclared[s]
}

// isSystemWrite reports whether an operation is a change of a partition's leader that the system
// itself committed, in the model Leadership. No client sent such a write, and no node acknowledged it.
func (x *indexedHistory) isSystemWrite(op *histories.Operation) bool {
	return op.Node == 0 && x.scopes.NamesLeaders(op) && x.roles.Writes(op)
}

// isRefusal reports whether an operation failed at a node although neither a fault nor a conflict
// with another client explains the failure. What remains is that the node would not serve it.
func (x *indexedHistory) isRefusal(n *node, op *histories.Operation) bool {
	return op.Outcome == histories.Failed && x.isUnconditional(op) &&
		x.faults.findFirst(n, op.Invoked, op.Completed, (*recorded.Fault).Acted) == nil
}

// isUnconditional reports whether a healthy leader always lets an operation succeed. That is false of
// a compare-and-set, for example.
func (x *indexedHistory) isUnconditional(op *histories.Operation) bool {
	isPlainWrite := op.F == histories.Write || op.F == histories.Add || op.F == histories.Send
	return isPlainWrite || x.roles.Reads(op)
}
