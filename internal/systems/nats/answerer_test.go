package nats

import (
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestAReadCountsOnlyForAServerThatMustHaveAnswered(t *testing.T) {
	for _, test := range []struct{ cutOff, leaders, asked, path, want string }{
		{"", "n2", "n2", pathLeader, "n2"},
		{"", "n2", "n1", pathLeader, ""},
		{"", "n2", "n2", pathGet, ""},
		{"n2", "n2 n3", "n2", pathGet, "n2"},
		{"n1 n2", "n2 n3", "n1", pathLeader, "n2"},
		{"n1 n2", "n2 n3", "n1", pathGet, ""},
		{"n1 n2", "n2 n3", "n3", pathLeader, "n3"},
		{"", "n2 n3", "n5", pathLeader, ""},
		{"", "n2 n3", "n3", pathLeader, ""},
	} {
		c := &cluster{Hosts: systems.Foreign{"n1", "n2", "n3", "n4", "n5"}, direct: true}
		for from := range strings.FieldsSeq(test.cutOff) {
			for _, to := range c.Nodes() {
				if !strings.Contains(test.cutOff, to) {
					c.cuts.set(link{from, to}, time.Now().Add(-time.Second))
				}
			}
		}
		for node := range strings.FieldsSeq(test.leaders) {
			c.claimants.Tell(node, systems.OwnRole{Known: true, Leads: true}, time.Now())
		}
		if got := c.answeringServer(test.asked, test.path, time.Now()); got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}
