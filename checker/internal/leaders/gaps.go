package leaders

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// A node whose term is not recorded would later be a deposed leader, and pass for a follower:
//
//	write 1 at a
//	a is cut off
//	b leads          the first leader that is recorded
//	write 2 at b
//	read 1 at a
//
// The assumption all-takeovers says that such a term leaves a trace: the writes go on without the recorded leader. A
// gap is a part of the history in which a term may be missing. It runs from the position of a trace to the position of
// the next recorded term. Gaps only leave operations open, so a needless one gives no wrong answer.
type gap struct{ from, to int32 }

// gaps are in order, and there is at most one for each term.
type gaps []gap

const (
	// longestNotice is how late a recorder usually notices a change of roles. Few pollers ask less often.
	longestNotice = int64(time.Second)
	// longestLull is how long a healthy leader may go without a success while clients are busy.
	longestLull = int64(time.Second)
	// fewestPolls is how many claims show that a recorder asks again and again.
	fewestPolls = 3
)

func (list *gaps) add(g gap) {
	i, exists := slices.BinarySearchFunc(*list, g, func(a, b gap) int { return cmp.Compare(a.to, b.to) })
	if !exists {
		*list = slices.Insert(*list, i, g)
	}
	(*list)[i].from = min((*list)[i].from, g.from)
}

func (list gaps) overlap(from, to int32) bool {
	i := sort.Search(len(list), func(i int) bool { return list[i].to > from })
	return i < len(list) && list[i].from < to
}

func (n *node) hasGap(from, to int32) bool {
	return n.of.gaps.overlap(from, to) || n.gaps.overlap(from, to)
}

// noMissingTerm proves that a node had no unrecorded takeover between a position and an instant.
func (n *node) noMissingTerm(since int32, until instant) Assumptions {
	if n.hasGap(since, until.position) {
		return unproven
	}
	// Nothing suggests a missing term. That none is missing is a fact only if all terms in between are complete. last
	// is never nil, since the earliest of the first term is startOfTime.
	terms := n.of.terms
	last := lastOf(terms[:sort.Search(len(terms), func(i int) bool { return until.before(terms[i].earliest) })])
	incomplete := last.incompleteBefore
	if first := lastOf(recordedBy(terms, since)); first != nil {
		incomplete -= first.incompleteBefore
	}
	if incomplete > 0 || !last.isComplete {
		return allTakeovers
	}
	return fact
}

func (a *Account) findGaps() {
	for _, t := range a.terms {
		a.noteCompleteness(t)
	}
	// Where followers pass writes on, writes that move to another node show only that the clients have moved.
	forwards := slices.ContainsFunc(a.terms, a.provesForwarding)
	for _, t := range a.terms {
		if t.previousOfKey == nil {
			a.findGapBefore(t)
		}
		if t.epochsUntilNext() == 1 {
			continue
		}
		a.findWritesWithoutLeader(t)
		if !forwards && !t.seemsComplete() {
			a.findMovedWrites(t)
		}
	}
}

// noteCompleteness notes whether a term may be missing after t. It must have been called for the term before t.
func (a *Account) noteCompleteness(t *Term) {
	previous := t.previousOfKey
	// A recorder finds the first leader in office, and has no earliest for it.
	isDated := t.dated || (previous == nil && t.nextOfKey != nil && t.nextOfKey.dated)
	t.isWatched = a.knowsMembers && isDated
	// A poll can miss a short term. After the last term it would have seen a higher epoch since.
	isLastEpoch := t.nextOfKey == nil && t.Epoch != histories.Version{}
	t.isComplete = (t.isWatched && (!a.isPolled || isLastEpoch)) || t.epochsUntilNext() == 1
	if previous != nil {
		t.incompleteBefore = previous.incompleteBefore
	}
	if (previous == nil && !t.isWatched) || (previous != nil && !previous.isComplete) {
		t.incompleteBefore++
	}
}

// epochsUntilNext returns by how much the epoch of the next term is higher, or 0 if that is not known.
func (t *Term) epochsUntilNext() int64 {
	own, hasOwn := t.Epoch.Get()
	if !hasOwn || t.nextOfKey == nil {
		return 0
	}
	next, _ := t.nextOfKey.Epoch.Get()
	return max(0, next-own)
}

// seemsComplete is like isComplete, and also true if somebody kept asking the nodes. A term may then still be missing,
// but only a write that needs another leader counts as its trace.
func (t *Term) seemsComplete() bool {
	wasPolled := len(t.claims) >= fewestPolls
	switch {
	case t.isComplete || t.isWatched:
		return true
	case len(t.claims) == 0:
		return false
	case t.nextOfKey != nil:
		return wasPolled && len(t.nextOfKey.claims) >= fewestPolls
	}
	// This is the last term. If its node still claimed it after the last write, no write needs a later leader.
	last := t.claims[len(t.claims)-1]
	isSameTerm := wasPolled || (t.Epoch != histories.Version{} && last.Epoch == t.Epoch)
	return isSameTerm && len(t.node.of.acksBetween(last.At.Position, histories.Open)) == 0
}

