package catalog

import (
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/verdicts"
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
	for _, m := range append(slices.Clone(All), Counter.withSums) {
		switch object := m.Object; {
		case m.Subject != verdicts.OfObjects:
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
