package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/narrate"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// This file sets up package narrate for a model. That package explains a divergence as a story,
// such as "n2 skipped the change of x to 2". divergences.go decides which stories a verdict gets.

// addDivergenceStories adds the stories and the tables of what each node held to v, the verdict on
// h. It does nothing if package narrate does not understand the data of the model d. For the model
// Leadership, whose reads return who leads a Kafka partition, it also sets v.RecordsBehind: by how
// many records of the metadata log the reads lagged.
func (v *Verdict) addDivergenceStories(h *histories.History, d *descriptor, o *Options, state checkState) {
	data, hasStories := d.narratedData(h)
	if !hasStories {
		return
	}
	h = h.Fork() // so that values added here do not get into the caller's history
	spec := specOf(h, d.object, o)
	h, _ = withDeletesAsWrites(h, &spec)
	n := &narrate.Narrator{History: h, Index: state.indexOf(h, Model{d}, o), Data: data, Spec: spec, Names: o.Names, Losses: *state.losses, IsSettled: settled(h)}
	n.Losses.Any = v.ProvenLosses() > 0
	if d.valuesAreLeaders {
		n.AsksBroker = leaders.ScopesOf(h, d.valuesAreLeaders).AsBroker
		n.LogLag = recorded.NewLogLag(h)
		v.setRecordsBehind(h, n.LogLag)
	}
	storyWriter{Narrator: n, v: v, allowsAnomalies: len(o.Allowed) > 0}.addAllStories()
}

// narratedData returns what the keys of a history hold, and whether there are stories about such data.
func (d *descriptor) narratedData(h *histories.History) (data narrate.Data, hasStories bool) {
	switch kind := d.valueKind(); {
	case d.valuesAreLeaders:
		return narrate.Leaderships, true
	case kind == written.Sets:
		return narrate.Sets, true
	case kind == written.Counters:
		return narrate.Counters, true
	case kind == written.Opaque: // reads do not show which writes they include
		return 0, false
	case d.firstState != nil: // the model has one initial value for all keys together
		return 0, false
	case d.subject == OfMessages:
		return narrate.Logs, true
	case d.collectsElements:
		return narrate.Lists, true
	case slices.Contains(h.Functions, functions.Append.Name()): // a read returns no single write's value
		return 0, false
	}
	return narrate.Registers, true
}
