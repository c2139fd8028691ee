package isolation

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Stale is a transaction that read a state of a key when a newer one was already known:
// to its writer, or to a transaction that had read it.
type Stale struct {
	Op     int32
	Key    int32 // an index into Data.StepKeys
	Missed int32 // the transaction whose return made the first newer state known
	Behind int32 // how many newer states were known, at least
}

// stale finds all transactions that read something old. If a transaction read several old
// states, it reports the one that had been old for longest.
func (h *history) stale() (all []Stale) {
	known := h.known()
	for i := range h.Operations {
		h.look()
		from, to, told := h.steps(int32(i))
		if !h.taken[i] || !told {
			continue
		}
		worst := Stale{Op: int32(i), Missed: nobody}
		for s := from; s < to; s++ {
			key, _, ok := h.external(int32(i), s)
			if !ok {
				continue
			}
			state := h.at[s] // with its own appends, which it has not missed
			k := &h.keys[key]
			states := known[h.knownAt(key, 0) : h.knownAt(key, k.read+1)+1]
			missed := states[state+1]
			if missed == nobody || h.Operations[missed].Completed > h.Operations[i].Invoked {
				continue
			}
			newer := sort.Search(len(states)-int(state)-1, func(n int) bool {
				by := states[int(state)+1+n]
				return by == nobody || h.Operations[by].Completed > h.Operations[i].Invoked
			})
			worst.Behind = max(worst.Behind, int32(newer))
			if worst.Missed == nobody || h.Operations[missed].Completed < h.Operations[worst.Missed].Completed {
				worst.Key, worst.Missed = key, missed
			}
		}
		if worst.Missed != nobody {
			all = append(all, worst)
		}
	}
	return all
}

// knownAt returns the index of a state in the result of known. A key has an index for each state up
// to the newest that was read, and one more, which all later states share.
func (h *history) knownAt(key int32, state uint32) uint32 {
	return h.keys[key].first + 2*uint32(key) + state
}

// known returns, for each state, the first transaction to return that wrote or read it or
// a newer one.
func (h *history) known() []int32 {
	known := slices.Repeat([]int32{nobody}, len(h.writers)+2*len(h.keys)+1)
	earlier := func(n uint32, i int32) {
		if known[n] == nobody || h.Operations[i].Completed < h.Operations[known[n]].Completed {
			known[n] = i
		}
	}
	for i := range h.Operations {
		from, to, _ := h.steps(int32(i))
		for s := from; s < to && h.Operations[i].Outcome == histories.Happened; s++ {
			if state := h.at[s]; state < silent {
				key, _ := h.Data.StepKey(s)
				earlier(h.knownAt(key, min(state, h.keys[key].read+1)), int32(i))
			}
		}
	}
	for key := range h.keys {
		first := h.knownAt(int32(key), 0)
		for n := h.knownAt(int32(key), h.keys[key].read+1); n > first; n-- {
			if known[n] != nobody {
				earlier(n-1, known[n])
			}
		}
	}
	return known
}
