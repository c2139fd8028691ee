package loss_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// lossModels has for each model the changes FIRST, SECOND and THIRD. OLD is a read after the first change, and BOTH a read
// after the second. WITHOUT is a read after the third if the second was lost, and WITH if it was kept.
var lossModels = map[string]struct {
	model checker.Model
	steps []string // FIRST, SECOND, THIRD, OLD, BOTH, WITHOUT, WITH
}{
	"register":     {checker.Register, []string{"write x 1", "write x 2", "write x 3", "read x 1", "read x 2", "read x 3", "read x 3"}},
	"with gaps":    {checker.Register, []string{"write x 1 version=100", "write x 2 version=200", "write x 3 version=300", "read x 1 version=100", "read x 2 version=200", "read x 3 version=300", "read x 3 version=300"}},
	"reused value": {checker.Register, []string{"write x 1", "write x 2", "write x 1", "read x 1", "read x 2", "read x 1", "read x 1"}},
	"delete":       {checker.KeyValue, []string{"write x 1", "delete x nil", "write x 3", "read x 1", "read x nil", "read x 3", "read x 3"}},
	"leadership":   {checker.Leadership, []string{"write x b1/1", "write x b2/2", "write x b3/3", "read x b1/1", "read x b2/2", "read x b3/3", "read x b3/3"}},
	"set":          {checker.Set, []string{"add x 1", "add x 2", "add x 3", "read x [1]", "read x [1 2]", "read x [1 3]", "read x [1 2 3]"}},
	"counter":      {checker.Counter, []string{"add x 1", "add x 1", "add x 1", "read x 1", "read x 2", "read x 2", "read x 3"}},
	"list": {checker.ListAppend, []string{
		"txn [[:append 1 1]]", "txn [[:append 1 2]]", "txn [[:append 1 3]]", "txn [[:r 1 [1]]]", "txn [[:r 1 [1 2]]]", "txn [[:r 1 [1 3]]]", "txn [[:r 1 [1 2 3]]]",
	}},
	"transactions": {checker.RWRegister, []string{
		"txn [[:w 1 1]]", "txn [[:w 1 2]]", "txn [[:w 1 3]]", "txn [[:r 1 1]]", "txn [[:r 1 2]]", "txn [[:r 1 3]]", "txn [[:r 1 3]]",
	}},
}

func lossOf(t *testing.T, o checker.Options, steps ...string) verdicts.LossDecision {
	t.Helper()
	v, err := checker.Check(t.Context(), script.History(t, steps...), o)
	if err != nil {
		t.Fatal(err)
	}
	if verification, _ := v.Verification(verdicts.AboutLostWrites); verification.Refusal != "" {
		t.Errorf("%q: %s", steps, verification.Refusal)
	}
	if loss := v.JudgeLoss(); loss.Status == verdicts.LossNone && v.Warns(verdicts.CodeMaybeLost) {
		t.Errorf("nothing is lost, but it warns: %q", v.Warnings())
	}
	return v.JudgeLoss()
}

// inEveryModel checks a story in all models and under two promises, with and without its leaders and its faults.
func inEveryModel(t *testing.T, story string, wantNone bool) {
	t.Helper()
	for name, m := range lossModels {
		var pairs []string
		for i, word := range []string{"FIRST", "SECOND", "THIRD", "OLD", "BOTH", "WITHOUT", "WITH"} {
			pairs = append(pairs, word, m.steps[i])
		}
		for _, omitted := range [][]string{nil, {"leads"}, {"start-", "stop-"}, {"leads", "start-", "stop-"}} {
			steps := slices.DeleteFunc(strings.Split(strings.NewReplacer(pairs...).Replace(story), ";"), func(step string) bool {
				return slices.ContainsFunc(omitted, func(word string) bool { return strings.Contains(step, word) })
			})
			for _, promise := range []checker.Level{checker.None, checker.Linearizable} {
				loss := lossOf(t, checker.Options{Model: m.model, Promise: promise}, steps...)
				if (loss.Status == verdicts.LossNone) != wantNone {
					t.Errorf("%s without %q, promise %s: %+v", name, omitted, promise, loss)
				}
			}
		}
	}
}

