package checker

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/narrate"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// addEpisodeStory adds the story of an episode that has contradictory reads. It reports whether the
// episode was merged into an earlier episode of the same split brain, in which case the caller must
// remove it.
func (s storyWriter) addEpisodeStory(e *Episode, splits splitEpisodes) (isMerged bool) {
	firstWrongRead := e.Divergence.Facts[0].Index // which the placeholder names
	// The search starts from the episode's own proof if that shows a divergence, and otherwise from that read.
	start := e.Proof
	if start == nil || !start.Kind.Divergent() {
		start = s.proofOfRead(e.Path, firstWrongRead)
	}
	builder := s.findStoryWithRead(e.Path, start, firstWrongRead)
	if movesBlame(e, builder) {
		// The node that answered may also have a defect of its own, such as being stuck. A story about
		// that defect takes precedence, and the episode then stays with its node.
		builder = cmp.Or(s.findUnrelatedStory(e), builder)
	}

	switch {
	case builder == nil:
		// No story fits, so the placeholder stays. The table still needs a builder.
		builder = s.BuildWithoutStory(s.proofForNarrator(e.Path, start).With(firstWrongRead), firstWrongRead)
	case movesBlame(e, builder):
		isMerged = splits.addOrMerge(e, builder)
	default:
		setStory(e, builder, s.contextOf(e, builder))
	}

	// Only the worst episode of each path has a Proof, and so gets a table.
	if e.Proof != nil {
		e.Proof = s.proofOfStory(builder, e.Proof, start)
		e.Copies = builder.BuildTable(s.proofForNarrator(e.Path, e.Proof), s.causesOf(e))
	}
	return isMerged
}

// findStoryWithRead is findStory for the proof of an episode. The proof's witness may lack the episode's first wrong read. If
// it then shows no story, the read is added for a second try.
func (s storyWriter) findStoryWithRead(path string, proof *Anomaly, read int) *narrate.StoryBuilder {
	if builder := s.findStory(path, proof); builder != nil {
		return builder
	}
	withRead := s.proofForNarrator(path, proof).With(read)
	isReadNew := len(withRead.Parts) > len(proof.Witness)
	if !isReadNew || !slices.Contains(kindsWithStories, proof.Kind) {
		return nil
	}
	return s.FindStory(withRead)
}

// movesBlame reports whether a story, which may be nil, moves an episode from the node that answered to a node that was cut
// off. Episodes about deposed leaders or rolled-back writes already name the right node.
func movesBlame(e *Episode, builder *narrate.StoryBuilder) bool {
	return builder != nil && builder.Split != nil && e.Kind == verdicts.EpisodeContradiction
}

// contextOf returns the steps that are told besides the story of an episode, such as the fault.
func (s storyWriter) contextOf(e *Episode, builder *narrate.StoryBuilder) []words.Step {
	// The story says what the node did better than a count of its reads, except that it still acted as leader.
	isReplaced := func(step words.Step) bool {
		return step.Rank == words.Detail || (step.Rank == words.Behaviour && !e.DeposedLeader)
	}
	context := slices.DeleteFunc(slices.Clone(e.KnownStory().Steps), isReplaced)
	if builder.Story.Kind == divergence.TwoValues && len(e.Faults()) == 0 {
		// The episode may have only the later of two answers, long after the node that gave the first was cut off.
		cuts := incident.CutsDuring(s.History, recorded.Faults(s.History), builder.Evidence())
		context = append(context, incident.StepsOfCauses(s.History, cuts)...)
	}
	return context
}

// proofOfRead returns a divergent anomaly of a path that includes the read invoked at position
// index. If the verdict lists none, it returns an anomaly that consists only of that read.
func (s storyWriter) proofOfRead(path string, index int) *Anomaly {
	for _, a := range cmp.Or(s.v.paths[verdicts.PathName(path)], s.v).Anomalies {
		if a.Kind.Divergent() && slices.ContainsFunc(a.Witness, func(w Witness) bool { return w.Index == index }) {
			return &a
		}
	}
	return &Anomaly{Kind: verdicts.KindNotLinearizable, Witness: []Witness{{Index: index}}}
}

// addTableForLaggingBroker adds the table of copies to the episode of a broker that only lagged, so that a
// reader can compare it with a divergence.
func (s storyWriter) addTableForLaggingBroker(e *Episode) {
	proof := s.proofForNarrator(e.Path, e.Proof)
	if _, _, namesLeader := words.Leadership(e.Proof.Witness[0].Value); !namesLeader {
		return
	}
	if builder := s.BuildForStaleRead(proof); builder != nil {
		e.Copies = builder.BuildTable(proof, s.causesOf(e))
	}
}
