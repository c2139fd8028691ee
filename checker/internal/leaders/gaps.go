package leaders

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A recorder can miss a takeover, and the history then lacks that leader's term. Missing terms
// matter because their leader may later be deposed, and would then pass for a lagging follower:
//
//	write 1 at n1
//	n1 is cut off
//	n2 leads        the first leader that is recorded
//	write 2 at n2
//	read 1 at n1    a deposed leader's stale read, although n1 is not known to have led
//
// gaps_find.go looks for traces of missing terms, such as writes that go on without the recorded
// leader. This file stores the result, and uses it to prove statements such as "n1 did not lead in a
// missing term". Such a statement may be true only under some assumptions. So a "proof" here is a
// value of the bit set Assumptions, which lists what must be assumed. There are three basic results:
//
//   - unproven: a trace suggests that a term is missing.
//   - all-takeovers: no term is missing, assuming that a missing term would have left a trace.
//   - NoAssumptions: the recorder cannot have missed a term.

// A gap is a part of the history in which a term may be missing. It runs from a trace of that term
// to the next recorded term. Both ends are positions, that is, indexes of events in the history. A
// gap only makes operations undecided, so a needless gap causes no wrong answer.
type gap struct{ from, to int32 }

// gapList is sorted by position. It has at most one gap before each recorded term.
type gapList []gap

// add inserts a gap, or merges it with the gap that has the same end.
func (list *gapList) add(g gap) {
	i, exists := slices.BinarySearchFunc(*list, g, func(a, b gap) int { return cmp.Compare(a.to, b.to) })
	if !exists {
		*list = slices.Insert(*list, i, g)
	}
	(*list)[i].from = min((*list)[i].from, g.from)
}

func (list gapList) overlaps(from, to int32) bool {
	i := sort.Search(len(list), func(i int) bool { return list[i].to > from })
	return i < len(list) && list[i].from < to
}

// gapTable says where terms may be missing. It is the result of findGaps. One later stage,
// watchLeaderAnswers, may add gaps of single nodes.
type gapTable struct {
	history *indexedHistory
	tenures *tenureTable
	// byLeadership has the gaps in which any node may have led, and byNode the gaps in which only that
	// node may have led.
	byLeadership, byNode []gapList
	byTerm               []termCoverage
	// missingLeader becomes Timeline.MissingLeader.
	missingLeader string
	// contradicted has the assumptions that the gaps disprove.
	contradicted verdicts.Assumptions
}

// termCoverage says how well the recorder covered the time between a term and the next recorded term.
type termCoverage struct {
	// isComplete is set if it is a fact that no term is missing in that time, for example because
	// the two terms have consecutive epochs.
	isComplete bool
	// seemsComplete is true if isComplete is, and also if the recorder kept asking the nodes for
	// their roles. A short term may still be missing between two polls, but that is unlikely. So
	// findGaps adds a gap in that time only for a write that no recorded leader can have committed.
	seemsComplete bool
	// incompleteBefore counts the earlier terms of the leadership that are not complete. The time
	// before the first term counts like a term.
	incompleteBefore int
	// firstTrace is the first write to suggest that a term is missing in that time, or nil.
	firstTrace *histories.Operation
}

func (table *gapTable) coverageOf(t *Term) *termCoverage { return &table.byTerm[t.index] }

// hasGap reports whether a term of the node may be missing between two positions.
func (table *gapTable) hasGap(n *node, from, to int32) bool {
	return table.byLeadership[n.leadership.index].overlaps(from, to) || table.byNode[n.index].overlaps(from, to)
}

// hasAnyGap reports whether a term of the node may be missing anywhere.
func (table *gapTable) hasAnyGap(n *node) bool {
	return len(table.byLeadership[n.leadership.index])+len(table.byNode[n.index]) > 0
}

