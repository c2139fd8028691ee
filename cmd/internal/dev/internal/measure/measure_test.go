package measure

import (
	"context"
	"errors"
	"maps"
	"strings"
	"testing"
)

func TestAFailureStopsNoOtherJobButAnInterruptDoes(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	works := func(context.Context) (int, error) { return 7, nil }
	jobs := []Job[int]{
		{"broken", func(context.Context) (int, error) { return 0, errors.New("no server") }},
		{"whole", works},
		{"cut short", func(context.Context) (int, error) { interrupt(); return 1, nil }},
		{"late", works},
	}
	kept := map[string]int{}
	err := All(ctx, jobs, 1, func(name string, n int) error { kept[name] = n; return nil })
	if !maps.Equal(kept, map[string]int{"whole": 7}) || !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "broken") {
		t.Errorf("got %v, %v", kept, err)
	}
}