func TestAWriteThatTheNewLeaderLacksIsNotRuledOut(t *testing.T) {
	const (
		begun   = "0s a leads; 1s a FIRST; 2s a SECOND; "
		lacking = "4s b leads; 5s b OLD; 30s b OLD; 60s b OLD; "
		goesOn  = "61s b THIRD; 62s b WITHOUT"
	)
	for name, story := range map[string]string{
		"after a kill":                 begun + "2.1s start-kill a; " + lacking + goesOn,
		"although the old leader read": begun + "2.5s a BOTH; 3s start-isolate a; " + lacking + "60.5s a BOTH; " + goesOn,
		"acknowledged while deposed":   "0s a leads; 1s a FIRST; 2s start-isolate a; 3s b leads; 4s a SECOND; 5s b OLD; 60s b OLD; " + goesOn,
		"the new leader is cut too":    begun + "2.1s start-kill a; 3s b leads; 5s b OLD; 6s start-isolate b; 7s stop-isolate b; 60s b OLD; " + goesOn,
		"the leader restarted":         begun + "2.1s start-kill a; 3s stop-kill a; 5s a OLD; 60s a OLD; 61s a THIRD; 62s a WITHOUT",
		"the recording ends":           begun + "2.1s start-kill a; " + lacking,
	} {
		t.Run(name, func(t *testing.T) { inEveryModel(t, story, false) })
	}
}

func TestLagIsNoLoss(t *testing.T) {
	const begun = "0s a leads; 1s a FIRST; 2s a SECOND; "
	for name, story := range map[string]string{
		"a follower lags":              begun + "2.01s b OLD; 2.5s a THIRD; 3s b WITH",
		"and passes the next write on": begun + "2.01s b OLD; 2.5s b THIRD; 3s b WITH",
		"a follower is cut off":        begun + "1.5s start-isolate b; 30s b OLD; 31s stop-isolate b; 32s a THIRD; 33s b WITH",
		"the new leader catches up":    begun + "2.1s start-kill a; 4s b leads; 5s b OLD; 30s b BOTH; 31s b THIRD; 32s b WITH",
		"nobody read before the next":  begun + "2.01s b OLD; 2.1s start-kill a; 4s b leads; 5s b THIRD; 6s b WITH",
	} {
		t.Run(name, func(t *testing.T) { inEveryModel(t, story, true) })
	}
}

