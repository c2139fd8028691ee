// Package fromfile reads a history from a file as the command stalemate check does.
//
// Package histories reads stalemate's own format and Jepsen's. This package also reads what other
// programs save: CSV, porcupine's operations and events, and JSON with other names and shapes.
package fromfile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/formats"
)

// Options settle what a file leaves open. The zero value detects everything.
type Options struct {
	// Check has the options with which the history is going to be checked. If the file has several
	// plausible readings, Read checks each with these options.
	Check checker.Options
	// Mapping is the name of a mapping file, as for --mapping. It may be empty.
	Mapping string
	// Keyed says whether values are [key value], as --keyed does. If it is nil, that is detected.
	Keyed *bool
	// ByTime orders the events by their times, and not as they stand in the file.
	ByTime bool
	// Note is called for each thing that was detected, ignored or left out. It may be nil.
	Note func(text string)
}

// Read reads the history in a file. checker.Check then gives the command's answer for o.Check.
//
// If the answer would depend on a doubtful reading, Read returns a *histories.InputError that lists
// the readings. It names each by a flag of the command. A mapping file has the same entries.
func Read(ctx context.Context, name string, o Options) (*histories.History, error) {
	options, err := o.forReading()
	if err != nil {
		return nil, err
	}
	text, file, err := open(ctx, name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	defer text.Close()
	source := formats.Source{Name: name, Text: text}
	if info, err := os.Lstat(name); err == nil && info.Mode().IsRegular() {
		source.Reopen = func() (*histories.Plaintext, io.Closer, error) { return open(ctx, name) }
	}
	got, err := formats.Read(options, source)
	if err != nil {
		return nil, err
	}
	agreement, err := got.ConfirmWith(formats.Checking(ctx, o.Check))
	if err != nil {
		return nil, err
	}
	for _, note := range append(got.Notes, agreement) {
		if o.Note != nil && note != "" {
			o.Note(note)
		}
	}
	return got.History, nil
}

func (o Options) forReading() (formats.Options, error) {
	options := formats.Options{Keyed: o.Keyed, Initial: o.Check.Default, Timed: o.Check.MaxStaleness > 0}
	if o.ByTime {
		options.Order = formats.ByTime
	}
	if o.Mapping == "" {
		return options, nil
	}
	text, err := os.ReadFile(o.Mapping)
	if err != nil {
		return options, err
	}
	if options.Mapping, err = formats.ParseMapping(text); err != nil {
		return options, fmt.Errorf("%s: %w", o.Mapping, err)
	}
	return options, nil
}

func open(ctx context.Context, name string) (*histories.Plaintext, io.Closer, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, nil, err
	}
	text, err := histories.Decompress(interruptible{file, ctx})
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("%s: %w", name, err), file.Close())
	}
	return text, file, nil
}

// interruptible is a file whose reading ends when ctx is done.
type interruptible struct {
	*os.File
	ctx context.Context
}

func (f interruptible) Read(b []byte) (int, error) {
	if err := f.ctx.Err(); err != nil {
		return 0, err
	}
	return f.File.Read(b)
}
