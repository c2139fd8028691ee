package formats

import (
	"maps"

	"github.com/stalemate-io/stalemate/histories"
)

// A revision is a version of the whole store. It is read as the version, and converted once all are known.

// hasRevisions reports whether the mapping names a field with revisions.
func (m Mapping) hasRevisions() bool {
	patterns, _ := m.patternsForRole("revision")
	return patterns != nil
}

// withRevisionAsVersion returns the mapping by which records are read.
func (m Mapping) withRevisionAsVersion() Mapping {
	m.Fields = maps.Clone(m.Fields)
	if m.hasRevisions() {
		m.Fields["version"] = m.Fields["revision"]
	}
	delete(m.Fields, "revision")
	return m
}

// resolveRevisions converts the revisions of a history. If the user called them versions, it asks about that.
func (r *reading) resolveRevisions(h *histories.History, file string) {
	field := r.Fields["version"]
	switch {
	case r.hasRevisions():
		h.UseRevisions()
		r.addNote("versions are revisions of the whole store, so a read has that of the last write to its key")
	case field != "" && field != "version" && r.Fields["revision"] != none && readsRevisionsOfOtherKeys(h):
		r.addQuestion(&question{id: "revisions", text: "some reads have the version of a write to another key", example: example{file: file}, choices: []choice{
			{text: "each key has its own versions", Mapping: Mapping{Fields: map[string]string{"revision": none}}},
			{text: "they are revisions of the whole store", Mapping: Mapping{Fields: map[string]string{"revision": field}}, support: excuse},
		}})
	}
}

// readsRevisionsOfOtherKeys reports whether no two keys share a version, and yet a read has a
// version that belongs to another key.
func readsRevisionsOfOtherKeys(h *histories.History) (found bool) {
	keyOf := map[int64]int32{}
	for i := range h.Operations {
		if op := &h.Operations[i]; op.F != histories.Read && op.Version != histories.UnknownVersion {
			if key, ok := keyOf[op.Version]; ok && key != op.Key {
				return false
			}
			keyOf[op.Version] = op.Key
		}
	}
	for i := range h.Operations {
		key, ok := keyOf[h.Operations[i].Version]
		found = found || (ok && key != h.Operations[i].Key)
	}
	return found
}
