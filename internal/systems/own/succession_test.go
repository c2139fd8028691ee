package own

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestAWriteAtAnOldLeaderIsNoElection(t *testing.T) {
	// A node accepts a write (+), refuses it (-), or cannot be reached (?). n1 leads at first.
	for _, test := range []struct{ name, story, want string }{
		{"it wakes up", "cut ?n1 +n2 ?n1 +n1 heal +n1 -n1", "n2"},
		{"it is reconnected", "cut -n1 +n2 -n1 heal -n1 +n1", "n2"},
		{"the successor stumbles", "cut +n2 +n1 -n2 +n1 +n1 +n1 +n1", "n2"},
		{"it follows and wins", "cut +n2 heal -n1 cut +n2 +n1 +n2", "n1"},
		{"also without a fault", "+n2 -n1 -n2 +n1", "n1"},
		{"nobody saw it follow", "cut +n2 heal -n2 +n1 +n1 +n1", "n1"},
	} {
		s := electionDetector{leader: "n1", refused: map[string]bool{}}
		now := time.Now()
		cut := false
		for step := range strings.FieldsSeq(test.story) {
			now = now.Add(400 * time.Millisecond)
			if step == "cut" || step == "heal" {
				cut = step == "cut"
				continue
			}
			s.recordAttempt(probeAttempt{node: step[1:], asked: now, served: step[0] == '+', refused: step[0] == '-', duringFault: cut})
		}
		if s.leader != test.want {
			t.Errorf("%s: %s leads, expected %s", test.name, s.leader, test.want)
		}
	}
}

func TestTermsCountIfOnlyTheLeaderAcceptsWrites(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	l := startLed(t, "PUT n1", "writes: leader\nleader: cat terms\n")
	l.tell(t, "terms", "n1 4")
	l.clients(t, aWrite, "n1")
	state := func() string {
		leaders, _ := l.Leadership().Leaders(t.Context())
		term, _ := leaders[0].Epoch.Get()
		return fmt.Sprint(leaders[0].Node, " ", term)
	}
	l.change(t, "PUT n1", state, "n1 4")
	l.tell(t, "terms", "n1 4\nn2 5")
	l.change(t, "PUT n1", state, "n2 5")
	l.change(t, "PUT n3", state, "n3 0") // which the command misses
}
