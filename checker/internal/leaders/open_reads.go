package leaders

import (
	"cmp"
	"fmt"

	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// A leader is deposed if it has been replaced, but still takes itself for the leader. Its overlap runs
// from the first write under a later leader to its own last answer as leader. Often a history does not
// decide whether a deposed leader served an operation. A Doubt then says what the history lacks, and
// which term the node may have acted on. This file turns a Doubt into an explanation for the user.

// OpenRead describes an operation that is open: a deposed leader may have served it, but the history
// does not decide that. It converts to the public type checker.OpenRead.
type OpenRead struct {
	Node string `json:"node,omitempty"`
	Path string `json:"path,omitempty"`
	// Event is the index of the event at which the operation returned, and AtMS is its time.
	Event int      `json:"event"`
	AtMS  *float64 `json:"at_ms,omitempty"`
	// OverlapMS is the longest overlap that the operation would imply.
	OverlapMS *float64 `json:"overlap_ms,omitempty"`
	// Missing names what the history lacks, Why says that in a clause, and Remedy says what to do.
	Missing string `json:"missing"`
	Why     string `json:"why"`
	Remedy  string `json:"remedy"`
	IsWrite bool   `json:"is_write,omitempty"`
}

// OpenReads explains to the user why an operation is open, and what to record in order to decide it.
type OpenReads struct {
	*indexedHistory
	blamer      *Blamer
	firstReads  *FirstReadIndex
	firstWrites *firstWriteFinder
}

func newOpenReads(b *Blamer, firstReads *FirstReadIndex, firstWrites *firstWriteFinder) *OpenReads {
	return &OpenReads{b.indexedHistory, b, firstReads, firstWrites}
}

// Describe explains a wrong read that Blamer.Blame has left open. The description includes how long
// the overlap would be if a deposed leader had served the read. If the doubt names no term, that
// overlap may have begun with the history.
func (o *OpenReads) Describe(read *histories.Operation, d Doubt) *OpenRead {
	overlapFrom := o.h.Operations[0].Call
	if d.term != nil {
		t := o.blamer.tenures.at(d.term.node, read.Invoked)
		returned := o.returned(read)
		// An answer after the resignation is no overlap, unless the node may have had the role again.
		hadResigned := t != nil && t.term == d.term && t.resigned.before(returned)
		if hadResigned && o.blamer.takeovers.proveNotBegun(t.next, returned) != unproven {
			return o.describeWithOverlap(read, d, nil)
		}
		overlapFrom = cmp.Or(o.firstWrites.likelyWrite(d.term).Operation, read).Return
	}
	if read.Return == histories.UnknownTime {
		return o.describeWithOverlap(read, d, nil)
	}
	return o.describeWithOverlap(read, d, new(words.MS(read.Return-overlapFrom)))
}

// describeWithOverlap explains any open operation. overlapMS is the overlap that the operation would
// prove if a deposed leader had served it, or nil.
func (o *OpenReads) describeWithOverlap(op *histories.Operation, d Doubt, overlapMS *float64) *OpenRead {
	open := &OpenRead{
		Node:      o.nodeName(op),
		Path:      o.h.Paths[op.Path],
		Event:     int(op.Completed),
		AtMS:      words.KnownMS(op.Return),
		OverlapMS: overlapMS,
		Missing:   d.Missing,
		Why:       whyOpen[d.Missing],
		Remedy:    Remedy(d.Missing, UsersRecorder),
		IsWrite:   o.roles.Writes(op),
	}
	// An event is dated if it has the field earliest, which a recorder that polls adds.
	hasDatedSuccessor := d.term != nil && d.term.ReplacedBy != nil && d.term.ReplacedBy.isDated
	switch {
	case d.Missing == MissingRole:
		o.explainMissingRole(open, d.term, op)
	case d.Missing == MissingTakeover && hasDatedSuccessor && o.blamer.gaps.coverageOf(d.term).firstTrace == nil:
		open.Why = "its successor was noticed too late to tell"
		open.Remedy = "ask each node for its own role, and more often, so that the field earliest of the event leads is closer to its time"
	}
	// Also name what would be missing next, so that the user need not record again and again.
	if !o.hasResignations && (d.Missing == MissingNode || d.Missing == MissingLeader) {
		open.Remedy += "; also " + recordResignations
	} else if !o.knowsMembers && d.Missing == MissingNode {
		open.Remedy += "; also " + recordLeaders
	}
	if !o.hasTimes && (d.Missing == MissingRole || hasDatedSuccessor) {
		open.Remedy = Remedy(missingTimes, UsersRecorder) + ", and " + open.Remedy
	}
	return open
}

// whyOpen has the default text of OpenRead.Why. explainMissingRole writes the text for MissingRole.
var whyOpen = map[Missing]string{
	MissingTakeover:  "another node may have taken over before that was recorded",
	MissingEpoch:     "two nodes said that they led, and nothing shows which was elected last",
	MissingLeader:    "not every leader is recorded",
	MissingShard:     "nothing shows which leader's data was stale",
	MissingNode:      "it names no node",
	MissingWrite:     "no write is known to have succeeded under a later leader when its answers became stale",
	MissingStaleness: "its value does not show whether it was stale",
}

// explainMissingRole sets Why and Remedy for an operation whose node had been replaced, but may or may
// not have given up the role. The best remedy depends on how the node's resignation was recorded.
func (o *OpenReads) explainMissingRole(open *OpenRead, term *Term, op *histories.Operation) {
	name := words.Node(open.Node)
	open.Why = words.Node(term.ReplacedBy.Node) + " had taken over" + words.Prefixed(" ", term.KeyName())
	t := o.blamer.tenures.at(term.node, op.Invoked)
	// A resignation from before the request says nothing about a role that the node got back since.
	hasResignation := t != nil && t.resigned != endOfTime && len(t.reports) > 0
	if !hasResignation || t.resigned.before(o.sent(op)) {
		open.Why += ", and nothing shows when " + name + " gave up the lead"
		if t != nil && o.blamer.ends.of(t).kill != nil {
			open.Remedy += afterRestart
		}
		return
	}
	resignation := t.reports[len(t.reports)-1]
	open.Why += fmt.Sprintf(", and %s was seen to resign only at %s", name, words.Moment(resignation.At.Latest, resignation.At.Position))
	switch {
	case o.clockError > 0 && op.Call > resignation.At.Earliest-2*o.clockError:
		// The operation came so close to the node's last claim that the error of the clocks may be all
		// that leaves it open.
		open.Remedy = "record roles and operations with one clock, or " + declareLeaderOnly
	case !resignation.Dated:
		open.Remedy = "give each event resigns the field earliest, for when the node last said that it leads"
	case t.resigned.before(o.returned(op)):
		open.Why += ", before it answered"
		open.Remedy = declareLeaderOnly
	default:
		open.Remedy = "ask each node for its role more often, or " + declareLeaderOnly
	}
}
