package leaders

import (
	"cmp"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file finds out when each leader stopped taking itself for the leader, or "gave up the role".
// The period in which a node has the role is its tenure. A tenure can outlast the node's term, which
// ends as soon as another node takes over. In between, the node is a deposed leader.
//
// A history seldom shows the exact end of a tenure, so we collect bounds:
//
//	5 s  n1 claims to lead    a lower bound: n1 still had the role
//	7 s  n1 is killed         an upper bound, if a killed leader comes back as a follower
//	9 s  n1 resigns           an upper bound in any case
//
// Each bound is stored with the Assumptions that it needs. The bound at 7 s needs returns-following,
// and the bound at 9 s needs NoAssumptions. The code calls such a set of assumptions a proof, and a
// function whose name begins with "prove" returns one. The special value unproven means that nothing
// shows the statement, whatever we assume.

// tenureEndTable says when each node gave up the leader's role. Together with the time at which the
// node was replaced, that decides for how long it was a deposed leader.
//
// boundTenureEnds creates the table from the events: claims, resignations and kills. Later stages of
// NewTimeline add bounds from the operations that the node served. These bounds may conflict with each
// other. The last stage, settleAssumptions, resolves the conflicts.
type tenureEndTable struct {
	history   *indexedHistory
	tenures   *tenureTable
	gaps      *gapTable
	takeovers *takeoverTable

	byTenure []tenureEnd
	// followed has, for each node, the positions in the history at which it was a follower.
	followed []followerPositions
}

// tenureEnd is what is known about the end of one tenure.
type tenureEnd struct {
	// gaveUp has the bounds on the instant at which the node gave up the role. Its method addNotYet
	// adds a lower bound, and addDone adds an upper bound.
	gaveUp change
	// confirmedUntil is the position of the last claim or resignation that surely refers to this
	// tenure, or 0. The node had no other tenure in between.
	confirmedUntil int32
	// undatedResignation is set if the tenure has no claims, and ends with a resignation that does not
	// say how late it was recorded. weighUndatedResignations decides how far to trust its time.
	undatedResignation *histories.Moment
	// kill is the first kill that may have ended the tenure, or nil.
	kill *recorded.Fault
}

func (table *tenureEndTable) of(t *tenure) *tenureEnd { return &table.byTenure[t.index] }

func boundTenureEnds(history *indexedHistory, tenures *tenureTable, gaps *gapTable, takeovers *takeoverTable) *tenureEndTable {
	table := &tenureEndTable{
		history:   history,
		tenures:   tenures,
		gaps:      gaps,
		takeovers: takeovers,
		byTenure:  make([]tenureEnd, tenures.count),
		followed:  make([]followerPositions, history.nodeTableSize()),
	}
	kills := history.faults.killsByTarget()
	for _, n := range history.nodes {
		table.followed[n.index].resignations = tenures.resignations[n.index]
		for _, t := range tenures.byNode[n.index] {
			table.addReports(t)
		}
		for _, kill := range kills[n.name] {
			table.addKill(n, kill)
		}
	}
	return table
}

// addReports adds the bounds from a tenure's reports, which are the node's claims and its resignation.
// A claim is a lower bound, and a resignation is an upper bound.
//
// A resignation can be a lower bound too. In the history file, a recorder that polls at 8 s and 9 s
// can write a resignation at 9 s with 8 s in the field "earliest". Such a report is called dated. It
// shows that the node still had the role at 8 s.
func (table *tenureEndTable) addReports(t *tenure) {
	end := table.of(t)
	if t.resigned != endOfTime {
		end.gaveUp.addDone(t.resigned, verdicts.NoAssumptions)
	}
	for _, r := range t.reports {
		proof := table.proveReportRefersTo(t, r)
		if proof == verdicts.NoAssumptions {
			end.confirmedUntil = r.At.Position
		}
		hasEarliestTime := r.Dated && r.At.Latest != histories.UnknownTime
		if r.Kind == histories.ClaimReport || hasEarliestTime {
			end.gaveUp.addNotYet(bound{table.history.earliest(r.At), proof, verdicts.EvidenceClaimed})
		} else if proof == verdicts.NoAssumptions && len(t.reports) == 1 { // a claim would show that the recorder polls
			end.undatedResignation = &r.At
		}
	}
}

// proveReportRefersTo returns the assumptions under which a claim or a resignation is about the tenure
// t. That is not always so:
//
//	n1 leads     the tenure t begins
//	n2 leads
//	             n1 is elected again, but the history records that late or not at all
//	n1 claims    this is about a new tenure, and does not show that t went on
func (table *tenureEndTable) proveReportRefersTo(t *tenure, r histories.RoleReport) verdicts.Assumptions {
	hasEpoch := r.Epoch != histories.Version{}
	runsIntoNextTerm := t.resigned == endOfTime && t.next != nil
	switch {
	case t.term == nil:
		// The node's election is not recorded. A claim still shows that the node had the role at that
		// time. A resignation does not, since the node may have been elected just before it.
		return provenIf(r.Kind == histories.ClaimReport, verdicts.NoAssumptions)
	case hasEpoch && r.Epoch == t.term.Epoch:
		return verdicts.NoAssumptions // a new election would have a new epoch
	case runsIntoNextTerm && table.tenures.startOf(t.next.term).earliest.before(table.history.earliest(r.At)):
		return unproven // the node may be claiming its next term, whose election is not yet recorded
	case r.Kind == histories.ClaimReport && !r.Repeated:
		// The history has two ways to record a claim. The event "claims" is by definition about the
		// node's last recorded term. A second event "leads" of the same node (r.Repeated) has no such
		// guarantee, and is left to the cases below.
		return verdicts.NoAssumptions
	case t.isReplaced() && table.gaps.hasGap(t.node, t.term.ReplacedBy.Began.Position, r.At.Position):
		return unproven // the history may have missed an election of the node
	case r.Repeated && !hasEpoch:
		return verdicts.AssumeAllTakeovers // a second event "leads" might also report a new election
	}
	return verdicts.NoAssumptions
}

// addKill notes that a kill ended a node's role, assuming that a killed leader comes back as a follower.
// A leader that restarts before it is replaced may simply go on leading. So such a kill is ignored, unless
// it is the fault that cost the node the lead.
func (table *tenureEndTable) addKill(n *node, kill *recorded.Fault) {
	term := lastOf(recordedBy(n.terms, kill.Start))
	restartedWithinTerm := term != nil && kill.Stop <= term.next.recordedAt()
	if restartedWithinTerm && kill != term.Fault {
		return
	}
	// The node was dead once the kill had surely taken effect, or else when its restart began.
	dead := table.history.instant(min(feltAt(kill), healingFrom(kill)), kill.DeadFrom())
	followed := &table.followed[n.index]
	followed.kills = append(followed.kills, dead.position)
	if t := table.tenures.at(n, dead.position); t != nil {
		end := table.of(t)
		end.gaveUp.addDone(dead, verdicts.AssumeReturnsFollowing)
		end.kill = cmp.Or(end.kill, kill)
	}
}

// proveSameTenure returns the assumptions under which a replaced leader had not been elected again
// when it answered op. If the node answered as leader, it then did so as a deposed leader. t is the
// tenure during which the node was replaced.
//
// A new election could be in the history or missing from it, and both must be ruled out. The result is
// the union of the assumptions that the two steps need.
func (table *tenureEndTable) proveSameTenure(t *tenure, op *histories.Operation) verdicts.Assumptions {
	at := table.history.returned(op)
	// Step 1: the node's next known tenure had not begun when the answer arrived.
	proof := table.takeovers.proveNotBegun(t.next, at)
	// Step 2: the history has not missed an election of the node.
	confirmedUntil := table.of(t).confirmedUntil
	if op.Completed < confirmedUntil { // the node reported on this tenure afterwards, so no term is missing
		return proof
	}
	noneMissing := table.gaps.proveNoMissingTerm(t.node, max(confirmedUntil, t.term.ReplacedBy.Began.Position), at)
	// The start of the node's next term may be known so vaguely that step 1 fails. There is another
	// argument for a request that was sent while the node was still cut off or paused: a node in that
	// state wins no election. That is the assumption isolation. choose returns the better of the two
	// arguments.
	fault := t.term.Fault
	sentWhileIsolated := t.term.wasTakenOut() && !fault.Kills() && op.Invoked < fault.Stop
	isBeforeNextTerm := sentWhileIsolated && max(fault.Stop, op.Completed) <= t.term.nextOfNode.recordedAt()
	byIsolation := provenIf(isBeforeNextTerm && noneMissing != unproven, verdicts.AssumeIsolation)
	return table.takeovers.prover.choose(proof|noneMissing, byIsolation)
}
