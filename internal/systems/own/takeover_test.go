package own

import (
	"strings"
	"testing"
	"time"
)

// An incident of a story happens at a second. It is "cut", "heal", a node and "refuses", a node and "is scouted",
// or else what the command leader prints.
type incident struct {
	second float64
	what   string
}

func TestOnlyEvidenceDatesATakeover(t *testing.T) {
	for _, test := range []struct {
		name  string
		story []incident
		want  float64 // how early n2 may have taken over
	}{
		{"without a fault, each answer counts", []incident{{1, "n1"}, {2, "n1"}, {3, "n2"}}, 2},
		{"a command may ask the leader that is cut off", []incident{{1, "n1"}, {2, "cut"}, {3, "n1"}, {9, "n1"}, {10, "n2"}}, 1},
		{"which learns late of its successor", []incident{{1, "n1"}, {2, "cut"}, {9, "heal"}, {11, "n1"}, {12, "n2"}}, 1},
		{"however late", []incident{{1, "n1"}, {2, "cut"}, {9, "heal"}, {15, "n1"}, {16, "n2"}}, 1},
		{"a successor lasts until the next fault", []incident{{1, "n3"}, {2, "cut"}, {3, "n1"}, {4, "heal"}, {5.5, "n1"}, {6, "cut"}, {7, "n1"}, {9, "n2"}}, 5.5},
		{"an old leader may only seem to", []incident{{1, "n1"}, {2, "cut"}, {4, "heal"}, {4.5, "n1"}, {5, "cut"}, {9, "n2"}}, 1},
		{"a command prints all claimants", []incident{{1, "n1"}, {2, "cut"}, {3, "n1"}, {4, "n1"}, {5, "n1 n2"}}, 4},
		{"as it has shown before", []incident{{1, "n3"}, {2, "n1 n3"}, {3, "cut"}, {4, "n1"}, {5, "n2"}}, 4},
		{"a scout remembers a silent leader", []incident{{1, "n1 is scouted"}, {2, "cut"}, {3, "n2 refuses"}, {4, "n3 refuses"}, {9, "n1 is scouted"}, {10, "n2 is scouted"}}, 3},
		{"also without a fault", []incident{{1, "n1 is scouted"}, {2, "n2 refuses"}, {3, "n1 is scouted"}, {4, "n2 is scouted"}}, 2},
		{"no leader is older than its predecessor", []incident{{1, "n3 is scouted"}, {2, "cut"}, {3, "n1 refuses"}, {4, "n1 is scouted"}, {8, "n2 is scouted"}}, 3},
	} {
		s, err := read(t, "processes:\n  n1: serve\n  n2: serve\n  n3: serve\nleader: who-leads\n"+aClient+aRead)
		must(t, err)
		c := &cluster{file: &s.file}
		known := &c.leadership
		start := time.Now()
		for _, step := range test.story {
			at := start.Add(time.Duration(step.second * float64(time.Second)))
			node, verb, _ := strings.Cut(step.what, " ")
			switch {
			case step.what == "cut" || step.what == "heal":
				c.faultPeriods.recordChange(step.what == "cut", at)
			case verb == "refuses":
				known.takeovers.noteRefusal(node, at)
			case verb == "is scouted":
				known.takeovers.noteLeader(node, at, false, &c.faultPeriods)
			default:
				claims, err := parseClaims(step.what, c.names())
				must(t, err)
				_, err = c.weighClaims(claims, at, known, &c.listsAll)
				must(t, err)
			}
		}
		if got := known.takeovers.earliestOf("n2").Sub(start).Seconds(); got != test.want {
			t.Errorf("%s: n2 took over after %v s, expected %v s", test.name, got, test.want)
		}
	}
}
