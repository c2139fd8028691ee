package checker

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/narrate"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file explains the divergences of a verdict to the user. Suppose that the checks have found reads
// at n2 that no order of the writes explains. The verdict then has an Episode, which is a period in
// which one node served wrong reads on one read path. So far, the episode has only a placeholder step,
// which says that a read fits no order. This file replaces the placeholder by a story, such as "n2
// skipped the change of x to 2". It also adds a table of what each node held, in the field Copies.
//
// Package narrate does the writing. Its input is an anomaly's witness, the few operations that show the
// anomaly. Its output is a StoryBuilder, which has the story and can build the table. This file chooses
// the anomalies to pass to it, and stores the results in the verdict. In this file, a "proof" is always
// such an anomaly with its witness.
//
// Stories only explain a verdict and never change it. They are added last, since a story must know
// which writes are lost.

// maxStories is how many of the worst episodes get a story, besides the worst episode of each path.
// No report lists more.
//
// The limit is lifted once a split brain has been found. A split brain causes episodes at healthy
// nodes, which lack the writes of the node that was cut off. Only the story of such an episode
// moves the blame to the right node.
const maxStories = 50

// kindsWithStories are the kinds of anomalies that a story may explain. Other kinds, such as a
// cycle of transactions, have well-known names of their own. A story about their operations could
// be true, and yet not be the reason why a level is broken.
var kindsWithStories = []Kind{
	verdicts.KindConflict, verdicts.KindDualLeader, verdicts.KindPhantom, verdicts.KindFork, verdicts.KindRegress, verdicts.KindStuck, verdicts.KindUnconverged, verdicts.KindLost, verdicts.KindLostCommit, verdicts.KindNotLinearizable,
	verdicts.KindGarbage, verdicts.KindAbortedRead, verdicts.KindIncompatibleOrder, verdicts.KindLongFork,
	verdicts.KindInconsistentOffsets, verdicts.KindUnsent, verdicts.KindLostWrite, verdicts.KindOffsetReused,
}

// storyWriter adds the stories to one verdict.
type storyWriter struct {
	*narrate.Narrator
	v *draft
	// allowsAnomalies is set if the user accepts some kinds of anomalies. Stories are then taken
	// only from the verdict's proofs, because a search among other operations would find the
	// accepted anomalies again.
	allowsAnomalies bool
}

// addAllStories adds stories to the episodes, then for the first lost write, and then for each
// divergent path that still has none.
func (s storyWriter) addAllStories() {
	v := s.v
	splits := splitEpisodes{} // the split brains found so far
	// merged has the indexes of the episodes that became part of an earlier one.
	var merged []int
	for i := range v.Episodes {
		e := &v.Episodes[i]
		// The episodes are sorted with the worst first. Only the worst of each path have a
		// Proof, and only an episode with contradictory reads has a placeholder in Divergence.
		isWorstOfPath := e.Proof != nil
		deservesStory := isWorstOfPath || i < maxStories || len(splits) > 0
		switch {
		case e.Divergence != nil && deservesStory:
			if s.addEpisodeStory(e, splits) {
				merged = append(merged, i)
			}
		case isWorstOfPath && s.Data == narrate.Leaderships && !e.DeposedLeader:
			s.addTableForLaggingBroker(e)
		}
	}
	for _, i := range slices.Backward(merged) {
		v.Episodes = slices.Delete(v.Episodes, i, i+1)
	}
	s.addStoryOfFirstLoss()
	s.addStoryOfPath(cmp.Or(v.ReadPaths...), v)
	for _, name := range slices.Sorted(maps.Keys(v.paths)) {
		s.addStoryOfPath(name, v.paths[name])
	}
	s.introduceNames()
}

// introduceNames makes each story say what its names stand for, as in "broker b2".
func (s storyWriter) introduceNames() {
	if s.Data != narrate.Leaderships || len(s.v.Episodes)+len(s.v.OtherDivergences) == 0 {
		return
	}
	nouns := s.Nouns()
	for _, episodes := range [][]Episode{s.v.Episodes, s.v.OtherDivergences} {
		for i := range episodes {
			e := &episodes[i]
			story := e.KnownStory()
			story.Nouns = nouns
			e.Tell(story)
			if e.Divergence != nil {
				e.Divergence.Summary = nouns.Introduce(e.Divergence.Summary)
			}
		}
	}
}

