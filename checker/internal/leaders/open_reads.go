package leaders

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// Often a history does not decide whether a deposed leader served an operation:
//
//	n1 leads
//	n2 leads
//	write 2 at n2
//	read 1 at n1    stale, but did n1 still take itself for the leader, or was it a lagging follower?
//
// Such an operation is called open. Blamer gives it a Doubt, which says what the history lacks:
// here, the role of n1. This file turns the Doubt into an explanation for the user, such as "n2 had
// taken over, and nothing shows when n1 gave up the lead", and adds what to record next time.

// OpenReads explains to the user why an operation is open, and what to record in order to decide it.
type OpenReads struct {
	*indexedHistory
	blamer      *Blamer
	firstReads  *FirstReadIndex
	firstWrites *firstWriteFinder
}

// Describe explains a wrong read that Blamer.Blame has left open. It also computes the overlap that
// the read would prove if a deposed leader had served it. That is the time from the first write
// under a later leader to the read's return.
//
// d.term is the term whose leader the node may still have believed itself to be: the term of n1 in
// the example above. If no such term is recorded, d.term is nil, and the overlap is measured from
// the first operation of the history.
func (o *OpenReads) Describe(read *histories.Operation, d Doubt) *verdicts.OpenRead {
	overlapFrom := o.h.Operations[0].Call
	if d.term != nil {
		// t is the node's tenure when the read was sent: the period in which it took itself for the
		// leader.
		t := o.blamer.tenures.at(d.term.node, read.Invoked)
		returned := o.returned(read)
		// If the node had resigned before it answered, the read implies no overlap. But the node may
		// have got the role again, in its next tenure. So also require evidence that the next tenure
		// had not begun. proveNotBegun returns unproven if there is no such evidence.
		hadResigned := t != nil && t.term == d.term && t.resigned.before(returned)
		if hadResigned && o.blamer.takeovers.proveNotBegun(t.next, returned) != unproven {
			return o.describeWithOverlap(read, d, nil)
		}
		// likelyWrite is the first write that a later leader probably committed. Without one, the
		// overlap is zero.
		overlapFrom = cmp.Or(o.firstWrites.likelyWrite(d.term).Operation, read).Return
	}
	if read.Return == histories.UnknownTime {
		return o.describeWithOverlap(read, d, nil)
	}
	return o.describeWithOverlap(read, d, new(words.MS(read.Return-overlapFrom)))
}

// DescribeUnverifiedRead explains a read that a deposed leader may have served, and of which the verifier cannot tell
// whether it was stale.
func (o *OpenReads) DescribeUnverifiedRead(read *histories.Operation) *verdicts.OpenRead {
	return o.describeWithOverlap(read, Doubt{Missing: verdicts.MissingStaleness}, nil)
}

// DescribeUnverifiedOverlap explains an answer that the verifier counts in an overlap, although the checks do not.
func (o *OpenReads) DescribeUnverifiedOverlap(op *histories.Operation, overlap time.Duration) *verdicts.OpenRead {
	missing := verdicts.MissingLeader
	answer := o.h.RoleAnswerOf(op)
	if op.Node == 0 {
		missing = verdicts.MissingNode
	} else if answer.Role == histories.LeaderRole && answer.Epoch == (histories.Version{}) {
		missing = verdicts.MissingEpoch
	}
	open := o.describeWithOverlap(op, Doubt{Missing: missing}, new(words.MS(int64(overlap))))
	open.Why = "the verifier cannot rule that out"
	return open
}

// describeWithOverlap explains any open operation. overlapMS is the overlap that the operation would
// prove if a deposed leader had served it, or nil.
func (o *OpenReads) describeWithOverlap(op *histories.Operation, d Doubt, overlapMS *float64) *verdicts.OpenRead {
	open := &verdicts.OpenRead{
		Node:      o.nodeName(op),
		Path:      o.h.Paths[op.Path],
		Event:     int(op.Completed),
		AtMS:      words.KnownMS(op.Return),
		OverlapMS: overlapMS,
		Missing:   d.Missing,
		Why:       whyOpen[d.Missing],
		Remedy:    verdicts.Remedy(d.Missing, verdicts.RecorderOfUser),
		IsWrite:   o.roles.Writes(op),
	}
	// Now refine the default texts. The successor's takeover is "dated" if the history gives a lower
	// bound for its time. A recorder that polls writes that bound into the field "earliest" of the
	// event "leads" in the history file.
	hasDatedSuccessor := d.term != nil && d.term.ReplacedBy != nil && d.term.ReplacedBy.isDated
	switch {
	case d.Missing == verdicts.MissingRole:
		o.explainMissingRole(open, d.term, op)
	case d.Missing == verdicts.MissingLeader && o.isLeaderInOldEpoch(op):
		open.Why = "it answered as leader in a term that was already over"
	case d.Missing == verdicts.MissingTakeover && hasDatedSuccessor && o.blamer.gaps.coverageOf(d.term).firstTrace == nil:
		// No write hints at an unrecorded leader. So the doubt is only about when, between two polls,
		// the recorded successor took over.
		open.Why = "its successor was noticed too late to tell"
		open.Remedy = "ask each node for its own role, and more often, so that the field earliest of the event leads is closer to its time"
	}
	// Also name what would be missing next, so that the user need not record again and again.
	if !o.hasResignations && (d.Missing == verdicts.MissingNode || d.Missing == verdicts.MissingLeader) {
		open.Remedy += "; also " + verdicts.RemedyRecordResignations
	} else if !o.knowsMembers && d.Missing == verdicts.MissingNode {
		open.Remedy += "; also " + verdicts.RemedyRecordLeaders
	}
	if !o.hasTimes && (d.Missing == verdicts.MissingRole || hasDatedSuccessor) {
		open.Remedy = verdicts.Remedy(verdicts.MissingTimes, verdicts.RecorderOfUser) + ", and " + open.Remedy
	}
	return open
}

