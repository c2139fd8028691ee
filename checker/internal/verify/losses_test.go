package verify_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
	"github.com/stalemate-io/stalemate/internal/testing/asyncstore"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// These tests play a checker whose answer is always "holds". It offers the verifier the orders that it can find.

// forgedReplays returns the replays of those orders that the verifier accepts.
func forgedReplays(t *testing.T, h *histories.History) (replays []*verify.Replay) {
	t.Helper()
	c, err := prepare.NewInput(h, &prepare.Options{}, prepare.State{})
	if err != nil {
		t.Fatal(err)
	}
	if c.Model == catalog.Counter {
		return nil
	}
	view := order.NewView(c.History, order.EveryPath)
	sequence := order.FindCommonOrder(&view, &c.Spec, histories.Open, func(int64) bool { return false }).Sequence
	byKey := make([][]int32, len(h.Keys))
	for _, i := range sequence {
		byKey[h.Operations[i].Key] = append(byKey[h.Operations[i].Key], i)
	}
	// A key may have an order although the keys have none together.
	for key := 0; sequence == nil && key < len(h.Keys); key++ {
		alone := order.NewView(c.History, order.EveryPath)
		alone.Keys = make([][]int32, len(h.Keys))
		alone.Keys[key] = view.Keys[key]
		byKey[key] = order.FindCommonOrder(&alone, &c.Spec, histories.Open, func(int64) bool { return false }).Sequence
	}
	for _, orders := range [][][]int32{byKey, order.FreshestByKey(c.History, slices.Concat(byKey...), histories.Open)} {
		if replay, err := verify.ReplayKeys(c.History, objectsOf(h), orders); err == nil {
			replays = append(replays, replay)
		}
	}
	return replays
}

// forge reports whether the verifier can be made to confirm that nothing was lost, and that nothing diverged. hasOrder
// is false if it refuses already the orders.
func forge(t *testing.T, h *histories.History, log *histories.Log) (noLoss, noDivergence, hasOrder bool) {
	t.Helper()
	noLoss = log != nil && verify.LogHasAllWrites(h, log) == nil
	for _, replay := range forgedReplays(t, h) {
		hasOrder = true
		if replay.NoLostWrites(h, log) != nil {
			continue
		}
		noLoss = true
		hasStaleFinalRead := false
		for stale := range replay.StaleReads {
			hasStaleFinalRead = hasStaleFinalRead || h.Operations[stale.Read].Invoked > recorded.FinalReads(h)
		}
		noDivergence = noDivergence || (!hasStaleFinalRead && replay.NoStuckNode(h) == nil)
	}
	return noLoss, noDivergence, hasOrder
}

func logOf(t *testing.T, text string) *histories.Log {
	t.Helper()
	if text == "" {
		return nil
	}
	log, err := histories.ReadLog(strings.NewReader(text), "log.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	return log
}

func TestNoCertificateClearsALossThatAGeneratedHistoryShows(t *testing.T) {
	t.Parallel()
	runs := scale.Count(t, 30_000)
	withOrder := 0
	for seed := range uint64(runs) {
		run := asyncstore.Simulate(seed)
		if seed%50 == 0 {
			run = asyncstore.SimulateLastWriteLost(seed)
		}
		story := run.Render(run.Recorded)
		if !story.ShowsLoss && !story.ShowsStuck {
			continue
		}
		noLoss, noDivergence, hasOrder := forge(t, script.History(t, story.Steps...), logOf(t, story.Log))
		if (noLoss && story.ShowsLoss) || noDivergence {
			t.Errorf("seed %d: the verifier confirms that nothing was lost: %v, and that nothing diverged: %v\n%s", seed, noLoss, noDivergence, story)
		}
		if hasOrder {
			withOrder++
		}
	}
	if 25*withOrder < runs {
		t.Errorf("only %d of %d runs have a violation that takes more than an order to refuse", withOrder, runs)
	}
}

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
		noLoss, noDivergence, hasOrder := forge(t, read.History, nil)
		if !hasOrder || noDivergence || (noLoss && !slices.Contains(isOnlyStuck, name)) {
			t.Errorf("%s: has an order: %v; the verifier confirms that nothing was lost: %v, and that nothing diverged: %v", name, hasOrder, noLoss, noDivergence)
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
