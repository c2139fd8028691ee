package inprocess_test

import (
	"context"
	"errors"
	"log"
	"strings"
	"testing"
	"time"

	"github.com/spf13/afero"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// withFragileFirstStart returns a correct store whose nodes set their directory up in two steps. A node calls fail if it
// finds that only the first step was done.
func withFragileFirstStart(fail func() error) inprocess.Cluster[*primary] {
	c := primaries("register", true)
	start := c.Start
	c.Start = func(ctx context.Context, n *inprocess.Node) (*primary, error) {
		for _, name := range []string{"ID", "VERSION"} {
			if isSetUp, _ := afero.Exists(n.Files, "VERSION"); isSetUp {
				break
			}
			if isLeftOver, _ := afero.Exists(n.Files, name); isLeftOver {
				return nil, fail()
			}
			file := must(n.Files.Create(name))
			if err := errors.Join(file.Sync(), file.Close()); err != nil {
				return nil, err
			}
		}
		return start(ctx, n)
	}
	c.Faults = "kill-node"
	c.Settings = map[string]string{"first-start": "kill n2 1"}
	return c
}

const halfSetUp = "the directory is half set up"

// failuresToStart are the ways in which a node gives up.
var failuresToStart = map[string]func() error{
	"an error": func() error { return errors.New(halfSetUp) },
	"an exit":  func() error { log.Fatal(halfSetUp); return nil },
	"a panic":  func() error { panic(halfSetUp) },
}

func TestAFailureAfterAChosenCrashInAFirstStartIsAFinding(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for name, fail := range failuresToStart {
		t.Run(name, func(t *testing.T) {
			keepReportsAside(t)
			setFlag(t, "stalemate.seeded", "false")
			setFlag(t, "stalemate.shrink", "false")
			o := withFragileFirstStart(fail).Search(t, time.Millisecond)
			if len(o.Findings) != 1 || !strings.Contains(o.Findings[0].Symptom, halfSetUp) {
				t.Errorf("%+v", o)
			}
		})
	}
}

// Only the seeded runtime draws crashes in a first start by itself, so these hunts have one in every trial. They find
// nothing, and are undecided since no trial is left that could pass.
func init() {
	for name, fail := range failuresToStart {
		mistakes[name+" after each first start"] = mistake{
			skipsSeeding: true,
			want:         []string{"no trial has passed", "whose cluster did not come up after a crash in a first start", halfSetUp},
			change: func(t *testing.T, c *inprocess.Cluster[*primary]) {
				setFlag(t, "stalemate.time", "1ms")
				*c = withFragileFirstStart(fail)
				c.Settings["fail-on-first-start"] = "false"
			},
		}
	}
}
