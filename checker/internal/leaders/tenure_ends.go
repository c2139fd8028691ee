package leaders

import (
	"cmp"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// A node has the role while it takes itself for the leader, and a tenure is an unbroken time in which it
// does. A term runs from one recorded takeover to the next. A node whose tenure outlasts its term is
// deposed. A report is an event about the role: a claim ("I still lead") or a resignation. It is dated if
// it has the field earliest, as the reports of a recorder that polls do.
//
// Each bound on the end of a tenure has a proof: the set of Assumptions under which it holds. A proof is
// fact if it needs none, and unproven if nothing shows it. A function whose name begins with "prove"
// returns such a proof.

// tenureEndTable says when each node gave up the leader's role. Together with the time at which the
// node was replaced, that decides for how long it was a deposed leader.
//
// boundTenureEnds creates the table from the events: claims, resignations and kills. The stages
// surveyOldLeaders, watchLeaderAnswers and settleAssumptions then tighten its bounds in turn. Each adds
// one kind of evidence, even if other evidence disagrees. settleAssumptions resolves such conflicts.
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
	// gaveUp has the lower bounds ("not yet") and the upper bounds ("done") on the instant at which the
	// node gave up the role.
	gaveUp change
	// confirmedUntil is the position of the last claim or resignation that surely refers to this
	// tenure, or 0. The node had no other tenure in between.
	confirmedUntil int32
	// undatedResignation is the resignation, if it lacks the field earliest and nothing shows that the
	// recorder polled. It may then have been recorded without delay. Otherwise it is nil.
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

// addReports adds the bounds from a node's claims and its resignation. A claim shows that the node
// still had the role. A resignation shows that it had given the role up, and the resignation's field
// earliest shows until when it had not.
func (table *tenureEndTable) addReports(t *tenure) {
	end := table.of(t)
	if t.resigned != endOfTime {
		end.gaveUp.addDone(t.resigned, fact)
	}
	for _, r := range t.reports {
		proof := table.proveReportRefersTo(t, r)
		if proof == fact {
			end.confirmedUntil = r.At.Position
		}
		hasEarliestTime := r.Dated && r.At.Latest != histories.UnknownTime
		if r.Kind == histories.ClaimReport || hasEarliestTime {
			end.gaveUp.addNotYet(bound{table.history.earliest(r.At), proof, Claimed})
		} else if proof == fact && len(t.reports) == 1 { // a claim would show that the recorder polls
			end.undatedResignation = &r.At
		}
	}
}

// proveReportRefersTo proves that a claim or a resignation is about the tenure t, and not about a
// later tenure of the same node.
func (table *tenureEndTable) proveReportRefersTo(t *tenure, r histories.RoleReport) Assumptions {
	hasEpoch := r.Epoch != histories.Version{}
	runsIntoNextTerm := t.resigned == endOfTime && t.next != nil
	switch {
	case t.term == nil:
		// A claim shows the role in any case. A resignation does not show since when a node without a
		// term had the role.
		return provenIf(r.Kind == histories.ClaimReport, fact)
	case hasEpoch && r.Epoch == t.term.Epoch:
		return fact
	case runsIntoNextTerm && table.tenures.startOf(t.next.term).earliest.before(table.history.earliest(r.At)):
		return unproven // the node may be claiming its next term, whose election is not yet recorded
	case r.Kind == histories.ClaimReport && !r.Repeated: // Repeated marks a second "leads" that is read as a claim
		return fact // the event "claims" refers to the node's last recorded term by definition
	case t.isReplaced() && table.gaps.hasGap(t.node, t.term.ReplacedBy.Began.Position, r.At.Position):
		return unproven // the report may be about a term that is missing
	case r.Repeated && !hasEpoch:
		return allTakeovers // a second event "leads" might also report a new election
	}
	return fact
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
		end.gaveUp.addDone(dead, returnsFollowing)
		end.kill = cmp.Or(end.kill, kill)
	}
}

// proveSameTenure proves that the node of a replaced tenure had not become leader again when it
// answered an operation. If the node then acted as leader, it did so as the deposed leader of this
// tenure.
func (table *tenureEndTable) proveSameTenure(t *tenure, op *histories.Operation) Assumptions {
	at := table.history.returned(op)
	proof := table.takeovers.proveNotBegun(t.next, at)
	confirmedUntil := table.of(t).confirmedUntil
	if op.Completed < confirmedUntil { // the node reported on this tenure afterwards, so no term is missing
		return proof
	}
	noneMissing := table.gaps.proveNoMissingTerm(t.node, max(confirmedUntil, t.term.ReplacedBy.Began.Position), at)
	// A node wins no election while it is cut off or paused. That decides a request which was sent
	// during the fault, even if the bounds of the node's next term reach back before the answer.
	fault := t.term.Fault
	sentWhileIsolated := t.term.wasTakenOut() && !fault.Kills() && op.Invoked < fault.Stop
	isBeforeNextTerm := sentWhileIsolated && max(fault.Stop, op.Completed) <= t.term.nextOfNode.recordedAt()
	byIsolation := provenIf(isBeforeNextTerm && noneMissing != unproven, isolation)
	return table.takeovers.prover.choose(proof|noneMissing, byIsolation)
}
