//go:build unix

package main

import (
	"path/filepath"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestStoresKeepWhatTheyAreNamedFor(t *testing.T) {
	for _, c := range []struct {
		store generator
		holds checker.Level
		class checker.Class
	}{
		{txnStore{}.write, checker.StrictSerializable, checker.ClassLinearizable},
		{txnStore{skew: true}.write, "strong-snapshot-isolation", checker.ClassOrderedLag},
		{txnStore{fork: 500}.write, checker.ReadCommitted, checker.ClassDivergent},
		{logStore{}.write, "exactly-once", checker.ClassOrderedLag},
		{logStore{lose: 100}.write, "at-most-once", checker.ClassOrderedLag},
	} {
		file := filepath.Join(t.TempDir(), "history.jsonl")
		if err := c.store.toFile(file, 2000); err != nil {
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
		if v.Levels[c.holds] != checker.Holds || v.Verdict != c.class || c.holds == "at-most-once" && v.AnomalyCounts["lost-write"] == 0 {
			t.Errorf("store for %s: %s, %s: %s", c.holds, v.Verdict, v.Reason, v.StrongestHeld)
		}
	}
}
