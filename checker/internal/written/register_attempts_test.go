package written_test

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// If a value is written twice, a read of it proves neither attempt. The slow attempt may still take effect
// after a later write, so a second read of the value need not be stale.
func TestAReadProvesASlowWriteOnlyIfNoOtherAttemptExplainsIt(t *testing.T) {
	const story = "1s..9s write 1; 2s read 1; 3s write 2; 8s read 1"
	for _, c := range []struct {
		name, retry string
		isProven    bool
	}{
		{"one attempt", "", true},
		{"two attempts", "1.5s write 1", false},
	} {
		h := script.History(t, story, c.retry)
		index := written.NewIndex(h, recorded.RolesIn(h, nil, nil), written.Registers, model.Spec{Fallback: model.NilDatum, NilReads: model.NilAbsent})
		slowWrite := index.Writes(0)[0]
		firstRead := index.Reads(0)[0]
		lastRead := index.Reads(0)[1]

		if isProven := index.FirstProof(0, slowWrite) == firstRead.Operation; isProven != c.isProven {
			t.Errorf("%s: the first read proves the slow write: got %v, want %v", c.name, isProven, c.isProven)
		}
		missed := index.FirstMissed(lastRead.Operation)
		if isStale := missed != nil && missed.Precedes(lastRead.Operation); isStale != c.isProven {
			t.Errorf("%s: the last read is stale: got %v, want %v", c.name, isStale, c.isProven)
		}
	}
}
