package own

import (
	"strings"
	"testing"
	"time"
)

func TestTheNewestClaimantLeads(t *testing.T) {
	for _, c := range []struct{ name, printed, asleep, want string }{
		{"cut off in turn", "n1|n1\nn2|n1\nn2|n2|n1\nn2", "", "n1 n2 n2 n2 n1"},
		{"on one line", "n3|n2 n3", "", "n3 n2"},
		{"the successor answers late once", "n1|n1 n2|n1|n1 n2", "", "n1 n2 - n2"},
		{"the successor is gone", "n1|n1 n2|n1|n1|n1|n1", "", "n1 n2 - - - n1"},
		{"a leader wakes up", "n1|n2|n1 n2|n2", "n1", "n1 n2 n2 n2"},
		{"epochs", "n1 9\r\nn2 10\r\n|n2 10|n1 9\nn2 10|n1 11\nn2 10", "", "n2 n2 n2 n1"},
		{"one at a time", "n1|n2|n1", "", "n1 n2 n1"},
	} {
		var known printedClaims
		var got []string
		now := time.Now()
		for out := range strings.SplitSeq(c.printed, "|") {
			now = now.Add(300 * time.Millisecond)
			claims, err := parseClaims(out, []string{"n1", "n2", "n3"})
			must(t, err)
			leader, err := known.updateLeader(claims, now, false, func(node string) bool { return node == c.asleep })
			if err != nil {
				leader.Node = "-"
			}
			got = append(got, leader.Node)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, want %s", c.name, got, c.want)
		}
	}
}

func TestOnlyNodesClaimToLead(t *testing.T) {
	for _, out := range []string{"", "\n", "n9", "7", "n1 7 8", "n1\n7", "n1 is down"} {
		if claims, err := parseClaims(out, []string{"n1"}); err == nil {
			t.Errorf("%q gives %v", out, claims)
		}
	}
}

func TestALoopOverTheNodesMayEndWithAFailure(t *testing.T) {
	l := startLed(t, "", "leader: for n in n1 n2 n3; do [ $$n = n2 ] && echo $$n; done\n")
	if node, err := l.Leader(t.Context()); node != "n2" {
		t.Errorf("got %q, %v", node, err)
	}
}