// isLeaderInOldEpoch reports whether a node answered as leader in a lower epoch than one that had been shown.
func (o *OpenReads) isLeaderInOldEpoch(op *histories.Operation) bool {
	isDeposed := func(key histories.Value) bool {
		l := o.terms.leaderships[key]
		return l != nil && o.isFromDeposedSide(l, op)
	}
	return o.h.RoleAnswerOf(op).Role == histories.LeaderRole && slices.ContainsFunc(o.scopes.appendLedKeys(nil, op), isDeposed)
}

// whyOpen has the default text of OpenRead.Why. explainMissingRole writes the text for MissingRole.
var whyOpen = map[verdicts.Missing]string{
	verdicts.MissingTakeover:  "another node may have taken over before that was recorded",
	verdicts.MissingEpoch:     "two nodes said that they led, and nothing shows which was elected last",
	verdicts.MissingLeader:    "not every leader is recorded",
	verdicts.MissingShard:     "nothing shows which leader's data was stale",
	verdicts.MissingNode:      "it names no node",
	verdicts.MissingWrite:     "no write is known to have succeeded under a later leader when its answers became stale",
	verdicts.MissingCompared:  "it declined a compare-and-set that expected the newest value",
	verdicts.MissingStaleness: "its value does not show whether it was stale",
}

// explainMissingRole sets Why and Remedy for an operation whose node had been replaced, but may or
// may not have given up the role. The best remedy depends on how the node's resignation was
// recorded.
//
// Several remedies suggest declaring that only leaders serve the operation (verdicts.RemedyDeclareLeaderOnly). The
// response itself would then show that the node had the role.
func (o *OpenReads) explainMissingRole(open *verdicts.OpenRead, term *Term, op *histories.Operation) {
	name := words.Node(open.Node)
	open.Why = words.Node(term.ReplacedBy.Node) + " had taken over" + words.Prefixed(" ", term.KeyName())
	t := o.blamer.tenures.at(term.node, op.Invoked)
	// First the case without a useful resignation. One from before the request is of no use, since
	// the node may have got the role back since.
	hasResignation := t != nil && t.resigned != endOfTime && len(t.reports) > 0
	if !hasResignation || t.resigned.before(o.sent(op)) {
		open.Why += ", and nothing shows when " + name + " gave up the lead"
		// The node was killed, so the history must also show its role after the restart.
		if t != nil && o.blamer.ends.of(t).kill != nil {
			open.Remedy += verdicts.RemedyAfterRestart
		}
		return
	}
	// The resignation was recorded after the request was sent. The node gave up the role at some
	// point between resignation.At.Earliest and resignation.At.Latest.
	resignation := t.reports[len(t.reports)-1]
	open.Why += fmt.Sprintf(", and %s was seen to resign only at %s", name, words.Moment(resignation.At.Latest, resignation.At.Position))
	switch {
	case o.clockError > 0 && op.Call > resignation.At.Earliest-2*o.clockError:
		// The operation came so close to the node's last claim that the error of the clocks may be
		// all that leaves it open. The error counts twice, since each of the two times may be off.
		open.Remedy = "record roles and operations with one clock, or " + verdicts.RemedyDeclareLeaderOnly
	case !resignation.Dated:
		// The event does not say when the node was last seen with the role.
		open.Remedy = "give each event resigns the field earliest, for when the node last said that it leads"
	case t.resigned.before(o.returned(op)):
		// The node resigned while the operation was under way. More polls would not show whether it
		// served the operation before or after that.
		open.Why += ", before it answered"
		open.Remedy = verdicts.RemedyDeclareLeaderOnly
	default:
		// The operation ended between two polls: the last that saw the role, and the first that did
		// not.
		open.Remedy = "ask each node for its role more often, or " + verdicts.RemedyDeclareLeaderOnly
	}
}
