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

// This file decides which consistency levels a history of registers keeps. A register is a key that holds one value,
// which clients read, write and compare-and-set. There are two sources of evidence:
//
//   - The search for a linearization, which has already run (see runChecks in judge.go). Its result is j.linear. It
//     normally compares only values, and ignores the version numbers that the store may have returned with them.
//   - One order of all writes that explains what every reader saw. Package order looks for it, and does use versions.
//     Its result is j.order.
//
// The order of the writes decides the levels below linearizability. These are ordered lag, which allows reads to be old
// as long as one order explains them all, and the session guarantees, such as read your writes. After "write 1; write 2":
//
//	read 2            linearizable
//	read 1; read 2    ordered lag: the first read is stale, but the reader only lags
//	read 2; read 1    neither: the reader went back

// judgeRegister sets j.answers for each level. It starts from the result of the search for a linearization, which must
// be in j.linear and in j.answers[verdicts.Linearizable].
func (j *judgement) judgeRegister(ctx context.Context) {
	// A pass of the search is not final if there are versions, since they may contradict the values. Nor is it final if
	// the search may have reordered the operations of one client, which coarse clocks allow (see clients_overlap.go).
	isPassFinal := !j.HasVersions && !j.lacksClientOrder
	if j.answers[verdicts.Linearizable] == verdicts.Holds && isPassFinal {
		// A linearizable history keeps every weaker level, and has no stale read.
		for _, l := range verdicts.ObjectLevels {
			j.answers[l] = verdicts.Holds
		}
		j.stale = order.Staleness{Measured: true, Exact: true}
		return
	}

	if j.order == nil { // if there are versions, searchLinearization has already ordered the writes
		j.orderWrites(ctx)
	}
	j.addStaleReadsByValue()
	j.findNonmonotonicReadsByValue()
	j.judgeWeakerLevels(ctx)
	j.reviseLinearizability(ctx)
	j.explainUndecided()
	j.applyImplications() // for example, a violation of ordered lag also violates linearizability
}

// orderWrites sets j.order by looking for one order of all writes. From that order it derives the stale reads (j.stale)
// and the answers for the session guarantees (j.sessions).
func (j *judgement) orderWrites(ctx context.Context) {
	j.order = order.FindContext(ctx, j.view, &j.Spec, recorded.FinalReads(j.History))
	j.stale = order.MeasureStaleness(j.order)
	j.sessions = order.CheckSessions(j.order)
}

// addStaleReadsByValue adds to j.stale the reads that orderWrites has missed. orderWrites measures a read by its place
// in the order of the writes, so it may miss one if that order is uncertain. The values alone can still show that a
// read was stale, as in "write 1; write 2; read 1".
func (j *judgement) addStaleReadsByValue() {
	// A key that the search has passed normally has no stale read. The exception is a search that ignored the order of
	// each client, if no other search has shown that the values fit that order.
	mustCheckEveryKey := j.lacksClientOrder && !j.fitsTurns
	foundAny := false
	for key := range j.linear.Outcomes {
		mayHaveStaleReads := mustCheckEveryKey || j.linear.Outcomes[key].Answer() == linear.Violated
		if !mayHaveStaleReads {
			continue
		}
		if j.order.MeasureByValue(j.pathIndex, int32(key)) { // stores the reads that it finds in j.order
			foundAny = true
		}
	}
	if foundAny {
		j.stale = order.MeasureStaleness(j.order) // collects the stale reads of all keys again
	}
}

// judgeWeakerLevels sets the answers for ordered lag and the session guarantees, from the results of orderWrites.
func (j *judgement) judgeWeakerLevels(ctx context.Context) {
	j.answers[verdicts.OrderedLag] = verdicts.Answer(j.order.Answer)
	for level, answer := range j.sessions.Answers {
		j.answers[verdicts.Level(level)] = verdicts.Answer(answer)
	}
	// Ordered lag also requires that the lag ends. A read that is still stale after the system has settled violates it.
	j.findStuck(ctx)
}

