package convert

import "slices"

// callerTable is a map from callers. Most files have few open calls at a time, and a list finds these
// faster than a map does. The zero value is empty.
type callerTable[V any] struct {
	callers []caller
	values  []V
	more    map[caller]V // the entries that did not fit into the list
}

const maxListedCallers = 32

func (t *callerTable[V]) len() int { return len(t.callers) + len(t.more) }

func (t *callerTable[V]) has(who caller) bool {
	if slices.Contains(t.callers, who) {
		return true
	}
	_, ok := t.more[who]
	return ok
}

// set adds an entry, or replaces it.
func (t *callerTable[V]) set(who caller, v V) {
	t.take(who)
	if len(t.callers) < maxListedCallers {
		t.callers = append(t.callers, who)
		t.values = append(t.values, v)
		return
	}
	if t.more == nil {
		t.more = map[caller]V{}
	}
	t.more[who] = v
}

// take removes an entry, and returns it.
func (t *callerTable[V]) take(who caller) (v V, ok bool) {
	at := slices.Index(t.callers, who)
	last := len(t.callers) - 1
	if at < 0 {
		if len(t.more) > 0 {
			v, ok = t.more[who]
			delete(t.more, who)
		}
		return v, ok
	}
	v = t.values[at]
	t.callers[at] = t.callers[last]
	t.values[at] = t.values[last]
	t.callers = t.callers[:last]
	t.values = t.values[:last]
	return v, true
}
