package incident

import (
	"slices"
	"sort"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// A possibleLoss is a read that lacks acknowledged writes, after which its node never shows that it got them:
//
//	write 1 at a
//	write 2 at a
//	read 1 at b
//	write 3
//	read 3 at b
//
// Most lapses are harmless: b is a follower that lags, and 2 was overwritten before anybody asked again. But if a was
// killed and b took the write of 3, then 2 may never have left a. This file finds the lapses of each kind of object, and
// lapse_doubts.go tells the two cases apart.
type possibleLoss struct {
	read *histories.Operation
	// lacked are the writes that the read lacks, in order of invocation. Not all of them were acknowledged before it.
	lacked []written.Entry
	// nextWrite is the write with which the key went on, or nil.
	nextWrite *histories.Operation
	// readsWith returns the reads that show that their node had the nth of the lacked writes.
	readsWith func(n int) []*histories.Operation
	// isOfSum is set for a counter, whose read lacks only some of the writes, and does not show which.
	isOfSum bool
}

// lossFinder adds the lapses of a history to an ApparentLoss.
type lossFinder struct {
	LossSearch
	faults           []recorded.Fault
	terms            termsByKey
	scopes           *leaders.Scopes
	onlyLeadersWrite bool
	result           ApparentLoss
	// versionsAreGlobal has the answer of hasGlobalVersions, or is nil until that is needed.
	versionsAreGlobal *bool
	// isCacheByPath has the answers of isCache by path, or is nil until the first is needed.
	isCacheByPath []bool

	// The other fields are about the key that is being searched.
	key           written.Key
	reads, writes []written.Entry
	keyTerms      []histories.Term
	followsFrom   map[int]int32 // caches oldLeaderFollowsFrom
}

func (f *lossFinder) searchKey(key written.Key) {
	f.key = key
	clear(f.followsFrom)
	f.reads = f.Index.Reads(key)
	f.writes = f.Index.Writes(key)
	f.keyTerms = f.terms.terms[f.scopes.LedKeyFor(key)]
	switch {
	case len(f.reads) == 0 || len(f.writes) == 0:
	case f.Kind == written.Counters:
		f.searchCounter()
	case f.Kind == written.Sets || f.HasLists:
		f.searchCollection()
	case f.Index.Register(key) != nil && !f.isOnlyLagOfFollowers(f.Index.Register(key)):
		f.searchRegister(f.Index.Register(key))
	}
}

// isOnlyLagOfFollowers is a quick test for the usual case. Without a fault or a change of leader, nothing puts a write at
// risk, and only a node that may lead can raise a doubt by lacking one.
func (f *lossFinder) isOnlyLagOfFollowers(register *written.Register) bool {
	hasOneTerm := f.termAt(f.writes[0].Operation) == len(f.keyTerms)-1 && len(f.keyTerms) <= 1
	if len(f.faults) > 0 || !hasOneTerm {
		return false
	}
	mayLead := make([]bool, len(f.History.Nodes))
	for _, write := range f.writes {
		mayLead[write.Node] = true
	}
	for _, term := range f.keyTerms {
		if node := slices.Index(f.History.Nodes, term.Node); node >= 0 {
			mayLead[node] = true
		}
	}
	return !slices.ContainsFunc(f.reads, func(read written.Entry) bool {
		if !mayLead[read.Node] {
			return false
		}
		missed := register.Missed(read)
		return missed != nil && missed.Precedes(read.Operation)
	})
}

// lastRead is the last read so far of a register at one node and path.
type lastRead struct {
	written.Entry
	state written.State
}

// searchRegister examines the last read of each state at each node and path, once under each leader.
func (f *lossFinder) searchRegister(register *written.Register) {
	readsByWrite := sync.OnceValue(func() map[*written.Write][]*histories.Operation {
		all := map[*written.Write][]*histories.Operation{}
		for i, read := range f.reads {
			write := register.StateOfRead(i).Write
			all[write] = append(all[write], read.Operation)
		}
		return all
	})
	// Without nodes, the reads of one stuck replica alternate with fresh reads. One explanation serves for all of them.
	type stateAtNode struct {
		node  int16
		term  int
		write *written.Write
	}
	explained := map[stateAtNode]bool{}
	// next is the write of the next state that is read at the same node and path. It may be nil.
	examine := func(last lastRead, next *written.Write) {
		read := last.Entry
		old := last.state
		if missed := register.MissedBy(old); missed == nil || !missed.Precedes(read.Operation) || !register.Explains(read) {
			return
		}
		first := f.countWritesBefore(old.Known)
		end := f.countWritesBefore(read.Invoked)
		state := stateAtNode{read.Node, f.termAt(read.Operation), old.Write}
		if first >= end || explained[state] {
			return
		}
		l := possibleLoss{read: read.Operation, lacked: f.writes[first:end], nextWrite: firstAcknowledged(f.writes[end:])}
		if next != nil {
			l.nextWrite = next.Operation
		}
		l.readsWith = func(n int) []*histories.Operation { return readsByWrite()[&register.Writes()[first+n]] }
		if f.classifyWrites(&l) {
			explained[state] = true
		}
	}
	paths := len(f.History.Paths)
	lastReads := make([]lastRead, len(f.History.Nodes)*paths)
	termBegan := int32(-1)
	laterTerms := f.keyTerms
	for i, read := range f.reads {
		for len(laterTerms) > 0 && laterTerms[0].Began.Position < read.Invoked {
			termBegan = laterTerms[0].Began.Position
			laterTerms = laterTerms[1:]
		}
		last := &lastReads[int(read.Node)*paths+int(read.Path)]
		state := register.StateOfRead(i)
		switch {
		case last.Operation == nil:
		case last.Datum != read.Datum || last.state.Write != state.Write:
			examine(*last, state.Write)
		case last.Invoked < termBegan:
			examine(*last, nil)
		}
		*last = lastRead{read, state}
	}
	for _, last := range lastReads {
		if last.Operation != nil {
			examine(last, nil)
		}
	}
}

// searchCollection examines the last read of a set or list at each node and path. Nothing overwrites an element, so
// earlier reads do not matter.
func (f *lossFinder) searchCollection() {
	h := f.History
	var lastReads []*histories.Operation
	var elements []map[histories.Value]bool
	for _, reads := range f.readsByCopy() {
		last := reads[len(reads)-1]
		lastReads = append(lastReads, last.Operation)
		elements = append(elements, f.elementsOf(last))
	}
	for i, read := range lastReads {
		l := possibleLoss{read: read, nextWrite: f.lastWriteIfAt(read.Node)}
		for _, write := range f.writes[:f.countWritesBefore(read.Invoked)] {
			if write.Precedes(read) && !elements[i][h.Data.Unpack(write.Datum)] {
				l.lacked = append(l.lacked, write)
			}
		}
		l.readsWith = func(n int) (reads []*histories.Operation) {
			for j, other := range lastReads {
				if elements[j][h.Data.Unpack(l.lacked[n].Datum)] {
					reads = append(reads, other)
				}
			}
			return reads
		}
		f.classifyWrites(&l)
	}
}

func (f *lossFinder) elementsOf(read written.Entry) map[histories.Value]bool {
	data := f.History.Data
	elements := map[histories.Value]bool{}
	if !f.HasLists {
		data.Unpack(read.Datum).EachElement(func(element histories.Value) { elements[element] = true })
		return elements
	}
	for step := range written.Accesses(f.History, read.Operation) {
		if step.Key != f.key || step.Kind != histories.StepList || step.Length == 0 {
			continue
		}
		data.EachOfList(step.List, func(element histories.Datum, isKnown bool, length uint32) {
			if isKnown && length <= step.Length {
				elements[data.Unpack(element)] = true
			}
		})
	}
	return elements
}

// searchCounter examines each node and path whose sum stays short until the end. Any addition since its last complete
// sum may be the one that it lacks.
func (f *lossFinder) searchCounter() {
	var lapses []possibleLoss
	var completeReads []*histories.Operation
	for _, reads := range f.readsByCopy() {
		complete, firstShort, lastShort := f.findShortSums(reads)
		first := 0
		if complete != nil {
			completeReads = append(completeReads, complete)
			first = f.countWritesBefore(complete.Invoked)
		}
		if lastShort != nil {
			lacked := f.writes[first:f.countWritesBefore(firstShort.Invoked)]
			lapses = append(lapses, possibleLoss{read: lastShort, lacked: lacked, nextWrite: f.lastWriteIfAt(lastShort.Node), isOfSum: true})
		}
	}
	for _, l := range lapses {
		l.readsWith = func(n int) []*histories.Operation {
			return slices.DeleteFunc(slices.Clone(completeReads), func(read *histories.Operation) bool { return !l.lacked[n].Precedes(read) })
		}
		f.classifyWrites(&l)
	}
}

// minFreshSums is how many sums in a row must be large enough to count as complete in a busy history. In a single
// sum, an addition that is under way can make up for one that is lost.
const minFreshSums = 16

// findShortSums returns the last of some reads that had every addition, and the first and last stale read after it. Each
// is nil if there is none.
func (f *lossFinder) findShortSums(reads []written.Entry) (complete, firstShort, lastShort *histories.Operation) {
	fresh := 0
	for _, read := range slices.Backward(reads) {
		if missed := f.Index.FirstMissed(read.Operation); missed != nil && missed.Precedes(read.Operation) {
			firstShort = read.Operation
			if lastShort == nil {
				lastShort = read.Operation
			}
			fresh = 0
			continue
		}
		fresh++
		if fresh == minFreshSums || !f.overlapsAcknowledgedWrite(read.Operation) {
			return read.Operation, firstShort, lastShort
		}
	}
	return nil, firstShort, lastShort
}

func (f *lossFinder) overlapsAcknowledgedWrite(read *histories.Operation) bool {
	begun := f.writes[:f.countWritesBefore(read.Completed)]
	return slices.ContainsFunc(begun[max(0, len(begun)-maxOpsSearched):], func(write written.Entry) bool {
		return write.Outcome == histories.Happened && !write.Precedes(read)
	})
}

// readsByCopy groups the reads of the key by node and path.
func (f *lossFinder) readsByCopy() (groups [][]written.Entry) {
	indexes := map[recorded.NodeAndPath]int{}
	for _, read := range f.reads {
		at := recorded.NodeAndPath{Node: read.Node, Path: read.Path}
		i, isKnown := indexes[at]
		if !isKnown {
			i = len(groups)
			indexes[at] = i
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], read)
	}
	return groups
}

// countWritesBefore counts the writes of the key that began before a position.
func (f *lossFinder) countWritesBefore(position int32) int {
	return sort.Search(len(f.writes), func(i int) bool { return f.writes[i].Invoked >= position })
}

// readsAfter returns the reads of the key that began after a position.
func (f *lossFinder) readsAfter(position int32) []written.Entry {
	return f.reads[sort.Search(len(f.reads), func(i int) bool { return f.reads[i].Invoked > position }):]
}

func firstAcknowledged(writes []written.Entry) *histories.Operation {
	for _, write := range writes {
		if write.Outcome == histories.Happened {
			return write.Operation
		}
	}
	return nil
}

// lastWriteIfAt returns the last acknowledged write of the key if a node took it, and otherwise nil.
func (f *lossFinder) lastWriteIfAt(node int16) *histories.Operation {
	for _, write := range slices.Backward(f.writes) {
		switch {
		case write.Outcome != histories.Happened:
		case write.Node == node:
			return write.Operation
		default:
			return nil
		}
	}
	return nil
}