// acks returns the writes that were acknowledged between the event of a term and that of the next.
func (t *Term) acks() []*histories.Operation {
	return t.node.of.acksBetween(t.Began.Position, t.nextOfKey.recordedAt())
}

// provesForwarding reports whether a follower acknowledged a write in a term after which none is missing.
func (a *Account) provesForwarding(t *Term) bool {
	return a.forwardsWrites() && t.seemsComplete() && slices.ContainsFunc(t.acks(), func(write *histories.Operation) bool {
		return write.Node != 0 && a.isUnexplained(t, write) && a.hadResigned(t.node.of.nodes[a.nodeOf(write)], write)
	})
}

// isUnexplained reports whether a write in the time of a term was at none of the recorded leaders: the present one,
// the next, or a deposed one that speaks of its role afterwards.
func (a *Account) isUnexplained(t *Term, write *histories.Operation) bool {
	name := a.nodeOf(write)
	if name == t.Node || (a.mayHaveBegun(t.nextOfKey, write) && (name == t.nextOfKey.Node || t.nextOfKey.dated)) {
		return false
	}
	own := t.node.of.nodes[name].tenureAt(write.Invoked)
	isOldLeader := own.isReplaced() && !own.isResumed && len(own.words) > 0
	speaksAfterwards := isOldLeader && own.words[len(own.words)-1].At.Position >= write.Invoked
	return !speaksAfterwards
}

// findGapBefore looks for a leader before the first that is recorded. Writes just before the first event are usual,
// since clients may start before the recorder has asked who leads. So the verdict says that a leader is missing only if
//
//   - a write came more than longestNotice before the event,
//   - another node acknowledged a write, although followers are not seen to pass writes on, or
//   - a fault took out another node after the first write, which suggests a failover.
//
// Any other early write at another node makes only a gap.
func (a *Account) findGapBefore(first *Term) {
	l := first.node.of
	acks := l.acksBetween(-1, first.Began.Position)
	if len(acks) == 0 {
		return
	}
	isElsewhere := func(write *histories.Operation) bool {
		return a.nodeOf(write) != first.Node && (!a.timed || write.Return < first.Began.Earliest)
	}
	isAtOtherLeader := func(write *histories.Operation) bool {
		return isElsewhere(write) && write.Node != 0 && !a.forwardsWrites()
	}
	deposes := func(f recorded.Fault) bool { return takesOut(&f) && !f.Hits(first.Node) && acks[0].Completed < f.Start }
	isSure := (a.timed && acks[0].Return < first.Began.Earliest-longestNotice) ||
		slices.ContainsFunc(acks, isAtOtherLeader) || slices.ContainsFunc(a.faultsAround(-1, first.Began.Position), deposes)
	if isSure {
		l.missingLeader = whoLed(first) + " before " + words.Moment(first.Began.Latest, first.Began.Position)
	}
	if isSure || slices.ContainsFunc(acks, isElsewhere) {
		l.gaps.add(gap{0, first.Began.Position})
	}
}

func whoLed(t *Term) string {
	return "the history does not say who led" + words.Prefixed(" ", t.KeyName())
}

func (t *Term) addTrace(to *gaps, write *histories.Operation) {
	to.add(gap{write.Invoked, t.nextOfKey.recordedAt()})
	if t.firstTrace == nil || write.Completed < t.firstTrace.Completed {
		t.firstTrace = write
	}
}

// findWritesWithoutLeader looks for writes that went on although the leader of a term was in trouble, or an epoch is
// missing.
func (a *Account) findWritesWithoutLeader(t *Term) {
	l := t.node.of
	mayMissTerms := !t.seemsComplete()
	trouble := histories.Open
	if mayMissTerms {
		trouble = a.firstTrouble(t)
	}
	lastExplained := t.Began.Position
	for _, write := range t.acks() {
		isElsewhere := a.nodeOf(write) != t.Node && (write.Node != 0 || mayMissTerms)
		if isElsewhere && a.needsOtherLeader(t, write) {
			t.addTrace(&l.gaps, write)
			l.gaps.add(gap{lastExplained, t.nextOfKey.recordedAt()}) // the missing leader may have served reads first
			a.contradicted |= allTakeovers
			l.missingLeader = cmp.Or(l.missingLeader, fmt.Sprintf("%s at %s, when %s acknowledged a write",
				whoLed(t), words.Moment(write.Return, write.Completed), words.Node(a.nodeOf(write))))
			return
		}
		lastExplained = write.Completed
		// A recorded leader may have committed this write, so it contradicts nothing. It is still a trace if an epoch
		// is skipped, or if it came after the leader's trouble and too early to be the recorded successor's.
		mayBeForOther := isElsewhere || a.forwardsWrites()
		skipsEpoch := t.epochsUntilNext() > 1 && (mayBeForOther || t.ReplacedBy == nil)
		isTooEarly := t.nextOfKey == nil || write.Return < t.nextOfKey.Began.Earliest-longestNotice
		if mayMissTerms && (skipsEpoch || (write.Invoked > trouble && mayBeForOther && isTooEarly)) {
			t.addTrace(&l.gaps, write)
		}
	}
}

