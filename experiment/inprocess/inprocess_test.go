package inprocess_test

import (
	"context"
	"flag"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/machine/testreports"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// TestMain fixes the seed, so that no test depends on the luck of a hunt.
func TestMain(m *testing.M) {
	if err := flag.Set("stalemate.seed", "1"); err != nil {
		log.Fatal(err)
	}
	os.Exit(m.Run())
}

func setFlag(t *testing.T, name, value string) {
	before := flag.Lookup(name).Value.String()
	t.Cleanup(func() { must(0, flag.Set(name, before)) })
	must(0, flag.Set(name, value))
}

// keepReportsAside returns the folder to which the test's reports then go.
func keepReportsAside(t *testing.T) string {
	dir := t.TempDir()
	t.Setenv(testreports.Variable, dir)
	return dir
}

func TestEveryWorkloadHoldsOnACorrectStore(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for i, workload := range []string{"register", "cas", "set", "counter", "queue", "list-append"} {
		t.Run(workload, func(t *testing.T) {
			c := primaries(workload, i%2 == 0)
			c.Settings = map[string]string{"rate": "10", "time": "40s", "keys": "2"}
			r := c.Run(t, "isolate-node,kill-node,power-loss-all,pause-node")
			stalemate.Require(t, r, nil)
			if tested := r.Verdict.Tested; len(tested.Faults) < 4 || r.Verdict.Operations < 100 {
				t.Errorf("%d faults and %d operations", len(tested.Faults), r.Verdict.Operations)
			}
		})
	}
}

// The store panics at a failed write, and calls log.Fatal at a failed sync.
func TestANodeMayEndAtAnInjectedError(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := primaries("register", true)
	c.Nodes = []string{"n1"}
	r := c.Run(t, "fail-disk-node,fill-disk-node,slow-disk-node,stall-disk-node")
	stalemate.Require(t, r, nil)
	for _, f := range r.Verdict.Tested.Faults {
		if !f.TookEffect {
			t.Errorf("%s: %s", f.Name, f.Why)
		}
	}
}

func TestAHuntThatFindsNothingKeepsNothingAndKeepsToItsBudget(t *testing.T) {
	needs.Declare(t, needs.Slow)
	reports := keepReportsAside(t)
	c := primaries("register", false)
	c.Leads = func(p *primary) (uint64, bool) { return 1, p.node.Name == "n1" }
	c.Faults = "pause-follower" // which always takes effect; a hunt keeps a trial that is undecided
	o := c.Search(t, time.Second)
	if left, _ := os.ReadDir(reports); len(o.Findings) > 0 || o.Trials == 0 || o.Faults == 0 || len(left) > 0 {
		t.Errorf("%+v, and %v is left", o, left)
	}
}

// unsynced acknowledges writes that it has not synced.
func unsynced() inprocess.Cluster[*primary] {
	c := primaries("register", false)
	c.Nodes = []string{"n1"}
	c.Do = func(_ context.Context, p *primary, op inprocess.Op) (string, error) {
		p.lock <- struct{}{}
		defer func() { <-p.lock }()
		if op.F == "write" {
			if _, err := p.log.WriteString(`{"F":"write","Key":"` + op.Key + `","Value":"` + op.Value + "\"}\n"); err != nil {
				return "", err
			}
		}
		return p.apply("register", op)
	}
	return c
}

func TestAFindingIsShrunkAndItsScheduleIsARegressionTest(t *testing.T) {
	needs.Declare(t, needs.Slow)
	reports := keepReportsAside(t)
	o := unsynced().Search(t, 30*time.Second)
	if len(o.Findings) == 0 {
		t.Fatal(o.Summary)
	}
	f := o.Findings[0]
	schedule, err := os.ReadFile(f.Schedule)
	if err != nil || f.Result.Answer != stalemate.Violated || !strings.Contains(string(schedule), "power-loss") || !strings.Contains(f.Text, "keeps 1 of") {
		t.Errorf("%v\n%s\n%s", err, f.Text, schedule)
	}
	page := filepath.Join(reports, t.Name(), "report.html")
	for _, file := range []string{page, filepath.Join(f.Dir, "verdict.json"), filepath.Join(f.Dir, "servers.tsv")} {
		if _, err := os.Stat(file); err != nil {
			t.Error(err)
		}
	}
	mended := primaries("register", false)
	mended.Nodes = []string{"n1"}
	mended.Settings = map[string]string{"rate": "5"}
	// The hunt may have kept a torn write. The mended store has none to tear, which would leave the replay undecided.
	if err := os.WriteFile(f.Schedule, []byte(strings.ReplaceAll(string(schedule), "torn-power-loss", "power-loss")), 0o600); err != nil {
		t.Fatal(err)
	}
	mended.Replay(t, f.Schedule)
}

func TestAPanicIsAFindingWithItsNodeAndStack(t *testing.T) {
	needs.Declare(t, needs.Slow)
	keepReportsAside(t)
	c := primaries("register", true)
	start := c.Start
	c.Faults = "kill,isolate"
	c.Start = func(ctx context.Context, n *inprocess.Node) (*primary, error) {
		_, err := n.Files.Stat("log")
		if err == nil && n.Name == "n2" {
			go explode()
		}
		return start(ctx, n)
	}
	o := c.Search(t, 4*time.Second)
	if len(o.Findings) != 1 {
		t.Fatal(o.Summary)
	}
	f := o.Findings[0]
	schedule, _ := os.ReadFile(f.Schedule)
	log, _ := os.ReadFile(filepath.Join(f.Dir, "servers.tsv"))
	found := []bool{
		f.Symptom == "a node exits: panic: boom", strings.Contains(f.Text, "node n2 ended by itself"), strings.Contains(f.Text, "inprocess_test.explode"),
		strings.Contains(string(schedule), "kill-"), strings.Contains(string(log), "n2\t\tpanic: boom"), f.Result.Answer != stalemate.Holds,
	}
	if slices.Contains(found, false) {
		t.Errorf("%v in\n%s", found, f.Text)
	}
}

func explode() {
	time.Sleep(time.Millisecond)
	panic("boom")
}

func TestFinalReadsFindALeaderThatCameAfterTheLastWrite(t *testing.T) {
	needs.Declare(t, needs.Slow)
	var mu sync.Mutex
	var writes, readsSinceWrite int
	values := map[string]string{}
	c := inprocess.Cluster[string]{
		Settings: map[string]string{"time": "10s", "keys": "30"},
		Start:    func(_ context.Context, n *inprocess.Node) (string, error) { return n.Name, nil },
		Do: func(_ context.Context, name string, op inprocess.Op) (string, error) {
			mu.Lock()
			defer mu.Unlock()
			leader := "n1"
			if writes > 150 && readsSinceWrite > 50 { // the load is over
				leader = "n3"
			}
			if name != leader {
				return "", inprocess.ErrRefused
			}
			readsSinceWrite++
			if op.F == "write" {
				writes++
				readsSinceWrite = 0
				values[op.Key] = op.Value
			}
			return values[op.Key], nil
		},
	}
	r := c.Run(t, "")
	stalemate.Require(t, r, nil)
	if history, _ := os.ReadFile(filepath.Join(r.Dir, "history.jsonl")); !regexp.MustCompile(`"ok".*"n3".*"final"`).Match(history) {
		t.Error("n3 has answered no final read")
	}
}