func TestDecisionsAboutLostWrites(t *testing.T) {
	const (
		killed      = "0s a leads; 1s a write x 1 version=1; 2s a write x 2 version=2; 2.1s start-kill a; 4s b leads; "
		plain       = "0s a leads; 1s a write x 1; 2s a write x 2; 2.1s start-kill a; 4s b leads; "
		ending      = "write x 1; write x 2; start-kill a; stop-kill a; final-reads; a read x 1; b read x 1"
		atOldLeader = "0s a leads; 1s b leads; 2s b write x 1; 2.5s a read x 1; 3s a write x 2; 3.05s b read x 1; 4s b write x 3; 5s b read x 3"
	)
	for name, test := range map[string]struct {
		steps string
		want  verdicts.LossStatus
	}{
		"the new leader lacks it":                     {plain + "5s b read x 1; 6s b write x 3", verdicts.LossSuspected},
		"after a retry":                               {"0s a write x 0 info; 0.5s a write x 0; " + plain + "5s b read x 1; 6s b write x 3", verdicts.LossSuspected},
		"only in its first moment":                    {plain + "4.01s b read x 1; 4.02s b write x 3; 5s b read x 3", verdicts.LossSuspected},
		"only a follower is asked":                    {plain + "9s c read x 1; 10s b write x 3; 11s c read x 3", verdicts.LossUnknown},
		"but another follower has it":                 {plain + "8s d read x 2; 9s c read x 1; 10s b write x 3; 11s c read x 3", verdicts.LossNone},
		"a deposed leader takes it":                   {"0s a leads; 1s a write x 1; 2s b leads; 3s a write x 2; 3.05s b read x 1; 4s b write x 3; 5s b read x 3", verdicts.LossSuspected},
		"an old leader passes it on":                  {"guarantees up-to-date-follows; " + atOldLeader, verdicts.LossNone},
		"unless it may still lead":                    {atOldLeader, verdicts.LossSuspected},
		"a later linearizable read does not clear it": {plain + "5s b read x 1 path=local; 6s b write x 3; 7s b read x 3 path=sync", verdicts.LossSuspected},
		"nor if the path is only a cache": {
			plain + "4.1s b write y 1; 4.2s b read y 1 path=sync; 4.3s b read y nil path=local; 4.4s b read y 1 path=local; 5s b read x 1 path=local; 6s b write x 3; 7s b read x 3 path=sync; 8s b read y 1 path=sync", verdicts.LossSuspected,
		},
		"a later read of that very write does":           {plain + "4.1s b write y 1; 5s b read x 1 path=local; 6s b read x 2 path=sync", verdicts.LossNone},
		"the writes move to a node that lacks it":        {"1s a write x 1; 2s b write y 1; 2.1s b read x nil", verdicts.LossSuspected},
		"also if the old primary had returned it":        {"1s a write x 1; 1.5s a read x 1; 2s b write y 1; 3s b read x nil", verdicts.LossSuspected},
		"the writer is silent for long":                  {"1s a write x 1; 10s b read x nil", verdicts.LossUnknown},
		"but not if it goes on writing":                  {"1s a write x 1; 9s a write y 1; 10s b read x nil", verdicts.LossNone},
		"also if both nodes take writes":                 {"1s a write x 1; 2s b write y 1; 2.1s b read x nil; 3s a write z 1", verdicts.LossSuspected},
		"but not if they pass them on":                   {"0.1s b write y 0; 0.5s a write z 0; 0.6s b read z 0; 1s a write x 1; 2s b write y 1; 2.1s b read x nil; 3s a write z 1", verdicts.LossNone},
		"the new leader acknowledges a write without it": {plain + "5s b write y 1; 6s b read x 1", verdicts.LossProven},
		"and returns it after all":                       {plain + "5s b write y 1; 6s b read x 1; 7s b read x 2", verdicts.LossNone},
		"it may be replaying its log":                    {plain + "5s b write y 1; 5.1s start-kill b; 5.5s stop-kill b; 6s b read x 1", verdicts.LossSuspected},
		"it answers from a cache":                        {plain + "5s b write y 1; 5.1s b read y nil; 5.2s b read y 1; 6s b read x 1", verdicts.LossSuspected},
		"the writes move for good":                       {"1s a write x 1; 2s a write x 2 fail; 3s b write y 1; 3.1s b read y 1; 3.2s b read x nil", verdicts.LossProven},
		"a stuck follower may have forwarded them":       {"1s a write x 1; 2s a write x 2 fail; 3s b write y 1; 3.1s b read y nil; 3.2s b read x nil", verdicts.LossSuspected},
		"a server restarts without it":                   {"1s a write x 1; 2s a write x 2; 2.1s a read x nil fail; 3s a read x 1; 3.1s a write x 3; 3.2s a read x 3", verdicts.LossSuspected},
		"a replica is stuck":                             {"a leads; a write x 1; a write x 2; final-reads; b read x 1; a read x 2", verdicts.LossNone},
		"nor if the reader takes no write":               {"1s a write x 1; 2s a write y 1; 2.1s b read x nil", verdicts.LossNone},
		"a follower that has it does not help the new leader": {
			"0s a leads; 1s a write x 1; 2s a write x 2; 2.1s start-kill a; 3s c read x 2; 3.9s b read x 1; 4s b leads; 5s b read x 1; 6s b write x 3; 7s b read x 3", verdicts.LossSuspected,
		},
		"the next version follows":        {killed + "4.5s b read x 1 version=1; 5s b write x 3 version=3; 6s b read x 3 version=3", verdicts.LossNone},
		"the version is used again":       {killed + "5s b write x 3 version=2; 6s b read x 3 version=2", verdicts.LossProven},
		"a retry gets the same version":   {killed + "5s b write x 2 version=2; 6s b read x 2 version=2", verdicts.LossNone},
		"one leader uses a version twice": {"a leads; a write x 1 version=1; a write x 2 version=1; a read x 2 version=1", verdicts.LossUnknown},
		"final reads lack it":             {ending, verdicts.LossProven},
		"also after a retry":              {"write x 0 info; write x 0; " + ending, verdicts.LossProven},
		"also beside a delete":            {"write y 0; delete y nil; " + ending, verdicts.LossProven},
		"final reads lack a delete":       {"write x 1; delete x nil; final-reads; a read x 1; b read x 1", verdicts.LossProven},
		"a late attempt may explain it":   {"write x 1 info; " + ending, verdicts.LossNone},
		"two sets end complete":           {"a add x 1; b read x []; a add y 2; final-reads; a read x [1]; a read y [2]; b read x [1]; b read y [2]", verdicts.LossNone},
		"a set went back on the way":      {"a add x 1; b read x [1]; b read x []; final-reads; a read x [1]; b read x [1]", verdicts.LossNone},
		"a counter stays short": {
			"0s a leads; 1s a add x 1; 2s start-isolate a; 3s a add x 1; 4s b leads; 8s stop-isolate a; 10s b add x 1; 11s b add x 1; 11.1s b read x 3", verdicts.LossSuspected,
		},
	} {
		if got := lossOf(t, checker.Options{Promise: checker.None}, test.steps); got.Status != test.want {
			t.Errorf("%s: got %+v, want %s", name, got, test.want)
		}
	}
}

