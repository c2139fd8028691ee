package leaders

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// The program that records a history may miss a takeover. For example:
//
//	n1 leads
//	n1 is killed
//	write 2 at n3    acknowledged, so some node must have led
//	n2 leads         recorded much later
//
// This file looks for writes like this one, which the recorded leaders do not explain well. We call such
// a write a trace of a missing term. The time from a trace to the next recorded term is a gap. A stale
// read at a node that may have led in a gap stays undecided, since the node may be a deposed leader.
//
// There are three searches:
//
//	findGapBeforeFirstTerm     writes came before any leader was recorded
//	findWritesWithoutLeader    writes succeeded while the recorded leader was out of action
//	findMovedWrites            the writes moved to another node, with no other sign of a failover
//
// The last two searches depend on how closely the recorder watched each term, which gaps_coverage.go
// decides. A term "seems complete" if the recorder would probably have noticed any takeover before
// the next recorded term, for example because it kept polling the nodes. In such a term, weak traces
// are ignored, and only a write that no recorded leader can have committed makes a gap.

const (
	// maxNoticeDelay is how late a recorder usually notices a change of roles. Few recorders poll less
	// often than this.
	maxNoticeDelay = int64(time.Second)
	// maxHealthySilence is how long a healthy leader may go without a successful operation while
	// clients are busy.
	maxHealthySilence = int64(time.Second)
)

type gapFinder struct {
	*indexedHistory
	tenures   *tenureTable
	followers followerSurvey
	table     *gapTable
	// missingLeaders has, for each leadership, a text such as "the history does not say who led
	// before 3 s". It is "" unless there is strong evidence that a leader is missing.
	missingLeaders []string
}

// findGaps assesses the coverage of each term, and then looks for traces before and after it.
func findGaps(history *indexedHistory, tenures *tenureTable, followers followerSurvey) *gapTable {
	terms := history.terms.all
	table := &gapTable{
		history:      history,
		tenures:      tenures,
		byLeadership: make([]gapList, len(history.terms.leaderships)),
		byNode:       make([]gapList, history.nodeTableSize()),
		byTerm:       make([]termCoverage, len(terms)),
	}
	f := &gapFinder{history, tenures, followers, table, make([]string, len(history.terms.leaderships))}
	for _, t := range terms {
		f.assessCoverage(t)
	}
	// If followers forward writes to the leader, any node can acknowledge a write. Writes that move
	// to another node then show only that the clients have moved, so findMovedWrites is skipped.
	forwardsWrites := slices.ContainsFunc(terms, f.provesForwarding)
	for _, t := range terms {
		if t.previous == nil {
			f.findGapBeforeFirstTerm(t)
		}
		if t.hasStandIn { // any node may have been this leader
			table.byLeadership[t.node.leadership.index].add(gap{t.Began.Position, t.next.recordedAt()})
		}
		if t.epochsUntilNext() == 1 { // no term can lie between consecutive epochs
			continue
		}
		f.findWritesWithoutLeader(t)
		if !forwardsWrites && !table.coverageOf(t).seemsComplete {
			f.findMovedWrites(t)
		}
	}
	table.missingLeader = f.firstMissingLeader()
	return table
}

// provesForwarding reports whether the term t shows that followers forward writes to the leader.
//
// Suppose that n1 leads and n3 acknowledges a write. followerSurvey.forwardsWrites concludes that n3
// forwarded the write. But n3 may instead have led in a missing term, which is just what this file
// looks for. So provesForwarding also requires that t seems complete, and that such a write lies
// within t.
func (f *gapFinder) provesForwarding(t *Term) bool {
	isAtFollower := func(write *histories.Operation) bool {
		return write.Node != 0 && f.isAtNoRecordedLeader(t, write) && f.tenures.hadResigned(f.nodeIn(t.node.leadership, write), write)
	}
	return f.followers.forwardsWrites() && f.table.coverageOf(t).seemsComplete && slices.ContainsFunc(t.acks(), isAtFollower)
}

