package convert

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// Checkers of causal consistency save one record for each operation on a register, and no invokes. Such a file
// shows the order of each client, and nothing about real time. Its operations are put one after another, and
// histories.CodeNoRealTime tells the checks that this order means nothing.

var noRealTime = histories.Note{Code: histories.CodeNoRealTime, Text: "operations have no invokes, so only the order of each client is known; levels with real time are not decided"}

const needsRealTime = "expected invokes, or the times of call and return; without them only the order of each client is known, " +
	"so check a level without real time, such as --require causal or sequential, and set no condition or limit on time; " +
	"if the operations ran one at a time, in the order of the lines, set --order file"

// untimedOperation converts a record that is an operation without a time for its call.
func (f *file) untimedOperation() (n int, err error) {
	if layout.IsOfFaults(f.cols) {
		f.addNote("faults and leaders are left out, since they need real time")
		return 0, nil
	}
	if f.meaningOf(f.cols.Get(layout.OutcomeRole)) == vocab.Called {
		return 0, errors.New("expected only completions, as in the first records, found an invoke")
	}
	if isWanted, err := f.beginOperation(); !isWanted || err != nil {
		return 0, err
	}
	call := &f.now[0]
	done := &f.now[1]
	if err := cmp.Or(f.checkClientOrder(call.Process), f.setResponse(call, done, vocab.Returned)); err != nil {
		return 0, err
	}
	for i := range f.now {
		f.now[i].Time = histories.UnknownTime
		if f.timeline != nil { // which merges files
			f.now[i].Time = int64(2*f.converted + i)
		}
	}
	switch {
	case !f.splits:
	case call.F != "read":
		err = cmp.Or(call.SplitKey(), done.SplitKey())
	case done.Type != histories.OK && done.Value.IsNil():
		f.omitted.countReason("reads without a key")
		return 0, nil
	default:
		err = done.SplitKey()
		call.Key = done.Key
	}
	return 2, err
}

// checkClientOrder returns an error if the index or time of the record contradicts the order of the file.
func (f *file) checkClientOrder(client histories.Process) error {
	at, err := f.second.Parse(f.cols.Get(layout.TimeRole), 0)
	if err != nil || !at.Known {
		return err
	}
	if f.latest == nil {
		f.latest = map[histories.Process]cell.Stamp{}
	}
	before := f.latest[client]
	f.latest[client] = at
	if before.Known && cmp.Or(cmp.Compare(at.Whole, before.Whole), cmp.Compare(at.Part, before.Part)) < 0 {
		return fmt.Errorf("expected the operations of client %s in their order, but %s goes back; sort the file by it", client, f.layout.FirstField("time"))
	}
	return nil
}

// askAboutPairs takes values for [key value] if all are pairs. Without invokes only a read of [key nil] proves that.
func (f *file) askAboutPairs(items []timeline.Item) (areKeyed bool) {
	isProven := false
	for _, it := range items {
		if it.Type != histories.OK {
			continue
		}
		if it.SplitKey() != nil || it.Key.Kind() == histories.ListKind || (it.F == "cas" && it.Value.Kind() != histories.ListKind) {
			return false
		}
		areKeyed = true
		isProven = isProven || (it.F == "read" && it.Value.IsNil())
	}
	if areKeyed && !isProven {
		f.questions.Add(&mapping.Question{
			ID: "pairs", Text: "it is not clear what the pairs are", Example: mapping.Example{File: f.name, Line: f.raw[0].Line},
			Choices: []mapping.Choice{
				{Text: "they are [key value]", Mapping: mapping.Mapping{ChosenKeyed: new(true)}},
				{Text: "one register holds them", Mapping: mapping.Mapping{ChosenKeyed: new(false)}, Support: mapping.Unsupported, MayNotFit: true},
			},
		})
	}
	return areKeyed
}
