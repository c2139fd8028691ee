package checker_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A modelDialect has the steps with which a model makes three changes, and reads the state after each of the first two.
type modelDialect struct {
	changes [3]string
	reads   [2]string
	model   checker.Model
}

var modelDialects = map[string]modelDialect{
	"registers": {changes: [3]string{"write x 1", "write x 2", "write x 3"}, reads: [2]string{"read x 1", "read x 2"}},
	"sets":      {changes: [3]string{"add x 1", "add x 2", "add x 3"}, reads: [2]string{"read x #{1}", "read x #{1 2}"}},
	"counters":  {changes: [3]string{"add x 1", "add x 1", "add x 1"}, reads: [2]string{"read x 1", "read x 2"}},
	"appends":   {changes: [3]string{`append x "1."`, `append x "2."`, `append x "3."`}, reads: [2]string{`read x "1."`, `read x "1.2."`}},
	"lists": {
		changes: [3]string{"txn [[:append x 1]]", "txn [[:append x 2]]", "txn [[:append x 3]]"},
		reads:   [2]string{"txn [[:r x [1]]]", "txn [[:r x [1 2]]]"},
	},
	"registers in transactions": {
		changes: [3]string{"txn [[:w x 1]]", "txn [[:w x 2]]", "txn [[:w x 3]]"},
		reads:   [2]string{"txn [[:r x 1]]", "txn [[:r x 2]]"},
	},
	"a user's model": {changes: [3]string{`"store" 1`, `"store" 2`, `"store" 3`}, reads: [2]string{`"look" nil -> 1`, `"look" nil -> 2`}, model: userCell},
	"folders": {
		changes: [3]string{"create k {:name :l} -> {:zxid 1}", "create k {:name :m} -> {:zxid 2}", "create k {:name :n} -> {:zxid 3}"},
		reads:   [2]string{"read k {:zxid 1 :children [:l]}", "read k {:zxid 2 :children [:l :m]}"},
	},
	"logs": {
		changes: [3]string{"send [[:send 1 1]] -> [[:send 1 [0 1]]]", "send [[:send 1 2]] -> [[:send 1 [1 2]]]", "send [[:send 1 3]] -> [[:send 1 [2 3]]]"},
		reads:   [2]string{"poll [[:poll]] -> [[:poll {1 [[0 1]]}]]", "poll [[:poll]] -> [[:poll {1 [[0 1] [1 2]]}]]"},
	},
	"queues": {changes: [3]string{"enqueue q 1", "enqueue q 2", "enqueue q 3"}, reads: [2]string{"dequeue q 1", "dequeue q 2"}},
}

func TestHealthyFailoversAreVerifiedInEveryModel(t *testing.T) {
	// The follower c lags, so the history is not linearizable.
	const begun = "0s members a b c; 0s a leads epoch=1; 1s a FIRST; 2s start-isolate a; 4s b leads epoch=2 earliest=3.9s; 5s b SECOND; 5.5s c OLD; "
	const heals = "6s a OLD fail; 7s stop-isolate a; "
	for _, test := range []struct {
		name, story string
		// openIn lists the models in which the role of the old leader stays open.
		openIn []string
	}{
		{name: "the old leader resigns", story: begun + heals + "3s a resigns earliest=2.9s; 8s a OLD; 9s b NEW"},
		// A poll may return old messages at any node, so it never counts as fresh.
		{name: "it catches up", story: begun + heals + "8s a NEW; 9s b THIRD", openIn: []string{"logs"}},
		// In some models, the checks do not find which write a read returned.
		{
			name: "it catches up, then lags", story: begun + heals + "0s guarantees up-to-date-follows; 8s a NEW; 9s b THIRD; 10s a NEW",
			openIn: []string{"appends", "a user's model", "folders", "queues"},
		},
	} {
		for name, d := range modelDialects {
			steps := strings.NewReplacer("FIRST", d.changes[0], "SECOND", d.changes[1], "THIRD", d.changes[2], "OLD", d.reads[0], "NEW", d.reads[1])
			v, err := checker.Check(t.Context(), script.History(t, steps.Replace(test.story)), checker.Options{Promise: checker.None, Model: d.model})
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			if refusals := checktest.Refusals(v); len(refusals) > 0 {
				t.Errorf("%s, %s: %q", name, test.name, refusals)
			}
			for _, about := range []verdicts.About{verdicts.AboutStaleLeader, verdicts.AboutUntested, verdicts.AboutOverlap} {
				want := checker.Holds
				if slices.Contains(test.openIn, name) && about != verdicts.AboutUntested {
					want = checker.Undecided
				}
				answer, why, _ := v.JudgeLeaders(about, time.Second)
				if _, wasAsked := v.Verification(about); answer != want || (answer == checker.Holds && !wasAsked) {
					t.Errorf("%s, %s: %s is %s, since %s; the verifier was asked: %v", name, test.name, about, answer, why, wasAsked)
				}
			}
		}
	}
}
