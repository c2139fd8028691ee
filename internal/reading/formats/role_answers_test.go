package formats

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func checkRead(t *testing.T, o convert.Options, text string) *verdicts.Verdict {
	t.Helper()
	got := mustRead(t, o, text)
	v, err := checker.Check(t.Context(), got.History, got.CheckOptions(checker.Options{}))
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// judged returns the answer to a requirement about leaders, followed by the assumptions that it names.
func judged(v *verdicts.Verdict, about verdicts.About, limit time.Duration) string {
	answer, _, assumes := v.JudgeLeaders(about, limit)
	text := string(answer)
	for _, one := range v.Explain(assumes) {
		text += " " + one.Name
	}
	return text
}

func TestTermsThatAnswersImply(t *testing.T) {
	const failover = "a leader write x 1; b follower read x 1; b leader write x 2; "
	for name, test := range map[string]struct{ steps, leaders, staleLeader, overlap string }{
		"old leader": {failover + "a leader read x 1", "a b", "violated answer-order", "violated answer-order"},
		"old leader, with terms": {
			"a leader write x 1 ok 1; b leader write x 2 ok 2; a leader read x 1 ok 1", "a b", "violated", "violated",
		},
		"old leader stays deposed when it writes": {
			failover + "a leader read x 1; a leader write x 3; b leader write x 4; a leader write x 5; b leader read x 4",
			"a b", "violated answer-order", "violated answer-order",
		},
		"either may be deposed": {failover + "a leader write x 3; b leader read x 2", "a b", "undecided", "violated answer-order"},
		"old leader steps down first": {
			failover + "a leader write x 3; b leader read x 2; a follower read x 2; b leader write x 4", "a b", "undecided", "violated answer-order",
		},
		"successor steps down first": {
			failover + "a leader write x 3; b leader read x 2; b follower read x 3; a leader read x 3", "a b a", "violated answer-order", "violated answer-order",
		},
		"return after following":    {failover + "a follower read x 2; a leader write x 3", "a b a", "holds", "holds"},
		"return without following":  {failover + "a leader read x 2; a leader write x 3", "a b a", "holds", "holds answer-order"},
		"a much later catching up":  {failover + "a leader write y 1; b leader write x 3; b leader write x 4; a leader read x 4", "a b a", "holds", "violated answer-order"},
		"a forwarded write is none": {"a leader write x 1; c follower write y 1; b leader write x 2; a leader read y 1", "a b", "holds", "violated answer-order"},
	} {
		v := checkRead(t, convert.Options{Settings: plan.Settings{Mapping: mapping.Mapping{LeaderPer: mapping.LeaderPerCluster}}}, roleLog(test.steps))
		var leaders []string
		for _, term := range v.Leaders {
			leaders = append(leaders, term.Node)
		}
		got := [...]string{strings.Join(leaders, " "), judged(v, verdicts.AboutStaleLeader, 0), judged(v, verdicts.AboutOverlap, 100*time.Millisecond)}
		if want := [...]string{test.leaders, test.staleLeader, test.overlap}; got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

// pollLog returns a table for rounds such as "1,1,4 2,1,4; 1,2,5", one every ten seconds.
func pollLog(header, rounds string) string {
	text := "ts_ms," + header + "\n"
	for i, round := range strings.Split(rounds, "; ") {
		for cells := range strings.FieldsSeq(round) {
			text += fmt.Sprintf("%d,%s\n", 10_000*i, cells)
		}
	}
	return text
}

func TestTermsThatPollsImply(t *testing.T) {
	for rounds, want := range map[string]string{
		"1,1,4 2,1,4; 2,2,5; 1,1,4":             "violated",
		"1,1,4 2,1,4; 2,3,5; 1,1,4":             "violated",  // the successor is never polled
		"k1,1,4 k2,1,4; k2,2,5; k1,1,4":         "undecided", // the names do not match
		"2,2,5; 1,1,4":                          "violated",
		"1,1,4 3,1,4; 1,2,5; 3,1,4":             "holds",     // only a follower lags
		"1,1,4 2,1,4; 1,2,5; 1,3,6; 2,1,4":      "holds",     // 2 never learns that it led
		"1,1,4 2,1,4; 2,1,5; 1,1,4":             "undecided", // 1 still leads, but answers in a term that is over
		"1,1,4 2,1,4; 1,2,5 2,2,5; 1,2,5 2,2,5": "holds",
	} {
		v := checkRead(t, convert.Options{}, pollLog("broker,leader,leader_epoch", rounds))
		if got, why, _ := v.JudgeLeaders(verdicts.AboutStaleLeader, 0); string(got) != want {
			t.Errorf("%s: got %s, want %s: %s", rounds, got, want, why)
		}
	}
}

func TestAPolledLeaderThatIsDown(t *testing.T) {
	const failover = "a,primary b,replica; a,primary b,replica; a,down b,replica; a,down b,primary; a,down b,primary"
	for rounds, want := range map[string]string{
		failover:                           "holds down-is-stopped",
		failover + "; a,replica b,primary": "holds down-is-stopped",
		failover + "; a,primary b,primary; a,replica b,primary": "violated",
	} {
		v := checkRead(t, convert.Options{}, pollLog("node,role", rounds))
		if got := judged(v, verdicts.AboutOneLeader, 0); got != want {
			t.Errorf("%s: got %s, want %s", rounds, got, want)
		}
	}
}

func TestNodesThatLeadDifferentKeys(t *testing.T) {
	for steps, isOpen := range map[string]bool{
		"a leader write x 1; b leader write y 1; a leader read x 1; b leader read y 1":   true,
		"a leader write x 1; b leader write y 1; a leader write x 2; b leader write y 2": false,
		"a leader write x 1; b leader write y 1; a follower read y 1; a leader read x 1": false,
	} {
		if got := mustRead(t, convert.Options{}, roleLog(steps)); len(got.Questions) > 0 != isOpen {
			t.Errorf("%s: got the questions %+v", steps, got.Questions)
		}
	}
}
