//go:build unix

package main

import (
	"path/filepath"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
)

func TestStoresKeepWhatTheyAreNamedFor(t *testing.T) {
	for _, c := range []struct {
		store txnStore
		holds checker.Level
		class checker.Class
	}{
		{txnStore{}, checker.StrictSerializable, checker.ClassLinearizable},
		{txnStore{skew: true}, "strong-snapshot-isolation", checker.ClassOrderedLag},
		{txnStore{fork: 500}, checker.ReadCommitted, checker.ClassDivergent},
	} {
		file := filepath.Join(t.TempDir(), "history.jsonl")
		if err := generator(c.store.write).toFile(file, 2000); err != nil {
			t.Fatal(err)
		}
		h, err := histories.ReadFile(file, histories.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		v, err := checker.Check(h, checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if v.Levels[c.holds] != checker.Holds || v.Verdict != c.class {
			t.Errorf("%+v: %s, %s: %s", c.store, v.Verdict, v.Reason, v.StrongestHeld)
		}
	}
}
