package convert

import (
	"cmp"
	"errors"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/infer/suspects"
	"github.com/stalemate-io/stalemate/internal/reading/infer/timing"
	"github.com/stalemate-io/stalemate/internal/reading/infer/values"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
)

// reviewHistory collects the questions and notes that need the whole history. It returns an error if no reading of
// the files could be checked.
func (r *reading) reviewHistory(h *histories.History) error {
	source := &r.input.sources[0]
	ask := func(q *mapping.Question) {
		if q != nil {
			q.Example.File = source.Name
			r.questions.Add(q)
		}
	}
	if r.HasRevisions() { // they were read as versions
		h.UseRevisions()
		r.addNote("versions are revisions of the whole store, so a read has that of the last write to its key")
	} else {
		ask(suspects.AskAboutRevisions(h, r.Mapping))
	}
	r.acceptShards(h)
	r.acceptConsumerGroups(h)
	r.noteIdleParts()
	r.Indexed = r.indexed
	ask(r.askAboutOneSidedTimes(h))
	ask(values.AskAboutTypes(h, r.Mapping))
	r.AskAboutIdleFields(h, &r.questions)
	if r.hostField != "" && r.hasParallelClients {
		ask(suspects.AskAboutHost(r.hostField))
	}
	r.explainRoleAnswers(h, source.Name)
	if r.hasCloseOperations && r.ClockError == 0 {
		ask(r.precision.AskAboutRounding(len(h.Operations) <= SampleSize))
	}
	r.askAboutMembers()
	if r.OwnNames {
		q, err := values.AskAboutAppends(h, r.Mapping)
		ask(q)
		r.unchecked = cmp.Or(err, r.unchecked)
	}
	ask(r.reviewUnit(h))
	if err := errors.Join(r.unchecked, r.checkOrder(h)); err != nil {
		return err
	}
	if r.Order == "" && !r.Intervals && !r.indexed {
		ask(timing.AskAboutOrder(h, source.Reopen != nil))
	}
	return nil
}

// reviewUnit returns a question about a unit of times that was only assumed, if the verdict depends on durations.
// Otherwise it notes an unlikely unit, and returns nil.
func (r *reading) reviewUnit(h *histories.History) *mapping.Question {
	isFromRecorder := r.indexed && h.Whole
	if r.Unit != 0 || r.untimed || ((r.unitKnown || isFromRecorder) && !r.fractions) {
		return nil
	}
	typical, ok := timing.TypicalLength(h.Operations[:min(len(h.Operations), SampleSize)])
	switch {
	case ok && r.Timed:
		return timing.AskAboutUnit(typical, r.fractions, r.IsJepsen())
	case ok && typical < timing.FasterThanNetworks && !r.indexed && !r.fractions:
		r.addNote("times are read as nanoseconds, though a typical operation then took only %d; if not, set --time-unit", typical)
	}
	return nil
}