// addEpisodeStory adds the story of an episode that has contradictory reads. It reports whether the
// episode was merged into an earlier episode of the same split brain, in which case the caller must
// remove it.
func (s storyWriter) addEpisodeStory(e *Episode, splits splitEpisodes) (isMerged bool) {
	// Step 1: find a story. Start from the episode's own proof. If the episode has none that shows a
	// divergence, start from its first contradictory read, which the placeholder names.
	firstWrongRead := e.Divergence.Facts[0].Index
	proof := e.Proof
	if proof == nil || !proof.Kind.Divergent() {
		proof = s.proofOfRead(e.Path, firstWrongRead)
	}
	builder := s.findStory(e.Path, proof)
	// The proof's witness may lack that read. If no story was found, add the read and try again.
	proofWithRead := s.proofForNarrator(e.Path, proof).With(firstWrongRead)
	isReadNew := len(proofWithRead.Parts) > len(proof.Witness)
	if builder == nil && isReadNew && slices.Contains(kindsWithStories, proof.Kind) {
		builder = s.FindStory(proofWithRead)
	}
	// Step 2: decide which node to blame. If the story is a split brain, the episode moves from the node
	// that answered to the node that was cut off. That applies only to the kind EpisodeContradiction.
	// Episodes about deposed leaders or rolled-back writes already name the right node.
	isSplitBrain := func() bool { return builder != nil && builder.Split != nil && e.Kind == verdicts.EpisodeContradiction }
	if isSplitBrain() {
		// The node that answered may also have a defect of its own, such as being stuck. A story about
		// that defect takes precedence, and the episode then stays with its node.
		builder = cmp.Or(s.findUnrelatedStory(e), builder)
	}
	// Step 3: store the story in the episode.
	switch {
	case isSplitBrain():
		isMerged = splits.addOrMerge(e, builder)
	case builder != nil:
		// The story says what the node did better than a count of its reads, except that it still acted as leader.
		isReplaced := func(step words.Step) bool {
			return step.Rank == words.Detail || (step.Rank == words.Behaviour && !e.DeposedLeader)
		}
		context := slices.DeleteFunc(slices.Clone(e.KnownStory().Steps), isReplaced)
		if builder.Story.Kind == divergence.TwoValues && len(e.Faults()) == 0 {
			// The episode may have only the later of two answers, long after the node that gave the first was cut off.
			context = append(context, incident.StepsOfCauses(s.History, incident.CutsDuring(s.History, recorded.Faults(s.History), builder.Evidence()))...)
		}
		setStory(e, builder, context)
	default:
		// No story fits, so the placeholder stays. The table still needs a builder.
		builder = s.BuildWithoutStory(proofWithRead, firstWrongRead)
	}
	// Step 4: add the table. Only the worst episode of each path has a Proof, and so gets a table.
	if e.Proof != nil {
		e.Proof = s.proofOfStory(builder, e.Proof, proof)
		e.Copies = builder.BuildTable(s.proofForNarrator(e.Path, e.Proof), s.causesOf(e))
	}
	return isMerged
}

// anomalyOfStory has the kind of anomaly that each kind of story shows.
var anomalyOfStory = map[divergence.Kind]Kind{
	divergence.Skipped: verdicts.KindFork, divergence.WentBack: verdicts.KindRegress, divergence.NeverCaughtUp: verdicts.KindStuck,
	divergence.OppositeOrders: verdicts.KindFork, divergence.TwoValues: verdicts.KindConflict, divergence.SplitBrain: verdicts.KindFork,
	divergence.Lost: verdicts.KindLost, divergence.NeverWritten: verdicts.KindPhantom, divergence.ConflictingWrites: verdicts.KindConflict,
}

