package checker

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/narrate"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// An Episode is a period in which one node served wrong reads, so it first blames the node that
// answered. After a split brain that is misleading:
//
//	n1 is cut off, and acknowledges a write
//	n2 and n3 go on without that write, so their reads contradict it
//
// The reads of the healthy nodes n2 and n3 form the episodes, but n1 is at fault. This file
// reassigns such episodes to the node that was cut off, and merges all episodes of one split brain.

// splitEpisode is an episode that a split brain explains.
type splitEpisode struct {
	*Episode
	// readers are the nodes that served the episode's reads.
	readers []string
}

// splitKey identifies a split brain on one read path, by the blamed node and the position at which
// the fault began.
type splitKey struct {
	blamed, path string
	faultStart   int32
}

// splitEpisodes has one episode for each split brain and path: the first that was added. Later
// episodes of that split brain are merged into it.
type splitEpisodes map[splitKey]*splitEpisode

// addOrMerge takes an episode and its story, which is the explanation that the user reads. The story
// must be about a split brain, so builder.Split is set.
//
// If e is the first episode of that split brain, e is reassigned to the node that the story blames.
// Otherwise e is merged into the first episode, and the caller must remove e. In both cases, the
// story's closing sentence is updated to count all reads so far.
func (all splitEpisodes) addOrMerge(e *Episode, builder *narrate.StoryBuilder) (isMerged bool) {
	key := splitKey{builder.Story.Blamed, e.Path, builder.Split.Fault.Start}
	first, isMerged := all[key]
	if isMerged {
		first.mergeReads(e)
	} else {
		first = &splitEpisode{Episode: e}
		all[key] = first
	}
	// Note the node that answered before blameSplit overwrites e.Node.
	if !slices.Contains(first.readers, e.Node) {
		first.readers = append(first.readers, e.Node)
		slices.Sort(first.readers)
	}
	if !isMerged {
		e.blameSplit(builder)
	}
	story := *first.Divergence
	story.After = fmt.Sprintf("The split brain explains %s%s at %s.",
		english.Count(first.ContradictoryReads, "contradictory read"), words.Prefixed(" on path ", first.Path), words.Nodes(first.readers))
	first.setStory(story)
	return isMerged
}

// blameSplit reassigns an episode to the node that accepted writes during a split brain, and makes
// the fault behind the split its only cause.
func (e *Episode) blameSplit(builder *narrate.StoryBuilder) {
	e.Node = builder.Story.Blamed
	e.Candidates = nil
	e.Fault = new(faultOf(&builder.Split.Fault.FaultSpan))
	story := builder.Story
	story.Before = incident.FaultSentence(builder.Split.Fault, e.Node)
	e.setStory(story)
}

// mergeReads adds the reads of another episode to e, and widens the time span of e to include them.
func (e *Episode) mergeReads(other *Episode) {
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
