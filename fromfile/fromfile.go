// Package fromfile reads a history from a file as the command stalemate check does.
//
// Most programs do not need it: [github.com/stalemate-io/stalemate.CheckFile] reads a file and checks it.
//
// Package histories reads stalemate's own format and Jepsen's. This package also reads what other
// programs save: CSV, porcupine's operations and events, and JSON with other names and shapes.
package fromfile

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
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
	// Strict refuses what has no standard name and is not in the mapping, as --strict-input does.
	Strict bool
	// Note is called for each thing that was assumed, detected, ignored or left out. It may be nil.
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
	got, err := formats.ReadFile(ctx, name, options)
	if err != nil {
		return nil, err
	}
	agreement, err := got.ConfirmWith(formats.Checking(ctx, o.Check))
	if err != nil {
		return nil, err
	}
	for _, note := range slices.Concat(got.Notes, agreement.Assumptions, []string{agreement.Note}) {
		if o.Note != nil && note != "" {
			o.Note(note)
		}
	}
	return got.History, nil
}

func (o Options) forReading() (convert.Options, error) {
	options := convert.Options{Keyed: o.Keyed, Strict: o.Strict}.ForCheck(o.Check)
	if o.ByTime {
		options.Order = mapping.ByTime
	}
	return options.WithMappingFile(o.Mapping)
}
