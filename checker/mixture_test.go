package checker_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// eachMixture makes random histories of every mixture of what can be missing:
// versions, nodes, outcomes, different values.
func eachMixture(t *testing.T, stream uint64, do func(seed int, events []histories.Event, log *histories.Log)) {
	for seed := range 4 * modeltest.Histories(t) {
		r := rand.New(rand.NewPCG(uint64(seed), stream))
		m := reference.RandomMixture(r)
		events, log := m.Events(r)
		do(seed, events, log)
	}
}

// judgedEvents is Check's verdict on the history of some events, and the history;
// nil where it holds nothing to check.
func judgedEvents(t *testing.T, events []histories.Event, o checker.Options) (*checker.Verdict, *histories.History) {
	t.Helper()
	h, err := reference.Build(events)
	if err != nil {
		t.Fatal(err)
	}
	if o.Model == (checker.Model{}) {
		o.Model = checker.CASRegister
	}
	v, err := checker.Check(t.Context(), h, o)
	if errors.Is(err, checker.ErrNothingChecked) {
		return nil, h
	}
	if err != nil {
		t.Fatalf("%v:\n%s", err, modeltest.Show(h))
	}
	if slices.ContainsFunc(v.Warnings(), func(w string) bool { return strings.Contains(w, "internal error") }) {
		t.Fatalf("%q:\n%s", v.Warnings(), modeltest.Show(h))
	}
	return v, h
}

// byPath gives the verdict on each read path, by index into History.Paths; -1 stands
// for all of them.
func byPath(h *histories.History, v *checker.Verdict) map[int]*verdicts.PathResult {
	all := map[int]*verdicts.PathResult{-1: &v.PathResult}
	for p, name := range h.Paths {
		if of := v.Paths[verdicts.PathName(name)]; of != nil {
			all[p] = of
		}
	}
	return all
}

func TestEveryMixtureAgreesWithTheDefinitions(t *testing.T) {
	classes := map[checker.Class]int{}
	eachMixture(t, 41, func(seed int, events []histories.Event, _ *histories.Log) {
		v, h := judgedEvents(t, events, checker.Options{})
		if v == nil {
			return
		}
		classes[v.Class]++
		for p, v := range byPath(h, v) {
			for _, l := range []checker.Level{checker.Linearizable, checker.OrderedLag} {
				if v.Levels[l] == checker.Undecided {
					continue
				}
				if want := reference.Holds(h, reference.Question{Lag: l == checker.OrderedLag, Path: p}); want != (v.Levels[l] == checker.Holds) {
					t.Fatalf("seed %d, path %d: %s is said to be %s (%s), trying every order says %v:\n%s", seed, p, l, v.Levels[l], v.Reason, want, modeltest.Show(h))
				}
			}
		}
	})
	t.Log(classes)
}

// A bound on staleness holds if one order keeps it.
func TestBoundsOnStalenessAgreeWithTheDefinition(t *testing.T) {
	answers := map[checker.Answer]int{}
	eachMixture(t, 47, func(seed int, events []histories.Event, _ *histories.Log) {
		most := time.Duration(1+seed%5) * time.Millisecond
		v, h := judgedEvents(t, events, checker.Options{Promise: checker.OrderedLag, MaxStaleness: most})
		if v == nil {
			return
		}
		for p, path := range byPath(h, v) {
			if p < 0 && v.Paths != nil {
				continue // a limit is about each path by itself
			}
			v := path
			answers[v.Kept]++
			if want := reference.Holds(h, reference.Question{Lag: true, MaxLag: int64(most), Path: p}); v.Kept != checker.Undecided && want != (v.Kept == checker.Holds) {
				t.Fatalf("seed %d, path %d: staleness of at most %s is said to be %s (%s), trying every order says %v:\n%s", seed, p, most, v.Kept, v.Reason, want, modeltest.Show(h))
			}
		}
	})
	t.Log(answers)
}

