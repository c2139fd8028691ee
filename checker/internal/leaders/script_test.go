package leaders_test

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
)

// historyOf builds a history from steps that begin with a second and a node, which is "-" for none:
//
//	0 - members a b c
//	0 - leader-only primary writes
//	4 b leads #2 @3.9          with an epoch, and earliest
//	5 a start-kill
//	6 a read 1 /primary >7     on a path, and answered at 7 s instead of 10 ms later
//	8 a write 2 fail           or info
func historyOf(t *testing.T, script string) *histories.History {
	t.Helper()
	var events []histories.Event
	for step := range strings.SplitSeq(script, ";") {
		events = append(events, eventsOf(strings.Fields(step), len(events))...)
	}
	slices.SortStableFunc(events, func(a, b histories.Event) int { return cmp.Compare(a.Time, b.Time) })
	h, err := histories.FromEvents(events)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func nanoseconds(seconds string) int64 {
	d, _ := time.ParseDuration(seconds + "s")
	return int64(d)
}

func integer(text string) histories.Value {
	n, _ := strconv.ParseInt(text, 10, 64)
	return histories.Int(n)
}

func eventsOf(words []string, client int) []histories.Event {
	e := histories.Event{Process: histories.Cluster, Type: histories.Info, Node: strings.TrimPrefix(words[1], "-"), F: words[2]}
	rest := words[3:]
	switch e.F {
	case "read", "write":
		e.Time = nanoseconds(words[0])
		e.Process = histories.Process{Client: client}
		return operationOf(e, rest)
	case "members":
		e = histories.Group{Nodes: rest}.Event()
	case "guarantees":
		e = histories.Guarantees(rest...)
	case "leader-only":
		e = histories.LeaderOnly{Paths: rest, Writes: slices.Contains(rest, "writes")}.Event()
	case "leads", "claims", "resigns":
		for _, word := range rest {
			field := histories.Field{Name: "epoch", Value: integer(word[1:])}
			if word[0] == '@' {
				field = histories.Field{Name: "earliest", Value: histories.Int(nanoseconds(word[1:]))}
			}
			e.Extra = append(e.Extra, field)
		}
	default:
		e.Process = histories.Nemesis
	}
	e.Time = nanoseconds(words[0])
	return []histories.Event{e}
}

func operationOf(call histories.Event, words []string) []histories.Event {
	call.Type = histories.Invoke
	call.Value = integer(words[0])
	answer := call
	answer.Type = histories.OK
	answer.Time += int64(10 * time.Millisecond)
	for _, word := range words[1:] {
		switch word[0] {
		case '/':
			call.Path = word[1:]
		case '>':
			answer.Time = nanoseconds(word[1:])
		case 'f':
			answer.Type = histories.Fail
		case 'i':
			answer.Type = histories.Info
		}
	}
	return []histories.Event{call, answer}
}

// answerTo returns "yes", "no" or "open" for whether a condition is broken, and then the assumptions. The limit on
// overlaps is a second.
func answerTo(v *checker.Verdict, about checker.About) string {
	answer, _, assumes := v.JudgeLeaders(about, time.Second)
	text := map[checker.Answer]string{checker.Violated: "yes", checker.Holds: "no", checker.Undecided: "open"}[answer]
	for _, a := range v.Explain(assumes) {
		text += " " + a.Name
	}
	return text
}
