package missed

import (
	"iter"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// growingReads lists the stale reads of a set, a list, a counter or any other object whose state keeps a
// trace of every change. One complete read shows that its node has caught up with all earlier changes.
// So each node has at most one entry on each path, for its reads after the last complete one.
type growingReads struct {
	*accountant
	key     written.Key
	writes  []written.Entry
	endings []ending
	// hidden has the entries that a later read would hide. list_hidden.go explains them, and addedAgain.
	addedAgain map[*histories.Operation]int32
	hidden     []Entry
	// elementsOfRead caches what certainlyLacks has unpacked.
	elementsOfRead map[*histories.Operation]map[histories.Datum]bool
}

// ending is how the reads of one copy end. complete is the last read that lacked nothing. firstStale and
// lastStale are later reads. Each may be nil.
type ending struct {
	complete, firstStale, lastStale *histories.Operation
	// missed is the first operation that showed a newer state than lastStale.
	missed *histories.Operation
	// last is the copy's last read. missedByResult is like missed, but only for the reads that returned the same as last.
	last, missedByResult *histories.Operation
	// elements has what lastStale returned, if the key is a set or a list.
	elements map[histories.Datum]bool
}

func (a *accountant) hasElements() bool { return a.Kind == written.Sets || a.HasLists }

func (a *accountant) newGrowingReads(key written.Key, reads []written.Entry) *growingReads {
	g := &growingReads{accountant: a, key: key, writes: a.Index.Writes(key)}
	g.elementsOfRead = map[*histories.Operation]map[histories.Datum]bool{}
	missedBy := g.missedByValue
	switch {
	case a.Kind == written.Sets:
		g.addedAgain = findAddedAgain(g.writes)
	case a.Kind == written.Counters || a.HasLists:
	case a.MayBeStale == nil:
		missedBy = func(read written.Entry) *histories.Operation { return a.FoundStale(key, read.Operation) }
	default:
		missedBy = g.missedBySearch(reads)
	}
	var copies [][]written.Entry
	numbers := map[int]int{}
	for _, read := range reads {
		c := a.copyOf(read.Operation)
		if numbers[c] == 0 {
			copies = append(copies, nil)
			numbers[c] = len(copies)
		}
		copies[numbers[c]-1] = append(copies[numbers[c]-1], read)
	}
	for _, reads := range copies {
		end := g.findEnding(reads, missedBy)
		g.endings = append(g.endings, end)
		g.hidden = append(g.hidden, g.entriesBeforeAddedAgain(reads)...)
		g.hidden = append(g.hidden, g.entriesOfShortSumsAtLeader(reads, end.complete)...)
		g.hidden = append(g.hidden, g.entryOfLastShortSumAtLeader(reads, end)...)
	}
	return g
}

// opaqueReads returns the reads of a key whose values only a search can interpret, such as a bank.
func (a *accountant) opaqueReads(key written.Key) *growingReads {
	if a.opaque == nil {
		a.opaque = map[written.Key]*growingReads{}
		reads := map[written.Key][]written.Entry{}
		for i := range a.History.Operations {
			op := &a.History.Operations[i]
			// A dequeue does not show which other elements still wait in the queue.
			showsState := a.Roles.Reads(op) && !functions.Named(a.History.Functions[op.F]).Changes()
			if op.Outcome == histories.Happened && showsState && a.Index.IsInformative(op) {
				reads[written.Key(op.Key)] = append(reads[written.Key(op.Key)], written.Entry{Operation: op, Datum: op.Result})
			}
		}
		for k := range written.Key(len(a.History.Keys)) {
			if a.Index.Register(k) == nil {
				a.opaque[k] = a.newGrowingReads(k, reads[k])
			}
		}
	}
	if g := a.opaque[key]; g != nil {
		return g
	}
	return a.newGrowingReads(key, nil)
}

// missedByValue returns the first operation before a read that showed a newer state, or nil.
func (g *growingReads) missedByValue(read written.Entry) *histories.Operation {
	return g.missedByValueOf(g.key, read.Operation)
}

func (a *accountant) missedByValueOf(key written.Key, read *histories.Operation) (first *histories.Operation) {
	for access := range written.Accesses(a.History, read) {
		if access.Key == key {
			first = written.FirstToComplete(first, a.Index.Missed(read, access))
		}
	}
	if first == nil || !first.Precedes(read) {
		return nil
	}
	return first
}

// maxSearchesPerKey limits the searches. Any further reads count as stale.
const maxSearchesPerKey = 64

// missedBySearch returns a function like missedByValue. A search does not say which change a stale read
// lacks, so the function returns the last one that was acknowledged before the read.
func (g *growingReads) missedBySearch(reads []written.Entry) func(written.Entry) *histories.Operation {
	type question struct {
		result histories.Datum
		last   *histories.Operation
	}
	isStale := map[question]bool{}
	return func(read written.Entry) *histories.Operation {
		q := question{read.Datum, g.lastAcknowledgedBefore(read.Operation)}
		if _, isKnown := isStale[q]; !isKnown && q.last != nil {
			isStale[q] = len(isStale) >= maxSearchesPerKey || g.MayBeStale(read.Operation, reads[0].Operation, g.writes)
		}
		if !isStale[q] {
			return nil
		}
		return q.last
	}
}

func (g *growingReads) lastAcknowledgedBefore(read *histories.Operation) *histories.Operation {
	for _, write := range slices.Backward(written.InvokedBetween(g.writes, 0, read.Invoked)) {
		if isAcknowledgedBefore(write, read) {
			return write.Operation
		}
	}
	return nil
}

// minSufficientSums is how many reads of a counter in a row must return a large enough sum to count as
// complete, if they overlap with additions. One read is not enough, because an addition that is still
// under way can make up for one that is lost.
const minSufficientSums = 16

// findEnding goes backwards through the reads of one copy, and stops at the first complete one.
func (g *growingReads) findEnding(reads []written.Entry, missedBy func(written.Entry) *histories.Operation) (end ending) {
	sufficientInARow := 0
	last := reads[len(reads)-1]
	end.last = last.Operation
	isUnchanged := true
	for _, read := range slices.Backward(reads) {
		missed := missedBy(read)
		isUnchanged = isUnchanged && missed != nil && read.Datum == last.Datum
		if isUnchanged {
			end.missedByResult = missed
		}
		if missed == nil {
			sufficientInARow++
			if g.Kind != written.Counters || sufficientInARow == minSufficientSums || !g.overlapsAcknowledgedWrite(read.Operation) {
				end.complete = read.Operation
				break
			}
			continue
		}
		sufficientInARow = 0
		end.firstStale = read.Operation
		if end.lastStale == nil {
			end.lastStale = read.Operation
			end.elements = g.elementsOf(read)
		}
		// A sum that stays one too low has lacked an addition since the first such read.
		if end.missed == nil || !g.hasElements() {
			end.missed = missed
		}
	}
	return end
}

func (g *growingReads) overlapsAcknowledgedWrite(read *histories.Operation) bool {
	begun := written.InvokedBetween(g.writes, 0, read.Completed)
	return slices.ContainsFunc(begun[max(0, len(begun)-maxConcurrentOperations):], func(write written.Entry) bool {
		return write.Outcome == histories.Happened && !write.Precedes(read)
	})
}

// elementsOf returns the elements that a read returned, or nil if the key is neither a set nor a list.
func (g *growingReads) elementsOf(read written.Entry) map[histories.Datum]bool {
	if !g.hasElements() {
		return nil
	}
	data := g.History.Data
	elements := map[histories.Datum]bool{}
	if !g.HasLists {
		data.Unpack(read.Datum).EachElement(func(element histories.Value) {
			if datum, isKnown := data.Find(element); isKnown { // else nobody has added it
				elements[datum] = true
			}
		})
		return elements
	}
	for step := range written.Accesses(g.History, read.Operation) {
		if step.Key != g.key || step.Kind != histories.StepList || step.Length == 0 {
			continue
		}
		// Reads that extend each other share one stored list, and this read has its first step.Length bytes.
		data.EachOfList(step.List, func(element histories.Datum, isKnown bool, length uint32) {
			if isKnown && length <= step.Length {
				elements[element] = true
			}
		})
	}
	return elements
}

func (g *growingReads) entries(yield func(Entry) bool) {
	for _, e := range g.hidden {
		if !yield(e) {
			return
		}
	}
	for _, end := range g.endings {
		if end.lastStale == nil {
			continue
		}
		e := Entry{Key: g.key, First: end.firstStale, Read: end.lastStale, Missed: end.missed, Lacked: g.lackedAt(end), source: g}
		if end.complete != nil && end.missed.Precedes(end.complete) {
			e.Had = end.complete
		}
		if !yield(e) {
			return
		}
	}
}

func (g *growingReads) lackedAt(end ending) (lacked []written.Entry) {
	if g.hasElements() {
		for _, write := range g.writes {
			if isAcknowledgedBefore(write, end.lastStale) && !end.elements[write.Datum] {
				lacked = append(lacked, write)
			}
		}
		return lacked
	}
	// Any change since the last complete read may be the missing one. If there is none, the node went back.
	last := g.lastAcknowledgedBefore(end.firstStale)
	if last == nil {
		return nil
	}
	from := int32(0)
	if end.complete != nil {
		from = min(end.complete.Invoked, last.Invoked)
	}
	return fromFirstAcknowledged(written.InvokedBetween(g.writes, from, last.Invoked+1), end.firstStale)
}

func (g *growingReads) showing(writes []written.Entry) iter.Seq[*histories.Operation] {
	// An element shows only itself. Without elements, a read must include all candidates.
	write := writes[len(writes)-1]
	if g.hasElements() {
		write = writes[0]
	}
	if _, isAddedAgain := g.addedAgain[write.Operation]; isAddedAgain {
		return slices.Values(g.showingBeforeAddedAgain(write))
	}
	return func(yield func(*histories.Operation) bool) {
		for _, end := range g.endings {
			if end.complete != nil && write.Precedes(end.complete) && !yield(end.complete) {
				return
			}
			if end.elements[write.Datum] && !yield(end.lastStale) {
				return
			}
		}
	}
}

func (g *growingReads) wasFreshAfter(position int32) bool {
	return slices.ContainsFunc(g.endings, func(end ending) bool { return end.complete != nil && end.complete.Invoked >= position })
}

func (g *growingReads) sourceOf(*histories.Operation) *histories.Operation { return nil }

func (g *growingReads) buildingOn(written.Entry, int32) []written.Entry { return nil }

// maxCachedReads limits growingReads.elementsOfRead, since each read may have very many elements.
const maxCachedReads = 64

func (g *growingReads) certainlyLacks(read *histories.Operation, write written.Entry) bool {
	if !g.hasElements() {
		return false
	}
	if g.elementsOfRead[read] == nil {
		if len(g.elementsOfRead) == maxCachedReads {
			clear(g.elementsOfRead)
		}
		g.elementsOfRead[read] = g.elementsOf(written.Entry{Operation: read, Datum: read.Result})
	}
	return !g.elementsOfRead[read][write.Datum]
}
