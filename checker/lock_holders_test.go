package checker_test

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
)

func TestTwoHoldersOfADetectedMutexAreNoPass(t *testing.T) {
	t.Parallel()
	const (
		timedOut   = "1: acquire; 1: release info; "
		twoHolders = "2: acquire; 3: acquire"
		inDoubt    = "undecided, linearizable holds, says two clients held the lock at once"
	)
	var detected checker.Options
	checktest.CheckScripts(t, []checktest.Case{
		{Script: timedOut + "4: release; " + twoHolders, Options: detected, Want: inDoubt},
		{Script: timedOut + "4: release; " + twoHolders, Options: checker.Options{Model: checker.Mutex}, Want: "holds"},
		{Script: "1: acquire info; 4: release info; " + twoHolders, Options: detected, Want: inDoubt},
		{Script: timedOut + "4: release; 2: acquire; 2: acquire fail; 3: acquire", Options: detected, Want: inDoubt},
		// Client 1 releases twice, and so frees the lock of client 2.
		{Script: "1: acquire; 1: release; 2: acquire; 1: release; 3: acquire; 3: release", Options: detected, Want: inDoubt},
		{Script: timedOut + twoHolders, Options: detected, Want: "violated"},
		{Script: timedOut + "2: acquire; 2: release; 3: acquire", Options: detected, Want: "holds"},
		{Script: "1: acquire; 2: invoke acquire; 1: invoke release; 2: ok acquire; 1: ok release", Options: detected, Want: "holds"},
		// One client hands the lock to another, which releases it.
		{Script: "1: acquire; 2: release; 3: acquire; 2: release; 1: acquire", Options: detected, Want: "holds"},
	})
}
