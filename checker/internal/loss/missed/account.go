package missed

import (
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Input is a history, and what is known about it so far.
type Input struct {
	History  *histories.History
	Index    *written.Index
	Roles    *recorded.Roles
	Timeline *leaders.Timeline
	// Kind says what the keys hold. HasLists is set if reads return lists, which Index treats as registers.
	Kind     written.Kind
	HasLists bool
	// HasAppends is set if the function "append" adds to the text or list of a key, which other writes replace.
	HasAppends bool
	// Orders is nil, or has an order of each of History.Keys that explains all reads, as indexes into
	// History.Operations.
	Orders [][]int32
	// FoundStale returns the first operation with a newer state of a key, if the checks of the levels have proved
	// that a read of the key is stale. Otherwise it returns nil.
	FoundStale func(written.Key, *histories.Operation) *histories.Operation
	// MaxLag is the staleness from which Account.LongStale lists a read. If it is 0, none is listed.
	MaxLag time.Duration
	// IsPathLinearizable has an element for each of History.Paths.
	IsPathLinearizable []bool
	// IsOnRecord reports whether the system's own record, such as its log, says what became of a write.
	// RecordOverrulesReads reports whether no read of a key can prove a further loss.
	IsOnRecord           func(written.Key, written.Entry) bool
	RecordOverrulesReads func(written.Key) bool
	// MayBeStale searches whether a read is stale, for the objects whose values Index cannot interpret.
	// It is nil if FoundStale knows all stale reads. first is the first read of the key, and changes are the operations that change the key.
	MayBeStale func(read, first *histories.Operation, changes []written.Entry) bool
}

// Fate is what became of the writes that an entry lacks.
type Fate int

// The fates.
const (
	// Unexplained means that the reader may only lag, but nothing shows that the write was kept.
	Unexplained Fate = iota
	Kept
	Lost
	// Abandoned and Unseen suspect a loss. With the first, a node went on without the write. With the second, which is
	// weaker, the history ends without it.
	Abandoned
	Unseen
)

// IsSuspicion reports whether lag cannot explain an entry, although no loss is proven.
func (f Fate) IsSuspicion() bool { return f == Abandoned || f == Unseen }

// Entry is one or more consecutive reads of a key, at one node and on one path, that lack the same write.
type Entry struct {
	Key written.Key
	// First and Read are the first and the last of the reads.
	First, Read *histories.Operation
	// Missed is the first operation that showed a newer state than these reads.
	Missed *histories.Operation
	// Lacked has the writes that Read lacks, the oldest first. The first was acknowledged before the
	// read. A sum does not show which addition it lacks, so for a counter these are the candidates.
	Lacked []written.Entry
	// Next is the node's next read, which returned another state. It is nil if the entry ends the node's reads.
	Next *histories.Operation
	// Had is an earlier read in which the node returned a newer state. It is nil unless the node went back.
	Had *histories.Operation

	Fate Fate
	// Reader is the role of the reads' node.
	Reader leaders.Succession
	// WritesOn is set if that node acknowledged a later write before it showed another state.
	WritesOn bool
	// IsOnlyCached is set if the reads came from a cache, and that was only just behind, or a linearizable path shows
	// that the store had the write.
	IsOnlyCached bool
	// Lost has the writes that are gone, some perhaps twice.
	Lost []*histories.Operation
	// OwnWrite is a write that the reader had acknowledged as the next leader, or nil. If Fate is Lost, it is set
	// only if it proves that Lost[0] is gone.
	OwnWrite *histories.Operation

	// source answers questions about the key's other reads.
	source keyReads
}

// Write returns the first write that the entry lacks.
func (e *Entry) Write() *histories.Operation { return e.Lacked[0].Operation }

// MayBeFresh reports whether the entry depends on a guess about the order of overlapping writes. It does not if the
// read also lacks a write that began after its own value was acknowledged, or that has a later version.
func (e *Entry) MayBeFresh() bool {
	source := e.source.sourceOf(e.Read)
	if ordered, isOrdered := e.source.(*orderedReads); isOrdered {
		source = ordered.lastOverwriteBefore(e.Read)
	}
	if source == nil {
		return false
	}
	for write := range e.Acknowledged {
		hasLaterVersion := e.Key >= 0 && source.Version != histories.UnknownVersion && write.Version > source.Version
		if source.Precedes(write) || hasLaterVersion {
			return false
		}
	}
	return !e.source.certainlyLacks(e.Read, e.Lacked[0])
}

// IsBrief reports whether the reader is known to have been behind only for as long as a slow node may be.
func (e *Entry) IsBrief() bool { return e.lag() < longLag }

// WentBack reports whether the reader had certainly returned a newer state before. Had alone does not show that if
// values repeat, since the order that was found may match the two reads with other writes than they returned.
func (e *Entry) WentBack() bool {
	ordered, isOrdered := e.source.(*orderedReads)
	return e.Had != nil && (!isOrdered || ordered.isCertainlyNewer(e.Had, e.Read))
}

// Acknowledged yields the writes in Lacked that were acknowledged before the read.
func (e *Entry) Acknowledged(yield func(*histories.Operation) bool) {
	for _, write := range e.Lacked {
		if isAcknowledgedBefore(write, e.Read) && !yield(write.Operation) {
			return
		}
	}
}

func isAcknowledgedBefore(write written.Entry, read *histories.Operation) bool {
	return write.Outcome == histories.Happened && write.Precedes(read)
}

// Account is the result. Its lists are complete, and in the order of their reads.
type Account struct {
	// Unexplained includes the entries that suspect a loss.
	Unexplained, Lost []*Entry
	// Behind has the nodes whose last read of a key was stale, and that have no final read of the key.
	Behind []Behind
	// LongStale has the last reads that had been stale for Input.MaxLag or longer, whatever faults were in force.
	LongStale []LastRead
	// IsLeaderOnly marks the paths that only leaders serve, on which a former leader is not behind.
	IsLeaderOnly func() []bool
	// Splits has the first sign of a split brain on each path that shows one.
	Splits []Split
}

// accountant has what the rules need besides an entry.
type accountant struct {
	Input
	faults  []recorded.Fault
	writers func(written.Key) *leaders.Writers
	// isCache says for each path whether it is seen to lag behind the state of its own node.
	isCache func() []bool
	// versionUse tells whether all keys share one counter of versions, as in etcd.
	versionUse func() versionUse
	// final is the position after which reads are final. isSettled is false if the system had not settled by then.
	final     int32
	isSettled bool
	// places has the place of each operation in Input.Orders, by the position of its invocation.
	places []int32
	// successors caches the results of findSuccessors.
	successors map[written.Key]map[*written.Write]successor
	// opaque caches the reads of the keys that Index cannot interpret, since they need searches.
	opaque map[written.Key]*growingReads
	// appended caches the results of appendedValuesOf.
	appended map[written.Key]*appendedValues
}

// NewAccount lists and explains the stale reads of a history.
func NewAccount(in Input) *Account { return accountWith(in, rules) }

func accountWith(in Input, table []rule) *Account {
	a := &accountant{Input: in, faults: recorded.Faults(in.History), writers: in.Timeline.Writers()}
	a.successors = map[written.Key]map[*written.Write]successor{}
	a.appended = map[written.Key]*appendedValues{}
	a.final = recorded.FinalReads(in.History)
	a.isSettled = recorded.Settled(in.History)
	if in.Orders != nil {
		a.places = make([]int32, recorded.EndOfInvocations(in.History))
	}
	a.isCache = sync.OnceValue(a.findCaches)
	a.versionUse = sync.OnceValue(func() versionUse { return findVersionUse(in.History) })
	account := &Account{}
	var last, ignoring []*Entry
	var s situation // reused, since most entries are explained at once and not kept
	for e := range a.entries {
		s = situation{accountant: a, Entry: e}
		s.explain(table)
		// ignoring gets the entries whose node has acknowledged writes without the ones that it lacks.
		isIgnoring := len(e.Lacked) > 0 && s.overwritesLackedWrite()
		if s.Fate == Kept && e.Next != nil && !isIgnoring {
			continue
		}
		entry := new(s.Entry)
		switch entry.Fate {
		case Unexplained, Abandoned, Unseen:
			account.Unexplained = append(account.Unexplained, entry)
		case Lost:
			account.Lost = append(account.Lost, entry)
		case Kept:
		}
		if e.Next == nil {
			last = append(last, entry)
		}
		if isIgnoring {
			ignoring = append(ignoring, entry)
		}
	}
	for _, list := range [][]*Entry{account.Unexplained, account.Lost, ignoring} {
		slices.SortStableFunc(list, func(a, b *Entry) int { return int(a.Read.Invoked - b.Read.Invoked) })
	}
	account.IsLeaderOnly = sync.OnceValue(func() []bool { return leaders.LeaderOnlyPaths(a.History, false /* onlyClusterLeaders */) })
	account.Behind = a.findBehind(last, account.IsLeaderOnly)
	account.LongStale = a.findLongStaleLastReads()
	account.Splits = a.findSplits(ignoring)
	return account
}
