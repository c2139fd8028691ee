package checker

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The model mutex lets any client release a lock, as Knossos does. So this history is linearizable, since the release that
// timed out may have taken effect late:
//
//	client 1 acquires; its release times out; it releases again; client 2 acquires; client 3 acquires
//
// But clients 2 and 3 both believe that they hold the lock, which few users would call a pass.

// lockOfClient is a lock as one client uses it.
type lockOfClient struct{ key, process int32 }

// doubtsAboutHolders returns a doubt if two clients held a lock at once, although clients usually release only their own
// locks. It is for a history whose model was detected. A user who names the model accepts its meaning.
func doubtsAboutHolders(h *histories.History) []verdicts.Note {
	holdings, hasOwners := findHoldings(h)
	if !hasOwners {
		return nil
	}
	lastOfKey := map[int32]holding{}
	for _, next := range holdings {
		if last, isKnown := lastOfKey[next.acquire.Key]; isKnown && next.acquire.Completed < last.until {
			x := &explain.Explainer{History: h}
			text := fmt.Sprintf("two clients held the lock at once: %s, and %s. Only a release by another client explains that; "+
				"if any client may release this lock, set --model mutex", x.Text(recorded.IndexOf(h, last.acquire)), x.Text(recorded.IndexOf(h, next.acquire)))
			return []verdicts.Note{{Code: verdicts.CodeNotDecided, Text: text}}
		}
		lastOfKey[next.acquire.Key] = next
	}
	return nil
}

// A holding lasts from the end of a successful acquire until its client next uses that lock, or else to histories.Open.
type holding struct {
	acquire *histories.Operation
	until   int32
}

// findHoldings returns the holdings in the order of their beginnings. hasOwners is set if at least half of the releases end one.
func findHoldings(h *histories.History) (holdings []holding, hasOwners bool) {
	current := map[lockOfClient]int{}
	var releases, ownReleases int
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F == histories.Acquire && op.Outcome == histories.Failed { // a holder whose second attempt is refused keeps the lock
			continue
		}
		lock := lockOfClient{key: op.Key, process: op.Process}
		n, isHolder := current[lock]
		if isHolder {
			holdings[n].until = op.Invoked
			delete(current, lock)
		}
		switch {
		case op.F == histories.Acquire && op.Outcome == histories.Happened:
			current[lock] = len(holdings)
			holdings = append(holdings, holding{acquire: op, until: histories.Open})
		case op.F == histories.Release && isHolder:
			ownReleases++
			releases++
		case op.F == histories.Release && op.Outcome == histories.Happened:
			releases++
		}
	}
	slices.SortFunc(holdings, func(a, b holding) int { return int(a.acquire.Completed - b.acquire.Completed) })
	return holdings, 2*ownReleases >= releases
}
