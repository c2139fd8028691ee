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

// A possibleLoss is a read that lacks acknowledged writes, after which its node never shows that it
// received them. Here n2 never shows the 2:
//
//	write 1 at n1
//	write 2 at n1
//	read 1 at n2
//	write 3
//	read 3 at n2
//
// Usually that is harmless: n2 is a follower that lags, and the value 2 was overwritten before n2
// was read again. But if n1 was killed and n2 accepted the write of 3, then the 2 may never have
// left n1.
//
// This file only finds such reads, with searchRegister, searchCollection (for sets and lists) and
// searchCounter. Each passes its finds to classifyWrites, which tells lag from loss, and records the
// result.
type possibleLoss struct {
	read *histories.Operation
	// lacked are the writes that the read lacks, in order of invocation. The list may include writes
	// that had not been acknowledged when the read began.
	lacked []written.Entry
	// nextWrite is the write that the key continued with (the write of 3 above), or nil.
	nextWrite *histories.Operation
	// readsWith returns the reads, at any node, that include the write lacked[n]. classifyWrites
	// looks among them for evidence that the write was kept after all.
	readsWith func(n int) []*histories.Operation
	// isCounter is set for a counter. Its read lacks only some of the writes, and does not show which.
	isCounter bool
}

// lossFinder searches a history for possible losses, one key at a time, and collects the result.
type lossFinder struct {
	LossSearch
	faults           []recorded.Fault
	terms            termsByKey
	scopes           *leaders.Scopes
	onlyLeadersWrite bool
	result           ApparentLoss
	// versionsAreGlobal caches the result of hasGlobalVersions. It is nil until first needed.
	versionsAreGlobal *bool
	// isCacheByPath caches the results of isCache. It is nil until first needed.
	isCacheByPath []bool

	// The other fields are about the key that is being searched.
	key           written.Key
	reads, writes []written.Entry
	keyTerms      []histories.Term // who led the key when
	followsFrom   map[int]int32    // caches oldLeaderFollowsFrom
}

// searchKey looks for possible losses in one key, with the method that suits its data type.
func (f *lossFinder) searchKey(key written.Key) {
	f.key = key
	clear(f.followsFrom)
	f.reads = f.Index.Reads(key)
	f.writes = f.Index.Writes(key)
	f.keyTerms = f.terms.terms[f.scopes.LedKeyFor(key)]
	switch {
	case len(f.reads) == 0 || len(f.writes) == 0:
		// There is nothing to compare.
	case f.Kind == written.Counters:
		f.searchCounter()
	case f.Kind == written.Sets || f.HasLists:
		f.searchCollection()
	case f.Index.Register(key) != nil && !f.isOnlyLagOfFollowers(f.Index.Register(key)):
		f.searchRegister(f.Index.Register(key))
	}
}

// isOnlyLagOfFollowers reports whether the search of a register can be skipped, as it can in most
// healthy histories. Without a fault or a change of leader, a missing write is suspicious only at a
// node that may be the leader. So it is enough to check that no such node served a stale read.
func (f *lossFinder) isOnlyLagOfFollowers(register *written.Register) bool {
	// A term is the time in which one node led. If the first write came before the only recorded
	// term, an unrecorded leader accepted it, so the leader did change.
	firstWriteIsInLastTerm := f.termAt(f.writes[0].Operation) == len(f.keyTerms)-1
	leaderNeverChanged := len(f.keyTerms) <= 1 && firstWriteIsInLastTerm
	if len(f.faults) > 0 || !leaderNeverChanged {
		return false
	}
	// A node may be the leader if it got a write, or is recorded as leader.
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

// previousRead is the most recent read of a register at one node and read path. state says which
// write it returned.
type previousRead struct {
	written.Entry
	state written.State
}

// searchRegister looks for possible losses in a register. Suppose that one node returns these values
// on one read path:
//
//	1 1 1 3 3
//
// Of the three reads of 1, the third lacks the most writes, so the first two need not be examined. In
// general, a read is examined only if it ends a run of equal values, or is the node's last read
// before a change of leader.
func (f *lossFinder) searchRegister(register *written.Register) {
	// readsByWrite maps each write to the reads that returned it. Most searches never need it.
	readsByWrite := sync.OnceValue(func() map[*written.Write][]*histories.Operation {
		all := map[*written.Write][]*histories.Operation{}
		for i, read := range f.reads {
			write := register.StateOfRead(i).Write
			all[write] = append(all[write], read.Operation)
		}
		return all
	})
	// isOnlyLag saves repeated work in a history that names no nodes. All reads then seem to come
	// from one node, so a replica that is stuck at 1 gives the values 1 3 1 4 1 5. Every read of 1
	// ends a run there, and would be examined. So once classifyWrites finds that the writes after
	// the 1 were kept, reads of that 1 are skipped for the rest of the leader's term.
	type stateAtNode struct {
		node  int16
		term  int
		write *written.Write
	}
	isOnlyLag := map[stateAtNode]bool{}
	// examine takes the last read of a run, and passes it to classifyWrites if it is stale. next is
	// the write whose value began the following run, or nil. In "1 1 1 3 3", last is the third read
	// of 1, and next is the write of 3.
	examine := func(last previousRead, next *written.Write) {
		read := last.Entry
		old := last.state
		missed := register.MissedBy(old)
		isStale := missed != nil && missed.Precedes(read.Operation)
		if !isStale || !register.Explains(read) { // a value that nobody wrote is a different anomaly
			return
		}
		// old.Known is when the value that the read returned was first known to be written. The read
		// lacks the writes that began between then and the start of the read.
		first := f.countWritesBefore(old.Known)
		end := f.countWritesBefore(read.Invoked)
		state := stateAtNode{read.Node, f.termAt(read.Operation), old.Write}
		if first >= end || isOnlyLag[state] {
			return
		}
		l := possibleLoss{read: read.Operation, lacked: f.writes[first:end], nextWrite: firstAcknowledged(f.writes[end:])}
		if next != nil {
			l.nextWrite = next.Operation
		}
		l.readsWith = func(n int) []*histories.Operation { return readsByWrite()[&register.Writes()[first+n]] }
		if wereKept := f.classifyWrites(&l); wereKept {
			isOnlyLag[state] = true
		}
	}
	// Go through the reads in order, and remember the previous read of each node and path. Only the
	// next read shows that the previous one ended a run. termBegan is the position of the latest
	// change of leader so far.
	paths := len(f.History.Paths)
	previousReads := make([]previousRead, len(f.History.Nodes)*paths)
	termBegan := int32(-1)
	laterTerms := f.keyTerms
	for i, read := range f.reads {
		for len(laterTerms) > 0 && laterTerms[0].Began.Position < read.Invoked {
			termBegan = laterTerms[0].Began.Position
			laterTerms = laterTerms[1:]
		}
		last := &previousReads[int(read.Node)*paths+int(read.Path)]
		state := register.StateOfRead(i)
		switch {
		case last.Operation == nil: // this is the first read at its node and path
		case last.Datum != read.Datum || last.state.Write != state.Write: // the value has changed
			examine(*last, state.Write)
		case last.Invoked < termBegan: // a new term has begun
			examine(*last, nil)
		}
		*last = previousRead{read, state}
	}
	// The last read of each node and path ends a run too.
	for _, last := range previousReads {
		if last.Operation != nil {
			examine(last, nil)
		}
	}
}

// searchCollection looks for possible losses in a set or list. It examines only the last read at each
// node and path, because nothing overwrites an element: a node that has received it still shows it.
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

// elementsOf returns the elements of the current key's set or list that a read returned.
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
		// Reads that extend each other share one stored list, and this read has its first step.Length bytes.
		data.EachOfList(step.List, func(element histories.Datum, isKnown bool, length uint32) {
			if isKnown && length <= step.Length {
				elements[data.Unpack(element)] = true
			}
		})
	}
	return elements
}

