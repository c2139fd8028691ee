package model

import (
	"math"
	"slices"
)

// A bank is a list of sums, and a counter is a bank of two accounts that may be overdrawn. Their updates commute, and each
// read shows the whole state. An addition that returns the new sum shows it too, so the files sum_*.go count it as a read:
// one that changes the state after it has found it.

// balanceChange is what an update does. Its amount is not negative.
type balanceChange struct {
	from, to int
	amount   int64
}

// newChange returns the change that moves an amount, which may be negative.
func newChange(from, to int, amount int64) balanceChange {
	switch {
	case from == to:
		return balanceChange{}
	case amount < 0:
		return balanceChange{to, from, -amount}
	}
	return balanceChange{from, to, amount}
}

// apply makes a change, or reverts it if sign is -1.
func (c balanceChange) apply(balances []int64, sign int64) {
	balances[c.from] -= sign * c.amount
	balances[c.to] += sign * c.amount
}

// addedTo returns by how much a change raises the balance of an account.
func (c balanceChange) addedTo(account int) int64 {
	switch account {
	case c.to:
		return c.amount
	case c.from:
		return -c.amount
	}
	return 0
}

// sumHistory is the history of a bank or a counter.
type sumHistory struct {
	*keyHistory
	changes []balanceChange // by call
	seen    [][]int64       // by call: the balances that a read returned, else nil
	start   []int64         // nil if they are not known
	size    int             // the number of accounts
	floor   bool            // no balance may be negative

	// rising is set if every update goes to the first account. The order of the reads is then known, and readsBySum has
	// it. spare holds, by read, how much the updates of unknown outcome can have added before it.
	rising     bool
	readsBySum []int32
	spare      []int64

	// These are nil unless reads may be old. observerLists has, by call, the number of its observer's list in
	// unplacedCalls, or 0. The lists are numbered in the order of their firstInvocations.
	observerLists    []int32
	firstInvocations []int32
}

// newSums returns the history of an object, still without changes and balances.
func newSums(o *keyHistory) *sumHistory {
	return &sumHistory{keyHistory: o, changes: make([]balanceChange, len(o.calls)), seen: make([][]int64, len(o.calls))}
}

// found returns the balance that a read found in an account, before any change of its own.
func (s *sumHistory) found(read int32, account int) int64 {
	return s.seen[read][account] - s.changes[read].addedTo(account)
}

// mayBeOld reports whether a call is a read that need not have the updates that completed before it began.
func (s *sumHistory) mayBeOld(i int32) bool { return s.observerLists != nil && s.observerLists[i] != 0 }

// cannotOverflow reports whether sums of a number for each call cannot overflow.
func (s *sumHistory) cannotOverflow(n int64) bool {
	maxAmount := math.MaxInt64 / int64(len(s.calls)+4)
	return -maxAmount < n && n < maxAmount
}

const tooLarge BeyondError = "the fast engine needs sums that fit into 63 bits"

// operationsOf replaces the numbers of calls by their indexes into History.Operations.
func (s *sumHistory) operationsOf(calls []int32) []int32 {
	ops := slices.Clone(calls)
	for n, i := range calls {
		ops[n] = s.calls[i].Op
	}
	return ops
}
