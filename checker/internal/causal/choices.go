package causal

import (
	"fmt"
	"maps"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// choiceSteps limits the operations that are visited for all choices together.
const choiceSteps = 1 << 20

// tryChoices decides a causal level for a history with ambiguous reads. It tries the combinations of their
// sources, as many as it can, beginning with the most likely.
func (r *registerHistory) tryChoices(level Level, stop Stop) (best Result) {
	reads, likely := r.likelyChoice()
	turns := make([]int, len(reads))
	for steps := 0; steps < choiceSteps && stop(0) == ""; steps += len(r.source) {
		result := r.withChoice(reads, likely, turns).checkChoice(stop)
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

// likelyChoice returns the ambiguous reads, and for each the place of its most likely source among its
// candidates. That is the write with its version, or else the latest that began before the read had ended.
func (r *registerHistory) likelyChoice() (reads []int32, likely []int) {
	type state struct {
		key     int32
		version int64
	}
	reads = slices.Sorted(maps.Keys(r.candidates))
	likely = make([]int, len(reads))
	chosen := map[state]int{}
	for n, i := range reads {
		all := r.candidates[i]
		op := r.operation(i)
		seen := state{op.Key, op.Version}
		hasVersion := op.F == histories.Read && op.Version != histories.UnknownVersion
		if at, ok := chosen[seen]; hasVersion && (ok || r.versionOf(all[0]) == op.Version) {
			likely[n] = at
			continue
		}
		likely[n] = max(0, sort.Search(len(all), func(at int) bool { return all[at] != none && op.Precedes(r.operation(all[at])) })-1)
		if hasVersion {
			chosen[seen] = likely[n]
		}
	}
	return reads, likely
}

// withChoice returns a copy in which the ambiguous reads have a source. turns says which: for each read, 0
// chooses its likely candidate, 1 the candidate before that, and so on.
func (r *registerHistory) withChoice(reads []int32, likely, turns []int) *registerHistory {
	chosen := *r
	chosen.source = slices.Clone(r.source)
	chosen.version = slices.Clone(r.version)
	chosen.toldBy = maps.Clone(r.toldBy)
	chosen.initialToldBy = maps.Clone(r.initialToldBy)
	chosen.contradictedBy = maps.Clone(r.contradictedBy)
	for n, i := range reads {
		all := r.candidates[i]
		chosen.setSource(i, all[(likely[n]-turns[n]+len(all))%len(all)])
	}
	chosen.checkInitialVersions()
	return &chosen
}

func (r *registerHistory) checkChoice(stop Stop) Result {
	d, unexplained := r.buildDependencies()
	if unexplained != nil {
		return Result{Flaw: unexplained}
	}
	result, _ := checkCausal(d, stop)
	return result
}

// isSequentialByVersions reports whether the order of the versions explains the history, with the likely sources.
func (r *registerHistory) isSequentialByVersions(d *dependencies) bool {
	if reads, likely := r.likelyChoice(); len(reads) > 0 {
		r = r.withChoice(reads, likely, make([]int, len(reads)))
		d, _ = r.buildDependencies()
	}
	g := d.withOverwrites(nil)
	return !g.hasCycle() && confirmOrder(r.view, r.spec, slices.DeleteFunc(g.topologicalOrder(), func(i int32) bool {
		return len(d.writesOf(i)) == 0 && (r.source[i] == noRead || r.operation(i).F != histories.Read)
	}))
}
