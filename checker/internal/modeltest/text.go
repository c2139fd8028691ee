package modeltest

import (
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// InTurn is an operation several times and then others, one after another.
func InTurn(times int, operation string, others ...string) string {
	return strings.Join(append(slices.Repeat([]string{operation}, times), others...), "; ")
}

func LogOperations(t *testing.T, h *histories.History) {
	t.Helper()
	for i := range h.Operations {
		op := &h.Operations[i]
		t.Logf("%d: %s %v -> %v, outcome %d, from %d to %d, version %d", i, h.Functions[op.F],
			h.Data.Unpack(op.Argument), h.Data.Unpack(op.Result), op.Outcome, op.Invoked, op.Completed, op.Version)
	}
}