func TestAStoredVerdictKeepsItsDecisionAboutLostWrites(t *testing.T) {
	const begun = "0s a leads; 1s a write x 1; 2s a write x 2; 2.1s start-kill a; 4s b leads; "
	for steps, wantWithoutField := range map[string]verdicts.LossStatus{
		"5s b read x 2": verdicts.LossNone,
		"9s c read x 1; 10s b write x 3; 11s c read x 3": verdicts.LossNone, // only the field has the doubt
		"5s b read x 1; 6s b write x 3":                  verdicts.LossSuspected,
		"5s final-reads; 6s b read x 1":                  verdicts.LossProven,
	} {
		v, err := checker.Check(t.Context(), script.History(t, begun+steps), checker.Options{Promise: checker.None})
		if err != nil {
			t.Fatal(err)
		}
		text, err := json.Marshal(v)
		if err != nil {
			t.Fatal(err)
		}
		stored, err := migrate.ParseVerdict(text, "verdict.json")
		if err != nil || stored.JudgeLoss() != v.JudgeLoss() {
			t.Fatalf("%s: got %+v, %v, want %+v", steps, stored, err, v.JudgeLoss())
		}
		stored.LossDecision = nil
		if got := stored.JudgeLoss().Status; got != wantWithoutField {
			t.Errorf("%s: without the field it is %s, want %s", steps, got, wantWithoutField)
		}
	}
}

// The write of 2 is sent while a leads, and acknowledged after b has taken over. The cache learns of it a little later.
func TestTheCacheOfADistantClientMayLagBehindANewLeader(t *testing.T) {
	const (
		failover = "0s a leads; 1s a write x 1; 1.5s a read x 1 path=db; 2s a write x 2; 2.1s start-kill a; 2.2s b leads; "
		hasCache = "; 20s b write y 1; 21s b read y nil path=cache; 22s b read y 1 path=cache; 23s b read y 1 path=db"
	)
	for story, want := range map[string]verdicts.LossStatus{
		"2.3s b read x 1 path=cache; 2.4s b write x 3; 3s b read x 3 path=cache": verdicts.LossUnknown,
		"4s b read x 1 path=cache; 4.1s b write x 3; 5s b read x 3 path=cache":   verdicts.LossSuspected,
		"2.3s b read x 1 path=db; 2.4s b write x 3; 3s b read x 3 path=cache":    verdicts.LossSuspected,
	} {
		loss := lossOf(t, checker.Options{Model: checker.Register, Promise: checker.None}, strings.Split(failover+story+hasCache, ";")...)
		if loss.Status != want {
			t.Errorf("%s: %+v", story, loss)
		}
	}
}