// isAtNoRecordedLeader reports whether a write during the term t went to a node that had no recorded
// reason to accept it. Suppose that t is the term of n2, that n1 led before, and that n3 leads next.
// The result is false for these writes:
//
//   - A write at n2, the leader.
//   - A write at n3, if the term of n3 may already have begun.
//   - A write at any node, if the term of n3 may already have begun and its event gives an earliest
//     time for the takeover (isDated). The node may have forwarded the write to n3.
//   - A write at n1, if n1 claims the role or resigns afterwards. That shows that n1 accepted the
//     write as a deposed leader.
func (f *gapFinder) isAtNoRecordedLeader(t *Term, write *histories.Operation) bool {
	name := f.nodeName(write)
	if name == t.Node || f.termOfAnswer(t.node.leadership, write) != nil { // an epoch says which leader committed the write
		return false
	}
	if f.tenures.mayHaveBegun(t.next, write) && (name == t.next.Node || t.next.isDated) {
		return false
	}
	own := f.tenures.at(f.nodeIn(t.node.leadership, write), write.Invoked)
	isOldLeader := own.isReplaced() && !own.isResumed && len(own.reports) > 0
	reportsRoleAfterwards := isOldLeader && own.reports[len(own.reports)-1].At.Position >= write.Invoked
	return !reportsRoleAfterwards
}

// findGapBeforeFirstTerm looks for a leader before the first recorded one. Writes just before the
// first event are usual, since clients may start before the recorder has asked who leads. So the
// verdict says that a leader is missing only if
//
//   - a write came more than maxNoticeDelay before the event,
//   - another node acknowledged a write, although followers are not seen to forward writes, or
//   - a fault took out another node after the first write, which suggests a failover.
//
// Any other early write at another node makes only a gap.
func (f *gapFinder) findGapBeforeFirstTerm(first *Term) {
	l := first.node.leadership
	// A follower that names the epoch of the first term has forwarded its write to that leader.
	isUnderFirst := func(write *histories.Operation) bool {
		return first.Epoch != histories.Version{} && f.h.RoleAnswerOf(write).Epoch == first.Epoch
	}
	acks := slices.DeleteFunc(slices.Clone(l.acksBetween(-1, first.Began.Position)), isUnderFirst)
	if len(acks) == 0 {
		return
	}
	// isElsewhere matches a write at another node, acknowledged before the first leader can have begun.
	isElsewhere := func(write *histories.Operation) bool {
		return f.nodeName(write) != first.Node && (!f.hasTimes || write.Return < first.Began.Earliest)
	}
	isAtOtherLeader := func(write *histories.Operation) bool {
		return isElsewhere(write) && write.Node != 0 && !f.followers.forwardsWrites()
	}
	suggestsFailover := func(fault recorded.Fault) bool {
		return takesOut(&fault) && !fault.Hits(first.Node) && acks[0].Completed < fault.Start
	}
	hasEarlyWrite := f.hasTimes && acks[0].Return < first.Began.Earliest-maxNoticeDelay
	isLeaderMissing := hasEarlyWrite ||
		slices.ContainsFunc(acks, isAtOtherLeader) ||
		slices.ContainsFunc(f.faults.around(-1, first.Began.Position), suggestsFailover)
	if isLeaderMissing {
		f.missingLeaders[l.index] = unknownLeaderText(first) + " before " + words.Moment(first.Began.Latest, first.Began.Position)
	}
	if isLeaderMissing || slices.ContainsFunc(acks, isElsewhere) {
		f.table.byLeadership[l.index].add(gap{0, first.Began.Position})
	}
}

func unknownLeaderText(t *Term) string {
	return "the history does not say who led" + words.Prefixed(" ", t.KeyName())
}

// addTrace adds a gap to a list, from a write that suggests a missing term after t to the next
// recorded term.
func (f *gapFinder) addTrace(t *Term, list *gapList, write *histories.Operation) {
	list.add(gap{write.Invoked, t.next.recordedAt()})
	coverage := f.table.coverageOf(t)
	coverage.firstTrace = written.FirstToComplete(coverage.firstTrace, write)
}

