package incident

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// service is what is known about who serves the reads of one path, or writes.
type service struct {
	// declared is set if the history says that only leaders do.
	declared bool
	// These say what nodes did that events show to be followers.
	followerServed, followerRefused bool
	// oldLeaderServed is set if a replaced leader served although its answers show that it had given up.
	oldLeaderServed bool
}

// isLeaderOnly reports whether only leaders serve: the history says so, or followers were asked and always refused.
func (s *service) isLeaderOnly() bool {
	return s.declared || (s.followerRefused && !s.followerServed && !s.oldLeaderServed)
}

// forwardsWrites reports whether followers pass writes on to the leader.
func (a *Account) forwardsWrites() bool { return a.writes.followerServed && !a.writes.declared }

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

func (a *Account) readDeclarations() {
	only := a.h.LeaderOnly()
	a.writes.declared = only.Writes
	for i, name := range a.h.Paths {
		a.paths[i].declared = slices.Contains(only.Paths, name)
	}
}

// surveyServices notes what a node served and refused while events show it to be a follower.
func (a *Account) surveyServices(n *nodeRecord) {
	for _, op := range n.operations {
		s := a.serviceOf(op)
		if s == nil || s.followerServed || s.declared {
			continue
		}
		if role, _ := n.roleAt(a.sent(op)); role != following {
			continue
		}
		_, next := termsAround(n.terms, op.Invoked)
		switch {
		case op.Outcome != histories.Happened:
			s.followerRefused = s.followerRefused || a.isRefusal(n, op)
		case s == &a.writes: // a write is more often a sign of a term that was noticed late
			s.followerServed = !next.mayHaveBegun(op)
		default:
			s.followerServed = !next.seemsBegun(op)
		}
	}
}

// isRefusal reports whether an operation failed although no fault or conflict with another client explains that.
func (a *Account) isRefusal(n *nodeRecord, op *histories.Operation) bool {
	isUnconditional := op.F == histories.Write || op.F == histories.Add || op.F == histories.Send || a.roles.Reads(op)
	during := Between(op.Invoked, op.Completed, n.name)
	return op.Outcome == histories.Failed && isUnconditional && len(during.Candidates(a.faults)) == 0
}
