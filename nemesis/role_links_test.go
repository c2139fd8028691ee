package nemesis

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// unsharded has the controller n1, and the brokers n2 to n4, of which n3 leads.
type unsharded struct{ *specialized }

func (u unsharded) Abilities() systems.ClusterAbilities {
	can := u.specialized.Abilities()
	can.BrokerLeads = u.BrokerLeads
	return can
}

func newUnsharded() unsharded {
	c := newSpecialized(4, 1, 3)
	c.leader = "n3"
	c.servers = nil
	return unsharded{c}
}

func (unsharded) BrokerLeads() bool { return true }

func TestANodeIsCutOffFromOneRole(t *testing.T) {
	for name, want := range map[string]string{
		"lose-controllers-leader": "n1>n3 cut, n3>n1 cut",
		"lose-brokers-leader":     "n2>n3 cut, n3>n2 cut, n3>n4 cut, n4>n3 cut",
	} {
		c := newUnsharded()
		d, err := fault(t, name).Plan(t.Context(), c, nil)
		if err == nil {
			err = d.Begin(t.Context())
		}
		if got := strings.Join(c.state(), ", "); err != nil || got != want {
			t.Errorf("%s: got %s, %v", name, got, err)
		}
	}
}

func TestTheFollowersOfABrokerAreBrokers(t *testing.T) {
	c := newUnsharded()
	for word, want := range map[string]string{
		"follower": "[n2 n4]", "follower-1": "[n2]", "follower-2": "[n4]", "controller": "[n1]", "broker": "[n2 n3 n4]", "*": "[n1 n2 n3 n4]",
	} {
		if got, err := resolveWatchedNodes(t.Context(), c, word, c.Leader); fmt.Sprint(got) != want || err != nil {
			t.Errorf("%s: got %v, %v", word, got, err)
		}
	}
	kill := fault(t, "kill-follower")
	for seed := range uint64(20) {
		if d, err := kill.Plan(t.Context(), c, rand.New(rand.NewPCG(seed, 0))); err != nil || among(d.Targets, []string{"n2", "n4"}) != 1 {
			t.Errorf("got %v, %v", d.Targets, err)
		}
	}
	for _, name := range []string{"kill-controller-leader", "lose-controllers-controller"} {
		if fault(t, name).Available(systems.ShapeOf(c)) == nil {
			t.Errorf("%s is available", name)
		}
	}
	script, err := ParseScript([]byte("at 1s kill-node on store election"), "s", Settings{})
	if err == nil {
		err = script.CheckCluster(c)
	}
	if fmt.Sprint(err) != "s:1: on store: no node has the role store" {
		t.Error(err)
	}
}
