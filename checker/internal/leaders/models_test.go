package leaders_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
)

// historyOfValues builds a history from steps such as `a|txn|[[:w 0 1]]` and `b|leads|0`, which is about the key 0.
// A function that ends with "?" has an unknown outcome.
func historyOfValues(t *testing.T, steps string) *histories.History {
	t.Helper()
	events := []histories.Event{histories.Group{Nodes: []string{"a", "b", "c"}}.Event()}
	for i, step := range strings.Split(steps, "; ") {
		parts := strings.Split(step+"|nil", "|")
		value, err := histories.ParseEDN(parts[2])
		if err != nil {
			t.Fatal(err)
		}
		at := int64(i) * int64(time.Second)
		if parts[1] == "leads" || parts[1] == "claims" {
			e := histories.Leads(parts[0], histories.Version{}, at)
			e.F = parts[1]
			e.Key = value
			e.Time = at
			events = append(events, e)
			continue
		}
		function, isUnknown := strings.CutSuffix(parts[1], "?")
		call := histories.Event{Time: at, Process: histories.Process{Client: i}, Type: histories.Invoke, F: function, Node: parts[0], Value: value}
		answer := call
		answer.Type = histories.OK
		if isUnknown {
			answer.Type = histories.Info
		}
		events = append(events, call, answer)
	}
	h, err := histories.FromEvents(events)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestStaleLeadersInOtherModels(t *testing.T) {
	const twoKeys = "a|leads|0; c|leads|1; a|txn|[[:append 0 1]]; c|txn|[[:append 1 1]]; b|leads|0; "
	for _, test := range []struct{ name, steps, want string }{
		{"a missed delete", "a|leads; a|write|1; b|leads; b|delete; a|read|1; a|claims", "yes"},
		{"a deposed leader that is fresh", "a|leads; a|delete; a|write|1; c|read|nil; b|leads; a|read|1; a|claims", "no"},
		{"a write of unknown outcome may explain it", "a|leads; a|write|1; a|write?|1; b|leads; b|delete; a|read|1; b|read|nil; a|claims", "open"},
		{"appends", `a|leads; a|append|"x"; b|leads; b|append|"y"; a|read|"x"; a|claims`, "open"},
		{"appends, and only a follower lags", `a|leads; a|append|"x"; b|leads; b|append|"y"; c|read|"x"`, "no"},
		{"an element that only a read showed", "a|leads; a|add|1; b|leads; b|add?|2; b|read|[1 2]; a|read|[1]; a|claims", "yes"},
		{"a set that has caught up once", "a|leads; a|add|1; b|leads; b|add|2; b|add|3; a|read|[1 2]", "no up-to-date-follows"},
		{"a counter that has", "a|leads; a|add|1; b|leads; b|add|1; b|add|1; a|read|2", "no up-to-date-follows"},
		{"a counter that has not", "a|leads; a|add|1; b|leads; b|add|1; b|add|1; a|read|1", "open"},
		{"a missed decrement", "a|leads; a|add|5; b|leads; b|add|-1; a|read|5; a|claims", "yes"},
		{"stale on the key that it led", twoKeys + "b|txn|[[:append 0 2]]; a|txn|[[:r 1 [1]] [:r 0 [1]]]; a|claims|0", "yes"},
		{"stale on another key", twoKeys + "c|txn|[[:append 1 2]]; a|txn|[[:r 0 [1]] [:r 1 [1]]]; a|claims|0", "no"},
	} {
		if got := answerTo(check(t, historyOfValues(t, test.steps)), checker.AboutStaleLeader); got != test.want {
			t.Errorf("%s: got %s, want %s", test.name, got, test.want)
		}
	}
}
