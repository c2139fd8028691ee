package formats

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// Checkers of causal consistency save one record for each operation on a register, and no invokes. Such a file
// shows the order of each client, and nothing about real time. Its operations are put one after another, and
// histories.CodeNoRealTime tells the checks that this order means nothing.

var noRealTime = histories.Note{Code: histories.CodeNoRealTime, Text: "operations have no invokes, so only the order of each client is known; levels with real time are not decided"}

const needsRealTime = "expected invokes, or the times of call and return; without them only the order of each client is known, " +
	"so check a level without real time, such as --require causal or sequential, and set no condition or limit on time"

// lacksCalls reports whether the records of a layout for events name their clients, and none is a call. An unknown
// word may be that for a call.
func (l *layout) lacksCalls(s *sample) bool {
	mayBeCall := func(v histories.Value) bool { return l.meaningOf(v) == called || l.meaningOf(v) == 0 }
	return !l.intervals && l.bestNameForRole("process", s.names) != "" && !s.anyValue(l.firstField("type"), mayBeCall)
}

// orderField returns a field that has to grow within each client, or "".
func (l *layout) orderField(s *sample) string {
	return cmp.Or(l.bestNameForRole("index", s.names), l.bestNameForRole("time", s.names), l.bestNameForRole("call", s.names), l.bestNameForRole("return", s.names))
}

// findRegisters reports whether some operations are on single registers, and returns the functions of the others.
func (l *layout) findRegisters(s *sample) (found bool, others []string) {
	s.forEachRecord(l, func(c *columns, f string) {
		if slices.Contains([]string{"read", "write", "cas", "delete"}, f) && !isSteps(c.get(valueRole)) {
			found = true
		} else if f != none && !isOfFaults(c) {
			others = append(others, f)
		}
	})
	return found, others
}

func isOfFaults(c *columns) bool { return isFaultProcess(c.get(processRole)) }

// isFaultProcess reports whether a process is the nemesis or the cluster, which record faults and
// leaders.
func isFaultProcess(process histories.Value) bool {
	name, _ := process.Name()
	return foldName(name) == histories.Nemesis.Name || foldName(name) == histories.Cluster.Name
}

// mayShowCalls returns the fields without a role, which may be times or tell calls from returns. With
// our own names, the type would do that.
func (l *layout) mayShowCalls(s *sample) []string {
	if l.firstField("process") == "process" && l.firstField("outcome") == "type" {
		return nil
	}
	return filterNames(s.names, func(name string) bool { return l.isExtra(name) && !l.opensField(name) && !l.hasWordsFor(name) })
}

// untimedOperation converts a record that is an operation without a time for its call.
func (f *file) untimedOperation() (n int, err error) {
	if isOfFaults(f.cols) {
		f.addNote("faults and leaders are left out, since they need real time")
		return 0, nil
	}
	if f.meaningOf(f.cols.get(outcomeRole)) == called {
		return 0, errors.New("expected only completions, as in the first records, found an invoke")
	}
	if isWanted, err := f.beginOperation(); !isWanted || err != nil {
		return 0, err
	}
	call := &f.now[0]
	done := &f.now[1]
	if err := cmp.Or(f.checkClientOrder(call.Process), f.setResponse(call, done, returned)); err != nil {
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
		f.omitted.countReason("that read no key")
		return 0, nil
	default:
		err = done.SplitKey()
		call.Key = done.Key
	}
	return 2, err
}

// checkClientOrder returns an error if the index or time of the record contradicts the order of the file.
func (f *file) checkClientOrder(client histories.Process) error {
	at, err := f.second.parse(f.cols.get(timeRole), 0)
	if err != nil || !at.known {
		return err
	}
	if f.latest == nil {
		f.latest = map[histories.Process]stamp{}
	}
	before := f.latest[client]
	f.latest[client] = at
	if before.known && cmp.Or(cmp.Compare(at.whole, before.whole), cmp.Compare(at.part, before.part)) < 0 {
		return fmt.Errorf("expected the operations of client %s in their order, but %s goes back; sort the file by it", client, f.layout.firstField("time"))
	}
	return nil
}

// askAboutPairs takes values for [key value] if all are pairs. Without invokes only a read of [key nil] proves that.
func (f *file) askAboutPairs(items []item) (areKeyed bool) {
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
		f.addQuestion(&question{
			id: "pairs", text: "it is not clear what the pairs are", example: example{file: f.name, line: f.raw[0].line},
			choices: []choice{
				{text: "they are [key value]", Mapping: Mapping{keyed: new(true)}},
				{text: "one register holds them", Mapping: Mapping{keyed: new(false)}, support: unsupported, mayNotFit: true},
			},
		})
	}
	return areKeyed
}
