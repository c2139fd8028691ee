package inprocess_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func toolThatAsks(url string, nodes ...string) inprocess.Program {
	return inprocess.Program{Main: "testdata/server", Once: true, Nodes: nodes, Args: func(n *inprocess.Node) []string {
		return []string{"-tool", "-join", url + "/tool-on-" + n.Name}
	}}
}

func TestAClusterIsFormedInOrder(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := serverWith("file", "")
	c.Controllers = []string{"seed"}
	c.Programs[0].Args = func(n *inprocess.Node) []string {
		if n.Name == "seed" {
			time.Sleep(3 * time.Second)
		} else if n.Forming {
			return []string{"-join", "http://seed/start-of-" + n.Name}
		}
		return nil
	}
	c.Programs = append(c.Programs, toolThatAsks("http://seed"), toolThatAsks("http://localhost", "seed", "n1"))
	c.StartInOrder = true
	tries := 0
	c.Ready = func(_ context.Context, node string) error {
		tries++
		if tries < 5 {
			return errors.New("not yet")
		}
		log.Print("/ready-" + node + ":")
		return nil
	}
	c.Setup = func(_ context.Context, node string) error {
		log.Print("/setup-" + node + ":")
		return nil
	}
	setSchedule(t, c, "5s", "at 1s for 1s kill-node n1")
	logged := logOfPass(t, c, "")
	const want = "[/ready-seed: /start-of-n1: /ready-n1: /tool-on-n1: /tool-on-seed: /tool-on-n1: /setup-n1:]"
	if steps := regexp.MustCompile(`/[a-z][\w-]+:`).FindAllString(logged, -1); fmt.Sprint(steps) != want {
		t.Errorf("found %s in\n%s", steps, logged)
	}
}

func TestABugOfTheFirstStartIsFoundAndPlayedAgain(t *testing.T) {
	needs.Declare(t, needs.Slow)
	keepReportsAside(t)
	c := primaries("register", true)
	start := c.Start
	c.Start = func(ctx context.Context, n *inprocess.Node) (*primary, error) {
		if id, err := os.ReadFile("id"); err != nil {
			must(0, os.WriteFile("id", []byte(n.Name), 0o600))
		} else if len(id) == 0 {
			return nil, errors.New("the id is empty")
		}
		return start(ctx, n)
	}
	c.Faults = "power-loss-node"
	c.Settings = map[string]string{"fail-on-first-start": "true"}
	found := c.Search(t, 2*time.Minute).Findings
	if len(found) != 1 || !found[0].Exact || !strings.Contains(found[0].Symptom, "the id is empty") || !strings.Contains(found[0].Text, "its first start") {
		t.Fatalf("%+v", found)
	}
	t.Log(found[0].Text)
	setFlag(t, "stalemate.schedule", found[0].Schedule)
	if again := c.Search(t, time.Minute).Findings; len(again) != 1 || again[0].Symptom != found[0].Symptom {
		t.Errorf("%+v", again)
	}
}

func init() {
	mistakes["a setup that bears no crash"] = mistake{
		want: []string{"found: no recovery", "started twice"},
		change: func(t *testing.T, c *inprocess.Cluster[*primary]) {
			setFlag(t, "stalemate.time", "1ms")
			c.Settings = map[string]string{"first-start": "kill n1 99"}
			var starts atomic.Int32
			start := c.Start
			c.Start = func(ctx context.Context, n *inprocess.Node) (*primary, error) {
				starts.Add(1)
				return start(ctx, n)
			}
			c.Setup = func(context.Context, *primary) error {
				if starts.Load() > 3 {
					return errors.New("a node has started twice")
				}
				return nil
			}
		},
	}
	type cluster = inprocess.Cluster[*primary]
	refuse := func(context.Context, *primary) error { return errors.New("no quorum") }
	for want, change := range map[string]func(*cluster){
		"n1 did not become ready within 1m0s of virtual time: no quorum": func(c *cluster) { c.Ready = refuse },
		"the function Setup has failed: no quorum":                       func(c *cluster) { c.Setup = refuse },
		"which runs once, has failed on n1: exit status 1":               func(c *cluster) { c.Programs = []inprocess.Program{toolThatAsks("http://n7")} },
		"expected no Patterns beside Do":                                 func(c *cluster) { c.Patterns.Leads = "elected" },
		"expected a line that matches Leads": func(c *cluster) {
			c.Do = nil
			c.Workload = ""
			c.Leads = nil
			c.Patterns.Leads = "elected"
		},
		`first-start "kill n7 1": expected`: func(c *cluster) { c.Settings = map[string]string{"first-start": "kill n7 1"} },
	} {
		mistakes[want] = mistake{want: []string{want}, change: func(_ *testing.T, c *cluster) { change(c) }}
	}
}
