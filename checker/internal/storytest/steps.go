// Package storytest makes histories of short stories about leaders and faults. Its tests use only the checker's API. Some
// also need packages above the checker, which a test inside the checker would have to compile a second time.
package storytest

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/histories"
)

// FromSteps returns the history of steps such as "write a x 1", "read b x 1", "leads b",
// "start-cut" and "final-reads", which happen one after the other.
func FromSteps(t *testing.T, steps []string) *histories.History {
	t.Helper()
	var b strings.Builder
	for i, step := range steps {
		switch w := strings.Fields(step); len(w) {
		case 1:
			fmt.Fprintf(&b, `{"process":"nemesis","type":"info","f":%q}`+"\n", w[0])
		case 2:
			fmt.Fprintf(&b, `{"process":"cluster","type":"info","f":%q,"node":%q}`+"\n", w[0], w[1])
		default:
			const event = `{"process":%d,"type":%q,"f":%q,"node":%q,"key":%q,"value":%s}` + "\n"
			fmt.Fprintf(&b, event, i, "invoke", w[0], w[1], w[2], map[string]string{"read": "null", "write": w[3], "add": w[3], "cas": w[3]}[w[0]])
			fmt.Fprintf(&b, event, i, "ok", w[0], w[1], w[2], w[3])
		}
	}
	h, err := histories.ReadHistory(strings.NewReader(b.String()), histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// FromTimedSteps builds a history from steps such as "4.8 start-kill a", "5 write b 2" and "6 leads b".
// Each begins with its second. Operations take no time, and "refused" is a write that fails.
func FromTimedSteps(t *testing.T, steps string) *histories.History {
	t.Helper()
	var events []histories.Event
	for step := range strings.SplitSeq(steps, "; ") {
		w := strings.Fields(step)
		second, _ := strconv.ParseFloat(w[0], 64)
		e := histories.Event{Time: int64(second * 1e9), F: w[1], Node: w[2], Type: histories.Invoke}
		if len(w) == 3 {
			e.Process, e.Type, e.Value = histories.Nemesis, histories.Info, histories.List(histories.String(e.Node))
			events = append(events, e)
			continue
		}
		end := histories.OK
		if e.F == "refused" {
			e.F, end = "write", histories.Fail
		}
		e.Process.Client = len(events)
		answer := e
		answer.Type, answer.Value = end, histories.String(w[3])
		if e.F == "write" {
			e.Value = answer.Value
		}
		events = append(events, e, answer)
	}
	h, err := histories.FromEvents(events)
	if err != nil {
		t.Fatal(err)
	}
	return h
}
