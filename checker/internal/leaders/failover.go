package leaders

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// A failover has a row for each read path, and one for writes. A row measures from the first write under a later leader
// to the old leader's last answer. A positive result is an overlap. Any other is a margin: the old leader stopped that
// long before the write. A margin is given only if clients went on asking, since a node that nobody asks is silent too.

// Failover has the fields of checker.Failover, which explains them.
type Failover struct {
	Old, New, Key, Path, FirstWriteUnder  string
	FirstWriteMS, LastAnswerMS, OverlapMS *float64
	UntilHealed, OfWrites                 bool
	Reads, Answered, StaleReads, Writes   int
	Open                                  *OpenRead
	CutBy                                 Cut
	FaultAgeMS                            *float64
}

const (
	// marginFrom is how long before its trouble the reads at a leader begin to count for a margin. Clients that left
	// it earlier say nothing about when it stopped.
	marginFrom = int64(2 * time.Second)
	// nextRequest is how soon a busy client sends another request.
	nextRequest = 2 * recorded.Reaction
)

// failover collects the answers of a term's node after it may have been replaced.
type failover struct {
	term *Term
	// The overlap begins between possibleWrite and the last of firstWrites. Each may be missing.
	possibleWrite *histories.Operation
	likelyWrite   provenWrite
	firstWrites   []provenWrite
	// Reads count from readsFrom on. No answer before quietUntil can be part of an overlap.
	readsFrom, quietUntil int64

	paths  map[int16]*answers
	writes answers
}

// answers is what became of the reads over one path, or of the writes.
type answers struct {
	// last is the last operation that the node answered as leader, or before the first write, and lastAt the time
	// that counts. open is the last one that it may have answered as leader. Either may be nil.
	last, open *histories.Operation
	lastAt     int64
	doubt      Doubt
	// stopped is set if the node did not answer a later read as leader, which was sent right after last or before
	// the first write.
	stopped                 bool
	staleReads, overlapping int
	// staleFor is for how long the node is known to have served outdated values after it was replaced.
	staleFor int64
}

func (a *Account) newFailover(t *Term) *failover {
	f := &failover{
		term: t, possibleWrite: a.possibleWrite(t), likelyWrite: a.likelyWrite(t), firstWrites: a.firstWrites(t),
		readsFrom: math.MaxInt64, paths: map[int16]*answers{},
	}
	first := firstWrite(f.firstWrites)
	// A sighting may prove a takeover before any other trace of it.
	f.likelyWrite.Operation = written.FirstToComplete(f.likelyWrite.Operation, first)
	f.possibleWrite = written.FirstToComplete(f.possibleWrite, first)
	if write := cmp.Or(first, f.likelyWrite.Operation); write != nil && t.ReplacedBy != nil {
		f.readsFrom = min(t.ReplacedBy.Began.Earliest, write.Return)
		if t.Fault != nil {
			f.readsFrom = min(f.readsFrom, t.Fault.From)
		}
		f.readsFrom -= marginFrom
	}
	f.quietUntil = lastNotYet(&t.replaced).time
	if f.possibleWrite != nil {
		f.quietUntil = min(f.quietUntil, f.possibleWrite.Return)
	}
	return f
}

// answersLike returns the answers to which an operation belongs: the writes, or the reads of its path.
func (m *measurement) answersLike(f *failover, op *histories.Operation) *answers {
	if m.roles.Writes(op) {
		return &f.writes
	}
	if f.paths[op.Path] == nil {
		f.paths[op.Path] = &answers{}
	}
	return f.paths[op.Path]
}

func (list *answers) noteLast(op *histories.Operation, at int64) {
	if lastToReturn(list.last, op) == op {
		list.last = op
		list.lastAt = at
		list.stopped = false
	}
}

// noteDeposed notes an operation that the deposed leader answered at a time.
func (f *failover) noteDeposed(m *measurement, op *histories.Operation, at int64, assumes Assumptions) {
	list := m.answersLike(f, op)
	list.noteLast(op, at)
	if wrong := m.wrong[op.Completed]; wrong.StaleAsLeader > 0 && wrong.Key == f.term.KeyName() {
		list.staleReads += wrong.StaleAsLeader
		list.staleFor = max(list.staleFor, min(wrong.StaleFor, at-f.term.ReplacedBy.Began.Earliest))
	}
	if first := firstWrite(f.firstWrites); first != nil && first.Completed < op.Completed {
		list.overlapping++
	}
	for _, write := range f.firstWrites {
		m.Reached = keepLongest(m.Reached, assumes|m.toName(write.proof), at-write.Return)
	}
}

func (f *failover) noteOpen(m *measurement, op *histories.Operation, d Doubt) {
	if f.likelyWrite.Operation == nil || op.Completed < f.likelyWrite.Completed {
		return
	}
	if list := m.answersLike(f, op); lastToReturn(list.open, op) == op {
		list.open = op
		list.doubt = d
	}
}

