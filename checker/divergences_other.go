package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/narrate"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// A story explains a divergence in words, such as "n2 skipped the change of x to 2" (see divergences.go). Most stories
// belong to an episode, which is a period in which one node served wrong reads. But some divergences have no episode: a
// lost write, a conflict between writes, and the anomalies of sets, counters and messages. This file adds their stories
// to Verdict.OtherDivergences. The entries of that list have the type Episode too.

// maxLossesTried limits the lost writes for which addStoryOfFirstLoss seeks a story.
const maxLossesTried = 20

// addStoryOfFirstLoss adds a story about the first lost write whose loss can be shown, unless the worst episode of some
// path is already about a loss.
func (s storyWriter) addStoryOfFirstLoss() {
	isAboutLoss := func(e Episode) bool {
		return e.Copies != nil && e.Divergence.IsTold() && e.Divergence.Kind == divergence.Lost
	}
	if slices.ContainsFunc(s.v.Episodes, isAboutLoss) {
		return
	}
	for _, lost := range s.Losses.Writes[:min(len(s.Losses.Writes), maxLossesTried)] {
		write := &s.History.Operations[lost]
		proof := narrate.Proof{Parts: []narrate.Part{{Index: int(write.Invoked)}}, Path: allPaths}
		// If the write was rolled back, that anomaly has the read which shows it.
		rollback := s.rollbackOf(write)
		if rollback != nil {
			proof = s.proofForNarrator("", rollback)
			proof.Path = allPaths
		}
		builder := s.FindStory(proof)
		if builder == nil || builder.Story.Kind != divergence.Lost {
			continue
		}
		// A loss concerns all paths. Give it the path of the worst episode, so that reports show
		// the two together.
		path := s.History.Paths[builder.ViolatingOp().Path]
		if ranked := s.v.RankedEpisodes(nil); len(ranked) > 0 {
			path = ranked[0].Path
		}
		s.addOtherDivergence(path, builder, rollback)
		return
	}
}

// rollbackOf returns the anomaly that shows that a new leader went on without a write, or nil.
func (s storyWriter) rollbackOf(write *histories.Operation) *Anomaly {
	for _, a := range s.v.Anomalies {
		if a.Kind == verdicts.KindRolledBack && len(a.Witness) > 0 && a.Witness[0].Index == int(write.Invoked) {
			return &a
		}
	}
	return nil
}

// addStoryOfPath adds a story for a path that is divergent or has lost writes, if none of its episodes
// has one. That is the usual case for sets, counters and messages, whose episodes have no stories.
// verdict is the verdict on that path, or the whole verdict. name is what reports call the path: one of the history's paths,
// verdicts.Together for all at once, or a label for the reads that have none.
func (s storyWriter) addStoryOfPath(name string, verdict *draft) {
	if verdict.Class != ClassDivergent && verdict.ProvenLosses() == 0 {
		return
	}
	path := name
	if !slices.Contains(s.History.Paths, name) && name != verdicts.Together {
		path = "" // name is the label for reads without a path
	}
	// withTables has the divergences of this path for which reports already show a table. The path
	// needs nothing more if one of them has a real story (IsTold), and not just a placeholder.
	withTables := slices.DeleteFunc(slices.Concat(s.v.Episodes, s.v.OtherDivergences), func(e Episode) bool {
		isOnPath := e.Path == path || verdict == s.v
		return e.Divergence == nil || e.Copies == nil || !isOnPath
	})
	if slices.ContainsFunc(withTables, func(e Episode) bool { return e.Divergence.IsTold() }) {
		s.addStoryOfConflict(path, verdict)
		return
	}
	// A story must not distract from the real failure. Suppose that the user requires only read
	// committed, and the history violates that level. Read committed allows divergence, so the story "n2
	// went back to an older value" would not explain the failure. In such a case the divergence is not
	// relevant, and a table that exists already is enough.
	//
	// The field Promise is the required level, and Kept says whether the history met it. A level that
	// implies ordered lag forbids divergence.
	requiredLevel := verdict.Promise
	isDivergenceRelevant := verdict.Kept != Violated || requiredLevel.Implies(OrderedLag)
	if len(withTables) > 0 && !isDivergenceRelevant {
		return
	}
	s.searchStoryOfPath(path, verdict, isDivergenceRelevant, len(withTables) > 0)
}

// searchStoryOfPath makes up to three attempts to explain a path that has no story yet, and adds the first result.
// isDivergenceRelevant is false if the path fails for another reason than its divergence. hasTable is set if reports
// already show a table of what each node held for this path.
func (s storyWriter) searchStoryOfPath(path string, verdict *draft, isDivergenceRelevant, hasTable bool) {
	// First attempt: the anomalies of the path.
	if builder, proof := s.findStoryAmongAnomalies(path, verdict); builder != nil {
		s.addOtherDivergence(path, builder, proof)
		return
	}
	if verdict.Class != ClassDivergent || len(verdict.Anomalies) == 0 {
		return
	}
	// Second attempt: the operations near the main anomaly.
	proof := mainProof(verdict)
	if isDivergenceRelevant && !s.allowsAnomalies {
		if builder := s.FindStoryNearby(s.proofForNarrator(path, proof)); builder != nil {
			s.addOtherDivergence(path, builder, nil)
			return
		}
	}
	// Third attempt: only a table, if the path has none yet.
	if !hasTable && slices.Contains([]narrate.Data{narrate.Sets, narrate.Counters, narrate.Lists}, s.Data) {
		s.addTableWithoutStory(path, proof)
	}
}

