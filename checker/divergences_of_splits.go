package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/narrate"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// An Episode is a period in which one node served wrong reads, so it first blames the node that
// answered. After a split brain that is misleading:
//
//	n1 is cut off, and acknowledges a write
//	n2 and n3 go on without that write, so their reads contradict it
//
// The reads of the healthy nodes n2 and n3 form the episodes, but n1 is at fault. This file
// reassigns such episodes to the node that was cut off, and merges all episodes of one split brain.

// splitKey identifies a split brain on one read path, by the blamed node and the position at which
// the fault began.
type splitKey struct {
	blamed, path string
	faultStart   int32
}

// splitEpisodes has one episode for each split brain and path: the first that was added. Later
// episodes of that split brain are merged into it.
type splitEpisodes map[splitKey]*Episode

// addOrMerge takes an episode and its story, which is the explanation that the user reads. The story
// must be about a split brain, so builder.Split is set.
//
// If e is the first episode of that split brain, e is reassigned to the node that the story blames.
// Otherwise e is merged into the first episode, and the caller must remove e.
func (all splitEpisodes) addOrMerge(e *Episode, builder *narrate.StoryBuilder) (isMerged bool) {
	key := splitKey{builder.Story.Blamed, e.Path, builder.Split.Fault.Start}
	if first := all[key]; first != nil {
		mergeReads(first, e)
		return true
	}
	all[key] = e
	blameSplit(e, builder)
	return false
}

// blameSplit reassigns an episode to the node that accepted writes during a split brain, and makes
// the fault behind the split its only cause.
func blameSplit(e *Episode, builder *narrate.StoryBuilder) {
	e.Node = builder.Story.Blamed
	e.ClientCache = false
	e.Candidates = nil
	e.Fault = new(faultOf(&builder.Split.Fault.FaultSpan))
	setStory(e, builder, nil)
}

// mergeReads adds the reads of another episode to e, and widens the time span of e to include them.
func mergeReads(e *Episode, other *Episode) {
	e.StaleReads += other.StaleReads
	e.ContradictoryReads += other.ContradictoryReads
	e.VersionsBehind = max(e.VersionsBehind, other.VersionsBehind)
	e.LowerBounds = e.LowerBounds || other.LowerBounds
	if other.FirstEvent < e.FirstEvent {
		e.FirstEvent = other.FirstEvent
		e.FromMS = other.FromMS
	}
	if other.LastEvent > e.LastEvent {
		e.LastEvent = other.LastEvent
		e.ToMS = other.ToMS
	}
	if other.StalenessMS != nil && (e.StalenessMS == nil || *other.StalenessMS > *e.StalenessMS) {
		e.StalenessMS = other.StalenessMS
	}
}

// findUnrelatedStory returns the story of an episode's last read if that story blames the episode's
// own node, and is not about a split brain. Otherwise it returns nil.
//
// For example, n2 first lacks a write that the cut-off leader n1 acknowledged, which is the fault of
// n1. Later in the same episode n2 gets stuck. The episode should then still blame n2.
func (s storyWriter) findUnrelatedStory(e *Episode) *narrate.StoryBuilder {
	last := operationCompletedAt(s.History, int32(e.LastEvent))
	// With only one contradictory read, the split brain is all that there is to explain.
	if e.ContradictoryReads < 2 || last == nil {
		return nil
	}
	builder := s.findStory(e.Path, s.proofOfRead(e.Path, int(last.Invoked)))
	if builder == nil || builder.Split != nil || builder.Story.Blamed != e.Node {
		return nil
	}
	return builder
}

// operationCompletedAt returns the operation that ended at a position, or nil.
func operationCompletedAt(h *histories.History, position int32) *histories.Operation {
	// Operations are sorted by invocation. Search backwards from the last one that had begun by then.
	for i := len(h.Operations) - len(recorded.InvokedAfter(h, position)) - 1; i >= 0; i-- {
		if op := &h.Operations[i]; op.Completed == position {
			return op
		}
	}
	return nil
}
