package nemesis

import (
	"context"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// dying is a cluster whose nodes take so long to die that the run ends first.
type dying struct {
	systems.Cluster
	endRun func()
}

func (dying) Abilities() systems.ClusterAbilities { return systems.ClusterAbilities{} }

func (d dying) Kill(ctx context.Context, _ string) error {
	d.endRun()
	return ctx.Err()
}

func TestAKillGoesOnWhenTheRunEnds(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if err := killNodes(dying{endRun: cancel}, actionArgs{nodes: []string{"n1"}}).Begin(ctx); err != nil {
		t.Error("the kill was given up: ", err)
	}
}
