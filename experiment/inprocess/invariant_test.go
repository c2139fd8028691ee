package inprocess_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// neverRestarts is an invariant with state, which any kill breaks.
func neverRestarts() func(map[string]*primary) error {
	first := map[string]*primary{}
	return func(nodes map[string]*primary) error {
		for name, p := range nodes {
			if len(p.lock) > 0 && name == "n1" {
				return errors.New("a node was shown in the middle of a sync")
			}
			if first[name] != nil && first[name] != p {
				return fmt.Errorf("%s has restarted", name)
			}
			first[name] = p
		}
		return nil
	}
}

func withInvariant(faults string) inprocess.Cluster[*primary] {
	c := primaries("register", true)
	c.Invariant = neverRestarts
	c.Faults = faults
	c.Settings = map[string]string{"rate": "10", "preempt": "0"}
	return c
}

func TestABrokenInvariantIsAFinding(t *testing.T) {
	needs.Declare(t, needs.Slow)
	keepReportsAside(t)
	o := withInvariant("pause,kill").Search(t, time.Minute)
	if len(o.Findings) != 1 {
		t.Fatal(o.Summary)
	}
	f := o.Findings[0]
	schedule, _ := os.ReadFile(f.Schedule)
	if !strings.HasSuffix(f.Symptom, "has restarted") || f.Result.Answer != stalemate.Violated || strings.Contains(string(schedule), "pause") {
		t.Errorf("%s\n%s", f.Text, schedule)
	}
}

func TestAHuntGoesOnPastWhatIsKnown(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Run("a fault", func(t *testing.T) {
		keepReportsAside(t)
		withInvariant("pause,kill,kill-all,-kill").Hunt(t, 300*time.Millisecond)
	})
	t.Run("a symptom", func(t *testing.T) {
		keepReportsAside(t)
		c := withInvariant("kill,power-loss")
		c.Nodes = []string{"n1"}
		c.Do = unsynced().Do
		c.Ignore = []string{"n3 has restarted"}
		o := c.Search(t, time.Minute)
		if len(o.Findings) == 0 || strings.Contains(o.Findings[0].Symptom, "invariant") || !strings.Contains(o.Summary, "n1 has restarted") {
			t.Errorf("%+v", o)
		}
	})
}

func TestAMemberIsRemovedAndComesBackEmpty(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := primaries("register", true)
	c.Settings = map[string]string{"rate": "5", "time": "20s"}
	c.Leads = func(p *primary) (uint64, bool) { return 1, p.node.Name == "n1" }
	change := func(what string) func(context.Context, *primary, string) error {
		return func(_ context.Context, p *primary, node string) error {
			if p.node.Name == "n1" || p.node.Name == node {
				return errors.New("ask another")
			}
			p.node.Log.Print(what)
			return nil
		}
	}
	c.RemoveMember = change("removes")
	c.AddMember = change("adds")
	atStart(func(_ context.Context, n *inprocess.Node) {
		_, err := n.Files.Stat("log")
		n.Log.Printf("joined %v, empty %v", n.Joined, err != nil)
	})(t, &c)
	r := c.Run(t, "remove-follower,replace-follower")
	stalemate.Require(t, r, nil)
	logged, _ := os.ReadFile(r.Dir + "/servers.tsv")
	rest := string(logged)
	for _, want := range []string{"joined false", "removes", "adds", "joined true, empty true", "removes", "adds", "joined true, empty true"} {
		var found bool
		if _, rest, found = strings.Cut(rest, want); !found {
			t.Fatalf("expected %q in its turn:\n%s", want, logged)
		}
	}
}

func TestTheExampleFindsItsBug(t *testing.T) {
	needs.Declare(t, needs.Slow)
	keepReportsAside(t)
	if o := fileCluster.Search(t, time.Minute); len(o.Findings) == 0 || o.Findings[0].Result.Answer != stalemate.Violated {
		t.Errorf("%+v", o)
	}
}
