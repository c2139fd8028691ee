package order

import (
	"slices"
	"sort"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/radix"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Any order that explains the reads shows ordered lag, so the checks take the first that they find. It may leave
// reads stale for no reason:
//
//	write 1  |------|
//	write 2    |------|
//	read 1               |--|    stale in the order 1, 2, and fresh in the order 2, 1
//
// Whoever asks which writes a read lacked needs a better order. This file improves the order of each key alone. The
// result still explains the key's operations, but the orders of different keys may no longer fit together.

// FreshestByKey splits a sequence by key, and rearranges each part so that few reads are stale. Reads after the
// position final stay fresh.
func FreshestByKey(h *histories.History, sequence []int32, final int32) [][]int32 {
	v := View{History: h, Keys: make([][]int32, len(h.Keys))}
	keys := make([]int32, len(h.Operations)) // read in one sweep, since the sequence jumps about
	writes := make([]int, len(h.Keys))
	for i := range h.Operations {
		keys[i] = h.Operations[i].Key
		if h.Operations[i].F != histories.Read {
			writes[keys[i]]++
		}
	}
	counts := make([]int, len(h.Keys))
	for _, i := range sequence {
		counts[keys[i]]++
	}
	for key, count := range counts {
		v.Keys[key] = make([]int32, 0, count)
	}
	for _, i := range sequence {
		v.Keys[keys[i]] = append(v.Keys[keys[i]], i)
	}
	v.eachKey(func(key int32) {
		k := keySequence{h: h, ops: v.Keys[key], final: final}
		if k.hasOneOrder() {
			return
		}
		k.postponeReads()
		k.postponeWrites(writes[key])
	})
	return v.Keys
}

// keySequence is the operations of one key, in an order that explains them.
type keySequence struct {
	h     *histories.History
	ops   []int32
	final int32
}

// hasOneOrder reports whether growing versions fix the place of every operation.
func (k *keySequence) hasOneOrder() bool {
	newest := histories.UnknownVersion
	for _, i := range k.ops {
		op := &k.h.Operations[i]
		if op.Version == histories.UnknownVersion || (op.F != histories.Read && op.Version <= newest) {
			return false
		}
		newest = op.Version
	}
	return true
}

// overwrites reports whether a change leaves a state that does not depend on the state before.
func (k *keySequence) overwrites(op *histories.Operation) bool {
	if op.F == histories.Write {
		return true
	}
	buildsOnState := op.F == histories.CAS || op.F == histories.Add || recorded.IsAppend(k.h, op)
	return !buildsOnState
}

// maxMove limits past how many writes an operation is moved.
const maxMove = 64

// postponeReads moves each read to the last write that it may have returned. In "write 1; write 2; write 1; read 1",
// a search puts the read after the first write.
func (k *keySequence) postponeReads() {
	ops := k.h.Operations
	writes := make([]int32, 0, len(k.ops))
	values := make([]histories.Datum, 0, len(k.ops)+1)
	begun := make([]int32, 0, len(k.ops)) // the latest invocation among the writes up to each
	// writesOfClient has indexes into writes.
	writesOfClient := map[int32][]int{}
	latest := int32(-1)
	hasInitialRead := false
	for _, i := range k.ops {
		if op := &ops[i]; op.F == histories.Read {
			hasInitialRead = hasInitialRead || len(writes) == 0
		} else {
			latest = max(latest, op.Invoked)
			if k.h.ClientsOverlap { // otherwise real time has the order of each client
				writesOfClient[op.Process] = append(writesOfClient[op.Process], len(writes))
			}
			writes = append(writes, i)
			values = append(values, recorded.ValueLeftBy(k.h, op))
			begun = append(begun, latest)
		}
	}
	if hasInitialRead {
		values = append(values, ops[k.ops[0]].Result)
	}
	if _, repeats := model.FirstPlaces(values); !repeats {
		return
	}
	// A place is the number of writes before an operation. No read may pass a later read of its observer, or a write
	// that its client sent afterwards. It may pass its client's earlier writes, as in "delete; read nil".
	type rankedOp struct{ op, rank int32 }
	ranked := make([]rankedOp, len(k.ops))
	placeOfObserver := map[Observer]int{}
	place := len(writes)
	for n, i := range slices.Backward(k.ops) {
		op := &ops[i]
		if op.F != histories.Read {
			ranked[n] = rankedOp{i, int32(2 * place)}
			place--
			continue
		}
		limit, _ := slices.BinarySearch(begun, op.Completed)
		if later, exists := placeOfObserver[ObserverOf(k.h, op)]; exists {
			limit = min(limit, later)
		}
		own := writesOfClient[op.Process]
		if next := sort.Search(len(own), func(n int) bool { return writes[own[n]] > i }); next < len(own) {
			limit = min(limit, own[next])
		}
		latestPlace := place
		for p := limit; p > max(place, limit-maxMove); p-- {
			if k.mayReturnStateAfter(op, writes[:p]) {
				latestPlace = p
				break
			}
		}
		placeOfObserver[ObserverOf(k.h, op)] = latestPlace
		ranked[n] = rankedOp{i, int32(2*latestPlace + 1)}
	}
	for n, r := range radix.Sorted(ranked, func(r rankedOp) int64 { return int64(r.rank) }) {
		k.ops[n] = r.op
	}
}

// mayReturnStateAfter reports whether a read fits the state that some writes leave.
func (k *keySequence) mayReturnStateAfter(read *histories.Operation, writes []int32) bool {
	last := &k.h.Operations[writes[len(writes)-1]]
	switch {
	case read.Version != histories.UnknownVersion && read.Version != last.Version:
		return false
	case k.overwrites(last), last.F == histories.CAS:
		return recorded.ValueLeftBy(k.h, last) == read.Result
	}
	return last.F != histories.Add && k.isBuiltByAppends(k.h.Data.Unpack(read.Result), writes)
}

// isBuiltByAppends reports whether a value is the last overwrite among some writes, followed by the later appends. It is
// false if all are appends, since the initial value is not known here.
func (k *keySequence) isBuiltByAppends(value histories.Value, writes []int32) bool {
	text, isText := value.AsString()
	elements, _ := value.Elements()
	for _, i := range slices.Backward(writes) {
		write := &k.h.Operations[i]
		if !recorded.IsAppend(k.h, write) {
			start := k.h.Data.Unpack(recorded.ValueLeftBy(k.h, write))
			if start.IsNil() {
				return text == "" && len(elements) == 0
			}
			if isText {
				return start == histories.String(text)
			}
			first, isList := start.Elements()
			return isList && slices.Equal(first, elements)
		}
		added := k.h.Data.Unpack(write.Argument)
		part, isPartText := added.AsString()
		switch {
		case isText && isPartText && strings.HasSuffix(text, part):
			text = strings.TrimSuffix(text, part)
		case len(elements) > 0 && elements[len(elements)-1] == added:
			elements = elements[:len(elements)-1]
		default:
			return false
		}
	}
	return false
}

// block is a write that overwrites its key, with the operations up to the next such write. Two blocks can change
// places without changing what any read returns.
type block struct {
	ops []int32
	// begun is the last invocation of a write, and known is the first completion of any operation.
	begun, known int32
	// lastRead is the last invocation of a read, and lastOwnRead is the last at the node of the write.
	lastRead, lastOwnRead int32
	hasVersion            bool
}

// neededUntil returns the position up to which the block should be the newest. A node hardly lags behind its own
// write, so its reads count in full. Other reads show only that the block had not been overwritten when it became known.
func (b *block) neededUntil() int32 { return max(b.begun, min(b.lastRead, b.known), b.lastOwnRead) }

// mayFollow reports whether b may come after the next block instead of before it.
func (k *keySequence) mayFollow(b, next *block) bool {
	isFixedByTime := b.known < next.begun
	isFixedByVersions := b.hasVersion || next.hasVersion
	wouldMakeFinalReadStale := next.lastRead > k.final
	if isFixedByTime || isFixedByVersions || wouldMakeFinalReadStale {
		return false
	}
	firstEnd := map[Observer]int32{} // of the reads of each observer
	hasTakenPart := map[int32]bool{} // by client
	for _, i := range b.ops {
		op := &k.h.Operations[i]
		hasTakenPart[op.Process] = k.h.ClientsOverlap
		if end, exists := firstEnd[ObserverOf(k.h, op)]; op.F == histories.Read && (!exists || op.Completed < end) {
			firstEnd[ObserverOf(k.h, op)] = op.Completed
		}
	}
	return !slices.ContainsFunc(next.ops, func(i int32) bool {
		op := &k.h.Operations[i]
		end, exists := firstEnd[ObserverOf(k.h, op)]
		observerWouldGoBack := op.F == histories.Read && exists && end < op.Invoked
		return hasTakenPart[op.Process] || observerWouldGoBack
	})
}

// postponeWrites moves each block after the blocks that are needed for a shorter time, where the history allows that.
func (k *keySequence) postponeWrites(maxBlocks int) {
	blocks := make([]block, 0, maxBlocks)
	from := slices.IndexFunc(k.ops, k.beginsBlock)
	isMoved := false
	for start := from; start >= 0 && start < len(k.ops); {
		b := k.blockAt(start)
		start += len(b.ops)
		at := len(blocks)
		for at > max(0, len(blocks)-maxMove) && blocks[at-1].neededUntil() > b.neededUntil() && k.mayFollow(&blocks[at-1], &b) {
			at--
			isMoved = true
		}
		blocks = slices.Insert(blocks, at, b)
	}
	if !isMoved {
		return
	}
	moved := make([]int32, 0, len(k.ops)-from)
	for i := range blocks {
		moved = append(moved, blocks[i].ops...)
	}
	copy(k.ops[from:], moved)
}

func (k *keySequence) beginsBlock(i int32) bool {
	op := &k.h.Operations[i]
	return op.F != histories.Read && k.overwrites(op)
}

func (k *keySequence) blockAt(start int) block {
	b := block{known: histories.Open}
	node := k.h.Operations[k.ops[start]].Node
	end := start
	for ; end < len(k.ops) && (end == start || !k.beginsBlock(k.ops[end])); end++ {
		op := &k.h.Operations[k.ops[end]]
		b.known = min(b.known, op.Completed)
		b.hasVersion = b.hasVersion || op.Version != histories.UnknownVersion
		if op.F != histories.Read {
			b.begun = max(b.begun, op.Invoked)
			continue
		}
		b.lastRead = max(b.lastRead, op.Invoked)
		if op.Node == node {
			b.lastOwnRead = max(b.lastOwnRead, op.Invoked)
		}
	}
	b.ops = k.ops[start:end]
	return b
}
