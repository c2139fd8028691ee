package objects

import (
	"context"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file has the steps of the check of one read path:
//
//  1. searchLinearization asks whether the values are linearizable.
//  2. judgeRegister or judgeObject decides all levels, with further evidence such as versions.
//  3. addClientOrderViolations adds what follows from the order of each client, if the search had to ignore some of it.
//  4. findCertainlyStale and abridgeProofs prepare the stale reads and the proofs for the report.
//
// Each step stores its results in one judgement, whose method findings then puts them together.

// Judge checks the reads of one read path against a promised level. path is an index into History.Paths, or
// order.EveryPath.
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

// judgement collects the results of all checks on one path. runChecks shows the order in which they are filled in.
type judgement struct {
	// What is checked.
	*prepare.Input
	growth    growth // nil unless the model only adds
	view      *order.View
	readPath  int16
	pathIndex *written.Index

	// The results of searchLinearization.
	linear linear.Result
	// lacksClientOrder is set if the search has taken some operations of one client for concurrent.
	lacksClientOrder bool
	// valuesFitTurns is set if a linearization was found that keeps the order of each client.
	valuesFitTurns bool
	// exact is the result of searchAllKeysInClientOrder, if that search ran.
	exact order.CommonOrder

	// The evidence that judgeRegister or judgeObject finds.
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

	// The conclusion.
	answers map[verdicts.Level]verdicts.Answer
	reason  string // why something is undecided
}

// runChecks runs all checks on one read path.
func runChecks(ctx context.Context, c *prepare.Input, path int16) (*judgement, error) {
	view := order.NewView(c.History, path)
	j := &judgement{
		Input:     c,
		growth:    growthOf(c.Model),
		view:      &view,
		readPath:  path,
		pathIndex: prepare.OnPath(c.Index(), path),
		answers:   map[verdicts.Level]verdicts.Answer{verdicts.None: verdicts.Holds},
	}
	if err := j.searchLinearization(ctx); err != nil {
		return nil, err
	}
	// The search compares only values. The checks below have further evidence, and may correct its answer.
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

// searchLinearization sets j.linear. A turn is a pair of consecutive operations of one client. If the clocks make
// some turns overlap, up to three searches are needed, which clients_overlap.go explains.
func (j *judgement) searchLinearization(ctx context.Context) error {
	hasVersionedRegisters := j.Spec.Model.Register && j.HasVersions
	var ordering sync.WaitGroup
	if hasVersionedRegisters {
		// The order of versions is needed whatever the search finds, so both run at once.
		ordering.Go(func() { j.findOrder(ctx) })
	}
	// If turns overlap, first look for a linearization that keeps their order. Without one, search by the times alone.
	hasOverlappingTurns := len(j.Clients.Overlaps) > 0
	if hasOverlappingTurns {
		j.linear, j.valuesFitTurns = j.searchInClientOrder(ctx)
	}
	if !j.valuesFitTurns {
		j.linear = linear.Check(ctx, j.History, j.view.Keys, j.SearchedSpec(), j.SearchOptions())
	}
	// Even if the values fit the order of each client, the versions may not.
	j.lacksClientOrder = hasOverlappingTurns && (!j.valuesFitTurns || hasVersionedRegisters)
	ordering.Wait()
	if j.linear.Err != nil {
		return j.linear.Err
	}
	if j.lacksClientOrder && j.linear.Answer != linear.Violated {
		j.searchAllKeysInClientOrder(ctx)
	}
	return nil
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
