//go:build unix

package main

import (
	"path/filepath"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestStoresKeepWhatTheyAreNamedFor(t *testing.T) {
	for _, c := range []struct {
		store  generator
		broken bool
		holds  verdicts.Level
		class  verdicts.Class
	}{
		{txnStore{}.write, false, verdicts.StrictSerializable, verdicts.ClassLinearizable},
		{txnStore{skew: true}.write, false, "strong-snapshot-isolation", verdicts.ClassOrderedLag},
		{txnStore{}.write, true, verdicts.ReadCommitted, verdicts.ClassDivergent},
		{writeLogHistory, false, "exactly-once", verdicts.ClassOrderedLag},
		{writeLogHistory, true, "at-most-once", verdicts.ClassOrderedLag},
	} {
		file := filepath.Join(t.TempDir(), "history.jsonl")
		if err := c.store.toFile(file, sample{Size: 2000, Seed: 1, Broken: c.broken}); err != nil {
			t.Fatal(err)
		}
		h, err := histories.ReadFile(file, histories.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		v, err := checker.Check(t.Context(), h, checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if v.Levels[c.holds] != verdicts.Holds || v.Class != c.class || c.holds == "at-most-once" && v.AnomalyCounts["lost-write"] == 0 {
			t.Errorf("store for %s: %s, %s: %s", c.holds, v.Class, v.Reason, v.StrongestHeld)
		}
	}
}
