package formats

import "github.com/stalemate-io/stalemate/histories"

// This file tries out the first records of a file, before they are converted for good.

// trial is what the first records give before anything is known about their values and times.
type trial struct {
	items  []item
	stamps []placedStamp
}

// try converts the first records, to see what their values and times are like. An error in one of them
// is left for the real conversion.
func (f *file) try() error {
	t, first := f.rehearse()
	f.byName = onlyNames(t.items)
	f.completes = onlyCompletions(t.items)
	f.splits = f.Keyed != nil && *f.Keyed
	if f.Keyed == nil && looksKeyed(t.items) {
		f.note("values are [key value]; if not, set --keyed=false")
		f.splits = true
	}
	f.keyed = f.keyed || f.splits
	if name := first.onlyResultField(); name != "" && f.Fields["output"] == "" {
		f.change("results are in the field %s", name)
		f.found = f.withOutput(name)
		l, s, err := f.detect()
		if err != nil {
			return f.at(f.raw[0]).placed(err)
		}
		l.notes = f.layout.notes
		f.adopt(l, s)
		_, first = f.rehearse()
	}
	if f.earlier == nil {
		f.earlier = first.survey
	}
	f.cols.forget()
	return f.setClock(t.stamps)
}

// rehearse converts the first records in a reading of its own, which it returns.
func (f *file) rehearse() (*trial, *reading) {
	t := &trial{make([]item, 0, len(f.raw)), make([]placedStamp, 0, len(f.raw))}
	scratch := *f.reading
	scratch.forget()
	scratch.earlier = newSurvey()
	scratch.notes = nil
	scratch.omitted = nil
	scratch.observer = nil
	rehearsal := &file{reading: &scratch, name: f.name, number: f.number, raw: f.raw, layout: f.layout, cols: f.cols, trial: t, splits: f.splits}
	f.understood = -1
	for _, rec := range f.raw {
		if rehearsal.convert(rec) != nil && f.understood < 0 {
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
		_, isPlausible := r.resultOfReads(idle, nil)
		if !isPlausible || idle.isIgnored || r.isInRequests(idle.name) {
			continue
		}
		isNamed := r.find("output", []string{idle.name}) != ""
		wasWritten := r.survey.usage("read", idle.name).has(func(v histories.Value) bool { return isSet(v) && !isFlag(v) && r.survey.written[v] })
		if isNamed || (wasWritten && !r.explicit && !factTests[readsHaveResults](r.survey, fact{})) {
			found = append(found, idle.name)
		}
	}
	if len(found) != 1 {
		return ""
	}
	return found[0]
}
