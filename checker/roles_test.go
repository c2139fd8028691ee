package checker

import (
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/level"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// calling returns a history in which one client calls each function once, with success.
func calling(t *testing.T, names ...string) *histories.History {
	t.Helper()
	var b histories.Builder
	for _, name := range names {
		for _, kind := range []histories.Type{histories.Invoke, histories.OK} {
			if err := b.Add(&histories.Event{Type: kind, F: name, Value: histories.Int(1)}); err != nil {
				t.Fatal(err)
			}
		}
	}
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestTheDeclaredFunctionsAreThoseOfTheModels(t *testing.T) {
	basic := calling(t, "write") // every history names the functions of the basic models
	var had []string
	for _, m := range append(slices.Clone(models), modelCounter.withSums) {
		switch object := m.Object; {
		case m.Subject != level.OfObjects:
			had = append(had, m.Functions...)
		case object.Own != nil:
			reads, updates := object.Own.Functions()
			had = slices.Concat(had, reads, updates)
		default:
			for f, name := range basic.Functions {
				if object.Actions(basic)[f] != model.NoAction {
					had = append(had, name)
				}
			}
		}
	}
	slices.Sort(had)
	had = slices.Compact(had)
	declared := functions.Names(functions.All()...)
	slices.Sort(declared)
	if !slices.Equal(had, declared) {
		t.Errorf("the models have %v,\nand package functions declares %v", had, declared)
	}
	for f, name := range basic.Functions {
		if functions.Named(name).HasSteps() != histories.Func(f).HasSteps() {
			t.Errorf("packages functions and histories disagree on whether %s has steps", name)
		}
	}
}

func TestReadsAndWritesAreCountedAsTheModelDeclares(t *testing.T) {
	lamp := NewModel(Definition[bool]{Name: "lamp", Reads: []string{"look"}, Updates: []string{"toggle"}})
	for _, c := range []struct {
		model         Model
		called        []string
		writes, reads int
	}{
		{model: KeyValue, called: []string{"append", "delete", "read"}, writes: 2, reads: 1},
		{model: Bank, called: []string{"transfer", "read"}, writes: 1, reads: 1},
		{model: AckQueue, called: []string{"enqueue", "dequeue", "ack"}, writes: 2, reads: 1},
		{model: Coordination, called: []string{"create", "close"}, writes: 1},
		{model: lamp, called: []string{"toggle", "toggle", "look"}, writes: 2, reads: 1},
		{called: []string{"append", "toggle"}, writes: 1, reads: 1},
	} {
		got := c.model.Tested(calling(t, c.called...))
		if got.Writes.OK != c.writes || got.Reads.OK != c.reads {
			t.Errorf("%v: %d writes and %d reads, want %d and %d", c.called, got.Writes.OK, got.Reads.OK, c.writes, c.reads)
		}
	}
}
