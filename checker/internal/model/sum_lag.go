package model

import (
	"context"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file lets the search of sum_search.go look for an order in which reads may be old. An old read need not have the
// updates that completed before it began. It must only follow the earlier reads of its observer, which is the node or
// the client whose view moves forward.

// Lag says which reads may be old.
type Lag struct {
	// Final is the position after which reads must be fresh.
	Final int32
	// ObserverOf returns a number that stands for the observer of a read.
	ObserverOf func(read *histories.Operation) int64
}

// HasSums reports whether a model is a bank or a counter.
func (m *Model) HasSums() bool { return m == Bank || m == Counter || m == CounterWithSums }

// OrderOfLaggingSums searches for an order of the operations on a bank or a counter in which reads may be old. ops and the
// order are indexes into History.Operations. The order is nil if it finds none, which proves nothing; reachedLimit then says
// whether it ran out of steps.
func OrderOfLaggingSums(ctx context.Context, h *histories.History, ops []int32, spec *Spec, key int32, lag Lag) (order []int32, reachedLimit bool) {
	sums := newLaggingSums(h, ops, spec, key, lag)
	if sums == nil {
		return nil, false
	}
	s := newSumSearch(sums)
	ruling, err := s.runAttempts(ctx)
	return ruling.Order, err != nil && s.steps >= firstAttempt.patience
}

// newLaggingSums returns nil for a history that the search cannot take.
func newLaggingSums(h *histories.History, ops []int32, spec *Spec, key int32, lag Lag) *sumHistory {
	calls, err := CompileCalls(h, ops, spec)
	if err != nil {
		return nil
	}
	o := newKeyHistory(h, calls, spec, key)
	var s *sumHistory
	if spec.Model == Bank {
		s, _, _ = newBankSums(o)
	} else {
		s, _ = newCounterSums(o)
	}
	if s == nil || len(s.calls) == 0 {
		return nil
	}
	s.rising = false // the rules for such counters are about fresh reads
	s.observerLists = make([]int32, len(s.calls))
	s.firstInvocations = make([]int32, firstObserverList)
	lists := map[int64]int32{}
	for i, c := range s.calls {
		op := &h.Operations[c.Op]
		if op.F != histories.Read || c.Invoked > lag.Final {
			continue
		}
		observer := lag.ObserverOf(op)
		if lists[observer] == 0 {
			lists[observer] = int32(len(s.firstInvocations))
			s.firstInvocations = append(s.firstInvocations, c.Invoked)
		}
		s.observerLists[i] = lists[observer]
	}
	return s
}