// reviseLinearizability corrects the answer of the search for a linearization with the evidence that the search lacked:
// the versions, and the stale reads that the order of the writes shows.
func (j *judgement) reviseLinearizability(ctx context.Context) {
	valuesViolate := j.answers[verdicts.Linearizable] == verdicts.Violated
	revised, versionsViolate := j.recheckWithVersions(ctx)
	j.linear = revised
	hasStaleReads := len(j.stale.Stale) > 0 // the search may have missed these, if it ignored the order of each client
	if valuesViolate || versionsViolate || hasStaleReads {
		j.answers[verdicts.Linearizable] = verdicts.Violated
	} else {
		j.answers[verdicts.Linearizable] = j.provenLinearizability()
	}
	// All of the above judges each key alone. Versions may also order the writes of different keys.
	j.checkRevisions()
}

// recheckWithVersions checks the versions of each key whose values show no violation. For example, these values are
// linearizable, but the versions say that the second write came first:
//
//	write 1, version 8
//	write 2, version 7    began after the first had ended
//
// If the versions give the complete order of a key's writes, they decide without a search. If they leave some of that
// order open, the key is searched again, by both values and versions.
//
// revised is the replacement for j.linear, whose Outcomes are overwritten. versionsViolate reports a violation that was
// found without a search. Such a violation is not in revised, because j.order already has its proof.
func (j *judgement) recheckWithVersions(ctx context.Context) (revised linear.Result, versionsViolate bool) {
	outcomes := j.linear.Outcomes              // by key
	toSearch := make([][]int32, len(outcomes)) // by key: its operations, or nil if it needs no second search
	needsSearch := false
	for key := range outcomes {
		byValues := outcomes[key].Answer()
		byVersions, hasVersions := j.order.ByVersions(int32(key))
		if !hasVersions || byValues == linear.Violated {
			continue
		}
		switch {
		case byVersions == linear.Undecided:
			toSearch[key] = j.view.Keys[key]
			needsSearch = true
		case byVersions == linear.Violated:
			versionsViolate = true
		case byValues == linear.Undecided: // the first search gave up, but the versions prove that the key is linearizable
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
	return linear.Summarize(outcomes), versionsViolate
}

// searchWithVersions looks for a linearization of each key that agrees with both values and versions.
func (j *judgement) searchWithVersions(ctx context.Context, opsByKey [][]int32) linear.Result {
	options := j.SearchOptions()
	if options.Engine == verdicts.EngineFast {
		options.Engine = verdicts.EngineAuto // the fast engine does not use versions
	}
	return linear.Check(ctx, j.History, opsByKey, j.SpecWithVersions(), options)
}

// checkRevisions applies if the versions are revisions, which count the writes of all keys together, as in etcd. It
// looks for two writes of different keys whose revisions contradict real time:
//
//	write x, revision 8
//	write y, revision 7    began after the first had ended
//
// It records the first such pair with addFlaw, which also marks the levels that the pair breaks as violated.
func (j *judgement) checkRevisions() {
	if !j.History.Revisions {
		return
	}
	var writes []int32 // the acknowledged writes that have a revision, as indexes into History.Operations
	for i, op := range j.view.Operations {
		if op.F != histories.Read && op.Outcome == histories.Happened && op.Version != histories.UnknownVersion {
			writes = append(writes, i)
		}
	}
	ops := j.History.Operations
	slices.SortStableFunc(writes, func(a, b int32) int { return cmp.Compare(ops[a].Version, ops[b].Version) })
	// Go through the writes by rising revision. If a write ended before one of those already visited began, then it also
	// ended before the last of them began. So that is the only one to remember.
	lastInvoked := model.NoOp
	for _, i := range writes {
		isAgainstRealTime := lastInvoked != model.NoOp && ops[i].Precedes(&ops[lastInvoked])
		if isAgainstRealTime && ops[i].Key != ops[lastInvoked].Key {
			j.addFlaw(verdicts.KindConflict, "the revisions order two writes against real time", i, lastInvoked)
			return
		}
		lastInvoked = max(lastInvoked, i) // operations are numbered in the order of their invocations
	}
}

// explainUndecided sets j.reason to say why the search for a linearization is undecided, or why the order of the writes
// is. If both are undecided, it joins their reasons.
func (j *judgement) explainUndecided() {
	if j.linear.Answer == linear.Undecided {
		j.reason = j.linear.Reason
	}
	if j.order.Answer == linear.Undecided {
		j.reason = strings.TrimPrefix(j.reason+"; "+j.order.Reason, "; ")
	}
}
