package guest

import (
	"context"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/places/restart"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// restartingHosts are hosts whose Start returns once the node serves.
type restartingHosts struct {
	Hosts
	adoption systems.Adoption

	mu       sync.Mutex
	warnings []string
}

// Start retries every exit, since the user's servers may log the reason where we cannot read it.
func (h *restartingHosts) Start(ctx context.Context, node string) error {
	if h.adoption.Serves == nil || h.ClientAddr(node) == "" {
		return h.Hosts.Start(ctx, node)
	}
	starts := 0
	procedure := restart.Procedure{
		Start: func(ctx context.Context, node string) error {
			starts++
			return h.Hosts.Start(ctx, node)
		},
		Died:         h.Died,
		Serves:       func(ctx context.Context, node string) error { return h.adoption.Serves(ctx, h.ClientAddr(node)) },
		IsWorthRetry: func(*local.DiedError) bool { return true },
	}
	err := procedure.Run(ctx, node)
	if err == nil && starts > 1 {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.warnings = xslices.AppendNew(h.warnings, node+" refused to start after a fault, and was started once more; see its log")
	}
	return err
}

func (h *restartingHosts) Warnings() []string {
	ofPlace := h.Hosts.Warnings()
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Concat(ofPlace, h.warnings)
}