// searchCounter looks for possible losses in a counter:
//
//	add 1; read 1 at n2    a complete sum: it has every acknowledged addition
//	add 1; add 1
//	read 2 at n2           a short sum: it certainly lacks an addition
//	add 1; read 3 at n2    still short
//
// If the sum of a node is never complete again, the node may have lost an addition. A sum does not
// show which one. So every addition between the last complete sum and the first short sum is
// suspected, here the second and the third. Each node and read path is examined separately.
func (f *lossFinder) searchCounter() {
	var losses []possibleLoss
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
			losses = append(losses, possibleLoss{read: lastShort, lacked: lacked, nextWrite: f.lastWriteIfAt(lastShort.Node), isCounter: true})
		}
	}
	// A complete sum, at any node, includes every addition that was acknowledged before its read.
	for _, l := range losses {
		l.readsWith = func(n int) []*histories.Operation {
			return slices.DeleteFunc(slices.Clone(completeReads), func(read *histories.Operation) bool { return !l.lacked[n].Precedes(read) })
		}
		f.classifyWrites(&l)
	}
}

// minSufficientSums is how many reads in a row must return a large enough sum to count as complete,
// if they overlap with additions. One read is not enough, because an addition that is still under way
// can make up for one that is lost. The number is a judgement: a higher one overlooks fewer losses, but
// suspects more nodes that have in fact caught up.
const minSufficientSums = 16

// findShortSums takes the reads of a counter at one node and path, and looks at how they end:
//
//	short  complete  short       short  short
//	       complete  firstShort         lastShort
//
// The upper row has the sums in order, and the lower row the results. Each result is nil if there is
// no such read. The search goes backwards, and stops at the first complete sum that it meets.
func (f *lossFinder) findShortSums(reads []written.Entry) (complete, firstShort, lastShort *histories.Operation) {
	sufficientInARow := 0
	for _, read := range slices.Backward(reads) {
		if missed := f.Index.FirstMissed(read.Operation); missed != nil && missed.Precedes(read.Operation) {
			firstShort = read.Operation
			if lastShort == nil {
				lastShort = read.Operation
			}
			sufficientInARow = 0
			continue
		}
		// The sum is large enough. If no addition overlapped the read, that makes it complete.
		// Otherwise it takes minSufficientSums such reads in a row.
		sufficientInARow++
		if sufficientInARow == minSufficientSums || !f.overlapsAcknowledgedWrite(read.Operation) {
			return read.Operation, firstShort, lastShort
		}
	}
	return nil, firstShort, lastShort
}

// overlapsAcknowledgedWrite reports whether an acknowledged write ran at the same time as a read. It
// looks only at the last maxOpsSearched writes that began before the read ended.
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

// lastWriteIfAt returns the last acknowledged write of the key if it was sent to the given node, and
// otherwise nil. It is the nextWrite for sets, lists and counters. A node that still accepts writes
// at the end is probably the leader, so lag would not explain what it lacks.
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
