package ownlog_test

import (
	"context"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/ownlog"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A store of two lists and three nodes forgets some transactions as a whole. Where everybody
// shows the lists at the end, exactly those are lost that were acknowledged and forgotten;
// else nobody can tell.
func TestTheLastListsTellWhatIsLost(t *testing.T) {
	told := 0
	rapid.Check(t, func(t *rapid.T) {
		nodes, keys := []string{"n1", "n2", "n3"}, []string{"x", "y"}
		var b histories.Builder
		add := func(e histories.Event) {
			if err := b.Add(&e); err != nil {
				t.Fatal(err)
			}
		}
		client := 0
		name := rapid.SampledFrom([]string{"r", "read"}).Draw(t, "name of reads")
		versions := rapid.Bool().Draw(t, "versions")
		do := func(node, path string, outcome histories.Type, steps ...histories.TxnStep) {
			client++
			e := histories.Event{Process: histories.Process{Client: client}, F: "txn", Node: node, Path: path, Time: histories.UnknownTime}
			asked := slices.Clone(steps)
			steps = slices.Clone(steps)
			for i := range asked {
				if !asked[i].Changes() {
					asked[i].Value = histories.Nil
					asked[i].F, steps[i].F = name, name
				}
			}
			e.Type, e.Value = histories.Invoke, histories.Transaction(asked...)
			add(e)
			e.Type, e.Value = outcome, histories.Transaction(steps...)
			if versions {
				answer, _ := e.Value.Elements()
				parts, _ := answer[0].Elements()
				e.Value = histories.List(histories.List(append(parts, histories.Int(7))...))
			}
			add(e)
		}
		now, kept := map[string][]histories.Value{}, map[string][]histories.Value{}
		acknowledged, lost := 0, 0
		for n := range int64(rapid.IntRange(1, 8).Draw(t, "transactions")) {
			key, node := rapid.SampledFrom(keys).Draw(t, "key"), rapid.SampledFrom(nodes).Draw(t, "node")
			outcome := rapid.SampledFrom([]histories.Type{histories.OK, histories.OK, histories.OK, histories.Fail, histories.Info}).Draw(t, "outcome")
			forgotten := rapid.IntRange(0, 2).Draw(t, "forgotten") == 0
			named := node
			if outcome == histories.Info && rapid.Bool().Draw(t, "nobody answered") {
				named = ""
			}
			do(named, "", outcome, histories.TxnStep{F: "append", Key: histories.String(key), Value: histories.Int(n)})
			if outcome == histories.OK {
				if acknowledged++; forgotten {
					lost++
				}
			}
			if outcome == histories.OK || outcome == histories.Info && rapid.Bool().Draw(t, "happened") {
				now[key] = append(now[key], histories.Int(n))
				if !forgotten {
					kept[key] = append(kept[key], histories.Int(n))
				}
			}
			if rapid.Bool().Draw(t, "read") {
				do(node, "get", histories.OK, histories.TxnStep{F: "r", Key: histories.String(key), Value: histories.List(now[key]...)})
			}
		}
		odd := rapid.SampledFrom([]string{"", "", "", "no end", "not settled", "a node is silent", "a list is not read", "a node differs", "somebody appends"}).Draw(t, "odd")
		if odd != "no end" {
			add(histories.Event{
				Process: histories.Nemesis, Type: histories.Info, F: "final-reads", Time: histories.UnknownTime,
				Extra: []histories.Field{{Name: "settled", Value: histories.Bool(odd != "not settled")}},
			})
		}
		if odd == "somebody appends" {
			do("n1", "", histories.OK, histories.TxnStep{F: "append", Key: histories.String("x"), Value: histories.Int(100)})
		}
		for _, node := range nodes {
			for _, key := range keys {
				list := histories.List(kept[key]...)
				if node == "n2" && odd == "a node differs" {
					list = histories.List(append(slices.Clone(kept[key]), histories.Int(200))...)
				}
				if node == "n3" && odd == "a node is silent" || odd == "a list is not read" {
					do(node, "get", histories.Fail, histories.TxnStep{F: "r", Key: histories.String(key)})
				} else {
					do(node, "get", histories.OK, histories.TxnStep{F: "r", Key: histories.String(key), Value: list})
				}
			}
		}
		h, err := b.History()
		if err != nil {
			t.Fatal(err)
		}
		log := ownlog.LastLists(h)
		if odd == "a node is silent" && !slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
			return op.Outcome != histories.Failed && h.Nodes[op.Node] == "n3"
		}) {
			odd = "" // it never took part
		}
		switch odd { // neither brings back an element that no node returned
		case "somebody appends":
			odd, acknowledged = "", acknowledged+1
		case "a node differs":
			odd = ""
		}
		if odd != "" {
			if changed := acknowledged > 0 || len(now) > 0; log != nil && changed {
				t.Fatalf("%s, and yet the log is %+v", odd, log)
			}
			return
		}
		if log == nil {
			t.Fatal("no log")
		}
		v, err := checker.CheckWithLog(context.Background(), h, log, checker.Options{Promise: checker.SnapshotIsolation})
		if err != nil {
			t.Fatal(err)
		}
		switch {
		case acknowledged == 0:
			if v.Lost != nil {
				t.Fatalf("%+v, though nothing was acknowledged", v.Lost)
			}
		case *v.Lost != verdicts.Lost{Writes: lost, Acknowledged: acknowledged}:
			t.Fatalf("%+v, want %d of %d", v.Lost, lost, acknowledged)
		case lost > 0 && v.Answer() != checker.Violated:
			t.Fatalf("%d writes are lost, and the promise is %s", lost, v.Answer())
		}
		told += lost
	})
	if told == 0 {
		t.Error("no history lost a write")
	}
}
