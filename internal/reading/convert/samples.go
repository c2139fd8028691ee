package convert

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/flatlog"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// newMergedSample returns nil unless there are several sources. Their first records are read only if they are needed.
func (in *input) newMergedSample(o Options) *layout.MergedSample {
	if len(in.sources) < 2 {
		return nil
	}
	return layout.NewMergedSample(func() (samples [][]split.Record) {
		const recordsOfAllFiles, minRecordsOfFile = 20 * SampleSize, 100
		share := max(minRecordsOfFile, recordsOfAllFiles/len(in.sources))
		for i := range in.sources {
			sample := in.sampleSource(o, i, func(split.Record) bool { return true })
			samples = append(samples, slices.Clone(sample[:min(share, len(sample))]))
		}
		return samples
	})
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
	var notes []string
	f.inferred, notes = layout.InferRegisterWords(f.Mapping, f.raw, f.input.merged, func(isRead func(split.Record) bool) []split.Record {
		if len(f.raw) < SampleSize || !f.canBeSampled() {
			return nil
		}
		return f.input.sampleSource(f.Options, f.number, isRead)
	})
	f.inferred = f.inferred.With(layout.InferBankWords(f.Mapping, f.raw))
	for _, note := range notes {
		f.addNote("%s", note)
	}
}

// mayLackKindsOfLines reports whether the first records do not show what a file is. They may be a backlog of jobs that
// no worker has taken yet, or the messages of a program that is starting.
func (f *file) mayLackKindsOfLines() bool {
	isRequest := func(field histories.Field) bool {
		return cell.IsMap(field.Value) || functions.Named(f.ModelFunction(field.Value)).Reads() || f.RegisterFunctionOf(field.Value) != ""
	}
	hasRequest := func(rec split.Record) bool { return slices.ContainsFunc(rec.Fields, isRequest) }
	if f.isTranslated || !f.canBeSampled() || slices.ContainsFunc(f.raw, hasRequest) {
		return false
	}
	return flatlog.Recognize(f.flatOptions(), f.raw, f.merging) == flatlog.NotFlat
}

// sampleKindsOfLines returns some records of each kind in the whole file. Records are of one kind if they have the same
// fields, with the same words.
func (f *file) sampleKindsOfLines() []split.Record {
	const recordsOfEachKind = 20
	counts := map[string]int{}
	return f.input.sampleSource(f.Options, f.number, func(rec split.Record) bool {
		var kind strings.Builder
		for _, field := range rec.Fields {
			kind.WriteString(field.Name)
			if text, _ := field.Value.Name(); !strings.ContainsAny(text, "0123456789") {
				kind.WriteString(text)
			}
		}
		counts[kind.String()]++
		return counts[kind.String()] <= recordsOfEachKind
	})
}

// canBeSampled reports whether the file can be opened again while it is being read.
func (f *file) canBeSampled() bool {
	return f.number < len(f.input.sources) && f.input.sources[f.number].Reopen != nil
}

// dropRemarks removes the lines that are plainly no requests from the first records, unless a sample has only such lines.
func (f *file) dropRemarks(sample []split.Record) {
	remarks := layout.FindRemarks(f.layoutMapping(), sample)
	if f.isTranslated || !slices.ContainsFunc(sample, func(rec split.Record) bool { return !remarks.Has(rec) }) {
		return
	}
	f.remarks = remarks
	first := f.raw[0]
	f.raw = slices.DeleteFunc(f.raw, f.skipsRemark)
	if f.comma == 0 || len(f.raw) == 0 || f.raw[0].Line == first.Line {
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
