package convert

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/translate"
)

// A confirmer returns an error unless all plausible readings give one answer, and reports whether there are several.
type confirmer func(Result) (hasSeveral bool, err error)

// Events calls take for each normalized event of a source. The event is valid until take returns. If confirm is
// nil, the first reading is taken without a look at the others.
func Events(o Options, s split.Source, confirm confirmer, take func(*histories.Event) error) (notes []string, warnings []histories.Note, err error) {
	o = o.normalized(1)
	in, err := newInput(o, []split.Source{s})
	if err != nil {
		return nil, nil, err
	}
	if direct := in.planDirect(o); direct != nil { // all fields are passed on, so nothing is guessed
		err = in.sources[0].WithText(func(t split.Text) error {
			summary, err := histories.ReadEvents(t.Plaintext, direct.directOptions(t), take)
			warnings = summary.Notes
			return err
		})
		return direct.account.Notes, warnings, withFlagAdvice(o, err)
	}
	if err := in.makeRereadable(); err != nil {
		return nil, nil, err
	}
	r, err := in.readForUser(o)
	if err == nil && confirm != nil {
		err = in.confirmReading(r, confirm)
	}
	if err != nil {
		return nil, nil, err
	}
	if r.plan.HasOwnNames { // their further fields are passed on
		r.account.Notes = slices.DeleteFunc(r.account.Notes, func(note string) bool { return strings.HasPrefix(note, ignoredFields) })
	}
	count := 0
	again := new(plan.Account)
	_, err = translate.Events(r.plan, again, true, func(it *timeline.Item) error {
		it.Index = count
		count++
		return take(&it.Event)
	})
	for _, note := range again.Notes {
		r.account.Note("%s", note)
	}
	if o.HasRevisions() {
		r.account.Note("revisions are written as versions; check the result with %s", mapping.FieldFlag("revision", "version"))
	}
	return r.account.Notes, r.account.Warnings, err
}

func (in *input) confirmReading(r *reading, confirm confirmer) error {
	hasSeveral, err := confirm(in.resultOf(r))
	if hasSeveral {
		r.account.Note("there are several ways to interpret the file, and a check without flags gives one answer for all; see check --explain-input")
	}
	return err
}