// findWritesWithoutLeader looks for traces among the writes of the term t. Any node may have led in
// the gaps that it adds. A trace can be strong or weak.
//
// A trace is strong if no recorded leader can have committed the write, as in the example at the top
// of this file. That disproves the assumption that all takeovers are recorded (all-takeovers), and the
// verdict says that a leader is missing.
//
// A trace is weak if a recorded leader may have committed the write, but something suggests another
// leader. A weak trace only adds a gap, and is ignored if the term seems complete. There are two
// kinds:
//
//   - An epoch is skipped. If t has epoch 3 and the next term has epoch 5, the write may be from
//     epoch 4.
//   - The write falls between two leaders. For example, n1 fails all requests from 2 s on, n3
//     acknowledges a write at 5 s, and n2 takes over at 9 s at the earliest.
func (f *gapFinder) findWritesWithoutLeader(t *Term) {
	l := t.node.leadership
	gaps := &f.table.byLeadership[l.index]
	mayMissTerms := !f.table.coverageOf(t).seemsComplete
	mayBeOutFrom := histories.Open
	if mayMissTerms {
		mayBeOutFrom = f.firstSignOfOutage(t)
	}
	// lastExplained is the end of the last write that a recorded leader may have committed. The gap
	// for a strong trace begins there.
	lastExplained := t.Began.Position
	for _, write := range t.acks() {
		// A write that names no node (Node is 0) may have gone elsewhere only if terms may be missing.
		isElsewhere := f.nodeName(write) != t.Node && (write.Node != 0 || mayMissTerms)
		if isElsewhere && f.needsUnrecordedLeader(t, write) {
			f.addTrace(t, gaps, write)
			gaps.add(gap{lastExplained, t.next.recordedAt()}) // the missing leader may have served reads first
			f.table.contradicted |= verdicts.AssumeAllTakeovers
			f.missingLeaders[l.index] = cmp.Or(f.missingLeaders[l.index], fmt.Sprintf("%s at %s, when %s acknowledged a write",
				unknownLeaderText(t), words.Moment(write.Return, write.Completed), words.Node(f.nodeName(write))))
			return
		}
		lastExplained = write.Completed
		if f.termOfAnswer(l, write) != nil { // its epoch says which recorded leader committed it
			continue
		}
		// The rest of the loop looks for weak traces. An unrecorded leader may have committed the
		// write if the write went to another node. If nodes forward writes, that is possible even for
		// a write at the leader of t, which may have become a follower.
		mayBeForOtherLeader := isElsewhere || f.followers.forwardsWrites()
		// A skipped epoch shows an election that is not recorded. If the next term has the same
		// leader (ReplacedBy is nil), any write counts, even one at that leader.
		skipsEpoch := t.epochsUntilNext() > 1 && (mayBeForOtherLeader || t.ReplacedBy == nil)
		// The leader may have been out of action, and the write is too early for the next recorded one.
		isTooEarlyForNext := t.next == nil || write.Return < t.next.Began.Earliest-maxNoticeDelay
		fallsBetweenLeaders := write.Invoked > mayBeOutFrom && mayBeForOtherLeader && isTooEarlyForNext
		if mayMissTerms && (skipsEpoch || fallsBetweenLeaders) {
			f.addTrace(t, gaps, write)
		}
	}
}

// needsUnrecordedLeader reports whether no recorded leader can have committed a write that another
// node acknowledged during a term.
func (f *gapFinder) needsUnrecordedLeader(t *Term, write *histories.Operation) bool {
	if write.Invoked < t.Began.Position || f.tenures.mayHaveBegun(t.next, write) {
		return false
	}
	// The fault had killed, paused or cut off the leader for the whole duration of the write.
	keptLeaderOut := func(fault *recorded.Fault) bool {
		return fault.Start > t.Began.Position && fault.Hits(t.Node) && f.succeededWithoutTargets(fault, write)
	}
	// The history declares that only leaders acknowledge writes, and yet the write's node has had no
	// recorded term. own is the node's latest period with the leader's role.
	own := f.tenures.at(f.nodeIn(t.node.leadership, write), write.Invoked)
	isAtNodeWithoutTerm := f.isDeclared[writeService] && own != nil && own.term == nil
	leaderWasOut := f.tenures.hadResigned(t.node, write) || f.faults.findFirst(t.node, write.Invoked, write.Completed, keptLeaderOut) != nil
	return (isAtNodeWithoutTerm || leaderWasOut) && f.isAtNoRecordedLeader(t, write)
}

