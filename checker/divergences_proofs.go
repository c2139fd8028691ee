package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/narrate"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A story explains a divergence in words, such as "n2 went back to an older value" (see divergences.go). Package narrate
// derives it from an anomaly, whose witness is the few operations that show the violation. Reports then show an anomaly
// beside the story, as its proof. This file converts an anomaly to the input of package narrate, and afterwards chooses
// the anomaly to show.

// kindsWithStories are the kinds of anomalies that a story may explain. Other kinds, such as a
// cycle of transactions, have well-known names of their own. A story about their operations could
// be true, and yet not be the reason why a level is broken.
var kindsWithStories = []Kind{
	verdicts.KindConflict, verdicts.KindDualLeader, verdicts.KindPhantom, verdicts.KindFork, verdicts.KindRegress, verdicts.KindStuck, verdicts.KindUnconverged, verdicts.KindLost, verdicts.KindLostCommit, verdicts.KindNotLinearizable,
	verdicts.KindGarbage, verdicts.KindAbortedRead, verdicts.KindIncompatibleOrder, verdicts.KindLongFork,
	verdicts.KindInconsistentOffsets, verdicts.KindUnsent, verdicts.KindLostWrite, verdicts.KindOffsetReused,
}

// findStory returns the story that a proof shows, or nil if there is none.
func (s storyWriter) findStory(path string, proof *Anomaly) *narrate.StoryBuilder {
	if !slices.Contains(kindsWithStories, proof.Kind) {
		return nil
	}
	return s.FindStory(s.proofForNarrator(path, proof))
}

// allPaths is the value of narrate.Proof.Path that lets a story use the reads of every path.
const allPaths = -1

// proofForNarrator converts an anomaly to the form that package narrate takes. A path that the history lacks, such as
// verdicts.Together, stands for all paths.
func (s storyWriter) proofForNarrator(path string, a *Anomaly) narrate.Proof {
	p := narrate.Proof{Path: allPaths, ShowsLoss: a.Kind == verdicts.KindLostWrite || a.Kind == verdicts.KindOffsetReused}
	if n := slices.Index(s.History.Paths, path); n >= 0 {
		p.Path = int16(n)
	}
	for _, w := range a.Witness {
		p.Parts = append(p.Parts, narrate.Part{Index: w.Index, Log: w.Key, Message: w.Value, Offset: w.Version, IsSend: w.F == "send"})
	}
	// For a cycle of transactions, also pass on the keys through which they depend on each other.
	for _, link := range a.Cycle {
		if !link.Key.IsNil() && a.Witness[link.From].F == "txn" {
			p.Keys = append(p.Keys, link.Key)
		}
	}
	return p
}

// proofOfStory returns the anomaly to show beside a story. preferred and other are the candidates: the anomalies from
// which the search began. Either may be nil.
//
// A story can rest on other operations than its candidates. For example, the anomaly says that n2 is stuck, and has its
// last read. The story says that n2 went back, and has two earlier reads. The proof is then made from the story.
func (s storyWriter) proofOfStory(builder *narrate.StoryBuilder, preferred, other *Anomaly) *Anomaly {
	// A placeholder, and any story about messages, has only the operations of its anomaly.
	addsNoOperations := !builder.Story.IsTold() || s.Data == narrate.Logs
	if addsNoOperations && preferred != nil {
		return preferred
	}
	for _, candidate := range []*Anomaly{preferred, other} {
		if candidate != nil && s.proves(candidate, builder) {
			return new(*candidate)
		}
	}
	return s.newProof(builder)
}

// kindsOfLoss are the kinds of anomalies that can stand beside the story of a lost write.
var kindsOfLoss = []Kind{verdicts.KindLost, verdicts.KindLostCommit, verdicts.KindRolledBack}

// proves reports whether an anomaly can be shown as the proof of a story. It must have the story's operations, and its
// kind must be specific enough. For example, "not linearizable" does not prove that a write was lost.
func (s storyWriter) proves(a *Anomaly, builder *narrate.StoryBuilder) bool {
	saysLessThanAnyStory := a.Kind == verdicts.KindNotLinearizable || a.Kind == verdicts.KindStale
	omitsLoss := builder.Story.Kind == divergence.Lost && !slices.Contains(kindsOfLoss, a.Kind)
	return !saysLessThanAnyStory && !omitsLoss && builder.IsShownBy(s.proofForNarrator("", a))
}

// newProof makes an anomaly from the operations of a story.
func (s storyWriter) newProof(builder *narrate.StoryBuilder) *Anomaly {
	story := &builder.Story
	x := explain.Explainer{History: s.History}
	proof := Anomaly{Node: story.Blamed, Text: story.Summary, Witness: x.Witness(builder.Evidence()...)}
	if key := story.Facts[0].Key; !key.IsNil() {
		proof.Key = s.History.KeyLabel(key)
	}
	switch {
	case story.Kind == divergence.Lost && s.Data == narrate.Lists:
		proof.Kind = verdicts.KindLostCommit
	case story.Kind == divergence.Lost && builder.RestsOnLog:
		proof.Kind = verdicts.KindLogLost
	case builder.RestsOnNextLeader:
		proof.Kind = verdicts.KindRolledBack
	case builder.RestsOnFinalReads:
		proof.Kind = verdicts.KindUnconverged
	default:
		proof.Kind = anomalyOfStory[story.Kind]
	}
	return &proof
}

// anomalyOfStory has the kind of anomaly that each kind of story shows. It has all kinds but the placeholder.
var anomalyOfStory = map[divergence.Kind]Kind{
	divergence.Skipped: verdicts.KindFork, divergence.WentBack: verdicts.KindRegress, divergence.NeverCaughtUp: verdicts.KindStuck,
	divergence.OppositeOrders: verdicts.KindFork, divergence.TwoValues: verdicts.KindConflict, divergence.SplitBrain: verdicts.KindFork,
	divergence.Lost: verdicts.KindLost, divergence.NeverWritten: verdicts.KindPhantom, divergence.ConflictingWrites: verdicts.KindConflict,
}
