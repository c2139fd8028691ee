package missed

import (
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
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
	// IsOnRecord reports whether the system's own record, such as its log, says which writes to a key it kept.
	IsOnRecord func(written.Key) bool
	// IsLinearizable has an element for each of History.Paths.
	IsLinearizable []bool
	// MayBeStale searches whether a read is stale, for the objects whose values Index cannot interpret.
	// first is the first read of the key, and changes are the operations that change the key.
	MayBeStale func(read, first *histories.Operation, changes []written.Entry) bool
}

// Fate is what became of the writes that an entry lacks.
type Fate int

// The fates.
const (
	Unexplained Fate = iota
	Kept
	Lost
)

// Entry is one or more consecutive reads of a key, at one node and on one path, that lack the same write.
type Entry struct {
	Key written.Key
	// First and Read are the first and the last of the reads.
	First, Read *histories.Operation
	// Missed is the first operation that showed a newer state than these reads.
	Missed *histories.Operation
	// Lacked has the writes that Read lacks, in order of invocation. The first was acknowledged before the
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
	// If Fate is Lost, Lost has the writes that are gone, and OwnWrite is a write that the reader had
	// acknowledged as leader.
	Lost     []*histories.Operation
	OwnWrite *histories.Operation

	// source answers questions about the key's other reads.
	source keyReads
}

// Write returns the first write that the entry lacks.
func (e *Entry) Write() *histories.Operation { return e.Lacked[0].Operation }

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
	Unexplained, Lost []*Entry
	// Behind has the nodes whose last read of a key was stale, and that have no final read of the key.
	Behind []Behind
	// Split is a sign of a split brain, or nil.
	Split *Split
}

// accountant has what the rules need besides an entry.
type accountant struct {
	Input
	faults  []recorded.Fault
	writers func(written.Key) *leaders.Writers
	// isCache says for each path whether it is seen to lag behind the state of its own node.
	isCache func() []bool
	// hasGlobalVersions reports whether all keys share one counter of versions, as in etcd.
	hasGlobalVersions func() bool
	// opaque caches the reads of the keys that Index cannot interpret, since they need searches.
	opaque map[written.Key]*growingReads
}

// NewAccount lists and explains the stale reads of a history.
func NewAccount(in Input) *Account { return accountWith(in, rules) }

func accountWith(in Input, table []rule) *Account {
	a := &accountant{Input: in, faults: recorded.Faults(in.History), writers: in.Timeline.Writers()}
	a.isCache = sync.OnceValue(a.findCaches)
	a.hasGlobalVersions = sync.OnceValue(func() bool { return !keysShareVersion(in.History) })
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
		case Unexplained:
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
	account.Behind = a.findBehind(last)
	account.Split = a.findSplit(ignoring)
	return account
}
