package checker

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/narrate"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/checker/isolation"
	"github.com/stalemate-io/stalemate/checker/logs"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/english"
)

// This file adds the stories of divergences to a verdict. That comes last, since a story must know which writes are lost.

// mostStories is how many episodes get a story, besides the worst of each path. No report lists more. After a split
// brain all get one, since any of them may be about a healthy node.
const mostStories = 50

// toldKinds are the anomalies that a story can stand for. Others, such as a cycle of transactions, have names of their
// own. A story among their operations could be true, and yet not be why a level is broken.
var toldKinds = []Kind{
	KindConflict, KindDualLeader, KindPhantom, KindFork, KindRegress, KindStuck, KindUnconverged, KindLost, KindLostCommit, KindNotLinearizable,
	Kind(isolation.Garbage), Kind(isolation.AbortedRead), Kind(isolation.IncompatibleOrder), Kind(isolation.LongFork),
	Kind(logs.InconsistentOffsets), Kind(logs.Unsent), Kind(logs.LostWrite), Kind(logs.OffsetReused),
}

// untoldDivergence returns the story of a contradictory read until more is known.
func untoldDivergence(h *histories.History, read *histories.Operation) *divergence.Story {
	node := h.Nodes[read.Node]
	return &divergence.Story{
		Kind: divergence.Other, Summary: words.Node(node) + " " + incident.FitsNoOrder, Outcome: divergence.Unknown,
		Facts: []divergence.Fact{{Role: divergence.Conflicting, Index: int(read.Invoked), Node: node, AtMS: words.KnownMS(read.Return)}},
	}
}

// storyteller adds the stories to one verdict.
type storyteller struct {
	*narrate.Narrator
	v *Verdict
	// allowsAnomalies is set if the verdict leaves out some kinds, which a search beyond its proofs would find again.
	allowsAnomalies bool
}

func (s storyteller) tellAll() {
	v := s.v
	splits := splitEpisodes{}
	var merged []int
	for i := range v.Episodes {
		switch e := &v.Episodes[i]; {
		case e.Divergence != nil && (e.Proof != nil || i < mostStories || len(splits) > 0):
			if s.tellEpisode(e, splits) {
				merged = append(merged, i)
			}
		case e.Proof != nil && s.Data == narrate.Leaderships && !e.DeposedLeader:
			s.showLag(e)
		}
	}
	for _, i := range slices.Backward(merged) {
		v.Episodes = slices.Delete(v.Episodes, i, i+1)
	}
	s.tellFirstLoss()
	s.tellPath(cmp.Or(v.ReadPaths...), v)
	for _, name := range slices.Sorted(maps.Keys(v.Paths)) {
		s.tellPath(name, v.Paths[name])
	}
}

// tellEpisode adds the story of an episode. It reports whether the episode was merged into an earlier one.
func (s storyteller) tellEpisode(e *Episode, splits splitEpisodes) (isMerged bool) {
	wrong := e.Divergence.Facts[0].Index
	proof := e.Proof
	if proof == nil || !proof.Kind.Divergent() {
		proof = s.proofOfRead(e.Path, wrong)
	}
	tale := s.tell(e.Path, proof)
	parts := s.partsOf(e.Path, proof).With(wrong)
	if tale == nil && len(parts.Parts) > len(proof.Witness) && slices.Contains(toldKinds, proof.Kind) {
		tale = s.FindStory(parts)
	}
	// Deposed leaders and rolled-back writes have episodes of their own kinds, which already name the right node.
	isOfSplit := func() bool { return tale != nil && tale.Split != nil && e.Kind == EpisodeContradiction }
	if isOfSplit() {
		tale = cmp.Or(s.ownFaultAfterSplit(e), tale)
	}
	switch {
	case isOfSplit():
		isMerged = splits.add(e, tale)
	case tale != nil:
		tale.Story.Before = e.Divergence.Before
		tale.Story.After = e.Divergence.After
		isOfTwo := tale.Story.Kind == divergence.OppositeOrders || tale.Story.Kind == divergence.TwoValues
		if isOfTwo && (tale.Story.Blamed == "" || tale.Story.Blamed != e.Node) {
			tale.Story.After = "" // it counts the reads of one of two nodes as wrong
		}
		e.setStory(tale.Story)
	default:
		tale = s.BuildWithoutStory(parts, wrong)
	}
	if e.Proof != nil {
		tale.AddProofToTable(s.partsOf(e.Path, e.Proof))
		e.Copies = tale.BuildTable(s.causesOf(e))
	}
	return isMerged
}

