package causal

import (
	"fmt"
	"maps"
	"slices"
	"sort"
)

// choiceSteps limits the operations that are visited for all choices together.
const choiceSteps = 1 << 20

// tryChoices decides a causal level for a history with ambiguous reads. It tries the combinations of their
// sources, as many as it can. The first has the latest write that began before each read had ended.
func (r *registers) tryChoices(level Level, stop Stop) (best Result) {
	reads := slices.Sorted(maps.Keys(r.candidates))
	turns := make([]int, len(reads))
	for steps := 0; steps < choiceSteps && stop(0) == ""; steps += len(r.source) {
		result := r.tryChoice(reads, turns, stop)
		if result.Held >= level {
			return Result{Held: result.Held}
		}
		if result.Flaw == nil {
			break
		}
		if best.Flaw == nil || result.Held > best.Held {
			best = result
		}
		at := 0
		for ; at < len(reads) && turns[at] == len(r.candidates[reads[at]])-1; at++ {
			turns[at] = 0
		}
		if at == len(reads) {
			best.Flaw.IsOneOfMany = true
			return best
		}
		turns[at]++
	}
	first := r.operation(reads[0])
	return Result{Held: best.Held, Undecided: fmt.Sprintf(
		"the value %s, which event %d saw, was written more than once, and %d such reads may have seen too many combinations of writes; write each value once, or record versions",
		r.view.History.Data.Unpack(seenBy(first)), first.Invoked, len(reads))}
}

// tryChoice checks one combination. A turn counts the candidates of a read, backwards from its first choice.
func (r *registers) tryChoice(reads []int32, turns []int, stop Stop) Result {
	sources := make([]int32, len(reads))
	for at, i := range reads {
		all := r.candidates[i]
		latest := sort.Search(len(all), func(n int) bool { return all[n] != none && r.operation(i).Precedes(r.operation(all[n])) }) - 1
		sources[at] = all[(latest-turns[at]+2*len(all))%len(all)]
	}
	d, unexplained := r.withSources(reads, sources).dependencies()
	if unexplained != nil {
		return Result{Flaw: unexplained}
	}
	result, _ := checkCausal(d, stop)
	return result
}
