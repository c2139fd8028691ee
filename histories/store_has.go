package histories

const (
	fStoreHas   = "store-has"
	fieldExcept = "except"
)

// StoreHas says which writes to registers the system's store has kept. It is for systems in which reads go to
// caches, as with Kafka's brokers. If all caches lack a write, the reads alone cannot tell whether it is lost.
type StoreHas struct {
	// Keys are the keys of which the store has every acknowledged write, apart from those in Except.
	Keys []Value
	// Except are the acknowledged writes that the store lacks, each as a key and a value.
	Except []Pair
}

// Event returns the event "store-has". It holds for the whole history, wherever it stands.
func (s StoreHas) Event() Event {
	e := Event{Process: Cluster, Type: Info, F: fStoreHas, Value: List(s.Keys...)}
	if len(s.Except) == 0 {
		return e
	}
	writes := make([]Value, len(s.Except))
	for i, write := range s.Except {
		writes[i] = List(write.Key, write.Value)
	}
	e.Extra = []Field{{fieldExcept, List(writes...)}}
	return e
}

// StoreHas returns what the events "store-has" of the history say together. It ignores an event whose exceptions
// are malformed, since that would otherwise vouch for the very writes that it means to exclude.
func (h *History) StoreHas() (s StoreHas) {
	for i := range h.Faults {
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

// pairsIn converts a list of lists with two elements each. Nil counts as an empty list.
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