// addStoryOfConflict adds a story if the worst anomaly of a path is a conflict between writes. Such an
// anomaly has no wrong read, so the stories of the path's episodes are about something else.
func (s storyWriter) addStoryOfConflict(path string, verdict *draft) {
	if len(verdict.Anomalies) == 0 || verdict.Anomalies[0].Kind != verdicts.KindConflict {
		return
	}
	proof := &verdict.Anomalies[0]
	builder := s.findStory(path, proof)
	if builder != nil && builder.Story.Kind == divergence.ConflictingWrites && builder.Split == nil {
		s.addOtherDivergence(path, builder, proof)
	}
}

// findStoryAmongAnomalies returns the first story that an anomaly of the path shows, and that
// anomaly. Both are nil if there is none.
func (s storyWriter) findStoryAmongAnomalies(path string, verdict *draft) (*narrate.StoryBuilder, *Anomaly) {
	for _, a := range verdict.Anomalies {
		if builder := s.findStory(path, &a); builder != nil {
			return builder, &a
		}
	}
	// Cycles are not among kindsWithStories. But if a client reads a list and then a shorter one, a
	// cycle may be the only anomaly that shows it. So try cycles last, in a divergent verdict.
	for _, a := range verdict.Anomalies {
		if len(a.Cycle) == 0 || verdict.Class != ClassDivergent {
			continue
		}
		if builder := s.FindStory(s.proofForNarrator(path, &a)); builder != nil {
			return builder, &a
		}
	}
	return nil, nil
}

// mainProof returns the anomaly that says most about why a verdict is divergent: the first of a
// divergent kind, else the first violation of linearizability, else the first of all.
func mainProof(verdict *draft) *Anomaly {
	n := slices.IndexFunc(verdict.Anomalies, func(a Anomaly) bool { return a.Kind.Divergent() })
	if n < 0 {
		n = slices.IndexFunc(verdict.Anomalies, func(a Anomaly) bool { return a.Kind == verdicts.KindNotLinearizable })
	}
	return new(verdict.Anomalies[max(0, n)])
}

// addTableWithoutStory adds the table of copies for a proof that fits no story.
func (s storyWriter) addTableWithoutStory(path string, proof *Anomaly) {
	var conflicting []int
	// Only a divergent proof has conflicting reads. The reads of any other proof may just lag.
	if proof.Kind.Divergent() {
		for _, w := range proof.Witness {
			conflicting = append(conflicting, w.Index)
		}
	}
	builder := s.BuildWithoutStory(s.proofForNarrator(path, proof), conflicting...)
	if builder.ViolatingOp() != nil {
		builder.Story.Summary = words.Node("") + " " + verdicts.FitsNoOrder
		builder.Steps = []words.Step{words.NewStep(words.Behaviour, recorded.EndOf(builder.ViolatingOp()), words.Node(""), verdicts.FitsNoOrder)}
		s.addOtherDivergence(path, builder, proof)
	}
}

// addOtherDivergence adds a story that belongs to no episode to Verdict.OtherDivergences. proof is the
// anomaly from which it was found. If it is nil, one is made from the story.
func (s storyWriter) addOtherDivergence(path string, builder *narrate.StoryBuilder, proof *Anomaly) {
	end := recorded.EndOf(builder.ViolatingOp())
	e := Episode{Node: builder.Story.Blamed, Path: path, Kind: verdicts.EpisodeContradiction, Proof: s.proofOfStory(builder, proof, nil)}
	e.ClientCache = e.Node != "" && histories.IsClientCache(s.History, s.History.Paths[builder.ViolatingOp().Path])
	e.FirstEvent = int(end.Position)
	e.LastEvent = e.FirstEvent
	e.FromMS = words.KnownMS(end.Time)
	e.ToMS = e.FromMS
	if builder.Split != nil {
		blameSplit(&e, builder)
	} else {
		causes := s.causesOfProof(e.Proof)
		setCause(&e, causes)
		setStory(&e, builder, incident.StepsOfCauses(s.History, causes))
	}
	e.Copies = builder.BuildTable(s.proofForNarrator(path, e.Proof), s.causesOf(&e))
	s.v.OtherDivergences = append(s.v.OtherDivergences, e)
}

// causesOfProof returns the faults that may have caused an anomaly. If a node acknowledged one of its
// writes while it was cut off, that is the cause.
func (s storyWriter) causesOfProof(proof *Anomaly) []*recorded.Fault {
	faults := recorded.Faults(s.History)
	if len(faults) == 0 || len(proof.Witness) == 0 {
		return nil
	}
	ops := xslices.ConvertAll(proof.Witness, func(w Witness) int32 {
		return operationInvokedAt(s.History, w.Index)
	})
	if cuts := incident.CutsDuringWrites(s.History, faults, ops); len(cuts) > 0 {
		return cuts
	}
	onset := incident.OnsetOfProof(s.History, ops)
	return onset.Candidates(faults)
}

// operationInvokedAt returns the index in h.Operations of the operation that was invoked at a position of the history.
// Witness.Index is such a position.
func operationInvokedAt(h *histories.History, position int) int32 {
	fromThere := recorded.InvokedAfter(h, int32(position-1))
	return int32(len(h.Operations) - len(fromThere))
}
