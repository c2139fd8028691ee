package verify

import (
	"errors"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// ErrLogMayLackWrite refuses the claim that the system's own log has every acknowledged write.
var ErrLogMayLackWrite = errors.New("the system's own log may lack an acknowledged write")

// LogHasAllWrites confirms that the system's own log has every acknowledged write.
func LogHasAllWrites(h *histories.History, log *histories.Log) error {
	record := newSystemRecord(h, histories.StoreHas{}, log)
	for i := range h.Operations {
		if op := &h.Operations[i]; changesKey(op) && !record.has(op) {
			return fmt.Errorf("%w: that of event %d", ErrLogMayLackWrite, op.Invoked)
		}
	}
	return nil
}

// changesKey reports whether an operation is an acknowledged write in a model that a log can describe.
func changesKey(op *histories.Operation) bool {
	return op.F != histories.Read && op.Outcome == histories.Happened
}

// isOnRecord reports whether the system itself is known to have each write that the read lacks.
func (m *miss) isOnRecord() bool {
	for write := range m.lackedWrites {
		if !m.record().has(write) {
			return false
		}
	}
	return m.record().has(m.write)
}

// systemRecord is what a system says about the writes that it has kept, in the event "store-has" or in its own log.
type systemRecord struct {
	h *histories.History
	// isInStore marks the keys that "store-has" names, and isExcepted the writes that it says are missing.
	isInStore  map[histories.Value]bool
	isExcepted map[histories.Pair]bool
	// unlogged says how many more times a value was acknowledged than the log has it for certain. It is nil without a
	// complete log. logged has the value to which the log gives each version.
	unlogged map[histories.Pair]int
	logged   map[versionOfKey]histories.Value
}

type versionOfKey struct {
	key     histories.Value
	version histories.Version
}

// newSystemRecord takes the system's own log, or nil.
func newSystemRecord(h *histories.History, store histories.StoreHas, log *histories.Log) systemRecord {
	r := systemRecord{h: h, isInStore: map[histories.Value]bool{}, isExcepted: map[histories.Pair]bool{}}
	for _, key := range store.Keys {
		r.isInStore[key] = true
	}
	for _, pair := range store.Except {
		r.isExcepted[pair] = true
	}
	if log == nil || !log.Complete {
		return r
	}
	r.unlogged = map[histories.Pair]int{}
	r.logged = map[versionOfKey]histories.Value{}
	for i := range h.Operations {
		if op := &h.Operations[i]; changesKey(op) {
			r.unlogged[r.pairOf(op)]++
		}
	}
	for i := range log.Writes {
		if w := &log.Writes[i]; !w.Uncertain {
			r.unlogged[histories.Pair{Key: w.Key, Value: w.Value}]--
			r.logged[versionOfKey{w.Key, w.Version}] = w.Value
		}
	}
	return r
}

func (r systemRecord) pairOf(write *histories.Operation) histories.Pair {
	value := valueLeftBy(write)
	if write.F == histories.Add || isAppend(r.h, write) {
		value = write.Argument
	}
	return histories.Pair{Key: r.h.Keys[write.Key], Value: r.h.Data.Unpack(value)}
}

// has reports whether the system certainly has an acknowledged write. If a value was acknowledged twice, the log must have
// it twice. Nor may the log have given the write's version to another value.
func (r systemRecord) has(write *histories.Operation) bool {
	pair := r.pairOf(write)
	if r.isExcepted[pair] {
		return false
	}
	if r.isInStore[pair.Key] {
		return true
	}
	value, isTaken := r.logged[versionOfKey{pair.Key, histories.At(write.Version)}]
	hasOtherValue := write.Version != histories.UnknownVersion && isTaken && value != pair.Value
	return r.unlogged != nil && r.unlogged[pair] <= 0 && !hasOtherValue
}
