package workloads

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestOnlyWritesThatLostARaceAreConflicts(t *testing.T) {
	txn := func(f string) systems.Op {
		return systems.Op{F: "txn", Value: histories.List(histories.List(histories.String(f), histories.Int(1), histories.Int(2)))}
	}
	var tally Tally
	for _, op := range []systems.Op{{F: "cas"}, txn("append"), txn("r"), {F: "read"}} {
		tally.count(op, systems.Outcome{Type: histories.Fail, Conflict: true}, 0)
		tally.count(op, systems.Outcome{Type: histories.Fail}, 0)
	}
	if c := tally.Counts(); c.Failed != 8 || c.Conflicts != 2 {
		t.Errorf("got %+v", c)
	}
}
