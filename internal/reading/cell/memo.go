package cell

// Memo remembers the last results of a function. Files use few words, and use them very often.
type Memo[K comparable, V any] struct {
	keys   [8]K
	values [8]V
	n      int
}

// Get returns the result for a key, and computes it unless it is remembered.
func (m *Memo[K, V]) Get(k K, compute func(K) V) V {
	for i := range min(m.n, len(m.keys)) {
		if m.keys[i] == k {
			return m.values[i]
		}
	}
	i := m.n % len(m.keys)
	m.keys[i], m.values[i] = k, compute(k)
	m.n++
	return m.values[i]
}

// Memoized returns a function that is like compute, but has a Memo.
func Memoized[K comparable, V any](compute func(K) V) func(K) V {
	var m Memo[K, V]
	return func(k K) V { return m.Get(k, compute) }
}
