package objects

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file decides the levels of registers, after the search for a linearization has run. The weaker levels all
// follow from one order of the writes, which package order finds.

// judgeRegister sets the answer for each level. Judge has already searched for a linearization by values, and has put that
// result in j.linear and in the answer for Linearizable.
func (j *judgement) judgeRegister(ctx context.Context) {
	// A linearizable history keeps every weaker level, and has no stale read. But the search is the last word only if
	// there are no versions, which must agree too, and if it kept the order of each client.
	isSearchConclusive := !j.HasVersions && !j.lacksClientOrder
	if j.linear.Answer == linear.Holds && isSearchConclusive {
		for _, l := range verdicts.ObjectLevels {
			j.answers[l] = verdicts.Holds
		}
		j.stale = order.Staleness{Measured: true, Exact: true}
		return
	}

	// The weaker levels follow from the order of the writes.
	if j.order == nil { // with versions, it was found during the search
		j.findOrder(ctx)
	}
	j.addStaleReadsByValue()
	j.answers[verdicts.OrderedLag] = verdicts.Answer(j.order.Answer)
	for l, a := range j.sessions.Answers {
		j.answers[verdicts.Level(l)] = verdicts.Answer(a)
	}
	j.findStuck(ctx)

	// Linearizability comes after them, since that order may show violations that the search has missed.
	j.answers[verdicts.Linearizable] = j.decideLinearizability(ctx)
	j.checkRevisions() // which compares versions across keys, and may still find a violation

	j.explainUndecided()
	j.applyImplications()
}

// explainUndecided sets j.reason if the search for a linearization or that for an order of the writes is undecided. If
// both are, it joins their reasons.
func (j *judgement) explainUndecided() {
	if j.linear.Answer == linear.Undecided {
		j.reason = j.linear.Reason
	}
	if j.order.Answer == linear.Undecided {
		j.reason = strings.TrimPrefix(j.reason+"; "+j.order.Reason, "; ")
	}
}

// findOrder looks for one order of all writes, and derives what follows from it.
func (j *judgement) findOrder(ctx context.Context) {
	j.order = order.FindContext(ctx, j.view, &j.Spec, recorded.FinalReads(j.History))
	j.stale = order.MeasureStaleness(j.order)
	j.sessions = order.CheckSessions(j.order)
}

// addStaleReadsByValue looks for further stale reads on the keys that may have some, by comparing only values.
func (j *judgement) addStaleReadsByValue() {
	// A search that ignored the order of clients may have passed a key with a stale read.
	mayAllBeStale := j.lacksClientOrder && !j.valuesFitTurns
	foundAny := false
	for key := range j.linear.Outcomes {
		mayBeStale := mayAllBeStale || j.linear.Outcomes[key].Answer() == linear.Violated
		if mayBeStale && j.order.MeasureByValue(j.pathIndex, int32(key)) {
			foundAny = true
		}
	}
	if foundAny {
		j.stale = order.MeasureStaleness(j.order)
	}
}

// decideLinearizability combines the three sources of a violation: values, versions and stale reads.
func (j *judgement) decideLinearizability(ctx context.Context) verdicts.Answer {
	valuesViolate := j.answers[verdicts.Linearizable] == verdicts.Violated
	versionsViolate := j.recheckWithVersions(ctx) // which also updates j.linear
	hasStaleReads := len(j.stale.Stale) > 0       // the search may have missed these, if it lacks the order of clients
	if valuesViolate || versionsViolate || hasStaleReads {
		return verdicts.Violated
	}
	return verdicts.Answer(j.linear.Answer)
}

// recheckWithVersions updates j.linear with what versions say about each key whose values show no violation.
//
// If versions give the order of all states of a key, the key is linearizable exactly if that order breaks no rule and
// leaves no read stale. Such a violation sets isViolated, and is not added to j.linear, because its proof is in
// j.order. If some versions are missing, a search looks for an order that agrees with values and versions.
func (j *judgement) recheckWithVersions(ctx context.Context) (isViolated bool) {
	outcomes := j.linear.Outcomes
	toSearch := make([][]int32, len(outcomes)) // the operations, by key
	needsSearch := false
	for key := range outcomes {
		answer, hasVersions := j.order.ByVersions(int32(key))
		if !hasVersions || outcomes[key].Answer() == linear.Violated {
			continue
		}
		switch {
		case answer == linear.Undecided:
			toSearch[key] = j.view.Keys[key]
			needsSearch = true
		case answer == linear.Violated:
			isViolated = true
		case outcomes[key].Answer() == linear.Undecided: // the versions decide what the search could not
			outcomes[key].HoldsBy(verdicts.EngineVersions)
		}
	}
	if needsSearch {
		found := j.searchWithVersions(ctx, toSearch)
		for key := range outcomes {
			if toSearch[key] != nil {
				outcomes[key] = found.Outcomes[key]
			}
		}
	}
	j.linear = linear.Summarize(outcomes)
	return isViolated
}

// searchWithVersions looks for a linearization of each key that agrees with both values and versions.
func (j *judgement) searchWithVersions(ctx context.Context, opsByKey [][]int32) linear.Result {
	options := j.SearchOptions()
	if options.Engine == verdicts.EngineFast {
		options.Engine = verdicts.EngineAuto // the fast engine does not use versions
	}
	return linear.Check(ctx, j.History, opsByKey, j.SpecWithVersions(), options)
}

// checkRevisions is for versions that count the writes of all keys together. It records a flaw if they order two
// writes of different keys against real time:
//
//	write x, revision 8
//	write y, revision 7    began after the first had ended
func (j *judgement) checkRevisions() {
	if !j.History.Revisions {
		return
	}
	var writes []int32
	for i, op := range j.view.Operations {
		if op.F != histories.Read && op.Outcome == histories.Happened && op.Version != histories.UnknownVersion {
			writes = append(writes, i)
		}
	}
	ops := j.History.Operations
	slices.SortStableFunc(writes, func(a, b int32) int { return cmp.Compare(ops[a].Version, ops[b].Version) })
	lastInvoked := model.NoOp // among the writes with lower revisions
	for _, i := range writes {
		isAgainstRealTime := lastInvoked != model.NoOp && ops[i].Precedes(&ops[lastInvoked])
		if isAgainstRealTime && ops[i].Key != ops[lastInvoked].Key {
			j.addFlaw(verdicts.KindConflict, "the revisions order two writes against real time", i, lastInvoked)
			return
		}
		lastInvoked = max(lastInvoked, i) // operations are numbered in the order of their invocations
	}
}