// firstSignOfOutage returns the position from which the leader of a term may have been out of action:
// it had resigned, a fault had taken it out, or it began to fail all requests for longer than
// maxHealthySilence. The result is histories.Open if none of these happened.
func (f *gapFinder) firstSignOfOutage(t *Term) int32 {
	first := f.tenures.at(t.node, t.Began.Position).resigned.position
	takesLeaderOut := func(fault *recorded.Fault) bool { return fault.Start > t.Began.Position && takesOut(fault) }
	if fault := f.faults.findFirst(t.node, t.Began.Position, t.next.recordedAt(), takesLeaderOut); fault != nil {
		first = min(first, fault.Start)
	}
	var failure *histories.Operation // the first failure since the last success
	for _, op := range t.operationsAfter(t.Began.Position) {
		switch {
		case op.Outcome == histories.Happened:
			failure = nil
		case failure == nil:
			failure = op
		case op.Call-failure.Call > maxHealthySilence:
			return min(first, failure.Invoked)
		}
	}
	return first
}

// findMovedWrites looks for other nodes that took over the writes during a term, and gives each such
// node a gap of its own. A single write at another node may just have been forwarded to the leader:
//
//	n1 leads; write 2 at n3; write 3 at n1; n2 leads    no trace
//	n1 leads; write 2 at n3; n2 leads                   n3 may have led between n1 and n2
//
// So the writes at a node are a trace only if
//
//   - the history declares that only leaders take writes,
//   - the node alone took the writes for more than maxHealthySilence, or
//   - the node's first write came after the leader's last write, and another term follows.
func (f *gapFinder) findMovedWrites(t *Term) {
	acks := t.acks()
	afterLeadersLast := len(acks) // the index from which no write is at the leader
	for afterLeadersLast > 0 && f.nodeName(acks[afterLeadersLast-1]) != t.Node {
		afterLeadersLast--
	}
	firstAt := map[string]int{}       // the index of each node's first suspicious write
	var runStart *histories.Operation // the first of the consecutive writes at one node
	for i, write := range acks {
		name := f.nodeName(write)
		if name != "" && (runStart == nil || runStart.Node != write.Node) {
			runStart = write
		}
		leaderWritesLater := i < afterLeadersLast
		if name == "" || !f.isAtNoRecordedLeader(t, write) || f.isExplainedByOldTerm(t.previous, write, leaderWritesLater) {
			continue
		}
		if _, seen := firstAt[name]; !seen {
			firstAt[name] = i
		}
		tookAllForLong := write.Return-runStart.Return > maxHealthySilence
		cameBetweenLeaders := t.next != nil && firstAt[name] >= afterLeadersLast
		if f.isDeclared[writeService] || tookAllForLong || cameBetweenLeaders {
			f.addTrace(t, &f.table.byNode[f.nodeIn(t.node.leadership, write).index], acks[firstAt[name]])
		}
	}
}

// isExplainedByOldTerm reports whether a write at the previous leader is best explained as the write
// of a deposed leader. old is the previous term, and may be nil.
//
//	n1 leads; n1 is cut off; n2 leads; write 2 at n1
//
// Either n1 still acts as the leader of old, or n1 was elected again in a missing term. A new
// election is unlikely if n2 acknowledges more writes afterwards (successorWritesLater). It is also
// unlikely if the write came before the partition was healed, or too soon after that for an election.
func (f *gapFinder) isExplainedByOldTerm(old *Term, write *histories.Operation, successorWritesLater bool) bool {
	if old == nil || old.Node != f.nodeName(write) || f.tenures.hadResigned(old.node, write) {
		return false
	}
	hasEndedFault := old.LostToFault() && old.Fault.Stop != histories.Open
	leftNoTimeForElection := hasEndedFault && write.Call-verdicts.LongestElection < old.Fault.To
	return successorWritesLater || leftNoTimeForElection
}

// firstMissingLeader returns the clause for Timeline.MissingLeader.
func (f *gapFinder) firstMissingLeader() string {
	for _, t := range f.terms.all {
		if text := f.missingLeaders[t.node.leadership.index]; text != "" {
			return text
		}
	}
	// No term is missing, but the recorded terms may be of no use: they are about shards, and no
	// operation says which shard it belongs to.
	if f.scopes.ledAreShards && !f.h.HasShards() {
		return "the history names leaders, but no operation has one of their keys or shards"
	}
	return ""
}
