package checker

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/narrate"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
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
// Stories change no answer, class or count. They do rearrange the episodes, which may be merged, blame another node, or
// get another proof. They are added last, since a story must know which writes are lost.
//
// This file has the entry point and what all stories share. divergences_of_episodes.go adds the stories of episodes,
// divergences_of_splits.go those of a split brain, and divergences_other.go those that belong to no episode.
//
// A parameter called path is the read path as Episode.Path has it, so it is empty for reads without one.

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
	// The whole verdict gets its turn first, under the name of its first path, and then each path's own verdict.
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
	addsNoOperations := !story.IsTold() || s.Data == narrate.Logs // stories of logs use only those of their anomaly
	if addsNoOperations && anomalies[0] != nil {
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
	for _, link := range a.Cycle {
		if !link.Key.IsNil() && a.Witness[link.From].F == "txn" {
			p.Keys = append(p.Keys, link.Key)
		}
	}
	return p
}
