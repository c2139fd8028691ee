package objects

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Judge judges the reads of one read path.
func Judge(ctx context.Context, c *prepare.Input, path int16, promise verdicts.Level) (*findings.Path, error) {
	if len(c.Options.Allowed) > 0 {
		return checkPathWithoutAllowedAnomalies(ctx, c, path, promise)
	}
	j, err := runChecks(ctx, c, path)
	if err != nil {
		return nil, err
	}
	return j.findings(ctx, promise), nil
}

// runChecks runs all checks on one read path.
func runChecks(ctx context.Context, c *prepare.Input, path int16) (*judgement, error) {
	v := order.NewView(c.History, path)
	j := &judgement{Input: c, growth: growthOf(c.Model), view: &v, readPath: path, pathIndex: prepare.OnPath(c.Index(), path), answers: map[verdicts.Level]verdicts.Answer{verdicts.None: verdicts.Holds}}
	var found sync.WaitGroup
	if c.Spec.Model.Register && c.HasVersions {
		// The order of versions is needed whatever the search finds, so both run at once.
		found.Go(func() { j.findOrder(ctx) })
	}
	hasOverlappingTurns := len(c.Clients.Overlaps) > 0
	if hasOverlappingTurns {
		j.linear, j.valuesFitTurns = j.searchInClientOrder(ctx)
	}
	if !j.valuesFitTurns {
		j.linear = linear.Check(ctx, c.History, v.Keys, c.SearchedSpec(), c.SearchOptions())
	}
	// The table in clients_overlap.go explains this.
	j.lacksClientOrder = hasOverlappingTurns && (!j.valuesFitTurns || (c.HasVersions && c.Spec.Model.Register))
	found.Wait()
	if j.linear.Err != nil {
		return nil, j.linear.Err
	}
	if j.lacksClientOrder && j.linear.Answer != linear.Violated {
		j.searchAllKeysInClientOrder(ctx)
	}
	j.answers[verdicts.Linearizable] = verdicts.Answer(j.linear.Answer)
	if c.Spec.Model.Register {
		j.judgeRegister(ctx)
	} else {
		j.judgeObject(ctx)
	}
	if j.lacksClientOrder {
		j.addClientOrderViolations(ctx)
	}
	j.certainlyStale = j.findCertainlyStale()
	j.abridgeProofs(ctx)
	return j, nil
}

// judgement collects the results of all checks on one path. The functions of this file run the checks, and store
// their results.
type judgement struct {
	*prepare.Input
	growth    growth // nil unless the model only adds
	view      *order.View
	readPath  int16
	pathIndex *written.Index
	linear    linear.Result
	answers   map[verdicts.Level]verdicts.Answer
	reason    string // why something is undecided
	// lacksClientOrder is set if the search has taken some operations of one client for concurrent.
	lacksClientOrder bool
	// valuesFitTurns is set if a linearization was found that keeps the order of each client.
	valuesFitTurns bool
	// exact is the result of searchAllKeysInClientOrder, if that search ran.
	exact order.CommonOrder

	order    *order.Result
	stale    order.Staleness
	sessions order.Sessions
	set      *setResult
	flaws    []objectFlaw
	stuck    []order.Stuck
	// certainlyStale has the reads that a limit on staleness is compared with. See staleness_limit.go.
	certainlyStale []order.StaleRead
	// commonOrder is what searchCommonOrder found last.
	commonOrder []int32
}

