package timeline

import (
	"errors"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Item is an event with its origin.
type Item struct {
	histories.Event
	File string
	Line int
	// Word is the word of its file for its function, if proofs should show that.
	Word string
	// Shared is the caller's number for additional fields that many events have in common, or 0.
	Shared int32
}

// Errorf returns an error with the item's place.
func (it *Item) Errorf(format string, a ...any) error {
	return &histories.InputError{File: it.File, Line: it.Line, Message: fmt.Sprintf(format, a...)}
}

// WithLocation adds the item's place to an error.
func (it *Item) WithLocation(err error) error {
	if bad, ok := errors.AsType[*histories.InputError](err); ok {
		return it.Errorf("%s", bad.Message)
	}
	return it.Errorf("%v", err)
}
