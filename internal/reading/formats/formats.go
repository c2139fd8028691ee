// Package formats reads histories as people and other tools save them, and says what it detected.
//
// Package convert reads the files with one mapping, which says what their fields and words mean.
//
// What the data leaves open is a question, whose choices are mappings. Read takes the first choice of
// each, and Result.Confirm checks the other combinations. So a new kind of doubt needs no rule that
// resolves it, only a list of what it could mean.
package formats

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/split"
)

// IsHistory reports whether a text begins like a history.
func IsHistory(head []byte) bool { return convert.BeginsLikeHistory(convert.Options{}, head) }

// Result is the first plausible reading of a history, and what was detected while reading it. An
// answer about it counts only after Confirm.
type Result struct{ convert.Result }

// Read reads one history. Several sources are merged by time.
func Read(o convert.Options, sources ...split.Source) (Result, error) {
	got, err := convert.Read(o, sources...)
	return Result{got}, err
}

// Events calls take for each normalized event of a source. The event is valid until take returns. If
// the source has several plausible readings, judge must give the same answer for all. If judge is nil,
// the first is taken.
func Events(o convert.Options, s split.Source, judge Judge, take func(*histories.Event) error) (notes []string, warnings []histories.Note, err error) {
	if judge == nil {
		return convert.Events(o, s, nil, take)
	}
	confirm := func(got convert.Result) (bool, error) {
		if err := (Result{got}).refuseIfUnproven(s.Name, judge); err != nil {
			return false, err
		}
		agreement, err := Result{got}.ConfirmWith(judge)
		return agreement.Note != "", err
	}
	return convert.Events(o, s, confirm, take)
}
