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

// This file is the entry point of the package. It checks the reads of one read path, which is a way to read, such as a
// local or a quorum read. The result has an answer (holds, violated or undecided) for each consistency level, and the
// anomalies behind these answers. runChecks has the steps:
//
//  1. searchLinearization asks whether the values that clients saw are linearizable.
//  2. judgeRegister or judgeObject decides the weaker levels. It may also correct the first answer, since it has
//     further evidence, such as the version numbers that the store returned.
//  3. addClientOrderViolations runs only if the clocks were too coarse to show the order of each client's operations.
//     It adds the violations that step 1 may have missed for that reason.
//  4. findCertainlyStale and abridgeProofs prepare the stale reads and the proofs for the report.
//
// Each step stores its results in one judgement. Its method findings, in compose.go, builds the result from them.

// Judge checks the reads of one read path against the level that the path promises. path is an index into
// History.Paths, or order.EveryPath for all reads.
func Judge(ctx context.Context, c *prepare.Input, path int16, promise verdicts.Level) (*findings.Path, error) {
	if len(c.Options.Allowed) > 0 { // the user accepts some kinds of anomalies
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
	growth    growth         // the rules for sets and counters that only grow, or nil for any other model
	view      *order.View    // by key: the reads of the path, and all operations that change something
	readPath  int16          // an index into History.Paths, or order.EveryPath
	pathIndex *written.Index // finds the writes that each read of the path saw or missed

	// The results of searchLinearization. All but linear matter only if some operations of one client seem to
	// overlap, because the clocks are coarse. clients_overlap.go explains the two flags.
	linear linear.Result
	// lacksClientOrder is set if a pass in linear may still hide a violation of the order of some client's operations.
	lacksClientOrder bool
	// fitsTurns is set if a linearization of the values and versions was found that keeps every turn. A turn is a pair of
	// consecutive operations of one client.
	fitsTurns bool
	// exact is the result of searchAllKeysInClientOrder, if that search ran.
	exact order.CommonOrder

	// The evidence that judgeRegister or judgeObject finds.
	order    *order.Result   // the order of the writes to registers, or nil if it was not needed
	stale    order.Staleness // the reads that missed an acknowledged write
	sessions order.Sessions  // for registers: the session guarantees, such as read your writes
	set      *setResult      // for sets: the lost and the repeated elements
	flaws    []objectFlaw    // the anomalies that addFlaw has recorded
	stuck    []order.Stuck   // for registers: the reads that were still stale after the system had settled
	// certainlyStale has the reads that are stale in every order of the writes. Only these can prove that a limit on
	// staleness was exceeded. See staleness_limit.go.
	certainlyStale []order.StaleRead
	// commonOrder is the order of the operations on all keys that the last call of lagOfObjects found.
	commonOrder []int32
	lagBudget   lagBudget
	// sumsReachedLimit is set if hasLaggingSums ran out of steps on some key.
	sumsReachedLimit bool

	// The conclusion.
	answers map[verdicts.Level]verdicts.Answer
	reason  string // why some of the answers are undecided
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
	j.lagBudget = j.newLagBudget()
	// The search compares only values. The checks below have further evidence, and may correct its answer.
	j.answers[verdicts.Linearizable] = j.provenLinearizability()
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

// searchLinearization searches for a linearization of each key, and sets j.linear. For registers with versions, it
// also calls orderWrites.
func (j *judgement) searchLinearization(ctx context.Context) error {
	hasVersionedRegisters := j.Spec.Model.Register && j.HasVersions
	var ordering sync.WaitGroup
	if hasVersionedRegisters {
		// judgeRegister will need the order of the writes whatever the search finds, so look for both at once.
		ordering.Go(func() { j.orderWrites(ctx) })
	}

	// Usually one search is enough. But with coarse clocks, two consecutive operations of one client (a turn) may seem to
	// overlap, and the ordinary search would be free to swap them. Up to three searches then run, which
	// clients_overlap.go explains. The first forces each turn into its order. That may add false constraints, so only a
	// pass counts.
	hasOverlappingTurns := len(j.Clients.Overlaps) > 0
	valuesFitTurns := false
	if hasOverlappingTurns {
		j.linear, valuesFitTurns = j.searchInClientOrder(ctx, j.SearchedSpec())
	}
	// The ordinary search uses the times as they were recorded. If turns overlap, only a violation is certain.
	if !valuesFitTurns {
		j.linear = linear.Check(ctx, j.History, j.view.Keys, j.SearchedSpec(), j.SearchOptions())
	}
	// Even if the values fit the order of each client, the versions may not.
	j.fitsTurns = valuesFitTurns && !hasVersionedRegisters
	j.lacksClientOrder = hasOverlappingTurns && !j.fitsTurns
	ordering.Wait()
	if j.linear.Err != nil {
		return j.linear.Err
	}
	// If neither search was conclusive, run the third, which is exact but slower.
	if j.lacksClientOrder && j.linear.Answer != linear.Violated {
		j.searchAllKeysInClientOrder(ctx)
	}
	if valuesFitTurns && j.exact.Answer == linear.Undecided { // only the versions are in doubt
		_, j.fitsTurns = j.searchInClientOrder(ctx, j.SpecWithVersions())
	}
	return nil
}

// abridgeProofs adds a shortened proof (Failure.Brief) to the violations of linearizability that the verdict will list,
// where the full proof is hard to read. The short proof is optional, so a panic while making it does not fail the check.
func (j *judgement) abridgeProofs(ctx context.Context) {
	spec := j.SearchedSpec() // the model with which the search found the violations
	for n := range min(len(j.linear.Failures), explain.MaxAnomalies) {
		f := &j.linear.Failures[n]
		findings.Safely(func() { f.Abridge(ctx, j.History, j.view.Keys[f.Key], &spec, j.SearchOptions()) })
	}
}