// needsOtherLeader reports whether no recorded leader can have committed a write that another node acknowledged in
// the time of a term.
func (a *Account) needsOtherLeader(t *Term, write *histories.Operation) bool {
	if write.Invoked < t.Began.Position || a.mayHaveBegun(t.nextOfKey, write) {
		return false
	}
	bypassed := func(f *recorded.Fault) bool {
		return f.Start > t.Began.Position && f.Hits(t.Node) && a.bypassed(f, write)
	}
	own := t.node.of.nodes[a.nodeOf(write)].tenureAt(write.Invoked)
	// A stranger has acknowledged what only leaders acknowledge, but has had no recorded term.
	isAtStranger := a.writes.declared && own != nil && own.term == nil
	wasOut := a.hadResigned(t.node, write) || a.firstFault(t.node, write.Invoked, write.Completed, bypassed) != nil
	return (isAtStranger || wasOut) && a.isUnexplained(t, write)
}

// firstTrouble returns the position from which the leader of a term may have been out: it had resigned, a fault had
// hit it, or it served nothing for a while. It may return histories.Open.
func (a *Account) firstTrouble(t *Term) int32 {
	first := t.node.tenureAt(t.Began.Position).resigned().position
	hits := func(f *recorded.Fault) bool { return f.Start > t.Began.Position && takesOut(f) }
	if f := a.firstFault(t.node, t.Began.Position, t.nextOfKey.recordedAt(), hits); f != nil {
		first = min(first, f.Start)
	}
	var failure *histories.Operation // the first of some in a row
	for _, op := range t.operationsAfter(t.Began.Position) {
		switch {
		case op.Outcome == histories.Happened:
			failure = nil
		case failure == nil:
			failure = op
		case op.Call-failure.Call > longestLull:
			return min(first, failure.Invoked)
		}
	}
	return first
}

// findMovedWrites looks for other nodes that took the writes of a term, and gives each such node a gap. One write at
// another node may have been passed on to the leader:
//
//	a leads; write 2 at c; write 3 at a; b leads    no trace
//	a leads; write 2 at c; b leads                  c may have led between a and b
//
// So the writes at a node are a trace only if the history says that only leaders take writes, if the node alone took
// them for more than longestLull, or if the node began after the leader's last write and another term follows.
func (a *Account) findMovedWrites(t *Term) {
	acks := t.acks()
	withoutLeader := len(acks) // the index from which no write is at the leader
	for withoutLeader > 0 && a.nodeOf(acks[withoutLeader-1]) != t.Node {
		withoutLeader--
	}
	firstAt := map[string]int{}       // the index of each node's first write
	var runStart *histories.Operation // of the writes in a row at one node
	for i, write := range acks {
		name := a.nodeOf(write)
		if name != "" && (runStart == nil || runStart.Node != write.Node) {
			runStart = write
		}
		if name == "" || !a.isUnexplained(t, write) || a.isAtOldLeader(t.previousOfKey, write, i < withoutLeader) {
			continue
		}
		if _, seen := firstAt[name]; !seen {
			firstAt[name] = i
		}
		tookAllForLong := write.Return-runStart.Return > longestLull
		cameBetweenLeaders := t.nextOfKey != nil && firstAt[name] >= withoutLeader
		if a.writes.declared || tookAllForLong || cameBetweenLeaders {
			t.addTrace(&t.node.of.nodes[name].gaps, acks[firstAt[name]])
		}
	}
}

// isAtOldLeader reports whether a write was at the leader of an old term, which may be nil, and is no sign of its
// next election. Either its successor goes on writing afterwards, or it has had no time for an election.
func (a *Account) isAtOldLeader(old *Term, write *histories.Operation, successorGoesOn bool) bool {
	if old == nil || old.Node != a.nodeOf(write) || a.hadResigned(old.node, write) {
		return false
	}
	return successorGoesOn || (old.LostToFault() && old.Fault.Stop != histories.Open && write.Call-LongestElection < old.Fault.To)
}

// MissingLeader says in a clause which leader is missing from the history. It is empty if none is known to be.
func (a *Account) MissingLeader() string {
	for _, t := range a.terms {
		if text := t.node.of.missingLeader; text != "" {
			return text
		}
	}
	if a.Scopes.ledAreShards && !a.h.HasShards() {
		return "the history names leaders, but no operation has one of their keys or shards"
	}
	return ""
}