// Without times a stale read may be as old as it likes.
func TestABoundOnStalenessNeedsTimes(t *testing.T) {
	events := []histories.Event{}
	for n, value := range []int64{1, 2, 1} {
		e := histories.Event{Type: histories.Invoke, F: "write", Value: histories.Int(value), Time: histories.UnknownTime}
		if n == 2 {
			e.F = "read"
		}
		end := e
		end.Type = histories.OK
		events = append(events, e, end)
	}
	v, _ := judgedEvents(t, events, checker.Options{Promise: checker.OrderedLag, MaxStaleness: time.Second})
	if v.Kept != checker.Undecided || v.Untimed != 1 {
		t.Errorf("%s with %d reads without times: %v", v.Kept, v.Untimed, v.Warnings())
	}
}

// Every engine gives the same answer, also where versions count the changes.
func TestEveryEngineAgreesOnEveryMixture(t *testing.T) {
	eachMixture(t, 43, func(seed int, events []histories.Event, _ *histories.Log) {
		for _, m := range []*model.Model{model.CASRegister, model.VersionedRegister} {
			for _, engine := range []verdicts.Engine{verdicts.EngineAuto, verdicts.EngineWindowed, verdicts.EnginePorcupine} {
				v, h := judgedEvents(t, events, checker.Options{Model: checktest.ModelOf(m), Engine: engine})
				if v == nil {
					return
				}
				for p, v := range byPath(h, v) {
					want := reference.Holds(h, reference.Question{Path: p, Counted: m == model.VersionedRegister})
					if want != (v.Levels[checker.Linearizable] == checker.Holds) || v.Levels[checker.Linearizable] == checker.Undecided {
						t.Fatalf("seed %d, path %d: %s by engine %s is %s (%s), trying every order says %v:\n%s", seed, p, m, engine, v.Levels[checker.Linearizable], v.Reason, want, modeltest.Show(h))
					}
				}
			}
		}
	})
}

// Longer histories than every order can be tried of: the search and porcupine share
// nothing but the models.
func TestEnginesAgreeOnLongMixtures(t *testing.T) {
	answers := map[checker.Answer]int{}
	for seed := range modeltest.Histories(t) / 4 {
		r := rand.New(rand.NewPCG(uint64(seed), 46))
		m := reference.RandomMixture(r)
		m.Keys, m.Paths, m.Operations, m.Wrong, m.Unknown = 1, 1, 12+r.IntN(20), m.Wrong/8, m.Unknown/5
		events, _ := m.Events(r)
		for _, of := range []*model.Model{model.CASRegister, model.VersionedRegister} {
			var first *checker.Verdict
			for _, engine := range []verdicts.Engine{verdicts.EngineAuto, verdicts.EnginePorcupine} {
				v, h := judgedEvents(t, events, checker.Options{Model: checktest.ModelOf(of), Engine: engine, MemoryMB: 32})
				if v == nil || v.Levels[checker.Linearizable] == checker.Undecided { // porcupine soon needs much memory
					break
				}
				answers[v.Levels[checker.Linearizable]]++
				if first == nil {
					first = v
				} else if first.Levels[checker.Linearizable] != v.Levels[checker.Linearizable] {
					t.Fatalf("seed %d: %s is linearizable: %s (%s), by porcupine %s (%s):\n%s", seed, of, first.Levels[checker.Linearizable], first.Reason, v.Levels[checker.Linearizable], v.Reason, modeltest.Show(h))
				}
			}
		}
	}
	t.Log(answers)
}

// What a history tells beyond another can only decide more. Across several keys the order
// that was found for each may be another than the one that fits all: then ordered lag
// can be undecided either way.
func TestVersionsNeverMakeAnAnswerLessCertain(t *testing.T) {
	eachMixture(t, 42, func(seed int, events []histories.Event, _ *histories.Log) {
		with, h := judgedEvents(t, events, checker.Options{})
		without, _ := judgedEvents(t, changed(events, func(e *histories.Event) { e.Version = histories.Version{} }), checker.Options{})
		if with == nil || without == nil {
			return
		}
		after := byPath(h, with)
		for p, before := range byPath(h, without) {
			for _, l := range []checker.Level{checker.Linearizable, checker.OrderedLag} {
				a, b := before.Levels[l], after[p].Levels[l]
				if b == checker.Undecided && l == checker.OrderedLag && len(h.Keys) > 1 {
					continue
				}
				if a == checker.Violated && b != checker.Violated || a == checker.Holds && b == checker.Undecided {
					t.Fatalf("seed %d, path %d: %s is %s without versions and %s with them (%s):\n%s", seed, p, l, a, b, after[p].Reason, modeltest.Show(h))
				}
			}
		}
	})
}

