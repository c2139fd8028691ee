package model

// stateTexts numbers the states of a machine that writes each as a text. The zero value is ready
// for use.
type stateTexts struct {
	next   []byte // the state that is being built
	states []string
	index  map[string]uint64
	size   int64 // bytes of all states
}

// numberOfNext returns the number of the state in next.
func (t *stateTexts) numberOfNext() uint64 {
	n, ok := t.index[string(t.next)]
	if !ok {
		if t.index == nil {
			t.index = map[string]uint64{}
		}
		n = uint64(len(t.states))
		t.states = append(t.states, string(t.next))
		t.index[t.states[n]] = n
		t.size += int64(len(t.next))
	}
	return n
}
