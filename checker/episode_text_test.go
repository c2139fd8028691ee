package checker_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// lostAfterKill has a kill that is begun at 3 s and done at some later time, and that empties the node.
func lostAfterKill(t *testing.T, done string) *histories.History {
	t.Helper()
	h, err := histories.ReadHistory(strings.NewReader(fmt.Sprintf(`
{"time":1000000000,"process":0,"type":"invoke","f":"write","value":1,"node":"a"}
{"time":1100000000,"process":0,"type":"ok","f":"write","value":1}
{"time":2000000000,"process":1,"type":"invoke","f":"read","node":"a"}
{"time":2100000000,"process":1,"type":"ok","f":"read","value":1}
{"time":3000000000,"process":"nemesis","type":"info","f":"start-kill","value":["a"]}
{"time":%s,"process":"nemesis","type":"info","f":"start-kill","value":["a"]}
{"time":5500000000,"process":"nemesis","type":"info","f":"stop-kill","value":["a"]}
{"time":6000000000,"process":1,"type":"invoke","f":"read","node":"a"}
{"time":6100000000,"process":1,"type":"ok","f":"read","value":null}
`, done)), histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestAFaultThatTookLongToBeginHasBothTimes(t *testing.T) {
	for done, want := range map[string]string{
		"3100000000": "At 3.0 s a was killed.",
		"5000000000": "Between 3.0 s and 5.0 s a was killed.",
	} {
		v, err := checker.Check(t.Context(), lostAfterKill(t, done), checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if len(v.Episodes) != 1 || !strings.Contains(v.Episodes[0].Text, want) {
			t.Errorf("want %q, got %+v", want, v.Episodes)
		}
	}
}

func TestNoInitialValueIsSuggestedIfKeysAreKnownToBeginEmpty(t *testing.T) {
	for hinted, o := range map[bool]checker.Options{true: {}, false: {Initial: map[histories.Value]histories.Value{}}} {
		h := script.History(t, "write 1; read nil; read 1")
		h.NilMayBeUnknown = true
		v, err := checker.Check(t.Context(), h, o)
		if err != nil {
			t.Fatal(err)
		}
		if v.Answer() != checker.Violated || v.Warns(verdicts.CodeTryInitial) != hinted {
			t.Errorf("initial values %#v: %v, %q", o.Initial, v.Answer(), v.Warnings())
		}
	}
}

func TestANodeAnswersAsLeaderOnlyIfItWasSeenToClaimThat(t *testing.T) {
	for _, test := range []struct {
		fault, fields string
		lastClaim     int // in seconds
		want          string
	}{
		{fault: "isolate", lastClaim: 19, want: "a still answered as leader:"},
		{fault: "isolate", lastClaim: 4, want: "may have been a deposed leader: b had taken over, and a was seen to resign only at 20.0 s."},
		{fault: "pause", lastClaim: 3, want: "may have been a deposed leader"},
		{fault: "power-loss", fields: `,"no-effect":"only a kill"`, lastClaim: 3, want: "a was behind:"},
	} {
		h, err := histories.ReadHistory(strings.NewReader(fmt.Sprintf(`
{"time":0,"process":"cluster","type":"info","f":"leads","node":"a"}
{"time":1000000000,"process":0,"type":"invoke","f":"write","value":1,"node":"a"}
{"time":1100000000,"process":0,"type":"ok","f":"write","value":1}
{"time":3000000000,"process":"nemesis","type":"info","f":"start-%[1]s","value":["a"]}
{"time":8000000000,"process":"cluster","type":"info","f":"leads","node":"b"}
{"time":9000000000,"process":0,"type":"invoke","f":"write","value":2,"node":"b"}
{"time":9100000000,"process":0,"type":"ok","f":"write","value":2}
{"time":18000000000,"process":"nemesis","type":"info","f":"stop-%[1]s","value":["a"]%[2]s}
{"time":19000000000,"process":1,"type":"invoke","f":"read","node":"a"}
{"time":19100000000,"process":1,"type":"ok","f":"read","value":1}
{"time":20000000000,"process":"cluster","type":"info","f":"resigns","node":"a","earliest":%[3]d000000000}
`, test.fault, test.fields, test.lastClaim)), histories.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		v, err := checker.Check(t.Context(), h, checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if len(v.Episodes) != 1 || !strings.Contains(v.Episodes[0].Text, test.want) {
			t.Errorf("%+v: %+v", test, v.Episodes)
		}
	}
}
