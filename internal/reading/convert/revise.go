package convert

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/split"
)

// This file changes the layout of a file for what later records, or other files, show.

// maxRevisions limits how often the layout of one file is detected again.
const maxRevisions = 200

// reviseLayout detects the layout again, for a record after the sample that uses a field in a new way. If the
// records before it may have been misread, the pass is outdated.
func (f *file) reviseLayout(rec split.Record) error {
	old := f.layout
	late := &f.input.late[f.number]
	whole := split.Record{Line: rec.Line, Fields: split.NestFields(rec.Fields, "")}
	if old.Preset.Name != "" || slices.ContainsFunc(*late, func(known split.Record) bool { return slices.Equal(known.Fields, whole.Fields) }) {
		return nil
	}
	if len(*late) == maxRevisions {
		return fmt.Errorf("expected at most %d records with new fields after the first %d, found more", maxRevisions, SampleSize)
	}
	*late = append(slices.Clip(*late), whole)
	if err := f.refuseForeignEvents(); err != nil {
		return err
	}
	l, s, err := f.detectFileLayout()
	if err != nil {
		return err
	}
	if l.Equals(old) {
		return nil
	}
	f.outdated = f.outdated || !l.Extends(old)
	f.notes = slices.DeleteFunc(f.notes, func(text string) bool { return slices.Contains(old.Notes, text) })
	shapes := f.cols.Shapes
	f.adoptLayout(l, s)
	f.cols.Shapes = shapes
	return f.cols.LoadRecord(whole)
}

// roleOfField says that a field has a role.
type roleOfField struct{ role, name string }

// shareSignals gives a file the flags of the files that it is merged with, and gives them its own.
func (f *file) shareSignals(s *layout.Sample) {
	l := f.layout
	in := f.input
	if !f.merging || l.Explicit {
		return
	}
	for _, role := range []string{"outcome", "found"} {
		for _, name := range l.Of[role] {
			if own := (roleOfField{role, name}); slices.Contains(s.Names, name) && !slices.Contains(in.signals, own) {
				in.signals = append(in.signals, own)
				f.outdated = f.outdated || f.number > 0
			}
		}
	}
	for _, shared := range in.signals {
		if !slices.Contains(s.Names, shared.name) {
			l.Of[shared.role] = append(l.Of[shared.role], shared.name)
			s.Names = append(s.Names, shared.name)
		}
	}
}
