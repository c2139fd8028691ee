package suggest

import (
	"strings"
	"testing"
)

func TestClosest(t *testing.T) {
	known := strings.Fields("get sync json jsonl kafka kafka-zk kraft kill-leader kill-node linearizable fault-for fault-every faults s")
	for word, want := range map[string]string{
		"gte":          "get",
		"syn":          "sync",
		"synch":        "sync",
		"sink":         "", // two slips in a short name
		"jsnol":        "jsonl",
		"jsno":         "json",
		"kafk":         "kafka",
		"kaf":          "kafka",
		"KILL_LEADER":  "kill-leader",
		"leader-kill":  "kill-leader",
		"kil-leder":    "kill-leader",
		"kill":         "", // it begins two names
		"linear":       "linearizable",
		"linearisabel": "linearizable",
		"fault":        "faults",
		"gét":          "get",
		"h":            "",
		"consul":       "",
		"":             "",
	} {
		if got := Closest(word, known); got != want {
			t.Errorf("Closest(%q) = %q, want %q", word, got, want)
		}
	}
}

func TestALongListGivesWayToItsCommand(t *testing.T) {
	short := []string{"red", "green", "blue"}
	long := append(strings.Fields(strings.Repeat("yellow ", 30)), short...)
	for _, test := range []struct{ got, want string }{
		{Listed("gren", short, "colours"), "did you mean green?"},
		{Listed("gren", long, "colours"), "did you mean green?"},
		{Listed("mauve", short, "colours"), "expected red, green or blue"},
		{Listed("mauve", long, "colours"), `see "colours"`},
	} {
		if test.got != test.want {
			t.Errorf("got %q, want %q", test.got, test.want)
		}
	}
}
