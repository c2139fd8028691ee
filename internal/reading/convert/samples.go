package convert

import (
	"cmp"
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

// dropRemarks removes the lines that are plainly no requests from the first records, unless all are like that.
func (f *file) dropRemarks() {
	remarks := layout.FindRemarks(f.layoutMapping(), f.raw)
	if f.isTranslated || !slices.ContainsFunc(f.raw, func(rec split.Record) bool { return !remarks.Has(rec) }) {
		return
	}
	f.remarks = remarks
	first := f.raw[0]
	f.raw = slices.DeleteFunc(f.raw, f.skipsRemark)
	if f.comma == 0 || f.raw[0].Line == first.Line {
		return
	}
	for i := range first.Fields { // the first row of a table names all columns
		first.Fields[i].Value = f.raw[0].Get(first.Fields[i].Name)
	}
	f.raw[0].Fields = first.Fields
}

// skipsRemark reports whether a record is plainly no request, and counts it if so.
func (f *file) skipsRemark(rec split.Record) bool {
	isRemark := f.remarks.Has(rec)
	if isRemark {
		f.countRemark(rec.Line)
	}
	return isRemark
}

func (r *reading) countRemark(line int) {
	r.changed = true
	r.remarkCount++
	r.firstRemark = min(cmp.Or(r.firstRemark, line), line)
}