// proofOfStory returns the first of some anomalies, which may be nil, that is about the operations of a
// story. If there is none, it makes one from these operations. A story often goes beyond the anomaly from
// which it was found: of a stuck node, it tells the moment at which that node went back.
func (s storyWriter) proofOfStory(builder *narrate.StoryBuilder, anomalies ...*Anomaly) *Anomaly {
	story := &builder.Story
	if !story.IsTold() || s.Data == narrate.Logs { // stories of logs use only the operations of their anomaly
		return anomalies[0]
	}
	for _, a := range anomalies {
		if a == nil || a.Kind == verdicts.KindNotLinearizable || a.Kind == verdicts.KindStale { // these kinds say less than any story
			continue
		}
		fitsKind := story.Kind != divergence.Lost || a.Kind == verdicts.KindLost || a.Kind == verdicts.KindLostCommit || a.Kind == verdicts.KindRolledBack
		if fitsKind && builder.IsShownBy(s.proofForNarrator("", a)) {
			return new(*a)
		}
	}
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
	case builder.RestsOnFinalReads:
		proof.Kind = verdicts.KindUnconverged
	default:
		proof.Kind = anomalyOfStory[story.Kind]
	}
	return &proof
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

// findStory returns the story that a proof shows, or nil if there is none.
func (s storyWriter) findStory(path string, proof *Anomaly) *narrate.StoryBuilder {
	if !slices.Contains(kindsWithStories, proof.Kind) {
		return nil
	}
	return s.FindStory(s.proofForNarrator(path, proof))
}

// setStory sets the story of an episode. context has the steps that are known besides, such as the fault.
func setStory(e *Episode, builder *narrate.StoryBuilder, context []words.Step) {
	e.Divergence = new(builder.Story)
	e.Tell(words.Story{Steps: slices.Concat(builder.Steps, context), Format: builder.TimeFormat})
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
			return f.Label() == candidate.Label() && f.FromMS != nil && candidate.FromMS != nil && *f.FromMS == *candidate.FromMS
		})
	})
}