// proofOfRead returns a divergent anomaly that has a read. If the verdict lists none, the read stands alone.
func (s storyteller) proofOfRead(path string, index int) *Anomaly {
	for _, a := range cmp.Or(s.v.Paths[pathName(path)], s.v).Anomalies {
		if a.Kind.Divergent() && slices.ContainsFunc(a.Witness, func(w Witness) bool { return w.Index == index }) {
			return &a
		}
	}
	return &Anomaly{Kind: KindNotLinearizable, Witness: []Witness{{Index: index}}}
}

func (s storyteller) tell(path string, proof *Anomaly) *narrate.StoryBuilder {
	if !slices.Contains(toldKinds, proof.Kind) {
		return nil
	}
	return s.FindStory(s.partsOf(path, proof))
}

func (e *Episode) setStory(story divergence.Story) {
	e.Divergence = &story
	if !story.IsTold() {
		e.Text = english.Capitalized(story.Summary) + "."
		return
	}
	parts := slices.Concat([]string{story.Before}, story.Sentences, []string{story.WhyNotLag, story.After})
	e.Text = strings.TrimSpace(strings.Join(parts, " "))
}

// showLag adds the copies to the episode of a broker that was only behind, so that it can be compared with a divergence.
func (s storyteller) showLag(e *Episode) {
	proof := s.partsOf(e.Path, e.Proof)
	if _, _, namesLeader := words.Leadership(e.Proof.Witness[0].Value); !namesLeader {
		return
	}
	if tale := s.BuildForStaleRead(proof); tale != nil {
		e.Copies = tale.BuildTable(s.causesOf(e))
	}
}

// causesOf returns the faults that may have caused an episode, unless they are too many to show.
func (s storyteller) causesOf(e *Episode) []histories.FaultSpan {
	if len(e.Faults()) == 0 || len(e.Faults()) > 2 {
		return nil
	}
	return slices.DeleteFunc(s.History.FaultSpans(), func(span histories.FaultSpan) bool {
		own := faultOf(&span)
		return !slices.ContainsFunc(e.Faults(), func(f Fault) bool {
			return f.Label() == own.Label() && f.FromMS != nil && own.FromMS != nil && *f.FromMS == *own.FromMS
		})
	})
}

// tellFirstLoss tells of a lost write, if the worst episode of no path does.
func (s storyteller) tellFirstLoss() {
	tellsLoss := func(e Episode) bool {
		return e.Copies != nil && e.Divergence.IsTold() && e.Divergence.Kind == divergence.Lost
	}
	if len(s.Losses.Writes) == 0 || slices.ContainsFunc(s.v.Episodes, tellsLoss) {
		return
	}
	write := &s.History.Operations[s.Losses.Writes[0]]
	proof := narrate.Proof{Parts: []narrate.Part{{Index: int(write.Invoked)}}, Path: -1}
	if tale := s.FindStory(proof); tale != nil && tale.Story.Kind == divergence.Lost {
		// A loss concerns all paths. With that of the worst episode, it is ranked beside that episode.
		path := s.History.Paths[tale.ViolatingOp().Path]
		if ranked := s.v.RankedEpisodes(nil); len(ranked) > 0 {
			path = ranked[0].Path
		}
		s.addOther(path, tale, nil)
	}
}

