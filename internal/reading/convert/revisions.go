package convert

import (
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A revision is a version of the whole store. It is read as the version, and converted once all are known.

// resolveRevisions converts the revisions of a history. If the user called them versions, it asks about that.
func (r *reading) resolveRevisions(h *histories.History, file string) {
	field := r.Fields["version"]
	switch {
	case r.HasRevisions():
		h.UseRevisions()
		r.addNote("versions are revisions of the whole store, so a read has that of the last write to its key")
	case field != "" && field != "version" && r.Fields["revision"] != vocab.None && readsRevisionsOfOtherKeys(h):
		r.questions.Add(&mapping.Question{ID: "revisions", Text: "some reads have the version of a write to another key", Example: mapping.Example{File: file}, Choices: []mapping.Choice{
			{Text: "each key has its own versions", Mapping: mapping.Mapping{Fields: map[string]string{"revision": vocab.None}}},
			{Text: "they are revisions of the whole store", Mapping: mapping.Mapping{Fields: map[string]string{"revision": field}}, Support: mapping.Excuse},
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
