package leaders_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// answerCase is a history, with the beginning of an answer and any further parts of it, separated by "...".
type answerCase struct{ name, script, want string }

type judgeFunc func(*checker.Verdict, verdicts.About, time.Duration) (checker.Answer, string, verdicts.Assumptions)

// expectAnswers asks with a limit of five seconds.
func expectAnswers(t *testing.T, judge judgeFunc, about verdicts.About, cases []answerCase) {
	t.Helper()
	for _, c := range cases {
		answer, why, _ := judge(check(t, historyOf(t, c.script)), about, 5*time.Second)
		got := string(answer) + ": " + why
		for i, part := range strings.Split(c.want, "...") {
			if !strings.Contains(got, part) || (i == 0 && !strings.HasPrefix(got, part)) {
				t.Errorf("%s:\ngot  %s\nwant %s", c.name, got, c.want)
			}
		}
	}
}

func TestAStoreKeepsALimitOnlyIfItsOldLeaderStoppedByItself(t *testing.T) {
	const overlap = declared + failedOver + "5.5s a read 1 path=primary; 6s a read 1 path=primary; "
	const cut = overlap + "2s start-isolate a; "
	const refuses = "6.5s a read 0 path=primary fail; "
	expectAnswers(t, (*checker.Verdict).JudgeLeaders, verdicts.AboutOverlap, []answerCase{
		{"it resigns", cut + "6.5s a resigns; 9s stop-isolate a", "holds"},
		{"it refuses", cut + refuses + "9s stop-isolate a", "holds"},
		{"it does not answer", cut + "6.5s..12s a read 0 path=primary info; 9s stop-isolate a", "holds"},
		{"it stops without a fault", overlap + refuses, "holds"},
		{"it exceeds the limit", cut + "11s a read 1 path=primary; 11.1s stop-isolate a", "violated"},
		{"the heal", cut + "6.1s stop-isolate a; 6.2s a resigns", "undecided...before the fault ended...last for 10 s"},
		{"it refuses only after the heal", cut + "6.4s stop-isolate a; " + refuses, "undecided...before the fault ended"},
		{"nobody asks it", cut + "9s stop-isolate a; 9.1s a resigns", "undecided...before the fault ended"},
		{"it refuses only another path", cut + "6.5s a read 0 path=start fail; 9s stop-isolate a", "undecided"},
		{"it has refused before", cut + "5.7s a read 0 path=primary fail; " + refuses + "6.6s stop-isolate a", "undecided"},
		{"the successor's heal", overlap + "2s start-split b c; 6.1s stop-split b c; 6.2s a resigns", "undecided...before the fault ended"},
		{"a heal of no named node", overlap + "2s start-split; 6.1s stop-split; 6.2s a resigns", "undecided...before the fault ended"},
		{"a bystander's heal", cut + "3s start-slow c; 6.1s stop-slow c; 6.5s a resigns; 9s stop-isolate a", "holds"},
		{"it is right about a key that has not changed", "0s a leads; 1s a write x 1; 2s start-split b c; 4s b leads; 5s b write x 2; 6s a read x 1; 6.5s a read other nil; 9s stop-split b c", "undecided"},
		{"a kill", cut + "6.1s start-kill a; " + refuses + "9s stop-isolate a", "undecided...A kill or a pause"},
		{"the end", cut, "undecided...before the history ended...last for 10 s"},
	})
}

const instances = "0s members a b c role=instance; 0s a leads; "