// judgeRegister runs the checks on the order of writes. A linearizable history satisfies
// every weaker level and has no stale read, so these checks are skipped, unless there are
// versions, which must agree too.
func (j *judgement) judgeRegister(ctx context.Context) {
	if j.linear.Answer == linear.Holds && !j.HasVersions && !j.lacksClientOrder {
		for _, l := range verdicts.ObjectLevels {
			j.answers[l] = verdicts.Holds
		}
		j.stale = order.Staleness{Measured: true, Exact: true}
		return
	}
	if j.order == nil {
		j.findOrder(ctx)
	}
	found := false
	for key := range j.linear.Outcomes {
		if (j.lacksClientOrder && !j.valuesFitTurns) || j.linear.Outcomes[key].Answer() == linear.Violated {
			found = j.order.MeasureByValue(j.pathIndex, int32(key)) || found
		}
	}
	if found {
		j.stale = order.MeasureStaleness(j.order)
	}
	j.answers[verdicts.OrderedLag] = verdicts.Answer(j.order.Answer)
	for l, a := range j.sessions.Answers {
		j.answers[verdicts.Level(l)] = verdicts.Answer(a)
	}
	j.findStuck(ctx)
	j.byVersions(ctx)
	if len(j.stale.Stale) > 0 { // the search may have missed these, since it lacks the order of clients
		j.answers[verdicts.Linearizable] = verdicts.Violated
	}
	j.byRevisions()
	if j.linear.Answer == linear.Undecided {
		j.reason = j.linear.Reason
	}
	if j.order.Answer == linear.Undecided {
		j.reason = strings.TrimPrefix(j.reason+"; "+j.order.Reason, "; ")
	}
	j.applyImplications()
}

// findOrder looks for one order of all writes, and derives what follows from it.
func (j *judgement) findOrder(ctx context.Context) {
	j.order = order.FindContext(ctx, j.view, &j.Spec, recorded.FinalReads(j.History))
	j.stale = order.MeasureStaleness(j.order)
	j.sessions = order.CheckSessions(j.order)
}

// byVersions adds the evidence of versions to that of values for linearizability. If
// versions give the order of all states of a key, the key is linearizable iff that order
// breaks no rule and leaves no read stale. If some versions are missing, a search looks
// for an order that agrees with values and versions.
func (j *judgement) byVersions(ctx context.Context) {
	keys := j.linear.Outcomes
	open := make([][]int32, len(keys))
	some := false
	for key := range keys {
		switch answer, versioned := j.order.ByVersions(int32(key)); {
		case !versioned || keys[key].Answer() == linear.Violated:
		case answer == linear.Undecided:
			open[key], some = j.view.Keys[key], true
		case answer == linear.Violated:
			j.answers[verdicts.Linearizable] = verdicts.Violated
		case keys[key].Answer() == linear.Undecided:
			keys[key].HoldsBy(verdicts.EngineVersions)
		}
	}
	if some {
		o := j.SearchOptions()
		if o.Engine == verdicts.EngineFast {
			o.Engine = verdicts.EngineAuto // zones do not use versions
		}
		found := linear.Check(ctx, j.History, open, j.SpecWithVersions(), o).Outcomes
		for key := range keys {
			if open[key] != nil {
				keys[key] = found[key]
			}
		}
	}
	j.linear = linear.Summarize(keys)
	if j.answers[verdicts.Linearizable] != verdicts.Violated {
		j.answers[verdicts.Linearizable] = verdicts.Answer(j.linear.Answer)
	}
}

// byRevisions finds a write that has a lower revision than one of another key, which had ended before it began.
func (j *judgement) byRevisions() {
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
	lastInvoked := model.NoOp
	for _, i := range writes {
		if lastInvoked != model.NoOp && ops[i].Precedes(&ops[lastInvoked]) && ops[i].Key != ops[lastInvoked].Key {
			j.addFlaw(verdicts.KindConflict, "the revisions order two writes against real time", i, lastInvoked)
			return
		}
		lastInvoked = max(lastInvoked, i)
	}
}

// abridgeProofs gives a shortened proof, called a brief, to each violation of linearizability that
// the verdict will list. If that panics, the violation just gets no brief.
func (j *judgement) abridgeProofs(ctx context.Context) {
	spec := j.SearchedSpec() // the model with which the search found the violations
	for n := range min(len(j.linear.Failures), explain.MaxAnomalies) {
		f := &j.linear.Failures[n]
		findings.Safely(func() { f.Abridge(ctx, j.History, j.view.Keys[f.Key], &spec, j.SearchOptions()) })
	}
}
