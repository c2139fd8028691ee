package storytest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// These tests simulate systems with one known defect, and compare whom a result blames with that defect.

// screenOf returns what "stalemate check" shows of a history, in one line, and the answer.
func screenOf(t *testing.T, h *histories.History, o checker.Options) (string, verdicts.Answer) {
	t.Helper()
	v, err := checker.Check(t.Context(), h, o)
	if err != nil {
		t.Fatal(err)
	}
	judged := reports.ByPromises("h", v)
	var screen strings.Builder
	if err := judged.Text(&screen, reports.TextOptions{Brief: true}); err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(screen.String()), " "), judged.Ruling.Answer
}

func historyOfLines(t *testing.T, lines string) *histories.History {
	t.Helper()
	text, err := histories.Decompress(strings.NewReader(lines))
	if err != nil {
		t.Fatal(err)
	}
	read, err := convert.Read(convert.Options{}, split.Source{Name: "log", Text: text})
	if err != nil {
		t.Fatal(err)
	}
	return read.History
}

// A claim is a phrase of a result, with what the simulation knows about it.
type claim struct {
	phrase string
	// isTrue is set if the phrase may appear, and isShown if the history has the evidence, so that it must.
	isTrue, isShown bool
}

func checkClaims(t *testing.T, seed int, screen string, claims []claim) {
	t.Helper()
	for _, c := range claims {
		isMade := strings.Contains(screen, c.phrase)
		if isMade && !c.isTrue {
			t.Errorf("seed %d: %q has no evidence in\n%s", seed, c.phrase, screen)
		}
		if !isMade && c.isShown {
			t.Errorf("seed %d: %q is missing from\n%s", seed, c.phrase, screen)
		}
	}
}

type logDefect int

const (
	healthyLog   logDefect = iota
	groupSkips             // the group g continues too far on after a rebalance
	logLeavesGap           // the log drops messages, and keeps their offsets empty
	logTruncates           // a new leader drops messages, and uses their offsets again
	logDefects
)

// simulateLog returns the lines of a log in which the defect hits the messages from first to before end.
func simulateLog(defect logDefect, first, end, messages int, groups []string) string {
	var lines strings.Builder
	now := 0
	add := func(event, client string, offset, message int, more string) {
		now += 10
		fmt.Fprintf(&lines, `{"ts_ms":%d,"event":%q,"client":%q,"topic":"t","partition":0,"offset":%d,"value":"m%d"%s}`+"\n", now, event, client, offset, message, more)
	}
	offsetOf := func(message int) int {
		if defect == logTruncates && message >= end {
			return message - (end - first)
		}
		return message
	}
	for message := range messages {
		add("produce", "p", offsetOf(message), message, "")
	}
	for _, group := range groups {
		isAffected := defect == logLeavesGap || defect == logTruncates || (defect == groupSkips && group == "g")
		for message := range messages {
			consumer := group + "1"
			if message >= end {
				consumer = group + "2"
			}
			if isHit := first <= message && message < end; !isHit || !isAffected {
				add("consume", consumer, offsetOf(message), message, fmt.Sprintf(`,"group":%q`, group))
			}
		}
	}
	return lines.String()
}

func TestAMissingMessageIsBlamedOnlyOnWhatTheHistoryShows(t *testing.T) {
	for seed := range scale.Count(t, 400) {
		r := rand.New(rand.NewPCG(uint64(seed), 7))
		defect := logDefect(seed % int(logDefects))
		first := 1 + r.IntN(6)
		end := first + 1 + r.IntN(3)
		groups := []string{"g", "h"}[:1+r.IntN(2)]
		lines := simulateLog(defect, first, end, end+1+r.IntN(6), groups)
		screen, answer := screenOf(t, historyOfLines(t, lines), checker.Options{})
		if (answer == verdicts.Holds) != (defect == healthyLog) {
			t.Fatalf("seed %d: %s", seed, screen)
		}
		otherGroupGotIt := defect == groupSkips && len(groups) > 1
		isAmbiguous := defect == logLeavesGap || (defect == groupSkips && !otherGroupGotIt)
		checkClaims(t, seed, screen, []claim{
			{"consumer group g skipped", otherGroupGotIt, otherGroupGotIt},
			{"The log has the message", otherGroupGotIt, otherGroupGotIt},
			{"no consumer ever got", !otherGroupGotIt, isAmbiguous},
			{"does not show whether a consumer skipped it or the log dropped it", isAmbiguous, isAmbiguous},
			{"Acknowledge a write only", defect == logTruncates, defect == logTruncates},
			{"was lost", defect == logTruncates, false},
			{"then lost", defect == logTruncates, false},
			{"majority", false, false}, // no line names a broker
		})
	}
}

// A store acknowledges additions to a set, and loses one of them when it restarts, or when another node takes over.
func TestAdviceOnALostWriteNamesReplicasOnlyIfTheHistoryHasThem(t *testing.T) {
	for seed := range scale.Count(t, 200) {
		r := rand.New(rand.NewPCG(uint64(seed), 8))
		hasReplicas := r.IntN(2) == 0
		namesNodes := r.IntN(2) == 0
		var before, after string
		if namesNodes {
			before, after = "a", "a"
		}
		if namesNodes && hasReplicas {
			after = "b"
		}
		additions := 2 + r.IntN(8)
		lost := r.IntN(additions)
		var steps, kept []string
		for n := range additions {
			node := before
			if n > lost {
				node = after
			}
			steps = append(steps, fmt.Sprintf("%s add s %d", node, n))
			if n != lost {
				kept = append(kept, fmt.Sprint(n))
			}
		}
		steps = append(steps, "final-reads", fmt.Sprintf("%s read s #{%s}", after, strings.Join(kept, " ")))
		screen, _ := screenOf(t, script.History(t, steps...), checker.Options{})
		showsReplicas := hasReplicas && namesNodes
		checkClaims(t, seed, screen, []claim{
			{fmt.Sprintf("is lost, namely the addition of %d to s", lost), true, true},
			{"only once a majority has it", showsReplicas, showsReplicas},
			{"only once it would survive", true, !showsReplicas},
			{"record which server answered", !namesNodes, !namesNodes},
		})
	}
}

// A client's reads go to two replicas, of which one lags. Following the advice must end in a pass.
func TestAClientBehindALoadBalancerIsToldToRecordTheServer(t *testing.T) {
	const steps = "1: A write k 1; 1: A write k 2; 2: A read k 2; 2: B read k 1; 2: B read k 2"
	o := checker.Options{Promise: checker.OrderedLag}
	for _, c := range []struct {
		name  string
		nodes *strings.Replacer
		want  verdicts.Answer
		says  string
	}{
		{"no server", strings.NewReplacer("A", "", "B", ""), verdicts.Violated, "To tell, record which server answered each request"},
		{"two replicas", strings.NewReplacer("A", "a", "B", "b"), verdicts.Holds, "PASS"},
		{"one server", strings.NewReplacer("A", "a", "B", "a"), verdicts.Violated, "Search the logs of a up to"},
	} {
		screen, answer := screenOf(t, script.History(t, c.nodes.Replace(steps)), o)
		if answer != c.want || !strings.Contains(screen, c.says) {
			t.Errorf("%s: %s", c.name, screen)
		}
	}
}