func TestAnElectionKeepsALimitOnlyIfALeaderStoppedByItself(t *testing.T) {
	const overlap = instances + "4s b leads; 20s c resigns; "
	expectAnswers(t, (*checker.Verdict).JudgeLeaders, verdicts.AboutOverlap, []answerCase{
		{"it resigns", overlap + "2s start-isolate a; 6s a resigns; 9s stop-isolate a", "holds"},
		{"the old leader's heal", overlap + "2s start-isolate a; 6s stop-isolate a; 6.1s a resigns", "undecided...last for 8 s"},
		{"the successor's heal", overlap + "2s start-isolate b; 6s stop-isolate b; 6.1s b resigns", "undecided: b took the lead while it was cut off...last for 8 s"},
		{"a heal of no named node", overlap + "2s start-split; 6s stop-split; 6.1s a resigns", "undecided...before the fault ended"},
		{"a cut that begins later", overlap + "4.5s start-isolate a; 6s stop-isolate a; 6.1s a resigns", "undecided...before the fault ended"},
		{"it is silent until the heal", overlap + "2s start-isolate a; 6s stop-isolate a; 6.1s a resigns earliest=2s", "undecided"},
		{"a bystander's heal", overlap + "2s start-isolate c; 5s stop-isolate c; 6s a resigns", "holds"},
	})
}

// jobs returns batches of three jobs, which begin at some seconds.
func jobs(instance string, seconds ...int) (script string) {
	for _, s := range seconds {
		script += fmt.Sprintf("%d.1s %s works; %[1]d.11s %[2]s works; %[1]d.12s %[2]s works; ", s, instance)
	}
	return script
}

func TestALeaderHasStoppedWorkingOnlyOnceItsNextJobIsOverdue(t *testing.T) {
	const keepsRole = instances + "65s start-isolate a; 69s b leads; "
	const early, late = "84s stop-isolate a; 84.1s a resigns", "190s stop-isolate a; 190.1s a resigns"
	const notWatched = "undecided: a was not watched for long enough"
	expectAnswers(t, (*checker.Verdict).JudgeWork, verdicts.AboutStaleLeader, []answerCase{
		{"one job", keepsRole + "0.1s a works; 69.1s b works; " + late, notWatched},
		{"one batch", keepsRole + jobs("a", 0) + jobs("b", 69) + late, notWatched},
		{"the next batch is not due", keepsRole + jobs("a", 0, 60) + jobs("b", 69) + early, notWatched + "...last for 117 s"},
		{"the next batch is overdue", keepsRole + jobs("a", 0, 60) + jobs("b", 69, 129, 189) + late, "holds"},
		{"only the successor shows the interval", keepsRole + jobs("a", 60) + jobs("b", 69, 129, 189) + late, "holds"},
		{"the next batch is done", keepsRole + jobs("a", 0, 60, 120) + jobs("b", 69, 129) + late, "violated"},
	})
	resigned := instances + jobs("a", 0, 30, 60) + "52s start-isolate a; 55s a resigns; 59s b leads; " + jobs("b", 59)
	expectAnswers(t, (*checker.Verdict).JudgeLeaders, verdicts.AboutOverlap, []answerCase{
		{"a timer that may go on", resigned + "74s stop-isolate a; 76s b claims", "undecided...last for 70 s"},
		{"a timer that has stopped", resigned + jobs("b", 89, 119) + "130s stop-isolate a; 131s b claims", "holds"},
	})
}

func TestAStandbyMaySayThatItDoesNotLead(t *testing.T) {
	const failover = "12s start-isolate a; 13s a resigns; 14s b leads; 15s stop-isolate a; "
	expectAnswers(t, (*checker.Verdict).JudgeLeaders, verdicts.AboutOneLeader, []answerCase{
		{"when it starts", instances + "2s b resigns; 3s c resigns; " + failover, "holds"},
		{"when it is shut down", instances + failover + "20s b resigns; 20s c resigns; 20s a resigns", "holds"},
		{"but it may have led before the first recorded leader", "0s members a b c role=instance; 9s a leads; 11s c resigns; " + failover, "undecided"},
	})
}

