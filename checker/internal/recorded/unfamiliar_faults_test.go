package recorded_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// ofNemesis returns a history with events such as "crash" and "crash:n1".
func ofNemesis(events string) *histories.History {
	h := &histories.History{}
	for i, event := range strings.Fields(events) {
		f, node, _ := strings.Cut(event, ":")
		h.Faults = append(h.Faults, histories.Event{Index: i, Time: int64(i), Process: histories.Nemesis, Type: histories.Info, F: f, Node: node})
	}
	return h
}

func TestWhenAnUnfamiliarFaultEnds(t *testing.T) {
	for events, want := range map[string]string{
		"crash crash:n2 restart restart:n2": "crash n2 0-2",
		"crash":                             "crash 0-",
		"crash stop-crash crash heal crash final-reads": "crash 0-1, crash 2-3, crash 4-5",
		"leave:n1 join:n1 stop-all":                     "leave n1 0-1, join n1 1-2",
		"crash:n1 crash:n2 recover":                     "crash n1 0-2, crash n2 1-2",
		"crash start-partition stop-partition restart":  "crash 0-3, partition 1-2",
		"kill:n1 kill:n1 crash restart restart resume":  "kill n1 0-4, crash 2-5",
		"members leads:n1 guarantees final-reads":       "",
	} {
		var got []string
		for _, f := range recorded.WithUnfamiliarFaults(ofNemesis(events)) {
			got = append(got, strings.TrimSuffix(fmt.Sprintf("%s %d-%d", f.Title(), f.Start, f.Stop), fmt.Sprint(histories.Open)))
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("%s: got %q, want %s", events, got, want)
		}
	}
}

// checkUnder checks some operations of one register, each given as "SECOND NODE TYPE FUNCTION VALUE". The nemesis
// records an event on n2 at 2 s, unless its name is empty.
func checkUnder(t *testing.T, fault string, o checker.Options, operations ...string) *checker.Verdict {
	t.Helper()
	var text strings.Builder
	for i, operation := range operations {
		w := strings.Fields(operation)
		if i == 1 && fault != "" {
			fmt.Fprintf(&text, `{"time":2000000000,"process":"nemesis","type":"info","f":%q,"value":["n2"]}`+"\n", fault)
		}
		const event = `{"time":%s%09d,"process":%d,"node":%q,"type":%q,"f":%q,"value":%s}` + "\n"
		fmt.Fprintf(&text, event, w[0], 1, i, w[1], "invoke", w[3], w[4])
		fmt.Fprintf(&text, event, w[0], 900_000_000, i, w[1], w[2], w[3], w[4])
	}
	return checktest.CheckJSONL(t, text.String(), nil, o)
}

func TestAnOutageNamesAnUnfamiliarFault(t *testing.T) {
	v := checkUnder(t, "crash", checker.Options{}, "1 n1 ok write 1", "2 n1 fail write 2", "3 n1 fail write 3", "4 n1 fail write 4", "5 n1 ok read 1", "6 n1 ok write 5")
	if len(v.Outages) != 1 || !strings.Contains(v.Outages[0].Text, "under crash n2") {
		t.Errorf("the outages are %+v", v.Outages)
	}
}

func TestAnUnfamiliarFaultExcusesNoStuckNode(t *testing.T) {
	stuck := []string{"1 n1 ok write 1", "2 n1 ok write 2", "3 n2 ok read 1", "20 n2 ok read 1", "40 n2 ok read 1", "41 n1 ok read 2"}
	for fault, want := range map[string]bool{"": true, "crash": true, "start-partition": false} {
		if v := checkUnder(t, fault, checker.Options{Promise: checker.OrderedLag}, stuck...); (len(v.LookStuck) > 0) != want {
			t.Errorf("under %q, %q look stuck", fault, v.LookStuck)
		}
	}
}
