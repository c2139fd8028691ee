package checker

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/narrate"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// An Episode is a period in which one node served wrong reads on one read path. If no order of the writes explains these
// reads, this file gives the episode a story, such as "n2 skipped the change of x to 2". The story replaces a placeholder
// that only names the first wrong read. The worst episode of each path also gets a table of what each node held (Copies).
// divergences.go has the overview.

// maxStories is how many of the worst episodes get a story, besides the worst episode of each path.
// No report lists more.
//
// The limit is lifted once a split brain has been found. A split brain causes episodes at healthy
// nodes, which lack the writes of the node that was cut off. Only the story of such an episode
// moves the blame to the right node.
const maxStories = 50

// addStoriesOfEpisodes adds the stories and tables to the verdict's episodes, which must be sorted with the worst first.
// It relies on two marks that the checks have left: only the worst episode of each path has a Proof, and only an episode
// with contradictory reads has a Divergence.
func (s storyWriter) addStoriesOfEpisodes() {
	splits := splitEpisodes{} // the split brains found so far
	// merged has the indexes of the episodes that became part of an earlier one.
	var merged []int
	for i := range s.v.Episodes {
		e := &s.v.Episodes[i]
		isWorstOfPath := e.Proof != nil
		hasContradiction := e.Divergence != nil
		deservesStory := isWorstOfPath || i < maxStories || len(splits) > 0
		switch {
		case hasContradiction && deservesStory:
			if s.addEpisodeStory(e, splits) {
				merged = append(merged, i)
			}
		case isWorstOfPath && s.Data == narrate.Leaderships && !e.DeposedLeader:
			s.addTableForLaggingBroker(e)
		}
	}
	for _, i := range slices.Backward(merged) {
		s.v.Episodes = slices.Delete(s.v.Episodes, i, i+1)
	}
}

// addEpisodeStory adds the story of an episode that has contradictory reads. It reports whether the
// episode was merged into an earlier episode of the same split brain, in which case the caller must
// remove it.
func (s storyWriter) addEpisodeStory(e *Episode, splits splitEpisodes) (isMerged bool) {
	firstWrongRead := e.Divergence.Facts[0].Index // e.Divergence is still the placeholder, which names this read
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
		setStory(e, builder, s.stepsBesidesStory(e, builder))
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

// stepsBesidesStory returns the steps of an episode's text that are shown besides its new story, such as the fault.
func (s storyWriter) stepsBesidesStory(e *Episode, builder *narrate.StoryBuilder) []words.Step {
	// The story replaces the details, and the step that sums up the wrong reads (Behaviour). For a deposed leader that
	// step stays, since it says that the node still acted as leader.
	isReplaced := func(step words.Step) bool {
		return step.Rank == words.Detail || (step.Rank == words.Behaviour && !e.DeposedLeader)
	}
	context := slices.DeleteFunc(slices.Clone(e.KnownStory().Steps), isReplaced)
	if builder.Story.Kind == divergence.TwoValues && len(e.Faults()) == 0 {
		// Two nodes gave conflicting answers. The episode may have only the later answer, given long after the node with
		// the earlier one was cut off. So look for a cause during all operations of the story.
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

// setStory sets the story of an episode. context has the steps that are known besides, such as the fault.
func setStory(e *Episode, builder *narrate.StoryBuilder, context []words.Step) {
	e.Divergence = new(builder.Story)
	e.Tell(words.Story{Steps: slices.Concat(builder.Steps, context), Format: builder.TimeFormat})
}

// causesOf returns the faults that may have caused an episode, unless they are too many to show.
func (s storyWriter) causesOf(e *Episode) []histories.FaultSpan {
	const maxFaultsInTable = 2
	if len(e.Faults()) == 0 || len(e.Faults()) > maxFaultsInTable {
		return nil
	}
	// Find the history's own record of each fault, by its label and its start.
	return slices.DeleteFunc(s.History.FaultSpans(), func(span histories.FaultSpan) bool {
		candidate := faultOf(&span)
		return !slices.ContainsFunc(e.Faults(), func(f verdicts.Fault) bool {
			hasSameStart := f.FromMS != nil && candidate.FromMS != nil && *f.FromMS == *candidate.FromMS
			return hasSameStart && f.Label() == candidate.Label()
		})
	})
}
