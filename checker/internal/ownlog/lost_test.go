package ownlog_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A register that forgets some of its writes, with a log that says so: what is lost is counted,
// and reads are judged as if those writes had failed.
func TestLostWritesAreCountedByThemselves(t *testing.T) {
	lostSome := false
	rapid.Check(t, func(t *rapid.T) {
		h, log := simulateRegister(t)
		forgotten := map[histories.Value]bool{}
		kept := &histories.Log{Complete: rapid.IntRange(0, 9).Draw(t, "complete") > 0}
		for _, w := range log.Writes {
			if rapid.IntRange(0, 4).Draw(t, "forget") == 0 {
				forgotten[w.Value] = true
			} else {
				kept.Writes = append(kept.Writes, w)
			}
		}
		failed := *h
		failed.Operations = slices.Clone(h.Operations)
		lost, acknowledged := 0, 0
		for i := range failed.Operations {
			op := &failed.Operations[i]
			if op.F != histories.Write || op.Outcome != histories.Happened {
				continue
			}
			acknowledged++
			if forgotten[h.Data.Unpack(op.Argument)] {
				op.Outcome = histories.Failed
				lost++
			}
		}
		seen, err := checker.Check(t.Context(), h, checker.Options{})
		if errors.Is(err, checker.ErrNothingChecked) {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		v, err := checker.CheckWithLog(context.Background(), h, kept, checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if !kept.Complete || acknowledged == 0 {
			if v.Lost != nil {
				t.Fatalf("%+v, though nobody can tell", v.Lost)
			}
			return
		}
		if *v.Lost != (verdicts.Lost{Writes: lost, Acknowledged: acknowledged}) {
			t.Fatalf("%+v: want %d of %d", v.Lost, lost, acknowledged)
		}
		if lost == 0 {
			return
		}
		lostSome = true
		if v.Answer() != checker.Violated {
			t.Fatalf("%d writes are lost, and the promise is %s", lost, v.Answer())
		}
		want, err := checker.Check(t.Context(), &failed, checker.Options{})
		if errors.Is(err, checker.ErrNothingChecked) {
			want = seen
		} else if err != nil {
			t.Fatal(err)
		}
		// The whole is the worse of both, in everything that it answers.
		if v.Class.Rank() != max(seen.Class.Rank(), want.Class.Rank()) || v.Kept.Rank() != max(seen.Kept.Rank(), want.Kept.Rank()) {
			t.Fatalf("%s, %s; %s, %s by what the clients saw, and %s, %s if the lost writes had failed", v.Class, v.Kept, seen.Class, seen.Kept, want.Class, want.Kept)
		}
		for l, a := range v.Levels {
			if a.Rank() != max(seen.Levels[l].Rank(), want.Levels[l].Rank()) {
				t.Fatalf("%s is %s; %s by what the clients saw, and %s if the lost writes had failed", l, a, seen.Levels[l], want.Levels[l])
			}
		}
		if want != seen && len(v.Paths) == 0 {
			t.Fatal("no path is judged by itself")
		}
		for _, path := range v.Paths {
			if path.Class != want.Class {
				t.Fatalf("the reads are %s, and %s if the lost writes had failed", path.Class, want.Class)
			}
		}
	})
	if !lostSome {
		t.Error("no history lost a write")
	}
}

// A transaction is lost if nothing of it is left.
func TestLostTransactions(t *testing.T) {
	var b checktest.Builder
	add := func(client int, path, steps string) {
		for _, kind := range []histories.Type{histories.Invoke, histories.OK} {
			b.MustAdd(t, histories.Event{Process: histories.Process{Client: client}, Type: kind, F: "txn", Value: checktest.ParseEDN(t, steps), Path: path, Time: histories.UnknownTime})
		}
	}
	add(0, "", `[[:append "x" 1]]`)
	add(1, "", `[[:append "x" 2] [:r "x" [1 2]]]`) // by an old primary
	add(0, "", `[[:append "x" 3] [:append "y" 4]]`)
	b.MustAdd(t, histories.Event{Process: histories.Process{Client: 4}, Type: histories.Invoke, F: "txn", Value: checktest.ParseEDN(t, `[[:append "y" 5]]`), Time: histories.UnknownTime})
	b.MustAdd(t, histories.Event{Process: histories.Process{Client: 4}, Type: histories.OK, F: "txn", Time: histories.UnknownTime}) // says no more than ok
	add(2, "new", `[[:r "x" [1 3]]]`)
	add(3, "old", `[[:r "x" [1 2]]]`)
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	log := &histories.Log{Complete: true}
	for _, w := range []struct {
		key   string
		value int64
	}{{"x", 1}, {"x", 3}, {"y", 4}, {"y", 5}} {
		log.Writes = append(log.Writes, histories.LogWrite{Key: histories.String(w.key), Value: histories.Int(w.value)})
	}
	v, err := checker.CheckWithLog(context.Background(), h, log, checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if *v.Lost != (verdicts.Lost{Writes: 1, Acknowledged: 4}) || v.Answer() != checker.Violated || v.Class != checker.ClassDivergent {
		t.Errorf("%+v, %s, %s", v.Lost, v.Answer(), v.Class)
	}
	if v.Paths["new"].Class != checker.ClassLinearizable || v.Paths["old"].Class != checker.ClassDivergent {
		t.Errorf("new is %s, old %s", v.Paths["new"].Class, v.Paths["old"].Class)
	}
}

// A write that was lost makes later reads look stale. Without it they are not, and the whole
// still says what clients saw. Where nothing is left to judge, it says that alone.
func TestWhatClientsSawOfLostWritesStands(t *testing.T) {
	for _, c := range []struct {
		events []histories.Event
		lost   string
		class  checker.Class
	}{
		{[]histories.Event{{F: "write", Value: histories.Int(1)}, {F: "write", Value: histories.Int(2)}, {F: "read", Value: histories.Int(1)}}, "1 of 2", checker.ClassOrderedLag},
		{[]histories.Event{{F: "txn", Value: checktest.ParseEDN(t, `[[:append "x" 2] [:r "x" [2]]]`)}}, "1 of 1", checker.ClassLinearizable},
	} {
		var b checktest.Builder
		for client, e := range c.events {
			e.Process.Client, e.Time = client, histories.UnknownTime
			ask := e
			if ask.Type, e.Type = histories.Invoke, histories.OK; e.F == "read" {
				ask.Value = histories.Nil
			}
			b.MustAdd(t, ask)
			b.MustAdd(t, e)
		}
		h, err := b.History()
		if err != nil {
			t.Fatal(err)
		}
		log := &histories.Log{Complete: true, Writes: []histories.LogWrite{{Key: h.Keys[0], Value: histories.Int(1)}}}
		v, err := checker.CheckWithLog(context.Background(), h, log, checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasPrefix(v.Reason, c.lost) || v.Class != c.class || (v.Levels[checker.Linearizable] == checker.Violated) != (c.class == checker.ClassOrderedLag) || v.Kept != v.Levels[checker.Linearizable] {
			t.Errorf("%s: %s, kept: %s, %v", v.Reason, v.Class, v.Kept, v.Levels)
		}
	}
}
