package formats

import (
	"errors"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
)

// A Doubt is a reading that no evidence in the file can rule out. A failure stands only if this reading fails too.
type Doubt struct {
	Reading
	// Text says why the history is otherwise undecided.
	Text string
}

// ReadDoubt returns the Doubt of a history, or nil if it has none.
func (r Result) ReadDoubt() (*Doubt, error) {
	i := slices.IndexFunc(r.Questions, (*mapping.Question).IsDoubt)
	if i < 0 {
		return nil, nil
	}
	q := r.Questions[i]
	got, err := r.Again(q.Choices[1].Mapping)
	if _, isUnfit := errors.AsType[*histories.InputError](err); isUnfit {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	text := fmt.Sprintf("the history fails if %s (%s), but %s", q.Choices[0].Text, q.Choices[0].FormatFlags(), q.Text)
	reading := Result{got}.reading()
	reading.IsDoubt = true
	return &Doubt{reading, text}, nil
}

// isUnproven reports whether a history that fails has a Doubt that does not.
func (r Result) isUnproven(judge Judge) (bool, error) {
	doubt, err := r.ReadDoubt()
	if doubt == nil {
		return false, err
	}
	other, err := judge(doubt.Reading)
	return other.Answer != fails, err
}

// refuseIfUnproven returns an error if a history fails, but its Doubt does not. A converted file could not say so.
func (r Result) refuseIfUnproven(name string, judge Judge) error {
	doubt, err := r.ReadDoubt()
	if doubt == nil {
		return err
	}
	if first, err := judge(r.reading()); err != nil || first.Answer != fails {
		return err
	}
	if other, err := judge(doubt.Reading); err != nil || other.Answer == fails {
		return err
	}
	return &histories.InputError{File: name, Message: doubt.Text, Code: histories.CodeDoubtful}
}
