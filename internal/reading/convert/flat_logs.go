package convert

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/flatlog"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A flat log is held in memory until all files of the history are read. Package flatlog then translates it to
// records, which take the same route as all others.

// collectFlatLog makes a file keep its lines, beginning with the records so far.
func (f *file) collectFlatLog(sample []split.Record) {
	f.changed = true
	f.understood = len(f.raw)
	f.flatLines = flatlog.NewFile(f.Mapping, f.name, sample)
	for _, rec := range f.raw {
		f.flatLines.Add(rec)
	}
}

// convertFlatLogs translates the lines of some files, and converts the resulting records.
func (r *reading) convertFlatLogs(files []*file) error {
	var lines []*flatlog.File
	for _, f := range files {
		if f.logKind != files[0].logKind {
			return f.newItemAt(f.raw[0]).Errorf("expected the same kind of log as in %s; check the files one by one", files[0].name)
		}
		lines = append(lines, f.flatLines)
		f.flatLines = nil
	}
	r.flatKind = files[0].logKind
	o := r.flatOptions()
	o.Consulted = r.usedWords
	o.TimeUnit = vocab.UnitSymbols[r.Unit]
	t, err := flatlog.Translate(r.flatKind, o, lines)
	if err != nil {
		return err
	}
	r.adoptTranslation(t)
	for _, f := range files {
		if err := f.convertTranslated(t); err != nil {
			return err
		}
	}
	return nil
}

func (r *reading) flatOptions() flatlog.Options {
	return flatlog.Options{Mapping: r.Mapping, KeepsFunctions: r.KeepsFunctions, MaxStaleness: r.MaxStaleness}
}

func (r *reading) adoptTranslation(t *flatlog.Translation) {
	r.translation = t
	for _, text := range t.Description {
		r.addRoutineNote("%s", text)
	}
	for _, reason := range slices.Sorted(maps.Keys(t.LeftOut)) {
		if t.LeftOut[reason] > 0 {
			r.omitted = append(r.omitted, omission{reason, t.LeftOut[reason]})
		}
	}
	for _, text := range t.Notes {
		r.addNote("%s", text)
	}
	used := mapping.UsedFields(slices.Collect(maps.Keys(t.Roles)))
	for _, q := range t.Questions {
		q.Example.Fields = used.Quotable(q.Example.Fields)
		r.questions.Add(q)
	}
	for _, text := range t.Inconclusive {
		r.warnings = append(r.warnings, histories.Note{Code: histories.CodeInconclusiveLog, Text: text})
	}
	if t.AreEvents {
		r.Order = mapping.ByTime
	}
	r.leaderScope = cmp.Or(t.RecordMapping.LeaderPer, r.leaderScope)
	r.unexplained = r.unexplained.With(t.Guessed)
	if r.hasMappingFile && !slices.Contains(slices.Collect(maps.Values(r.Functions)), vocab.None) {
		// A mapping need not list the words that are left out. A word that could change the answer is still a question.
		r.unexplained.Functions = nil
	}
	r.usedFunctions[flatlog.EarlierRun] = true
	r.names = append(r.names, t.Names...)
	for _, name := range t.Unused {
		r.IdleField(name).HasWords = false // words for some of its values leave the others unexplained
	}
	maps.Copy(r.usedFunctions, t.UsedWords)
}

// convertTranslated converts the translated records that come from this file.
func (f *file) convertTranslated(t *flatlog.Translation) error {
	f.raw = nil
	f.logKind = flatlog.NotFlat
	f.remarks = layout.Remarks{}
	f.isTranslated = true
	f.inferred = t.RecordMapping
	for rec := range t.TakeRecords(f.name) {
		if err := f.addRecord(rec); err != nil {
			return err
		}
	}
	if len(f.raw) == 0 {
		return nil
	}
	return f.finishFile()
}