// addStoryOfFirstLoss adds a story about the first lost write, unless the worst episode of some
// path is already about a loss.
func (s storyWriter) addStoryOfFirstLoss() {
	isAboutLoss := func(e Episode) bool {
		return e.Copies != nil && e.Divergence.IsTold() && e.Divergence.Kind == divergence.Lost
	}
	if len(s.Losses.Writes) == 0 || slices.ContainsFunc(s.v.Episodes, isAboutLoss) {
		return
	}
	write := &s.History.Operations[s.Losses.Writes[0]]
	const allPaths = -1
	proof := narrate.Proof{Parts: []narrate.Part{{Index: int(write.Invoked)}}, Path: allPaths}
	// If the write was rolled back, that anomaly has the read which shows it.
	rollback := s.rollbackOf(write)
	if rollback != nil {
		proof = s.proofForNarrator("", rollback)
		proof.Path = allPaths
	}
	if builder := s.FindStory(proof); builder != nil && builder.Story.Kind == divergence.Lost {
		// A loss concerns all paths. Give it the path of the worst episode, so that reports show
		// the two together.
		path := s.History.Paths[builder.ViolatingOp().Path]
		if ranked := s.v.RankedEpisodes(nil); len(ranked) > 0 {
			path = ranked[0].Path
		}
		s.addOtherDivergence(path, builder, rollback)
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
// verdict is the verdict on that path, or the whole verdict.
//
// It makes three attempts: a story from one of the path's anomalies, a story from the operations near
// the main anomaly, and a table without a story.
func (s storyWriter) addStoryOfPath(name string, verdict *draft) {
	if verdict.Class != ClassDivergent && verdict.ProvenLosses() == 0 {
		return
	}
	path := name
	if !slices.Contains(s.History.Paths, name) && name != verdicts.Together {
		path = "" // name is only a label for reads that have no path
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
	if len(withTables) == 0 && slices.Contains([]narrate.Data{narrate.Sets, narrate.Counters, narrate.Lists}, s.Data) {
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
	if builder := s.findStory(path, proof); builder != nil && builder.Story.Kind == divergence.ConflictingWrites && builder.Split == nil {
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
// anomaly from which it was found, or nil.
func (s storyWriter) addOtherDivergence(path string, builder *narrate.StoryBuilder, proof *Anomaly) {
	end := recorded.EndOf(builder.ViolatingOp())
	e := Episode{Node: builder.Story.Blamed, Path: path, Kind: verdicts.EpisodeContradiction, Proof: s.proofOfStory(builder, proof)}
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
		return recorded.IndexOf(s.History, &recorded.InvokedAfter(s.History, int32(w.Index-1))[0])
	})
	if cuts := incident.CutsDuringWrites(s.History, faults, ops); len(cuts) > 0 {
		return cuts
	}
	onset := incident.OnsetOfProof(s.History, ops)
	return onset.Candidates(faults)
}

// proofForNarrator converts an anomaly to the form that package narrate takes.
func (s storyWriter) proofForNarrator(path string, a *Anomaly) narrate.Proof {
	p := narrate.Proof{
		Path:      int16(slices.Index(s.History.Paths, path)),
		ShowsLoss: a.Kind == verdicts.KindLostWrite || a.Kind == verdicts.KindOffsetReused,
	}
	for _, w := range a.Witness {
		p.Parts = append(p.Parts, narrate.Part{Index: w.Index, Log: w.Key, Message: w.Value, Offset: w.Version, IsSend: w.F == "send"})
	}
	for _, link := range a.Cycle {
		if !link.Key.IsNil() && a.Witness[link.From].F == "txn" {
			p.Keys = append(p.Keys, link.Key)
		}
	}
	return p
}

// addDivergenceStories adds the stories and the tables of what each node held to v, the verdict on
// h. It does nothing if package narrate does not understand the data of the model d. For the model
// Leadership, whose reads return who leads a Kafka partition, it also sets v.RecordsBehind: by how
// many records of the metadata log the reads lagged.
func (v *draft) addDivergenceStories(h *histories.History, d *catalog.Descriptor, o *Options, state prepare.State, lost narrate.Losses) {
	data, hasStories := narratedData(d, h)
	if !hasStories {
		return
	}
	h = h.Fork() // so that values added here do not get into the caller's history
	spec := prepare.SpecOf(h, d.Object, o)
	h, _ = prepare.WithDeletesAsWrites(h, &spec)
	n := &narrate.Narrator{History: h, Index: state.IndexOf(h, d, o), Data: data, Spec: spec, Names: o.Names, Losses: lost, IsSettled: recorded.Settled(h)}
	n.Losses.Any = v.ProvenLosses() > 0
	if d.ValuesAreLeaders {
		n.AsksBroker = leaders.ScopesOf(h, d.ValuesAreLeaders).AsBroker
		n.LogLag = recorded.NewLogLag(h)
		v.setRecordsBehind(h, n.LogLag)
	}
	storyWriter{Narrator: n, v: v, allowsAnomalies: len(o.Allowed) > 0}.addAllStories()
}

// narratedData returns what the keys of a history hold, and whether there are stories about such data.
func narratedData(d *catalog.Descriptor, h *histories.History) (data narrate.Data, hasStories bool) {
	switch kind := d.ValueKind(); {
	case d.ValuesAreLeaders:
		return narrate.Leaderships, true
	case kind == written.Sets:
		return narrate.Sets, true
	case kind == written.Counters:
		return narrate.Counters, true
	case kind == written.Opaque: // reads do not show which writes they include
		return 0, false
	case d.FirstState != nil: // the model has one initial value for all keys together
		return 0, false
	case d.Subject == verdicts.OfMessages:
		return narrate.Logs, true
	case d.CollectsElements:
		return narrate.Lists, true
	case slices.Contains(h.Functions, functions.Append.Name()): // a read returns no single write's value
		return 0, false
	}
	return narrate.Registers, true
}

// setRecordsBehind sets v.RecordsBehind for each node and path whose responses have offsets. lag is
// nil if no response has one.
func (v *draft) setRecordsBehind(h *histories.History, lag *recorded.LogLag) {
	if lag == nil {
		return
	}
	maxBehind := map[recorded.NodeAndPath]int64{}
	for i := range h.Operations {
		op := &h.Operations[i]
		if records, ok := lag.RecordsBehind(op); ok {
			at := recorded.NodeAndPath{Node: op.Node, Path: op.Path}
			maxBehind[at] = max(maxBehind[at], records)
		}
	}
	for at, records := range maxBehind {
		v.RecordsBehind = append(v.RecordsBehind, verdicts.RecordsBehind{h.Nodes[at.Node], h.Paths[at.Path], records})
	}
	slices.SortFunc(v.RecordsBehind, func(a, b verdicts.RecordsBehind) int {
		return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Node, b.Node))
	})
}

// An Episode is a period in which one node served wrong reads, so it first blames the node that
// answered. After a split brain that is misleading:
//
//	n1 is cut off, and acknowledges a write
//	n2 and n3 go on without that write, so their reads contradict it
//
// The reads of the healthy nodes n2 and n3 form the episodes, but n1 is at fault. The rest of this file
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
