package leaders

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file builds the table of failovers, which says for how long each old leader went on after it
// was replaced. A failover has a row for each read path, and one for writes. For example:
//
//	4.0 s    n1 is cut off
//	6.0 s    n2 takes over
//	6.5 s    n2 acknowledges a write     the first write under a later leader
//	8.0 s    n1 answers as leader        the old leader's last answer
//
// The row measures from the first write to the last answer, so it shows an overlap of 1.5 s. Had n1
// last answered at 6.0 s, it would have stopped with a margin of 0.5 s. A margin is given only if
// clients went on sending requests to n1, since a node that gets no requests is silent too.
//
// Both ends of an overlap may be uncertain:
//
//   - The start. The takeover may have been recorded late, so a write at 5.8 s may already have been
//     under n2.
//   - The end. n1 may have answered again at 9.0 s, and the history may not show whether it did so as
//     leader or as follower. We call such an answer open.
//
// A row reports the overlap that is proven. If the overlap may have been longer, the row's field Open
// says so.
//
// overlap.go goes through each node's operations, and adds them to a failoverTally. failoverRows then
// turns the tally into rows.

const (
	// marginWindow is how long before the fault or the takeover the reads at a leader begin to count
	// for a margin. Clients that left the leader earlier say nothing about when it stopped.
	marginWindow = int64(2 * time.Second)
	// busyRequestInterval is how soon a busy client sends another request.
	busyRequestInterval = 2 * verdicts.Reaction
)

// failoverTally collects the answers that the node of one term gave after it may have been replaced.
type failoverTally struct {
	term *Term
	// It may be uncertain which write was the first under a later leader, so there are three
	// candidates. In the example at the top of this file, they might be these:
	//
	//	3.0 s    possible    through a follower, so perhaps under a leader that nobody recorded
	//	5.8 s    likely      perhaps under n2, whose takeover was recorded a little later
	//	6.5 s    proven      acknowledged by n2 after its takeover
	//
	// Often all three are the same write, and each may be missing.
	//
	// possibleWrite is the first write that the recorded facts allow to be under a later leader.
	possibleWrite *histories.Operation
	// likelyWrite is the first write that may be under a later leader if no takeover went unnoticed.
	likelyWrite provenWrite
	// provenWrites are shown to be under a later leader, perhaps under some assumptions. The overlap
	// counts from the first of them. Each further one needs fewer assumptions, and so can show a
	// shorter overlap with more certainty.
	provenWrites []provenWrite
	// marginReadsFrom is the time from which reads count for a margin.
	marginReadsFrom int64
	// noOverlapBefore is the time before which no answer can be part of an overlap.
	noOverlapBefore int64

	readsByPath map[int16]*rowTally
	writes      rowTally
}

// rowTally collects the answers for one row: the reads of one path, or the writes.
type rowTally struct {
	// last is the answer up to which the row measures, or nil. For an overlap, it is the node's last
	// answer as deposed leader. For a margin, it is the node's last answer before the first write.
	// lastAt is when last returned, or when the deposed leader resigned if that was earlier.
	last   *histories.Operation
	lastAt int64
	// open is the last operation that the node may have answered as deposed leader, or nil. doubt
	// says why that is open.
	open  *histories.Operation
	doubt Doubt
	// stopped is set if the node was seen to stop serving as leader after the operation last. Only then
	// is there a margin. addReadForMargin has the rule.
	stopped bool
	// staleReads counts the stale reads that the node served as deposed leader, and overlapping all
	// that it answered as deposed leader after the first write.
	staleReads, overlapping int
	// staleFor is for how long the node is known to have served outdated values after it was replaced.
	staleFor int64
}

func (m *FailoverMeter) newTally(t *Term) *failoverTally {
	tally := &failoverTally{
		term:            t,
		possibleWrite:   m.firstWrites.possibleWrite(t),
		likelyWrite:     m.firstWrites.likelyWrite(t),
		provenWrites:    m.firstWrites.provenWrites(t),
		marginReadsFrom: math.MaxInt64,
		readsByPath:     map[int16]*rowTally{},
	}
	// The possible and the likely write must not come after the proven one, so move them back if
	// needed. That happens if the proven write timed out and is known only from a read of its value.
	// Such a read may precede every other sign of the takeover.
	proven := firstOf(tally.provenWrites)
	tally.likelyWrite.Operation = written.FirstToComplete(tally.likelyWrite.Operation, proven)
	tally.possibleWrite = written.FirstToComplete(tally.possibleWrite, proven)
	if write := tally.provenOrLikelyWrite(); write != nil && t.ReplacedBy != nil {
		failoverBegan := min(t.ReplacedBy.Began.Earliest, write.Return)
		if t.Fault != nil {
			failoverBegan = min(failoverBegan, t.Fault.From)
		}
		tally.marginReadsFrom = failoverBegan - marginWindow
	}
	// An overlap can begin at two times: when the leader was last known not to have been replaced
	// (lastNotYet), or at the possible write. Take the earlier one, so that no answer is overlooked.
	tally.noOverlapBefore = m.blamer.takeovers.boundsOf(t).replaced.lastNotYet().time
	if tally.possibleWrite != nil {
		tally.noOverlapBefore = min(tally.noOverlapBefore, tally.possibleWrite.Return)
	}
	return tally
}

