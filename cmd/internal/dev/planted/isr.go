package planted

import (
	"context"
	_ "embed"
	"path/filepath"
)

// ISR lists the bugs of the second store, which has Kafka's design: a controller, and in-sync replicas.
var ISR = []Bug{
	"hw-truncate", "unclean", "no-repush",
	"old-push", "old-proposal", "early-shrink", "early-read", "early-join", "skipped-epoch",
}

//go:embed isr.yaml
var isrExperiment []byte

// BuildISR is like Build for that store.
func BuildISR(ctx context.Context, dir string) (string, error) {
	return install(ctx, "isr", filepath.Join(dir, "isr-server"), filepath.Join(dir, "isr.yaml"), isrExperiment)
}