// followRead looks for the margin by which a leader stopped in time. It decides no condition.
func (m *measurement) followRead(f *failover, t *tenure, read *histories.Operation) {
	write := cmp.Or(firstWrite(f.firstWrites), f.likelyWrite.Operation)
	isEarly := read.Invoked < write.Completed
	if !isEarly && f.paths[read.Path] == nil && !m.couldCatchOldLeader(f.term, read) {
		return
	}
	list := m.answersLike(f, read)
	isAnswered := read.Outcome == histories.Happened
	switch {
	case isAnswered && read.Completed < write.Completed && !m.accepts(m.done(&t.gaveUp, m.returned(read))):
		list.noteLast(read, read.Return)
	case isEarly || (list.last != nil && read.Call < list.lastAt+nextRequest):
		hadToWait := read.Return-read.Call > recorded.Reaction
		list.stopped = list.stopped || !isAnswered || hadToWait || t.resigned().before(m.returned(read))
	}
}

func (m *measurement) rowsOf(f *failover) (rows []Failover) {
	t := f.term
	first := firstWrite(f.firstWrites)
	common := Failover{Old: t.Node, New: t.ReplacedBy.Node, Key: t.KeyName()}
	if first != nil {
		common.FirstWriteMS = words.KnownMS(first.Return)
		under := m.termAt(t.node.of, m.returned(first))
		if under.isAfter(t) && under.Node != common.New && m.nodeOf(first) != common.New {
			common.FirstWriteUnder = under.Node
		}
	}
	names := m.h.Paths
	asked := m.testsOf(t, first)
	for _, path := range slices.SortedFunc(maps.Keys(f.paths), func(a, b int16) int { return cmp.Compare(names[a], names[b]) }) {
		row := m.withOverlap(common, f, f.paths[path])
		row.Path = names[path]
		row.Reads = asked[path].reads
		row.Answered = asked[path].answered
		rows = append(rows, row)
	}
	if row := m.withOverlap(common, f, &f.writes); row.OverlapMS != nil || row.Open != nil {
		row.OfWrites = true
		row.Writes = f.writes.overlapping
		rows = append(rows, row)
	}
	if len(rows) == 0 {
		return []Failover{common}
	}
	return rows
}

// withOverlap completes a row. There is no margin if there may have been an overlap.
func (m *measurement) withOverlap(row Failover, f *failover, list *answers) Failover {
	row.StaleReads = list.staleReads
	row.Open = m.openOverlap(f, list)
	if list.last != nil {
		row.LastAnswerMS = words.KnownMS(list.lastAt)
	}
	if row.LastAnswerMS != nil && row.FirstWriteMS != nil {
		overlap := words.MS(list.lastAt - firstWrite(f.firstWrites).Return)
		if overlap > 0 || (list.stopped && row.Open == nil) {
			row.OverlapMS = &overlap
		}
	}
	overlapped := row.OverlapMS != nil && *row.OverlapMS > 0
	begin := cmp.Or(firstWrite(f.firstWrites), f.likelyWrite.Operation)
	if begin == nil || (!overlapped && row.Open == nil) {
		return row
	}
	cut := m.findCutoff(f.term, begin, lastToReturn(list.last, list.open))
	row.CutBy = cut.by
	row.FaultAgeMS = cut.faultAgeMS(begin.Return)
	row.UntilHealed = overlapped && cut.by == CutByHeal && list.lastAt >= cut.at-nextRequest && cut.at > f.term.ReplacedBy.Began.Earliest
	return row
}

// openOverlap returns the operation that may make the overlap longer than it is known to be, or nil.
func (m *measurement) openOverlap(f *failover, list *answers) *OpenRead {
	op := lastToReturn(list.last, list.open)
	likely := f.likelyWrite.Operation
	first := firstWrite(f.firstWrites)
	switch {
	case op == nil || !m.timed:
		return nil
	case first == nil && list.staleReads > 0: // it was a stale leader, but there is nothing to measure from
		takeover := min(f.term.ReplacedBy.Began.Earliest, f.quietUntil)
		return m.describe(op, Doubt{MissingWrite, f.term}, new(words.MS(op.Return-takeover)))
	case list.staleFor > 0 && list.staleFor > op.Return-likely.Return:
		// Its reads missed a write from before the first under a later leader, such as one of its own.
		return m.describe(list.last, Doubt{MissingWrite, f.term}, new(words.MS(list.staleFor)))
	case likely == nil || op.Completed < likely.Completed:
		return nil
	case op == list.open:
		return m.describe(op, list.doubt, new(words.MS(op.Return-likely.Return)))
	case likely != first && m.ambiguousSightings[likely]:
		open := m.describe(op, Doubt{MissingWrite, f.term}, new(words.MS(list.lastAt-likely.Return)))
		open.Why = "the first write under a later leader was not acknowledged, and the read that may show it could also have returned an older write of the same value"
		open.Remedy = "after each takeover, write a new value, or repeat a write until it is acknowledged"
		return open
	case likely != first: // the end of the overlap is known, but an earlier write may have begun it
		return m.describe(op, Doubt{MissingTakeover, f.term}, new(words.MS(list.lastAt-likely.Return)))
	}
	return nil
}
