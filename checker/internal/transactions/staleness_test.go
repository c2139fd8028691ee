package transactions_test

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
)

func TestTheStalenessOfRegistersWithoutVersions(t *testing.T) {
	t.Parallel()
	within := func(limit time.Duration) checker.Options {
		return checker.Options{Promise: checker.OrderedLag, MaxStaleness: limit}
	}
	const (
		inTurn     = "0s a txn [[:w x 1]]; 1s a txn [[:w x 2]]; 30s b txn [[:r x 1]]; 31s b txn [[:r x 2]]"
		update     = "0s..2s a txn [[:w x 1]]; 0s..1s 1: a txn [[:r x 1] [:w x 2]]; 30s b txn [[:r x 1]]"
		timedOut   = "0s a txn [[:w x 1]]; 1s a txn [[:w x 2]] info; 20s a txn [[:r x 2]]; 30s b txn [[:r x 1]]"
		byVersions = "0s..2s a txn [[:w x 1 1]]; 0s..1s 1: a txn [[:w x 2 2]]; 2: a txn [[:w y 1]]; 30s b txn [[:r x 1]]"
		concurrent = "0s..1s a txn [[:w x 1]]; 0s..2s 1: a txn [[:w x 2]]; 5s b txn [[:r x 2]]; 30s c txn [[:r x 1]]"
	)
	checktest.CheckScripts(t, []checktest.Case{
		{inTurn, within(time.Second), "violated, too-stale, no lower bounds"},
		{inTurn, within(28 * time.Second), "violated"},
		{inTurn, within(29 * time.Second), "holds, no upper bounds"},
		{"0s a txn [[:w x 1]]; 30s b txn [[:r x nil]]", within(time.Second), "violated"},
		{update, within(time.Second), "violated"},
		{update, within(time.Minute), "holds"},
		{timedOut, within(9 * time.Second), "violated"},
		{timedOut, within(10 * time.Second), "holds"},
		{byVersions, within(time.Second), "violated"},
		// With the 2 first, the read of 2 is 4 s stale. That is the better order.
		{concurrent, within(4 * time.Second), "holds, upper bounds"},
		{concurrent + "; 40s d txn [[:r x nil]]", within(time.Second), "violated, lower bounds"},
		{concurrent, within(3 * time.Second), "no pass"},
	})
}