// Nor does the system's own log take back what the clients prove.
func TestTheLogNeverHidesAViolation(t *testing.T) {
	broken := 0
	eachMixture(t, 44, func(seed int, events []histories.Event, log *histories.Log) {
		v, h := judgedEvents(t, events, checker.Options{})
		if v == nil {
			return
		}
		with, err := checker.CheckWithLog(t.Context(), h, log, checker.Options{Model: checker.CASRegister})
		if err != nil {
			t.Fatalf("seed %d: %v:\n%s", seed, err, modeltest.Show(h))
		}
		if with.WithLog.Judgement == nil {
			return
		}
		// The judgement leaves out the writes that the log has lost. Their loss is then the violation.
		failsByLoss := with.ProvenLosses() > 0 && with.Answer() == checker.Violated
		for _, l := range []checker.Level{checker.Linearizable, checker.OrderedLag} {
			if v.Levels[l] != checker.Violated {
				continue
			}
			if broken++; with.WithLog.Judgement.Levels[l] == checker.Holds && !failsByLoss || with.Answer() == checker.Holds && l == checker.Linearizable {
				t.Fatalf("seed %d: %s is violated, and %s once the log is believed:\n%s", seed, l, with.WithLog.Judgement.Levels[l], modeltest.Show(h))
			}
		}
	})
	if broken == 0 {
		t.Error("no history was violated")
	}
}

// Nodes are the observers, so that they can change the class of a history, but not
// whether it is linearizable; what keys, values and clients are called changes
// nothing; and each beginning of a linearizable history is linearizable.
func TestVerdictsDoNotDependOnNames(t *testing.T) {
	eachMixture(t, 45, func(seed int, events []histories.Event, _ *histories.Log) {
		v, h := judgedEvents(t, events, checker.Options{})
		if v == nil {
			return
		}
		same := func(what string, other []histories.Event, levels ...checker.Level) {
			t.Helper()
			again, _ := judgedEvents(t, other, checker.Options{})
			for _, l := range levels {
				if again == nil || again.Levels[l] != v.Levels[l] {
					t.Fatalf("seed %d: %s is %s, and %s:\n%s", seed, l, v.Levels[l], what, modeltest.Show(h))
				}
			}
		}
		same("not so with other names", renamed(events), verdicts.Levels()...)
		same("not so without nodes", changed(events, func(e *histories.Event) { e.Node = "" }), checker.Linearizable)
		if v.Levels[checker.Linearizable] != checker.Holds {
			return
		}
		for n := 1; n < len(events); n++ {
			if start, _ := judgedEvents(t, events[:n], checker.Options{}); start != nil && start.Levels[checker.Linearizable] != checker.Holds {
				t.Fatalf("seed %d: linearizable, and its first %d events are not:\n%s", seed, n, modeltest.Show(h))
			}
		}
	})
}

func changed(events []histories.Event, change func(*histories.Event)) []histories.Event {
	out := slices.Clone(events)
	for i := range out {
		change(&out[i])
	}
	return out
}

// renamed gives other names to keys, clients and values, and turns their order round.
func renamed(events []histories.Event) []histories.Event {
	value := func(v histories.Value) histories.Value {
		if v.IsNil() {
			return v
		}
		n, _ := v.AsInt()
		return histories.String(fmt.Sprint("value ", 100-n))
	}
	return changed(events, func(e *histories.Event) {
		e.Process.Client = 100 - e.Process.Client
		if e.Node != "" {
			e.Node = "another " + e.Node
		}
		if !e.Key.IsNil() {
			e.Key = value(e.Key)
		}
		if a, b, pair := e.Value.AsPair(); pair {
			e.Value = histories.List(value(a), value(b))
		} else {
			e.Value = value(e.Value)
		}
	})
}