func TestAnswersOutrankAGuessedKill(t *testing.T) {
	during := func(fault, script string) string {
		return "2s start-" + fault + " a; 12s stop-" + fault + " a; " + script
	}
	const election = instances + "2.5s b leads; 15s b resigns; "
	expectAnswers(t, (*checker.Verdict).JudgeLeaders, verdicts.AboutStaleLeader, []answerCase{
		{"a session", election + during("kill-session", "2.9s a resigns"), "violated"},
		{"a late resignation", election + during("kill-token", "6s a resigns"), "violated"},
		{"work", election + during("kill", "6s a works; 7s a resigns"), "violated"},
		{"found dead at once", election + during("kill-token", "2.9s a resigns"), "holds"},
		{"found dead by a poller", election + during("kill-token", "6s a resigns earliest=1.9s"), "holds"},
		{"found dead late", election + during("kill", "6s a resigns"), "holds"},
		{"reads", failedOver + during("kill-token", "7s a read 1; 7.5s a resigns"), "violated"},
		{"reads after a restart", follows + failedOver + during("kill-token", "3s a read 0 fail; 7s a read 1"), "holds"},
	})
}

func TestStaleLeaderReadsAreFoundInASplitBrain(t *testing.T) {
	const split = "0s a leads; 2s start-partition a; 4s b leads; 9s a resigns; 10s stop-partition a; "
	expectAnswers(t, (*checker.Verdict).JudgeLeaders, verdicts.AboutStaleLeader, []answerCase{
		{"versions", split + "1s a write 1 version=1; 3s a write 2 version=2; 5s b write 3 version=2; 6s b read 3 version=2; 8s a read 2 version=2", "violated"},
		{"lists", split + "1s a txn [[:append 1 1]]; 3s a txn [[:append 1 2]]; 3.5s a txn [[:r 1 [1 2]]]; 5s b txn [[:append 1 3]]; " +
			"6s b txn [[:r 1 [1 3]]]; 8s a txn [[:r 1 [1 2]]]; 11s b txn [[:append 1 4]]; 12s b txn [[:r 1 [1 3 4]]]", "violated"},
		{"a counter", split + "1s a add 1; 5s b add 1; 5.5s a add 1; 6s a read 2; 7s b add 1; 8s a read 2", "violated"},
	})
}

func TestTheStoryOfAnElectionBlamesTheRightInstance(t *testing.T) {
	for _, c := range []struct{ script, node, want string }{
		{
			"2s start-isolate b; 10s b leads; 11s a works; 12s b works; 15s stop-isolate b; 15.1s b resigns; 19s a claims", "b",
			"At 2.0 s b was cut off from the other nodes. At 10.0 s b took the lead, while it was cut off and a still led. " +
				"From 10.0 s to 15.1 s b went on as leader, and stopped only after the fault had ended at 15.0 s: two leaders for at least 5.1 s. " +
				"By 15.1 s b had worked once during the overlap.",
		},
		{
			"2s start-isolate b c; 9s stop-isolate b c; 12s start-kill a; 13s b leads; 13.2s c leads; 19s b resigns", "b",
			"so its lease may have expired. At 13.0 s b took over as leader. At 13.2 s c took over as leader.",
		},
	} {
		if e := check(t, historyOf(t, instances+c.script)).Episodes[0]; e.Node != c.node || !strings.Contains(e.Text, c.want) {
			t.Errorf("%s:\ngot  %s: %s\nwant %s: %s", c.script, e.Node, e.Text, c.node, c.want)
		}
	}
}

func TestAnOverlapMayBeginWithAnUnacknowledgedWriteOfAnOldValue(t *testing.T) {
	const (
		before = "0s members a b c; 0s a leads epoch=1 earliest=0s; 0.5s a write 2; 1s a write 1; 1.5s b read 1; 2s start-isolate a; 3s b leads epoch=2 earliest=2.9s; "
		after  = "; 12s a read 1; 12.5s a claims; 13s a resigns earliest=12.9s; 14s stop-isolate a; 15s b write 9"
		open   = "undecided...overlap of up to 7000 ms...repeat a write until it is acknowledged"
	)
	expectAnswers(t, (*checker.Verdict).JudgeLeaders, verdicts.AboutOverlap, []answerCase{
		{"a new value", before + "4s b write 3 info; 5s b read 3" + after, "violated"},
		{"a delete", before + "4s b delete info; 5s b read nil" + after, open},
		{"a repeated value", before + "4s b write 2 info; 5s b read 2" + after, open},
		{"a delete that nobody sees", before + "4s b delete info; 5s b read 1" + after, "holds"},
	})
}