// provenOrLikelyWrite returns the first proven write under a later leader, or else the likely one, or
// nil.
func (tally *failoverTally) provenOrLikelyWrite() *histories.Operation {
	return cmp.Or(firstOf(tally.provenWrites), tally.likelyWrite.Operation)
}

// rowFor returns the row to which an operation belongs, and creates it if needed.
func (m *FailoverMeter) rowFor(tally *failoverTally, op *histories.Operation) *rowTally {
	if m.roles.Writes(op) {
		return &tally.writes
	}
	if tally.readsByPath[op.Path] == nil {
		tally.readsByPath[op.Path] = &rowTally{}
	}
	return tally.readsByPath[op.Path]
}

// updateLast makes an operation the row's last answer, unless the row has a later one.
func (row *rowTally) updateLast(op *histories.Operation, at int64) {
	if lastToReturn(row.last, op) == op {
		row.last = op
		row.lastAt = at
		row.stopped = false
	}
}

// addOpenAnswer adds an operation that the node may have answered as deposed leader.
func (m *FailoverMeter) addOpenAnswer(tally *failoverTally, op *histories.Operation, d Doubt) {
	// An answer before the first write cannot be part of an overlap.
	if tally.likelyWrite.Operation == nil || op.Completed < tally.likelyWrite.Completed {
		return
	}
	if row := m.rowFor(tally, op); lastToReturn(row.open, op) == op {
		row.open = op
		row.doubt = d
	}
}

// addReadForMargin adds a read at an old leader, unless the read is known to be a deposed leader's.
// Such reads show by what margin the node stopped in time:
//
//	5.9 s    a read at n1 succeeds    the last answer
//	6.0 s    a read at n1 fails       clients still send reads, so n1 has stopped
//	6.5 s    the first write          the margin is 0.6 s
//
// Without the failed read there would be no margin, since the clients may just have left n1. The
// margin is only reported, and no requirement depends on it. t is the period in which the node took
// itself for the leader.
func (m *FailoverMeter) addReadForMargin(tally *failoverTally, t *tenure, read *histories.Operation) {
	write := tally.provenOrLikelyWrite()
	isBeforeWrite := read.Invoked < write.Completed
	// A path gets no row for a read that came too late to test the old leader.
	if !isBeforeWrite && tally.readsByPath[read.Path] == nil && !m.couldCatchOldLeader(tally.term, read) {
		return
	}
	row := m.rowFor(tally, read)
	isAnswered := read.Outcome == histories.Happened
	isAnsweredBeforeWrite := isAnswered && read.Completed < write.Completed
	followsLastAnswer := row.last != nil && read.Call < row.lastAt+busyRequestInterval
	// The node may have answered as leader, unless the history shows that it had given up the role.
	// proveGaveUp returns the assumptions under which it had, and accepts checks that the history
	// does not contradict them.
	mayBeLeadersAnswer := isAnsweredBeforeWrite && !m.blamer.prover.accepts(m.blamer.proveGaveUp(t, m.returned(read)))
	switch {
	case mayBeLeadersAnswer:
		row.updateLast(read, read.Return)
	case isBeforeWrite || followsLastAnswer:
		// Clients were still sending reads. The node had stopped if it failed this one, made it wait,
		// or answered only after it had resigned.
		hadToWait := read.Return-read.Call > verdicts.Reaction
		if !isAnswered || hadToWait || t.resigned.before(m.returned(read)) {
			row.stopped = true
		}
	}
}

// failoverRows returns the rows of one failover. If there is nothing to measure, it returns a single
// row that only names the leaders.
func (m *FailoverMeter) failoverRows(tally *failoverTally) (rows []verdicts.Failover) {
	t := tally.term
	first := firstOf(tally.provenWrites)
	common := verdicts.Failover{Old: t.Node, New: t.ReplacedBy.Node, Key: t.KeyName()}
	if first != nil {
		common.FirstWriteMS = words.KnownMS(first.Return)
		// The successor may have been replaced in turn before any write succeeded.
		under := m.blamer.takeovers.termAt(t.node.leadership, m.returned(first))
		if under.isAfter(t) && under.Node != common.New && m.nodeName(first) != common.New {
			common.FirstWriteUnder = under.Node
		}
	}
	names := m.h.Paths
	// A read tests the old leader if it came after the first write, while the node may still have had
	// the role. Add a row for each path, and then one for the writes if they have anything to show.
	testingReads := m.countTestingReads(t, first)
	for _, path := range slices.SortedFunc(maps.Keys(tally.readsByPath), func(a, b int16) int { return cmp.Compare(names[a], names[b]) }) {
		row := m.completeRow(common, tally, tally.readsByPath[path])
		row.Path = names[path]
		row.Reads = testingReads[path].reads
		row.Answered = testingReads[path].answered
		rows = append(rows, row)
	}
	if row := m.completeRow(common, tally, &tally.writes); row.OverlapMS != nil || row.Open != nil {
		row.OfWrites = true
		row.Writes = tally.writes.overlapping
		rows = append(rows, row)
	}
	if len(rows) == 0 {
		return []verdicts.Failover{common}
	}
	return rows
}

