package incident

import (
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// registerOps has the successful reads and writes of one register, each in order of invocation. The
// search for stranded writes (stranded.go) uses it to compare the values that different nodes returned.
type registerOps struct {
	*written.Register
	reads, writes []opWithValue
}

// opWithValue is an operation, and the value that it wrote or returned. The value is a written.State,
// which says when the value was written, so that callers can tell which of two values is older.
type opWithValue struct {
	*histories.Operation
	value written.State
}

func newRegisterOps(index *written.Index, key written.Key) *registerOps {
	k := &registerOps{Register: index.Register(key)}
	reads := index.Reads(key)
	k.reads = make([]opWithValue, 0, len(reads))
	for i, read := range reads {
		k.reads = append(k.reads, opWithValue{read.Operation, k.StateOfRead(i)})
	}
	writes := k.Writes()
	k.writes = make([]opWithValue, 0, len(writes))
	for i := range writes {
		if write := &writes[i]; write.Outcome == histories.Happened {
			k.writes = append(k.writes, opWithValue{write.Operation, write.State()})
		}
	}
	return k
}

// stateOf returns what a successful operation wrote or returned.
func (k *registerOps) stateOf(op *histories.Operation) written.State {
	if write := k.WriteOf(op); write != nil {
		return write.State()
	}
	return k.StateReadBy(written.Entry{Operation: op, Datum: op.Result})
}

// countInvokedBefore counts the operations that began before a position.
func countInvokedBefore(ops []opWithValue, position int32) int {
	return sort.Search(len(ops), func(i int) bool { return ops[i].Invoked >= position })
}

// maxOpsSearched limits searches for an operation that should be nearby, to keep long histories fast.
const maxOpsSearched = 1000

// cachedRegisterOps returns a function that builds the registerOps of a key on first use.
func cachedRegisterOps(index *written.Index) func(key int32) *registerOps {
	cache := map[int32]*registerOps{}
	return func(key int32) *registerOps {
		if cache[key] == nil {
			cache[key] = newRegisterOps(index, written.Key(key))
		}
		return cache[key]
	}
}