// proveNoMissingTerm returns the assumptions under which a node had no unrecorded takeover between a
// position and an instant. The result is one of the three at the top of this file.
func (table *gapTable) proveNoMissingTerm(n *node, since int32, until instant) verdicts.Assumptions {
	if table.hasGap(n, since, until.position) {
		return unproven
	}
	// There is no gap, so the answer is either NoAssumptions or all-takeovers. It is NoAssumptions only if every term
	// from since to until is complete. Find the last term that may have begun by until. There always
	// is one, since the first term may have begun at startOfTime.
	terms := n.leadership.terms
	begunCount := sort.Search(len(terms), func(i int) bool { return until.before(table.tenures.startOf(terms[i]).earliest) })
	last := table.coverageOf(terms[begunCount-1])
	// incompleteBefore is a running total. Subtract its value at the term that was current at since,
	// to count the incomplete terms from that term up to last. last itself is tested separately.
	incomplete := last.incompleteBefore
	if first := lastOf(recordedBy(terms, since)); first != nil {
		incomplete -= table.coverageOf(first).incompleteBefore
	}
	if incomplete > 0 || !last.isComplete {
		return verdicts.AssumeAllTakeovers
	}
	return verdicts.NoAssumptions
}

// followerPositions has the positions at which a node was known to be a follower. A missing term
// before such a position no longer matters, since the node has given up that role.
type followerPositions struct {
	// There is one list for each kind of evidence, since each needs a different assumption:
	//   - resignations need none.
	//   - kills assume that a leader which was down comes back as a follower (returns-following).
	//   - upToDateAnswers assume that a node which returns the current leader's write is a follower
	//     (up-to-date-follows).
	resignations, kills, upToDateAnswers []int32
}

// under returns the positions at which the node was a follower according to one kind of evidence. The
// kind is named by the assumption that it needs.
func (f *followerPositions) under(proof verdicts.Assumptions) []int32 {
	switch proof {
	case verdicts.AssumeReturnsFollowing:
		return f.kills
	case verdicts.AssumeUpToDateFollows:
		return f.upToDateAnswers
	}
	return f.resignations
}

// proveNoRoleFromMissingTerm returns the assumptions under which a node did not serve an operation as
// the leader of a missing term. t is the node's last known time as leader when the operation was
// sent, or nil. p compares proofs: a proof is better if it needs fewer assumptions, and is unusable
// if the history contradicts one of them.
//
// The first attempt is to prove that no term is missing since t began, or in the whole history so
// far if t is nil. A later starting point may give a better proof:
//
//	a gap
//	n1 resigns    n1 is a follower here, whatever happened in the gap
//	read at n1
//
// So there is a further attempt for each of the three kinds of evidence in followerPositions. Each
// attempt starts from the last position at which that evidence shows the node to be a follower. The
// best proof wins.
func (table *gapTable) proveNoRoleFromMissingTerm(p prover, n *node, t *tenure, followed *followerPositions, op *histories.Operation) verdicts.Assumptions {
	since := int32(-1)
	if t != nil {
		since = t.begun
	}
	returned := table.history.returned(op)
	proof := table.proveNoMissingTerm(n, since, returned)
	// An attempt needs the assumption of its kind of evidence, wasFollower, in addition to whatever
	// proveNoMissingTerm needs. So the attempt is pointless if wasFollower alone is no better than
	// the best proof so far.
	for _, wasFollower := range [...]verdicts.Assumptions{verdicts.NoAssumptions, verdicts.AssumeReturnsFollowing, verdicts.AssumeUpToDateFollows} {
		if !p.isBetter(wasFollower, proof) {
			continue
		}
		positions := followed.under(wasFollower)
		if at, found := lastPositionFor(positions, op); found && at > since {
			proof = p.choose(proof, wasFollower|table.proveNoMissingTerm(n, at, returned))
		}
	}
	return proof
}

// lastPositionFor takes the sorted positions at which a node was known to be a follower, and returns
// the last one that applies to an operation. Usually that is the last position before the request.
// But the operation's own response may be in the list, because it returned the current leader's
// write. The position of that response is then the result.
func lastPositionFor(positions []int32, op *histories.Operation) (at int32, found bool) {
	if _, hasAnswer := slices.BinarySearch(positions, op.Completed); hasAnswer {
		return op.Completed, true
	}
	earlierCount, _ := slices.BinarySearch(positions, op.Invoked)
	if earlierCount == 0 {
		return 0, false
	}
	return positions[earlierCount-1], true
}
