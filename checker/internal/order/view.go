package order

import (
	"iter"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// View is a history seen through one read path: every operation that changes something,
// and only the reads that took the path. Operations are split by key, since
// every check except one-order handles one key at a time.
type View struct {
	History *histories.History
	// Keys holds, for each index into history.Keys, the operations on that key
	// as indexes into history.Operations, in order of invocation.
	Keys [][]int32
	path int16 // of the reads it shows, or everyPath
}

// Operations yields the operations of all keys in order of invocation. They are stored in
// this order, so going over all of them is much faster this way than key by key.
func (v *View) Operations(yield func(i int32, op *histories.Operation) bool) {
	all := v.History.Operations
	for i := range all {
		if onPath(&all[i], v.path) && !yield(int32(i), &all[i]) {
			return
		}
	}
}

type operationBatch [128]histories.Operation

// operationBatches spares onKey an allocation for each key, which adds up in a history with very many keys.
var operationBatches = sync.Pool{New: func() any { return new(operationBatch) }}

// onKey yields the operations of a key in order of invocation. Each is a copy that is valid only until the next.
//
// The operations of one key lie far apart, so each is a cache miss. Copying a batch in a tight loop lets the
// processor wait for many of them at once.
func (v *View) onKey(key int32) iter.Seq2[int32, *histories.Operation] {
	return func(yield func(int32, *histories.Operation) bool) {
		copies := operationBatches.Get().(*operationBatch)
		defer operationBatches.Put(copies)
		for rest := v.Keys[key]; len(rest) > 0; {
			batch := rest[:min(len(rest), len(copies))]
			rest = rest[len(batch):]
			for n, i := range batch {
				copies[n] = v.History.Operations[i]
			}
			for n, i := range batch {
				if !yield(i, &copies[n]) {
					return
				}
			}
		}
	}
}

// EveryPath is the path of a view that includes all reads.
const EveryPath int16 = -1

// NewView splits a history by key. All keys share one backing array, so that a view costs
// four bytes per operation, regardless of the number of keys.
func NewView(h *histories.History, path int16) View {
	counts := make([]int32, len(h.Keys)+1)
	taken := 0
	for i := range h.Operations {
		if op := &h.Operations[i]; onPath(op, path) {
			counts[op.Key+1]++
			taken++
		}
	}
	for k := range h.Keys {
		counts[k+1] += counts[k]
	}
	all := make([]int32, taken)
	v := View{History: h, Keys: make([][]int32, len(h.Keys)), path: path}
	for k := range h.Keys {
		v.Keys[k] = all[counts[k]:counts[k]:counts[k+1]]
	}
	for i := range h.Operations {
		if op := &h.Operations[i]; onPath(op, path) {
			v.Keys[op.Key] = append(v.Keys[op.Key], int32(i))
		}
	}
	return v
}

// onPath reports whether a view of path includes the operation.
func onPath(op *histories.Operation, path int16) bool {
	return path == EveryPath || op.F != histories.Read || op.Path == path
}

// eachKey calls do for every key that has operations, with one worker per processor.
func (v *View) eachKey(do func(key int32)) {
	var next atomic.Int64
	var workers sync.WaitGroup
	for range min(runtime.GOMAXPROCS(0), len(v.Keys)) {
		workers.Go(func() {
			for {
				key := int(next.Add(1)) - 1
				if key >= len(v.Keys) {
					return
				}
				if len(v.Keys[key]) > 0 {
					do(int32(key))
				}
			}
		})
	}
	workers.Wait()
}

func (v *View) countOperations() (count int) {
	for _, ops := range v.Keys {
		count += len(ops)
	}
	return count
}
