package verify_test

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func TestNoCertificateClearsASampleWithALossOrAStuckNode(t *testing.T) {
	t.Parallel()
	const folder = "../../../cmd/stalemate/testdata/exit-codes"
	isOnlyStuck := []string{"concurrent-and-stuck.csv", "stuck-beside-a-short-pause.csv", "stuck-overlap.jsonl"}
	for _, name := range slices.Concat(isOnlyStuck, []string{
		"append-lost-then-put.jsonl", "concurrent-and-read.csv", "concurrent-cas.jsonl", "concurrent-with-versions.csv",
		"earlier-lag-excuses-a-loss.csv", "element-lost-then-added-again.jsonl", "final-reads-lack-a-version.csv",
		"forwarded-by-the-next-leader.csv", "linearizable-read-of-a-later-write.csv", "log-is-uncertain.csv",
		"log-lacks-a-repeated-value.csv", "lost-after-timeout.jsonl", "lost-overlap.jsonl", "lost-overlap-final.jsonl",
		"timeout-takes-the-version.csv", "write-after-the-final-reads.csv", "clock-error-hides-a-loss.csv",
	}) {
		read, err := formats.ReadFile(t.Context(), filepath.Join(folder, name), convert.Options{})
		if err != nil {
			t.Fatal(err)
		}
		forged := checktest.ForgePassesOfLosses(t, read.History, nil)
		hidesLoss := forged.NoLoss && !slices.Contains(isOnlyStuck, name)
		if !forged.HasOrder || forged.NoDivergence || hidesLoss {
			t.Errorf("%s: the verifier accepts %+v", name, forged)
		}
	}
}

func TestALogConfirmsOnlyTheWritesThatItHasForCertain(t *testing.T) {
	t.Parallel()
	h := script.History(t, "write x 1; write x 2; write x 1")
	write := func(value int64) histories.LogWrite {
		return histories.LogWrite{Key: h.Keys[h.Operations[0].Key], Value: histories.Int(value)}
	}
	uncertain := write(1)
	uncertain.Uncertain = true
	for name, test := range map[string]struct {
		log  histories.Log
		want bool
	}{
		"it has all":             {histories.Log{Complete: true, Writes: []histories.LogWrite{write(1), write(2), write(1)}}, true},
		"it has a value once":    {histories.Log{Complete: true, Writes: []histories.LogWrite{write(1), write(2)}}, false},
		"a write may be undone":  {histories.Log{Complete: true, Writes: []histories.LogWrite{write(1), write(2), uncertain}}, false},
		"it may have ended soon": {histories.Log{Writes: []histories.LogWrite{write(1), write(2), write(1)}}, false},
	} {
		if err := verify.LogHasAllWrites(h, &test.log); (err == nil) != test.want {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
