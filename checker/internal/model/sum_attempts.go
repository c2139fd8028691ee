package model

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file runs the search of sum_search.go in attempts. No one way of ranking moves suits all histories: the balances of
// a bank rarely fit by chance, while the sum of a counter often does. So if an attempt gets no further, and no violation
// can be proven there, the next one goes back and ranks the moves differently.

// searchAttempt says how an attempt ranks moves, and how far it goes.
type searchAttempt struct {
	// readsBack is by how many reads it begins before the furthest node of the previous attempt.
	readsBack int
	// patience is for how many steps it may get no further.
	patience int
	// unknownPenalty is added to the score of a path for each update of unknown outcome.
	unknownPenalty int
	// lateReadCost is added to the cost of a move for each read that completes before the move's own.
	lateReadCost int
	// assumesOneReplica passes over the reads that begin after another one has completed, unless they fit as they are.
	assumesOneReplica bool
}

var firstAttempt = searchAttempt{patience: 200_000}

// laterAttempts returns the attempts that follow, in turn, while the search does not get past one place.
func (s *sumSearch) laterAttempts() []searchAttempt {
	if !s.rising {
		return []searchAttempt{
			{readsBack: 64, patience: 200_000, unknownPenalty: 6, lateReadCost: 2, assumesOneReplica: true},
			{readsBack: 128, patience: 400_000, unknownPenalty: 2, lateReadCost: 1},
			{readsBack: 512, patience: 400_000, unknownPenalty: 12, lateReadCost: 1, assumesOneReplica: true},
			{readsBack: 2048, patience: 400_000, unknownPenalty: 6, lateReadCost: 2, assumesOneReplica: true},
			{readsBack: 256, patience: 2_000_000},
		}
	}
	// A rising counter can never make up for an addition that it has used wrongly, and that may show only much later.
	// With this penalty, a path falls behind if it uses them faster than they time out.
	const maxPenalty = 100
	penalty := min(len(s.readsBySum)/max(len(s.unknown), 1), maxPenalty)
	return []searchAttempt{
		{readsBack: 1024, patience: 1_000_000, unknownPenalty: penalty},
		{readsBack: math.MaxInt, patience: 2_000_000, unknownPenalty: 2 * penalty},
	}
}

const (
	// All attempts together may take sumSteps, and sumCallSteps for each call that they have placed.
	sumSteps     = 10_000_000
	sumCallSteps = 1000
	// A proof of a violation may take quickProofSteps wherever an attempt is stuck, and lastProofSteps after the last one.
	quickProofSteps = 100_000
	lastProofSteps  = 2_000_000
)

// searchForOrder returns an order or a violation, or why it found neither.
func (o *sumHistory) searchForOrder(ctx context.Context) (Ruling, error) {
	return newSumSearch(o).runAttempts(ctx)
}

func (s *sumSearch) runAttempts(ctx context.Context) (Ruling, error) {
	s.beginAttempt(firstAttempt)
	var best *searchNode // the furthest node of all attempts
	var later []searchAttempt
	for {
		if order, found := s.run(ctx); found {
			return Ruling{Order: order}, nil
		}
		hasTriedAll := best == nil && len(s.queue) == 0 && s.furthest.depth < maxReadsBack
		if best == nil || s.furthest.depth > best.depth {
			best = s.furthest
			s.maxPlaced = best.placed
			later = s.laterAttempts()
			if r := s.refuteQuickly(ctx, s.suspectReads(best)); r.Kind != "" {
				return r, nil
			}
		}
		if hasTriedAll || len(later) == 0 || s.isOver(ctx) {
			break
		}
		s.beginAttempt(later[0])
		later = later[1:]
	}
	if r := s.refuteThoroughly(ctx, s.suspectReads(best)); r.Kind != "" {
		return r, nil
	}
	return Ruling{}, s.whyStuckAt(best)
}

// isOver reports whether no further attempt should be made.
func (s *sumSearch) isOver(ctx context.Context) bool {
	maxSteps := sumSteps + sumCallSteps*max(s.maxPlaced, s.furthest.placed)
	return s.steps > maxSteps || ctx.Err() != nil
}

// refuteQuickly looks for a violation among the reads at which an attempt is stuck.
func (s *sumSearch) refuteQuickly(ctx context.Context, suspects []int32) Ruling {
	s.steps += len(s.calls)
	return s.refuteByEarlierReads(ctx, suspects, quickProofSteps)
}

// refuteThoroughly looks for a violation after the last attempt.
func (s *sumHistory) refuteThoroughly(ctx context.Context, suspects []int32) Ruling {
	if len(suspects) == 0 {
		return Ruling{}
	}
	// If reads lag, one of the next may be stale enough for a simple proof.
	var later []int32
	for i := slices.Max(suspects) + 1; int(i) < len(s.calls) && len(later) < sumAnchors; i++ {
		if s.seen[i] != nil {
			later = append(later, i)
		}
	}
	if r := s.refuteByEarlierReads(ctx, suspects, lastProofSteps); r.Kind != "" {
		return r
	}
	if r := s.refuteByEarlierReads(ctx, later, 0); r.Kind != "" {
		return r
	}
	return s.refuteByStart(ctx, suspects, lastProofSteps)
}

// suspectReads returns the reads that may be the reason why no path gets past a node.
func (s *sumSearch) suspectReads(t *searchNode) (reads []int32) {
	if s.observerLists != nil {
		return nil // the proofs are about fresh reads
	}
	if !s.rising {
		s.goTo(t)
		reads, _ = s.unplaced.nextReads(nil)
		return reads
	}
	rest := s.readsBySum[t.depth:]
	if len(rest) == 0 {
		return nil
	}
	// The next few, and the last read that leaves as little to spare as the next one.
	const maxNext = 8
	last := 0
	for last+1 < len(rest) && s.spare[rest[last+1]] == s.spare[rest[0]] {
		last++
	}
	reads = append(reads, rest[:min(len(rest), maxNext)]...)
	return append(reads, rest[last])
}

// maxChoicesForOtherEngines is the number of sets of updates of unknown outcome beyond which no other engine is tried.
// Those try the sets one by one, and would only take much longer to give up.
const maxChoicesForOtherEngines = 1 << 20

// FewerUnknownSums is the remedy for a search of a bank or a counter that gave up.
const FewerUnknownSums = "record shorter histories, use fewer clients, or give them a longer timeout"

// whyStuckAt returns the error for a search that got no further than a node.
func (s *sumSearch) whyStuckAt(t *searchNode) error {
	s.goTo(t)
	_, limit := s.unplaced.nextReads(nil)
	choices := 1.0
	for _, class := range s.classes {
		begun := xslices.Count(class.calls, func(i int32) bool { return s.calls[i].Invoked < limit })
		choices *= float64(begun + 1)
	}
	if choices <= maxChoicesForOtherEngines || limit == histories.Open {
		return BeyondError("the fast engine found neither an order of the updates nor two reads that contradict them")
	}
	return fmt.Errorf("the search reached its limit on steps at event %d, where any of %d updates of unknown outcome may have taken effect; %s",
		limit, s.unknownBefore(limit), FewerUnknownSums)
}
