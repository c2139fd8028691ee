package model

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// maxArrangeSteps limits the wrong turns in the search for an order of some updates.
const maxArrangeSteps = 1000

// updateOrderSearch is a search for an order of some updates that overdraws no account.
type updateOrderSearch struct {
	*moveLister
	at    []int64
	order []int32
	all   bool
	until int // the last step
}

// orderWithoutOverdraft puts updates into an order that agrees with real time and overdraws nothing. Updates of
// unknown outcome may be left out unless all is set.
func (s *moveLister) orderWithoutOverdraft(from []int64, updates []int32, all bool) (order []int32, found bool) {
	slices.Sort(updates)
	if !s.floor || len(updates) == 0 {
		return updates, true
	}
	a := updateOrderSearch{s, slices.Clone(from), make([]int32, 0, len(updates)+1), all, s.steps + len(updates) + maxArrangeSteps}
	found = a.orderRest(make([]int32, 0, len(updates)), updates)
	return a.order, found
}

// orderRest orders the updates that can come next, and the updates that begin later. It tries the first
// to complete, then the updates that pay into the account from which that one takes, then the others.
func (a *updateOrderSearch) orderRest(ready, later []int32) bool {
	first := noCall
	end := histories.Open
	for n := 0; n < len(ready) || (len(later) > 0 && a.calls[later[0]].Invoked < end); n++ {
		if n == len(ready) {
			ready = append(ready, later[0])
			later = later[1:]
		}
		if c := &a.calls[ready[n]]; c.Completed < end || (a.all && first == noCall) {
			first = ready[n]
			end = c.Completed
		}
	}
	if first == noCall {
		return true
	}
	a.steps++
	rank := func(i int32) int {
		switch {
		case i == first:
			return 0
		case a.changes[i].to == a.changes[first].from:
			return 1
		}
		return 2
	}
	last := len(ready) - 1
	for turn := range 3 {
		for n, i := range ready {
			c := a.changes[i]
			if rank(i) != turn || a.at[c.from] < c.amount || a.steps > a.until {
				continue
			}
			c.apply(a.at, 1)
			moved := ready[last]
			ready[n], a.order = moved, append(a.order, i)
			if a.orderRest(ready[:last], later) {
				return true
			}
			c.apply(a.at, -1)
			ready[last], ready[n], a.order = moved, i, a.order[:len(a.order)-1]
		}
	}
	return false
}
