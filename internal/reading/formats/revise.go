package formats

import (
	"fmt"
	"slices"
)

// This file changes the layout of a file for what later records, or other files, show.

// maxRevisions limits how often the layout of one file is detected again.
const maxRevisions = 200

// reviseLayout detects the layout again, for a record after the sample that uses a field in a new way. If the
// records before it may have been misread, the pass is outdated.
func (f *file) reviseLayout(rec record) error {
	old := f.layout
	late := &f.input.late[f.number]
	whole := record{rec.line, nestFields(rec.fields, "")}
	if old.preset.Name != "" || slices.ContainsFunc(*late, func(known record) bool { return slices.Equal(known.fields, whole.fields) }) {
		return nil
	}
	if len(*late) == maxRevisions {
		return fmt.Errorf("expected at most %d records with new fields after the first %d, found more", maxRevisions, sampleSize)
	}
	*late = append(slices.Clip(*late), whole)
	if err := f.refuseForeignEvents(); err != nil {
		return err
	}
	l, s, err := f.detectFileLayout()
	if err != nil {
		return err
	}
	if l.equals(old) {
		return nil
	}
	f.outdated = f.outdated || !l.extends(old)
	f.notes = slices.DeleteFunc(f.notes, func(text string) bool { return slices.Contains(old.notes, text) })
	shapes := f.cols.shapes
	f.adoptLayout(l, s)
	f.cols.shapes = shapes
	return f.cols.loadRecord(whole)
}

// roleOfField says that a field has a role.
type roleOfField struct{ role, name string }

// shareSignals gives a file the flags of the files that it is merged with, and gives them its own.
func (f *file) shareSignals(s *sample) {
	l := f.layout
	in := f.input
	if !f.merging || l.explicit {
		return
	}
	for _, role := range []string{"outcome", "found"} {
		for _, name := range l.of[role] {
			if own := (roleOfField{role, name}); slices.Contains(s.names, name) && !slices.Contains(in.signals, own) {
				in.signals = append(in.signals, own)
				f.outdated = f.outdated || f.number > 0
			}
		}
	}
	for _, shared := range in.signals {
		if !slices.Contains(s.names, shared.name) {
			l.of[shared.role] = append(l.of[shared.role], shared.name)
			s.names = append(s.names, shared.name)
		}
	}
}

// equals reports whether two layouts read all records alike.
func (l *layout) equals(other *layout) bool {
	return l.differsOnlyIn(other)
}

// extends reports whether a layout reads alike all records that have only the fields that an older one
// knew. A field such as error says nothing if it is missing. A flag such as ok may.
func (l *layout) extends(old *layout) bool {
	silent := []string{"error", "unknown", "missing"}
	for _, role := range silent {
		if slices.ContainsFunc(old.of[role], func(name string) bool { return !slices.Contains(l.of[role], name) }) {
			return false
		}
	}
	return !slices.ContainsFunc(silent, func(role string) bool {
		return slices.ContainsFunc(l.of[role], func(name string) bool {
			return !slices.Contains(old.of[role], name) && slices.Contains(old.filled, name)
		})
	}) && len(l.of["outcome"]) == 0 && l.differsOnlyIn(old, silent...)
}

func (l *layout) differsOnlyIn(other *layout, exceptions ...string) bool {
	for _, role := range roleNames {
		if !slices.Contains(exceptions, role) && !slices.Equal(l.of[role], other.of[role]) {
			return false
		}
	}
	return l.intervals == other.intervals && l.explicit == other.explicit && l.unused == other.unused && l.steps == other.steps &&
		slices.Equal(l.opened, other.opened) && slices.Equal(l.wholes, other.wholes)
}
