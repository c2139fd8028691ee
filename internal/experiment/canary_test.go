package experiment

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads/canary"
)

// emptied is a client of a node that has lost its data.
type emptied struct{ systems.Client }

func (emptied) Identity() string { return "" }
func (emptied) Invoke(context.Context, systems.Op) systems.Outcome {
	return systems.Outcome{Err: fmt.Errorf("n1: %w", systems.ErrNoRegister)}
}

func TestANodeWithoutTheKeyBreaksItsPromise(t *testing.T) {
	stale := func(k canary.Kind) bool { return k == canary.Stale }
	c := &Canary{Report: &canary.Report{Nodes: []string{"n1"}, Paths: []canary.Path{{Name: "get", Promise: "linearizable", Breaks: stale}}}}
	c.Wrote(canary.Op{Node: "n1", Value: c.Next(canary.Op{})}, 1)
	c.created.Store(true)
	reader := &canaryReader{canaryClient: &canaryClient{client: emptied{}, gate: inflight.New()}, of: c, node: "n1"}
	reader.Invoke(t.Context(), systems.Op{F: "read", Key: canaryKey, Path: "get"})
	if wrong, _ := c.Verdict(); len(wrong) != 1 || !strings.Contains(wrong[0], "it did not have the key") {
		t.Errorf("found %q", wrong)
	}
}
