package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// service is what is known about who serves the reads of one path, or writes.
type service struct {
	// declared is set if the history says that only leaders do.
	declared bool
	// These say what nodes did that events show to be followers.
	followerServed, followerRefused bool
	// These say what old leaders did that are only assumed to be followers.
	refusedAfterRestart, servedAfterRestart, servedWhenUpToDate bool
}

// seemsLeaderOnly reports whether followers were asked, and always refused.
func (s *service) seemsLeaderOnly() bool {
	return !s.followerServed && (s.followerRefused || (s.refusedAfterRestart && !s.servedAfterRestart && !s.servedWhenUpToDate))
}

// forwardsWrites reports whether followers are seen to pass writes on to the leader.
func (a *Account) forwardsWrites() bool { return a.writes.followerServed }

// serviceOf returns the service of an operation. It returns nil for one that neither reads nor writes.
func (a *Account) serviceOf(op *histories.Operation) *service {
	switch {
	case a.roles.Writes(op):
		return &a.writes
	case a.roles.Reads(op):
		return &a.paths[op.Path]
	}
	return nil
}

// isDeclared reports whether the history says that only leaders serve an operation.
func (a *Account) isDeclared(op *histories.Operation) bool {
	s := a.serviceOf(op)
	return s != nil && s.declared
}

// isSystemsOwn reports whether an operation is a change of a partition's leader that the system has committed. No
// node acknowledged it.
func (a *Account) isSystemsOwn(op *histories.Operation) bool {
	return op.Node == 0 && a.Scopes.NamesLeaders(op) && a.roles.Writes(op)
}

func (a *Account) readDeclarations() {
	only := a.h.LeaderOnly()
	a.writes.declared = only.Writes
	for _, name := range a.h.Paths {
		a.paths = append(a.paths, service{declared: slices.Contains(only.Paths, name)})
	}
}

// surveyServices notes what a node served and refused while events show it to be a follower.
func (a *Account) surveyServices(n *node) {
	for t, op := range n.operationsByTenure {
		if t == nil || t.resigned().position < op.Invoked {
			a.surveyFollower(n, op, n.tenureAfter(t))
		}
	}
}

// surveyFollower notes an operation that was sent to a node without the role. next is the node's next tenure, or nil. A
// success counts only if it came before that tenure, since the node may otherwise have served it as leader.
func (a *Account) surveyFollower(n *node, op *histories.Operation, next *tenure) {
	switch s := a.serviceOf(op); {
	case s == nil || s.followerServed || s.declared:
	case op.Outcome != histories.Happened:
		s.followerRefused = s.followerRefused || a.isRefusal(n, op)
	case next == nil || next.isResumed:
		s.followerServed = next.notBegun(a.returned(op)) == fact
	default:
		from, isBounded := a.electionBegan(next.term)
		// If nothing bounds the node's next takeover, a write is more often a sign of it than a read is.
		s.followerServed = a.returned(op).before(from) || (!isBounded && s != &a.writes && op.Completed < next.begun)
	}
}

// isRefusal reports whether an operation failed although no fault or conflict with another client explains that.
func (a *Account) isRefusal(n *node, op *histories.Operation) bool {
	return op.Outcome == histories.Failed && a.isUnconditional(op) &&
		a.firstFault(n, op.Invoked, op.Completed, (*recorded.Fault).Acted) == nil
}

// isUnconditional is false for an operation that a healthy leader may fail, such as a compare-and-set.
func (a *Account) isUnconditional(op *histories.Operation) bool {
	return op.F == histories.Write || op.F == histories.Add || op.F == histories.Send || a.roles.Reads(op)
}

// onlyLeaderServes proves that a node needed the role to serve an operation, which was sent during or after a tenure.
func (a *Account) onlyLeaderServes(t *tenure, op *histories.Operation) (Assumptions, Evidence) {
	s := a.serviceOf(op)
	switch {
	case s == nil:
		return unproven, ""
	case s.declared:
		return fact, LeaderOnly
	case s.followerServed:
		return unproven, ""
	}
	// If the end of a partition is not recorded, a write is more likely a sign that it is over.
	isCutOff := t.term.wasCutOffAt(op) && (s != &a.writes || t.term.Fault.Stop != histories.Open)
	failed, hasFailed := t.firstFailure[s]
	switch {
	case isCutOff && hasFailed && failed < op.Invoked: // it may have given up by itself, and come back as a follower
		return unproven, ""
	case s.seemsLeaderOnly() && !s.servedWhenUpToDate:
		return leaderOnly, LeaderOnly
	}
	// No follower was asked. But a node that is cut off cannot have heard of its successor. If it serves this as a
	// follower later, it may have done so all along, as etcd does. That is not so if it stopped while it was cut
	// off, as ZooKeeper does.
	stoppedWhileCutOff := isCutOff && hasFailed && failed < t.term.Fault.Stop
	mayNeedNoRole := s.servedWhenUpToDate && !stoppedWhileCutOff
	return provenIf(isCutOff && !s.servedAfterRestart && !mayNeedNoRole, leaderOnly), CutOff
}