// completeRow adds the overlap or the margin to a row. A row gets no margin if there may have been an
// overlap.
//
// It also says whether the test cut the overlap short, by a heal, a kill, a pause or the end of the
// history. The old leader might otherwise have gone on for longer.
func (m *FailoverMeter) completeRow(row verdicts.Failover, tally *failoverTally, answers *rowTally) verdicts.Failover {
	row.StaleReads = answers.staleReads
	row.Open = m.describeOpenOverlap(tally, answers)
	if answers.last != nil {
		row.LastAnswerMS = words.KnownMS(answers.lastAt)
	}
	if row.LastAnswerMS != nil && row.FirstWriteMS != nil {
		overlap := words.MS(answers.lastAt - firstOf(tally.provenWrites).Return)
		if overlap > 0 || (answers.stopped && row.Open == nil) {
			row.OverlapMS = &overlap
		}
	}
	overlapped := row.OverlapMS != nil && *row.OverlapMS > 0
	firstWrite := tally.provenOrLikelyWrite()
	mayHaveOverlapped := overlapped || row.Open != nil
	if firstWrite == nil || !mayHaveOverlapped {
		return row
	}
	cut := m.findTruncation(tally.term, firstWrite, lastToReturn(answers.last, answers.open))
	row.CutBy = cut.by
	row.FaultAgeMS = cut.faultAgeMS(firstWrite.Return)
	// UntilHealed says that the old leader was still answering when its fault was healed.
	answeredUntilCut := answers.lastAt >= cut.at-busyRequestInterval
	isHealedAfterTakeover := cut.by == verdicts.CutByHeal && cut.at > tally.term.ReplacedBy.Began.Earliest
	row.UntilHealed = overlapped && isHealedAfterTakeover && answeredUntilCut
	return row
}

// describeOpenOverlap returns the value for a row's field Open, or nil if the overlap cannot have
// been longer than is proven. The result names the node's last answer, and says how long the overlap
// may have been. Its Doubt says what the history lacks to decide that: a write under the later leader
// (MissingWrite), or the time of the takeover (MissingTakeover).
func (m *FailoverMeter) describeOpenOverlap(tally *failoverTally, answers *rowTally) *verdicts.OpenRead {
	op := lastToReturn(answers.last, answers.open)
	likely := tally.likelyWrite.Operation
	proven := firstOf(tally.provenWrites)
	describe := func(op *histories.Operation, d Doubt, overlap int64) *verdicts.OpenRead {
		return m.openReads.describeWithOverlap(op, d, new(words.MS(overlap)))
	}
	switch {
	case op == nil || !m.hasTimes:
		return nil
	case proven == nil && answers.staleReads > 0:
		// The node served stale reads as deposed leader, but no write is proven to be under a later
		// leader. The overlap may then have begun as early as the takeover.
		takeover := min(tally.term.ReplacedBy.Began.Earliest, tally.noOverlapBefore)
		return describe(op, Doubt{verdicts.MissingWrite, tally.term}, op.Return-takeover)
	case answers.staleFor > 0 && answers.staleFor > op.Return-likely.Return:
		// The node's reads were outdated for longer than the time since the likely write. So they missed
		// an earlier write, such as one of the node's own. Report the staleness as the possible overlap.
		return describe(answers.last, Doubt{verdicts.MissingWrite, tally.term}, answers.staleFor)
	case likely == nil || op.Completed < likely.Completed:
		// The node's last answer came before any write that could begin an overlap.
		return nil
	case op == answers.open:
		// The node's last answer is open, so the overlap may end later than is proven.
		return describe(op, answers.doubt, op.Return-likely.Return)
	case likely != proven && m.firstReads.isAmbiguous[likely]:
		// The overlap may begin earlier than is proven. The likely write was not acknowledged, and only a
		// read suggests that it took effect. That read may have returned an older write of the same
		// value.
		open := describe(op, Doubt{verdicts.MissingWrite, tally.term}, answers.lastAt-likely.Return)
		open.Why = "the first write under a later leader was not acknowledged, and the read that may show it could also have returned an older write of the same value"
		open.Remedy = "after each takeover, write a new value, or repeat a write until it is acknowledged"
		return open
	case likely != proven:
		// The overlap may begin earlier than is proven, because the time of the takeover is uncertain.
		return describe(op, Doubt{verdicts.MissingTakeover, tally.term}, answers.lastAt-likely.Return)
	}
	return nil
}
