package convert

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/infer/timing"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// This file tries out the first records of a file, before they are converted for good.

// trial is what the first records give before anything is known about their values and times.
type trial struct {
	items  []timeline.Item
	stamps []placedStamp
	timed  []timing.TimedOperation // if records have durations
}

// learnFromTrial converts the first records, to see what their values and times are like. An error in one of them
// is left for the real conversion.
func (f *file) learnFromTrial() error {
	t, first := f.runTrial()
	f.byName = onlyNames(t.items)
	f.completes = onlyCompletions(t.items)
	f.splits = f.Keyed != nil && *f.Keyed
	if f.Keyed == nil && (looksKeyed(t.items) || (f.layout.Untimed && f.askAboutPairs(t.items))) {
		f.addNote("values are [key value]; if not, set --keyed=false")
		f.splits = true
	}
	f.AreValuesKeyed = f.AreValuesKeyed || f.splits
	if name := first.OnlyResultField(); name != "" && f.Fields["output"] == "" {
		f.noteChange("results are in the field %s", name)
		f.found = f.WithOutput(name)
	} else if entry := entryWithValue(t.items); entry != "" && len(f.layout.Of["output"]) == 0 && f.Fields["value"] == "" {
		field := f.layout.FirstField("value")
		f.changed = true
		f.addNote("reads return records, of which only the entry %s counts", entry)
		f.found = mapping.Mapping{Fields: map[string]string{"value": field + "." + entry + "|" + field}}
	}
	if f.found.IsSet() {
		l, s, err := f.detectFileLayout()
		if err != nil {
			return f.newItemAt(f.raw[0]).WithLocation(err)
		}
		l.Notes = f.layout.Notes
		l.RoutineNotes = f.layout.RoutineNotes
		f.adoptLayout(l, s)
		_, first = f.runTrial()
	}
	f.Earlier = cmp.Or(f.Earlier, first.Survey)
	if f.cols.HasDurations {
		f.askAboutTiming(f.timings.Choose(f.layout, t.timed))
	}
	if err := f.setClock(t.stamps); err != nil {
		return err
	}
	f.measurePrecision(t)
	return nil
}

// runTrial converts the first records in a reading of its own, which it returns.
func (f *file) runTrial() (*trial, *reading) {
	t := &trial{items: make([]timeline.Item, 0, len(f.raw)), stamps: make([]placedStamp, 0, len(f.raw))}
	scratch := *f.reading
	scratch.resetLearned()
	scratch.Earlier = survey.New()
	scratch.notes = nil
	scratch.omitted = nil
	scratch.roleAnswers = roleAnswers{}
	scratch.observer = nil
	rehearsal := &file{reading: &scratch, name: f.name, number: f.number, raw: f.raw, isTable: f.isTable, layout: f.layout, cols: f.cols, trial: t, splits: f.splits}
	rehearsal.resetInterpreters()
	f.understood = -1
	for _, rec := range f.raw {
		if rehearsal.convertRecord(rec) != nil && f.understood < 0 {
			f.understood = len(t.items)
		}
	}
	if f.understood < 0 {
		f.understood = len(t.items)
	}
	f.changed = scratch.changed
	f.lastIndex = -1
	f.numbers = map[string]int{}
	return t, &scratch
}

// entryWithValue returns the one entry that has written values, if writes have plain values and reads return
// records such as {"value": "red", "version": 7}. Otherwise it returns "".
func entryWithValue(items []timeline.Item) string {
	written := map[histories.Value]bool{}
	for _, it := range items {
		if it.Type == histories.Invoke && it.F == "write" {
			if cell.IsMap(it.Value) {
				return ""
			}
			written[it.Value] = true
		}
	}
	fits := map[string]bool{}
	for _, it := range items {
		pairs, _ := it.Value.Pairs()
		for _, p := range pairs {
			if it.F == "read" && !p.Value.IsNil() {
				name := cell.Word(p.Key)
				soFar, seen := fits[name]
				fits[name] = (soFar || !seen) && written[p.Value]
			}
		}
	}
	maps.DeleteFunc(fits, func(_ string, does bool) bool { return !does })
	names := slices.Sorted(maps.Keys(fits))
	if len(names) > 1 {
		names = vocab.FilterNames(names, func(name string) bool { return vocab.IsCalled(name, vocab.Results...) })
	}
	return cmp.Or(names...)
}
