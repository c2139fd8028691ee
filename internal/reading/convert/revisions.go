package convert

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// askAboutRevisions asks whether what the user has called versions are revisions of the whole store. It may return nil.
func askAboutRevisions(h *histories.History, m mapping.Mapping) *mapping.Question {
	field := m.Fields["version"]
	if field == "" || field == "version" || m.Fields["revision"] == vocab.None || !readsRevisionsOfOtherKeys(h) {
		return nil
	}
	return &mapping.Question{ID: "revisions", Text: "some reads have the version of a write to another key", Choices: []mapping.Choice{
		{Text: "each key has its own versions", Mapping: mapping.Mapping{Fields: map[string]string{"revision": vocab.None}}},
		{Text: "they are revisions of the whole store", Mapping: mapping.Mapping{Fields: map[string]string{"revision": field}}, Support: mapping.Excuse},
	}}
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