// tellPath tells the divergence of a path whose episodes do not. Sets, counters and messages have no such episodes.
func (s storyteller) tellPath(name string, of *Verdict) {
	if of.Verdict != ClassDivergent && of.ProvenLosses() == 0 {
		return
	}
	path := name
	if !slices.Contains(s.History.Paths, name) && name != Together {
		path = ""
	}
	shown := slices.DeleteFunc(slices.Concat(s.v.Episodes, s.v.OtherDivergences), func(e Episode) bool {
		return e.Divergence == nil || e.Copies == nil || (e.Path != path && of != s.v)
	})
	if slices.ContainsFunc(shown, func(e Episode) bool { return e.Divergence.IsTold() }) {
		return
	}
	// If read committed is broken, a node that went back elsewhere is beside the point.
	anyStoryMatters := of.Kept != Violated || of.Promise.Implies(OrderedLag)
	if len(shown) > 0 && !anyStoryMatters {
		return
	}
	if tale, proof := s.tellAnomaly(path, of); tale != nil {
		s.addOther(path, tale, proof)
		return
	}
	if of.Verdict != ClassDivergent || len(of.Anomalies) == 0 {
		return
	}
	proof := mainProof(of)
	if anyStoryMatters && !s.allowsAnomalies {
		if tale := s.FindStoryNearby(s.partsOf(path, proof)); tale != nil {
			s.addOther(path, tale, nil)
			return
		}
	}
	if len(shown) == 0 && slices.Contains([]narrate.Data{narrate.Sets, narrate.Counters, narrate.Lists}, s.Data) {
		s.addUntold(path, proof)
	}
}

// tellAnomaly returns the first anomaly of a path that shows a story, or nil.
func (s storyteller) tellAnomaly(path string, of *Verdict) (*narrate.StoryBuilder, *Anomaly) {
	for _, a := range of.Anomalies {
		if tale := s.tell(path, &a); tale != nil {
			return tale, &a
		}
	}
	// A list that shrinks may show only as a cycle by the order of its client.
	for _, a := range of.Anomalies {
		if len(a.Cycle) == 0 || of.Verdict != ClassDivergent {
			continue
		}
		if tale := s.FindStory(s.partsOf(path, &a)); tale != nil {
			return tale, &a
		}
	}
	return nil, nil
}

// mainProof returns the anomaly that says most about why a verdict is divergent.
func mainProof(of *Verdict) *Anomaly {
	n := slices.IndexFunc(of.Anomalies, func(a Anomaly) bool { return a.Kind.Divergent() })
	if n < 0 {
		n = slices.IndexFunc(of.Anomalies, func(a Anomaly) bool { return a.Kind == KindNotLinearizable })
	}
	return new(of.Anomalies[max(0, n)])
}

// addUntold adds the table of a proof that fits no story.
func (s storyteller) addUntold(path string, proof *Anomaly) {
	var conflicting []int
	if proof.Kind.Divergent() { // the reads of another proof may only lag
		for _, w := range proof.Witness {
			conflicting = append(conflicting, w.Index)
		}
	}
	tale := s.BuildWithoutStory(s.partsOf(path, proof), conflicting...)
	if tale.ViolatingOp() != nil {
		tale.Story.Summary = words.Node("") + " " + incident.FitsNoOrder
		s.addOther(path, tale, proof)
	}
}

func (s storyteller) addOther(path string, tale *narrate.StoryBuilder, proof *Anomaly) {
	op := tale.ViolatingOp()
	e := Episode{Node: tale.Story.Blamed, Path: path, Kind: EpisodeContradiction, Proof: proof}
	e.FirstEvent = int(op.Completed)
	e.FromMS = words.KnownMS(op.Return)
	if op.Completed == histories.Open {
		e.FirstEvent = int(op.Invoked)
		e.FromMS = words.KnownMS(op.Call)
	}
	e.LastEvent = e.FirstEvent
	e.ToMS = e.FromMS
	e.setStory(tale.Story)
	if tale.Split != nil {
		e.blameSplit(tale)
	}
	e.Copies = tale.BuildTable(s.causesOf(&e))
	s.v.OtherDivergences = append(s.v.OtherDivergences, e)
}

func (s storyteller) partsOf(path string, a *Anomaly) narrate.Proof {
	p := narrate.Proof{
		Path:      int16(slices.Index(s.History.Paths, path)),
		ShowsLoss: a.Kind == Kind(logs.LostWrite) || a.Kind == Kind(logs.OffsetReused),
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
