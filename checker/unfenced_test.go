package checker_test

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// withRoles spells out the roles on answers: L3 is a leader in epoch 3, and F4 a follower in epoch 4.
var withRoles = strings.NewReplacer(
	"L3", "said-role=leader said-epoch=3", "L4", "said-role=leader said-epoch=4", "L5", "said-role=leader said-epoch=5",
	"F3", "said-role=follower said-epoch=3", "F4", "said-role=follower said-epoch=4",
).Replace

func TestTwoLeadersOfOneEpochDoNotPass(t *testing.T) {
	const both = "a leads epoch=3; a write x 1; b leads epoch=3; b write x 2; b read x 2; "
	for _, c := range []struct {
		name, story string
		want        checker.Answer
	}{
		{"events", both + "a claims epoch=3; a write x 3; a read x 3; a claims epoch=3", checker.Violated},
		{"a claim only before the write", both + "a claims epoch=3; a write x 3; a read x 3", checker.Violated},
		{"answers", "a write x 1 L3; b write x 2 L3; a write x 3 L3; a read x 3 L3", checker.Violated},
		{"several paths", "a write x 1 L3; b write x 2 L3; a write x 3 L3; a read x 3 path=p; a read x 3 path=q", checker.Violated},
		{"the first is not heard of again", both, checker.Undecided},
		{"the first resigns", both + "a resigns; a write x 3; b read x 3", checker.Holds},
		{"the first was killed", "a leads epoch=3; a write x 1; start-kill a; b leads epoch=3; b write x 2; b read x 2", checker.Holds},
		{"the lead moves back", "a write x 1 L3; a read x 1 F3; b write x 2 L3; b read x 2 F3; a write x 3 L3; a read x 3 L3", checker.Holds},
		{"the second takes no write", "a leads epoch=3; a write x 1; b leads epoch=3; b read x 1", checker.Holds},
		{"a follower forwards", "a write x 1 L3; b write x 2 F3; a write x 3 L3; a read x 3 L3", checker.Holds},
		{"each key has a leader", "a leads key=x epoch=3; b leads key=y epoch=3; a write x 1; b write y 2; a write x 3; a read x 3", checker.Holds},
		{"new epochs", "a write x 1 L3; b write x 2 L4; a write x 3 L5; a read x 3 L5", checker.Holds},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := checkAndStore(t, checker.Options{Promise: checker.OrderedLag}, withRoles(c.story))
			if v.Kept != c.want {
				t.Errorf("got %s, want %s: %s", v.Kept, c.want, v.Reason)
			}
			allowed := checker.Options{Promise: checker.OrderedLag, Allowed: []checker.Kind{verdicts.KindDualLeader}}
			if v := checkAndStore(t, allowed, withRoles(c.story)); v.Kept != checker.Holds {
				t.Errorf("with dual-leader allowed: got %s: %s", v.Kept, v.Reason)
			}
		})
	}
}

func TestTheWriteOfADeposedLeaderIsSuspectUntilItsSuccessorHasIt(t *testing.T) {
	const replaced = "a write x 1 L3; a read x 1 L3; b write x 2 L4; b read x 2 L4; "
	for _, c := range []struct {
		name, story string
		want        verdicts.LossStatus
	}{
		{"nobody asks the successor", replaced + "a write x 3 L3; a read x 3 L3", verdicts.LossSuspected},
		{"the successor overwrites it", replaced + "a write x 3 L3; b write x 4 L4; b read x 4 L4", verdicts.LossSuspected},
		{"a follower of the old leader has it", replaced + "a write x 3 L3; c read x 3 F3", verdicts.LossSuspected},
		{"a set", "a add x 1 L3; b add x 2 L4; b read x #{1 2} L4; a add x 3 L3", verdicts.LossSuspected},
		{"the successor has it", replaced + "a write x 3 L3; b read x 3 L4", verdicts.LossNone},
		{"a follower of the successor has it", replaced + "a write x 3 L3; c read x 3 F4", verdicts.LossNone},
		{"the final reads have it", replaced + "a write x 3 L3; final-reads; c read x 3", verdicts.LossNone},
		{"the old leader forwards", replaced + "a write x 3 F4; a read x 3 F4", verdicts.LossNone},
		{"the old leader refuses", replaced + "a write x 3 fail; b read x 2 L4", verdicts.LossNone},
		{"its role is not known", "a leads; a write x 1; b leads; b write x 2; a write x 3; a read x 3", verdicts.LossNone},
		{"a late response", "0s a write x 1 L3; 1s..5s a write y 1 L3; 2s b write x 2 L4; 6s b read x 2 L4", verdicts.LossNone},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := checkAndStore(t, checker.Options{}, withRoles(c.story))
			if got := v.JudgeLossUnder(checker.MonotonicReads); got.Status != c.want {
				t.Errorf("got %+v, want %s; warnings: %q", got, c.want, v.Warnings())
			}
		})
	}
}
