package convert

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/split"
)

// sampleSources reads the first records of each of several sources. A file with only writes cannot show which of its
// fields the reads of another file return.
func (in *input) sampleSources(o Options) {
	if len(in.sources) < 2 || in.samples != nil {
		return
	}
	for i := range in.sources {
		in.samples = append(in.samples, in.sampleSource(o, i, func(split.Record) bool { return true }))
	}
}

// sampleSource returns the first records of a source that isWanted accepts.
func (in *input) sampleSource(o Options, number int, isWanted func(split.Record) bool) []split.Record {
	f := &file{reading: in.newReading(o), samples: isWanted}
	_ = in.sources[number].WithText(f.readSource) // the real reading reports errors
	return f.raw
}

// inferWords sets f.inferred to what the values of the first records show.
func (f *file) inferWords() {
	if f.isTranslated || f.KeepsFunctions {
		return
	}
	others := slices.Clone(f.input.samples)
	if others != nil {
		others[f.number] = nil
	}
	var notes []string
	f.inferred, notes = layout.InferRegisterWords(f.Mapping, f.raw, others, func(isRead func(split.Record) bool) []split.Record {
		if len(f.raw) < SampleSize || f.number >= len(f.input.sources) || f.input.sources[f.number].Reopen == nil {
			return nil
		}
		return f.input.sampleSource(f.Options, f.number, isRead)
	})
	for _, note := range notes {
		f.addNote("%s", note)
	}
}
