package histories

import "github.com/stalemate-io/stalemate/internal/algorithms/xslices"

const (
	fStoreHas   = "store-has"
	fieldExcept = "except"
)

// StoreHas records which acknowledged writes the system's durable store has kept. It is for systems
// whose reads are served from caches, such as Kafka's brokers. If every cache lacks a write, the
// reads alone cannot tell whether the write was lost or only never reached the caches.
type StoreHas struct {
	// Keys lists the keys for which the store has every acknowledged write that is not in Except.
	Keys []Value
	// Except are the acknowledged writes that the store lacks, each as a key and a value.
	Except []Pair
}

// Event returns the event "store-has". It applies to the whole history, whatever its position.
func (s StoreHas) Event() Event {
	e := Event{Process: Cluster, Type: Info, F: fStoreHas, Value: List(s.Keys...)}
	if len(s.Except) == 0 {
		return e
	}
	writes := xslices.ConvertAll(s.Except, func(write Pair) Value { return List(write.Key, write.Value) })
	e.Extra = []Field{{fieldExcept, List(writes...)}}
	return e
}

// StoreHas returns the union of all "store-has" events in the history. It ignores a whole event if
// its field "except" is malformed. Ignoring only that field would claim that the store has the very
// writes that the event meant to report as missing.
func (h *History) StoreHas() (s StoreHas) {
	for i := range h.Faults { // all events that are not from clients, not only faults
		e := &h.Faults[i]
		if e.F != fStoreHas {
			continue
		}
		except, ok := pairsIn(e.extraField(fieldExcept))
		if !ok {
			continue
		}
		keys, _ := e.Value.Elements()
		s.Keys = append(s.Keys, keys...)
		s.Except = append(s.Except, except...)
	}
	return s
}

// pairsIn converts a list such as [[k1 v1] [k2 v2]] into pairs. Nil counts as an empty list. ok is
// false if v has any other form.
func pairsIn(v Value) (pairs []Pair, ok bool) {
	elements, isList := v.Elements()
	if !isList {
		return nil, v.IsNil()
	}
	for _, element := range elements {
		both, _ := element.Elements()
		if len(both) != 2 {
			return nil, false
		}
		pairs = append(pairs, Pair{Key: both[0], Value: both[1]})
	}
	return pairs, true
}
