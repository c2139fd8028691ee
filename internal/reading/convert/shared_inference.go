package convert

import (
	"cmp"
	"hash/maphash"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// Merged files usually come from one script, and inferring a layout takes longer than converting a thousand records. So a
// file takes over the layout of an earlier one, if its first records show nothing new.
// Its times are still examined on their own.

// A sharedInference is what the first records of a file have shown.
type sharedInference struct {
	form     *sampleForm
	inferred mapping.Mapping
	remarks  layout.Remarks
	layout   *layout.Layout
	sample   *layout.Sample
}

// A sampleForm is what some records are like, apart from their numbers and ids.
type sampleForm struct {
	syntax split.Syntax
	// varies has each field, and says whether it has several values.
	varies map[string]bool
	// kinds has a hash for each kind of record. Records are of one kind if they have the same fields, with the same words.
	kinds map[uint64]bool
}

func (form *sampleForm) includes(other *sampleForm) bool {
	for kind := range other.kinds {
		if !form.kinds[kind] {
			return false
		}
	}
	return form.syntax == other.syntax && maps.Equal(form.varies, other.varies)
}

var kindSeed = maphash.MakeSeed()

// formForSharing returns the form of the first records, or nil if the file needs an inference of its own.
func (f *file) formForSharing() *sampleForm {
	if !f.merging || f.isTranslated || len(f.input.late[f.number]) > 0 {
		return nil
	}
	form := &sampleForm{syntax: split.Syntax{Comma: f.comma, IsEDN: f.isEDN, IsLogfmt: f.isTable, IsCollected: f.isCollected}, varies: map[string]bool{}, kinds: map[uint64]bool{}}
	var kind []byte
	records := xslices.ConvertAll(f.raw, split.Flatten)
	for _, rec := range records {
		if split.IsOwnEvent(rec) || isUntimedFinalReads(rec) {
			return nil
		}
		kind = kind[:0]
		for _, field := range rec.Fields {
			kind = appendKindOfValue(append(kind, field.Name...), field.Value)
		}
		form.kinds[maphash.Bytes(kindSeed, kind)] = true
	}
	const maxFields = 100 // the next step takes a time that grows with the square of this
	names := split.FieldNames(records)
	if len(names) > maxFields {
		return nil
	}
	for _, name := range names {
		var first histories.Value
		form.varies[name] = split.HasValue(records, name, func(v histories.Value) bool {
			first = cmp.Or(first, v)
			return v != first
		})
	}
	return form
}

// appendKindOfValue appends the type of a value, and the value too if it is a word or a flag.
func appendKindOfValue(kind []byte, v histories.Value) []byte {
	kind = append(kind, 0, byte(v.Kind()))
	if text, isText := v.Name(); isText && !vocab.IsPlainValue(text) {
		return append(kind, text...)
	}
	if cell.IsFlag(v) {
		return append(kind, cell.Word(v)...)
	}
	return kind
}

// findInferenceFor returns nil if no earlier file has the form, or if that is nil.
func (r *reading) findInferenceFor(form *sampleForm) *sharedInference {
	if form == nil {
		return nil
	}
	return xslices.Find(r.inferences, func(shared *sharedInference) bool { return shared.form.includes(form) })
}

func (r *reading) shareInference(shared *sharedInference) {
	const maxShared = 16
	r.inferences = slices.Insert(r.inferences[:min(len(r.inferences), maxShared-1)], 0, shared)
}
