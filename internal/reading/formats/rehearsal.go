package formats

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// This file tries out the first records of a file, before they are converted for good.

// trial is what the first records give before anything is known about their values and times.
type trial struct {
	items  []item
	stamps []placedStamp
	timed  []timedOperation // if records have durations
}

// learnFromTrial converts the first records, to see what their values and times are like. An error in one of them
// is left for the real conversion.
func (f *file) learnFromTrial() error {
	t, first := f.runTrial()
	f.byName = onlyNames(t.items)
	f.completes = onlyCompletions(t.items)
	f.splits = f.Keyed != nil && *f.Keyed
	if f.Keyed == nil && (looksKeyed(t.items) || (f.layout.untimed && f.askAboutPairs(t.items))) {
		f.addNote("values are [key value]; if not, set --keyed=false")
		f.splits = true
	}
	f.keyed = f.keyed || f.splits
	if name := first.onlyResultField(); name != "" && f.Fields["output"] == "" {
		f.noteChange("results are in the field %s", name)
		f.found = f.withOutput(name)
	} else if entry := entryWithValue(t.items); entry != "" && len(f.layout.of["output"]) == 0 && f.Fields["value"] == "" {
		field := f.layout.firstField("value")
		f.noteChange("reads return records, of which only the entry %s counts", entry)
		f.found = Mapping{Fields: map[string]string{"value": field + "." + entry + "|" + field}}
	}
	if f.found.IsSet() {
		l, s, err := f.detectFileLayout()
		if err != nil {
			return f.newItemAt(f.raw[0]).withLocation(err)
		}
		l.notes = f.layout.notes
		f.adoptLayout(l, s)
		_, first = f.runTrial()
	}
	if f.earlier == nil {
		f.earlier = first.survey
	}
	f.cols.resetSignals()
	if f.cols.hasDurations {
		f.chooseTiming(t.timed)
	}
	if err := f.setClock(t.stamps); err != nil {
		return err
	}
	f.measurePrecision(t)
	return nil
}

// runTrial converts the first records in a reading of its own, which it returns.
func (f *file) runTrial() (*trial, *reading) {
	t := &trial{items: make([]item, 0, len(f.raw)), stamps: make([]placedStamp, 0, len(f.raw))}
	scratch := *f.reading
	scratch.resetLearned()
	scratch.earlier = newSurvey()
	scratch.notes = nil
	scratch.omitted = nil
	scratch.roleAnswers = roleAnswers{}
	scratch.observer = nil
	rehearsal := &file{reading: &scratch, name: f.name, number: f.number, raw: f.raw, layout: f.layout, cols: f.cols, trial: t, splits: f.splits}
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

// onlyResultField returns the field without a role that has the results of reads, if they have none
// elsewhere and there is no doubt about it.
func (r *reading) onlyResultField() string {
	var found []string
	for _, idle := range r.idle {
		reads := r.valuesOfReads(idle.name)
		if len(reads) == 0 || idle.isIgnored || isMeasurement(idle.name) || r.isInRequests(idle.name) || slices.ContainsFunc(reads, func(c *valueCount) bool { return c.results > 0 }) {
			continue
		}
		isNamed := r.bestNameForRole("output", []string{idle.name}) != ""
		wasWritten := slices.ContainsFunc(reads, func(c *valueCount) bool { return !isFlag(c.value) && r.survey.written[c.value] })
		if isNamed || (wasWritten && !r.explicit && !r.isOfChanges(idle.name) && !factTests[readsHaveResults](r.survey, fact{})) {
			found = append(found, idle.name)
		}
	}
	if len(found) != 1 {
		return ""
	}
	return found[0]
}

// entryWithValue returns the one entry that has written values, if writes have plain values and reads return
// records such as {"value": "red", "version": 7}. Otherwise it returns "".
func entryWithValue(items []item) string {
	written := map[histories.Value]bool{}
	for _, it := range items {
		if it.Type == histories.Invoke && it.F == "write" {
			if isMap(it.Value) {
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
				name := wordOf(p.Key)
				soFar, seen := fits[name]
				fits[name] = (soFar || !seen) && written[p.Value]
			}
		}
	}
	maps.DeleteFunc(fits, func(_ string, does bool) bool { return !does })
	names := slices.Sorted(maps.Keys(fits))
	if len(names) > 1 {
		names = filterNames(names, func(name string) bool { return isCalled(name, results...) })
	}
	return cmp.Or(names...)
}
