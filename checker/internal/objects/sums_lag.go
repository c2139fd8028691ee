package objects

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file decides ordered lag for banks, and for counters that growing.go cannot decide, with the search for sums in
// package model. As in objects_lag.go, reads that begin after the position final must be fresh.

// hasLaggingSums reports whether the search for sums finds an order for a key.
func (j *judgement) hasLaggingSums(ctx context.Context, key, final int32) bool {
	observerOf := func(read *histories.Operation) int64 { return int64(order.ObserverOf(j.History, read)) }
	sequence, reachedLimit := model.OrderOfLaggingSums(ctx, j.History, j.view.Keys[key], &j.Spec, key, model.Lag{Final: final, ObserverOf: observerOf})
	j.sumsReachedLimit = j.sumsReachedLimit || reachedLimit
	if !j.needsCommonSearch() {
		j.commonOrder = sequence
	}
	return sequence != nil
}

// lagOfBanks is lagOfObjects for banks.
func (j *judgement) lagOfBanks(ctx context.Context, final int32) verdicts.Answer {
	hasOrders := true
	for key := range int32(len(j.view.Keys)) {
		if j.linear.Outcomes[key].Answer() == linear.Violated || j.lacksClientOrder {
			hasOrders = hasOrders && j.hasLaggingSums(ctx, key, final)
		}
	}
	if hasOrders && !j.needsCommonSearch() {
		return verdicts.Holds
	}
	// The search for all keys knows nothing of sums, and would take long to give up on a long history.
	const maxOperations = 32
	isLong := slices.ContainsFunc(j.view.Keys, func(ops []int32) bool { return len(ops) > maxOperations })
	if !hasOrders && isLong {
		return verdicts.Undecided
	}
	if j.hasInitialBalances() {
		return j.searchCommonOrder(ctx, final)
	}
	// That search assumes that reads change nothing, while here the first one sets the balances. So its failure proves nothing.
	if j.commonOrder = j.findCommonOrder(ctx, final).Sequence; j.commonOrder != nil {
		return verdicts.Holds
	}
	return verdicts.Undecided
}

// explainUndecidedLagOfSums adds the limit and a remedy to the reason, if that limit left the lag undecided.
func (j *judgement) explainUndecidedLagOfSums(ctx context.Context) {
	isLagUndecided := j.linear.Answer == linear.Violated && j.answers[verdicts.OrderedLag] == verdicts.Undecided
	if isLagUndecided && j.sumsReachedLimit && ctx.Err() == nil {
		j.reason += ", since the search reached its limit on steps; " + model.FewerUnknownSums
	}
}

func (j *judgement) hasInitialBalances() bool {
	for key := range int32(len(j.view.Keys)) {
		if j.Spec.Start(key) == model.NilDatum {
			return false
		}
	}
	return true
}
