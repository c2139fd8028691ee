package findings

import (
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestTheWorstReadOfEachNode(t *testing.T) {
	// Operations 0, 2, ... are of one node, the others of another.
	h := &histories.History{Operations: make([]histories.Operation, 8)}
	for i := range h.Operations {
		h.Operations[i].Node = int16(1 + i%2)
	}
	lag := func(op int32, lag int64, behind int32) order.StaleRead {
		return order.StaleRead{Op: op, Lag: lag, Behind: behind}
	}
	for _, c := range []struct {
		name  string
		stale []order.StaleRead
		want  []int32
	}{
		{"the one that lagged most, be it later", []order.StaleRead{lag(0, 5, 9), lag(2, 7, 1)}, []int32{2}},
		{"or sooner", []order.StaleRead{lag(0, 7, 1), lag(2, 5, 9)}, []int32{0}},
		{"of equal ones the one behind by more versions, be it later", []order.StaleRead{lag(0, 5, 1), lag(2, 5, 2)}, []int32{2}},
		{"or sooner", []order.StaleRead{lag(0, 5, 2), lag(2, 5, 1)}, []int32{0}},
		{"else the first", []order.StaleRead{lag(0, 5, 1), lag(2, 5, 1)}, []int32{0}},
		{"one of each node, the worst first", []order.StaleRead{lag(0, 5, 1), lag(1, 6, 1), lag(2, 4, 1)}, []int32{1, 0}},
		{"nodes that lag alike in their order", []order.StaleRead{lag(1, 5, 1), lag(0, 5, 1)}, []int32{0, 1}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var got []int32
			for _, s := range worstByNode(h, c.stale) {
				got = append(got, s.Op)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("reads %v, want %v", got, c.want)
			}
		})
	}
}
