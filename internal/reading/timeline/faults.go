package timeline

import "github.com/stalemate-io/stalemate/internal/histories"

// A fault is an event that is no operation. A log of locks has nothing else, so it is far smaller than an Item.
type fault struct {
	*faultLabel
	time  int64
	line  int
	extra []histories.Field
}

// A faultLabel is what many such events have in common.
type faultLabel struct {
	label
	file       string
	process    histories.Process
	kind       histories.Type
	key, value histories.Value
	version    histories.Version
}

// AddFault adds an event that is no operation. It keeps the list of its additional fields.
func (t *Timeline) AddFault(it *Item) {
	l := faultLabel{label{it.Shared, it.F, it.Word, it.Node, it.Path, it.Error}, it.File, it.Process, it.Type, it.Key, it.Value, it.Version}
	shared := t.faultLabels[l]
	if shared == nil {
		shared = new(l)
		t.faultLabels[l] = shared
	}
	t.faults = append(t.faults, &fault{faultLabel: shared, time: it.Time, line: it.Line, extra: it.Extra})
}

// takeFault fills it with the fault that has some index, and frees that.
func (t *Timeline) takeFault(it *Item, index int) {
	f := t.faults[index]
	t.faults[index] = nil
	*it = Item{File: f.file, Line: f.line, Word: f.word, Shared: f.shared, Event: histories.Event{
		Index: -1, Time: f.time, Process: f.process, Type: f.kind, F: f.f, Key: f.key, Value: f.value,
		Node: f.node, Path: f.path, Version: f.version, Error: f.err, Extra: f.extra,
	}}
}

// Faults returns how many of the events are no operations.
func (t *Timeline) Faults() int { return len(t.faults) }
