package histories

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestNamesOfFaultsFindTheNodesOfOperations(t *testing.T) {
	h := &History{Nodes: []string{"", "n1:2379", "http://N2:80/v2", "n3", "db:1", "db:2", "[::1]:7"}, Faults: make([]Event, 1)}
	for name, want := range map[string][]string{
		"n1": {"n1:2379"}, "n2": {"http://N2:80/v2"}, "n3:9092": {"n3"}, "db": {"db:1", "db:2"}, "db:2": {"db:2"}, "::1": {"[::1]:7"},
		"n1:2380": {"n1:2380"}, "n": {"n"}, "n10": {"n10"},
	} {
		if got := newNodeSpellings(h).resolve(name); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestARepeatedClaimBeginsNoTerm(t *testing.T) {
	for claims, want := range map[string]string{
		"a1 b2 a1 b2 a1": "a b", "b2 a1": "b", "a1 b2 a3": "a b a", "a1 a2": "a a", "a1 b1 a1": "a b",
	} {
		var events []Event
		for claim := range strings.FieldsSeq(claims) {
			events = append(events, Leads(claim[:1], At(int64(claim[1]-'0')), UnknownTime))
		}
		var got []string
		for _, term := range Terms(events) {
			got = append(got, term.Node)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %v, want %s", claims, got, want)
		}
	}
}

func TestAHealWithoutANameEndsWhatIsInForce(t *testing.T) {
	for functions, want := range map[string]string{
		"start-partition heal":                    "partition:1",
		"start-partition heal-network":            "partition:1",
		"start-partition stop":                    "partition:1",
		"start heal":                              "fault:1",
		"start-partition pause heal resume":       "partition:2 pause:3",
		"start-partition pause heal-all":          "partition:2 pause:2",
		"start-partition start-slow heal-slow":    "partition:open slow:2",
		"start-partition start stop stop":         "partition:open fault:2",
		"pause heal":                              "pause:1",
		"start-partition compact stop-compaction": "partition:open",
	} {
		var events []Event
		for f := range strings.FieldsSeq(functions) {
			events = append(events, Event{Index: len(events), Process: Nemesis, Type: Info, F: f})
		}
		var got []string
		for _, s := range FaultSpans(events) {
			got = append(got, strings.Replace(fmt.Sprint(s.Name, ":", s.Stop), fmt.Sprint(Open), "open", 1))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %v, want %s", functions, got, want)
		}
	}
}
