package isolation

import (
	"cmp"
	"slices"
)

// searchInput is what a search needs to know about some transactions on registers. They and
// their keys and values have numbers of their own, so that a small part of a long history
// is cheap to search.
type searchInput struct {
	txns    []transaction // in order of invocation
	readers [][]int32     // by value, ascending
	current []int32       // by key: its value
}

// notRead stands for all values that no transaction of a problem read.
const notRead = 0

// transaction has the effects of a transaction on others.
type transaction struct {
	invoked int32
	due     int32        // when it had completed, or one that read from it
	after   []int32      // the writers of what it read, and of the versions before its own
	reads   []int32      // values
	writes  []finalWrite // by key
}

// finalWrite is a transaction's last write to a key.
type finalWrite struct {
	key, value int32
	blind      bool // the transaction had not read the key
}

// orderMatters reports whether it can matter that the write comes before another one to its
// key. If the transaction read the key, no other write can come between.
func (w finalWrite) orderMatters() bool { return w.blind && w.value != notRead }

// What a problem and its search need at most, in bytes.
const (
	transactionBytes = 128
	stepBytes        = 64
)

// problemOf returns the problem of some operations, in ascending order, of a partial history
// without findings. It leaves out what they read from others, so if it has no order, the
// history has none.
func (h *history) problemOf(ops []int32) *searchInput {
	for _, i := range ops {
		from, to, _ := h.steps(i)
		h.held += transactionBytes + stepBytes*int64(to-from)
	}
	h.need(0)
	p := &searchInput{txns: make([]transaction, len(ops)), readers: make([][]int32, notRead+1)}
	values := make(map[uint32]int32) // by the number of a state
	for t, i := range ops {
		p.txns[t].invoked = h.Operations[i].Invoked
		p.txns[t].due = h.Operations[i].Completed
	}
	for t := range ops {
		h.look()
		p.addReads(h, ops, int32(t), values)
	}
	keys := make(map[int32]int32)
	for t, i := range ops {
		h.look()
		p.addWrites(h, i, &p.txns[t], values, keys)
	}
	return p
}

func (p *searchInput) addReads(h *history, ops []int32, t int32, values map[uint32]int32) {
	x := &p.txns[t]
	for s, to, _ := h.steps(ops[t]); s < to; s++ {
		key, state, ok := h.external(ops[t], s)
		if !ok {
			continue
		}
		if state > 0 {
			writer, found := slices.BinarySearch(ops, h.writer(key, state))
			if !found {
				continue
			}
			x.after = append(x.after, int32(writer))
			p.txns[writer].due = min(p.txns[writer].due, h.Operations[ops[t]].Completed)
		}
		v := values[h.number(key, state)]
		if v == notRead {
			v = int32(len(p.readers))
			p.readers = append(p.readers, nil)
			values[h.number(key, state)] = v
		}
		if readers := p.readers[v]; len(readers) == 0 || readers[len(readers)-1] != t {
			p.readers[v] = append(readers, t)
			x.reads = append(x.reads, v)
		}
	}
}

func (p *searchInput) addWrites(h *history, i int32, x *transaction, values map[uint32]int32, keys map[int32]int32) {
	var read []int32 // keys
	from, to, _ := h.steps(i)
	for s := from; s < to; s++ {
		if key, state, ok := h.external(i, s); ok && values[h.number(key, state)] != notRead {
			read = append(read, key)
		}
	}
	slices.Sort(read)
	for s := from; s < to; s++ {
		key, changes := h.Data.StepKey(s)
		if !changes || h.middle[h.keys[key].first+h.at[s]-1] {
			continue
		}
		k, known := keys[key]
		if !known {
			k, p.current = int32(len(p.current)), append(p.current, values[h.number(key, 0)])
			keys[key] = k
		}
		_, updates := slices.BinarySearch(read, key)
		x.writes = append(x.writes, finalWrite{k, values[h.number(key, h.at[s])], !updates})
	}
	slices.SortFunc(x.writes, func(a, b finalWrite) int { return cmp.Compare(a.key, b.key) })
}

// addVersions adds the order of writes that versions show. pairs are sorted by their later
// writer.
func (p *searchInput) addVersions(ops []int32, pairs []olderWrite) {
	for t, i := range ops {
		n, _ := slices.BinarySearchFunc(pairs, i, func(o olderWrite, i int32) int { return cmp.Compare(o.by, i) })
		for ; n < len(pairs) && pairs[n].by == i; n++ {
			if before, ok := slices.BinarySearch(ops, pairs[n].writer); ok && before != t {
				p.txns[t].after = append(p.txns[t].after, int32(before))
			}
		}
	}
}
