package checker

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/loss/missed"
	"github.com/stalemate-io/stalemate/checker/internal/narrate"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The files divergences*.go explain the divergences of a verdict to the user. Suppose that the checks have found reads
// at n2 that no order of the writes explains. The verdict then has an Episode, which is a period in which one node
// served wrong reads on one read path. So far, the episode has only a placeholder step, which says that a read fits no
// order. It now gets a story, such as "n2 skipped the change of x to 2", and a table of what each node held (Copies).
//
// Package narrate does the writing. Its input is a proof: an anomaly with its witness, the few operations that show it.
// Its output is a StoryBuilder, which has the story and can build the table.
//
//	divergences.go               the entry point, and the order of the steps
//	divergences_proofs.go        which anomalies lead to a story, and which is shown beside it
//	divergences_of_episodes.go   the stories of episodes
//	divergences_of_splits.go     episodes that belong to one split brain
//	divergences_other.go         the stories that belong to no episode
//
// Stories change no answer and no class. They do rearrange the episodes, which may be merged, blame another node, or
// get another proof. They are added last, since a story must know which writes are lost.
//
// In these files, a parameter called path is the read path as Episode.Path has it, so it is empty for reads without one.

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
	lost.Any = v.ProvenLosses() > 0
	n := &narrate.Narrator{History: h, Index: state.IndexOf(h, d, o), Data: data, Spec: spec, Names: o.Names, Losses: lost, IsSettled: recorded.Settled(h)}
	if d.ValuesAreLeaders {
		n.AsksBroker = leaders.ScopesOf(h, d.ValuesAreLeaders).AsBroker
		n.LogLag = recorded.NewLogLag(h)
		v.setRecordsBehind(h, n.LogLag)
	}
	storyWriter{Narrator: n, v: v, allowsAnomalies: len(o.Allowed) > 0}.addAllStories()
}

// lossesAtNextLeader returns the losses that a later leader shows, in the form that package narrate takes.
func lossesAtNextLeader(misses *missed.Account) (losses []narrate.LossAtNextLeader) {
	for _, e := range misses.Lost {
		if e.OwnWrite != nil {
			losses = append(losses, narrate.LossAtNextLeader{Write: e.Lost[0].Invoked, OwnWrite: e.OwnWrite.Invoked, Read: e.Read.Invoked})
		}
	}
	return losses
}

// narratedData returns what kind of data the keys of a history hold, such as sets or registers. hasStories is false if
// package narrate cannot explain that kind.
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
	s.addStoriesOfEpisodes()
	s.addStoryOfFirstLoss()
	// A story has to name one path. For the whole verdict, that is the first one that has a name.
	firstPath := cmp.Or(v.ReadPaths...)
	s.addStoryOfPath(firstPath, v)
	for _, name := range slices.Sorted(maps.Keys(v.paths)) {
		s.addStoryOfPath(name, v.paths[name])
	}
	s.introduceNames()
}

// introduceNames makes each story say what its names stand for, as in "broker b2".
func (s storyWriter) introduceNames() {
	isOfKafka := s.Data == narrate.Leaderships && !s.IsOfPolls()
	if !isOfKafka || len(s.v.Episodes)+len(s.v.OtherDivergences) == 0 {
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
