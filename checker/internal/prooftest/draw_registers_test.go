package prooftest

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
)

// registers draws replicated registers, with or without versions, nodes, paths, final reads and the system's log.
func (d dice) registers() input {
	mixture := oneOf(d, reference.RandomMixture, reference.LaggingMixture)(d.Rand)
	mixture.Operations += d.IntN(10)
	drawn, log := mixture.Events(d.Rand)
	events := pointersTo(drawn)
	var in input
	in.options.Model = oneOf(d, checker.CASRegister, checker.CASRegister, checker.VersionedRegister)
	if mixture.CAS == 0 {
		in.options.Model = oneOf(d, checker.Register, checker.Leadership, in.options.Model)
	}
	in.options.Promise = oneOf(d, "", "", "", checker.Eventual, checker.Causal, checker.Sequential)
	if in.options.Promise.IsAboutSessions() && mixture.Operations > 8 { // the reference would take seconds
		in.options.Promise = ""
	}
	in.options.MaxStaleness = oneOf(d, 0, 0, 3*time.Millisecond)
	if d.chance(0.3) {
		events = slices.Insert(events, len(events)-d.IntN(len(events)/2), finalReads())
	}
	if d.chance(0.2) {
		in.log = d.damage(log)
	}
	in.history = d.build(events)
	in.history.Revisions = mixture.Revisions
	if in.log != nil && d.chance(0.3) {
		op := &in.history.Operations[d.IntN(len(in.history.Operations))]
		if op.F == histories.Write && op.Outcome == histories.Happened {
			op.Outcome = histories.Failed
			op.Version = noVersion
		}
	}
	return in
}

// damage loses, repeats and invents entries of a log.
func (d dice) damage(log *histories.Log) *histories.Log {
	damaged := &histories.Log{Complete: d.chance(0.8)}
	for _, write := range log.Writes {
		switch d.IntN(20) {
		case 0:
			continue
		case 1:
			damaged.Writes = append(damaged.Writes, write)
		case 2:
			write.Value = number(99)
		}
		damaged.Writes = append(damaged.Writes, write)
	}
	return damaged
}

// sessions draws histories for the levels that ignore real time.
func (d dice) sessions() input {
	if d.chance(0.5) {
		drawn := reference.RandomTransactions(d.Rand)
		events := drawn.Events()
		model := checker.RWRegister
		if drawn.OnLists {
			model = checker.ListAppend
		}
		promise := oneOf(d, checker.Causal, checker.StrongSessionReadAtomic)
		return input{history: d.build(pointersTo(events)), options: checker.Options{Model: model, Promise: promise}}
	}
	events := reference.NearlySequential(d.Rand, 10+d.IntN(16))
	promise := oneOf(d, checker.CausalConvergent, checker.Sequential)
	return input{history: d.build(pointersTo(events)), options: checker.Options{Model: checker.CASRegister, Promise: promise}}
}

func pointersTo(events []histories.Event) (all []*histories.Event) {
	for n := range events {
		all = append(all, &events[n])
	}
	return all
}
