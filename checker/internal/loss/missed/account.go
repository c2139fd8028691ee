package missed

import (
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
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
	// Linearizable and OrderedLag are the answers for these levels.
	Linearizable, OrderedLag verdicts.Answer
	// HasOnlyFreshReads is set if no read can lack a write, so that only the rules about the whole history apply.
	HasOnlyFreshReads bool
	// Registers is nil unless all keys are registers. It returns the history in which a delete is a write of nil, and its index.
	Registers func() (*histories.History, *written.Index)
	// Unfenced has the writes that deposed leaders acknowledged.
	Unfenced []leaders.UnfencedWrites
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

// Fate is what became of the writes that an entry or a finding is about.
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
	// Split suspects that two nodes have gone separate ways, so that either may lose its writes.
	Split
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
// read also lacks a write that began after its own value was acknowledged, that has a later version, or that found that value.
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
		foundValue := write.F == histories.CAS && write.Argument == e.Read.Result
		if source.Precedes(write) || hasLaterVersion || foundValue {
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
	// Findings has what the rules about the whole history have found, in the order of the rules.
	Findings []Finding
}

// Finding is a proof or a sign of a loss that no single read shows.
type Finding struct {
	Fate Fate
	// A proof names the lost Write, and the read or write that is its Witness. A sum does not show which additions it
	// lacks, so its proof has only their number.
	Write, Witness   *histories.Operation
	MissingAdditions int
	// Text describes a sign, and Remedy what would settle the question. Entry has the last read that shows it, or is nil.
	Text, Remedy string
	Entry        *Entry
}

// FindingsWith returns the findings that have a fate.
func (a *Account) FindingsWith(fate Fate) []Finding {
	return xslices.Filter(a.Findings, func(f Finding) bool { return f.Fate == fate })
}

// accountant has what the rules know about the whole history.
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
	appended  map[written.Key]*appendedValues
	rollbacks func() *rollbackFinder
	// These come from the rules about reads, and are for the rules about the whole history. overwriting has the entries
	// whose node has acknowledged writes without the ones that it lacks, in order.
	overwriting           []*Entry
	hasReadThatProvesLoss bool
}

// NewAccount applies the table of rules to a history.
func NewAccount(in Input) *Account { return accountWith(in, rules) }

func accountWith(in Input, table []rule) *Account {
	a := newAccountant(in)
	account := &Account{}
	if !in.HasOnlyFreshReads {
		account, a.overwriting = a.accountForReads(table)
	}
	a.hasReadThatProvesLoss = len(account.Lost) > 0
	for _, r := range table {
		if r.ofHistory == nil {
			continue
		}
		for _, found := range r.ofHistory(a) {
			found.Fate = r.fate
			account.Findings = append(account.Findings, found)
		}
	}
	return account
}

func newAccountant(in Input) *accountant {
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
	a.rollbacks = sync.OnceValue(func() *rollbackFinder { return newRollbackFinder(in.Registers()) })
	return a
}

// accountForReads lists and explains the stale reads. overwriting is as in accountant.
func (a *accountant) accountForReads(table []rule) (account *Account, overwriting []*Entry) {
	account = &Account{}
	var last []*Entry
	var s situation // reused, since most entries are explained at once and not kept
	for e := range a.entries {
		s = situation{accountant: a, Entry: e}
		s.explain(table)
		overwrites := len(e.Lacked) > 0 && s.overwritesLackedWrite()
		if s.Fate == Kept && e.Next != nil && !overwrites {
			continue
		}
		entry := new(s.Entry)
		if entry.Fate == Lost {
			account.Lost = append(account.Lost, entry)
		} else if entry.Fate != Kept {
			account.Unexplained = append(account.Unexplained, entry)
		}
		if e.Next == nil {
			last = append(last, entry)
		}
		if overwrites {
			overwriting = append(overwriting, entry)
		}
	}
	for _, list := range [][]*Entry{account.Unexplained, account.Lost, overwriting} {
		slices.SortStableFunc(list, func(a, b *Entry) int { return int(a.Read.Invoked - b.Read.Invoked) })
	}
	account.IsLeaderOnly = sync.OnceValue(func() []bool { return leaders.LeaderOnlyPaths(a.History, false /* onlyClusterLeaders */) })
	account.Behind = a.findBehind(last, account.IsLeaderOnly)
	account.LongStale = a.findLongStaleLastReads()
	return account, overwriting
}
