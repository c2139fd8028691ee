package planted

import (
	"context"
	_ "embed"
	"path/filepath"
)

// ISR lists the bugs of the second store, which has Kafka's design: a controller, and in-sync replicas.
var ISR = []Bug{
	"hw-truncate", // a restarted follower cuts its log to the high watermark (before KIP-101)
	"unclean",     // a broker outside the ISR is elected
	"no-repush",   // a restarted controller assumes that its last decision was delivered

	"old-push",      // a broker obeys a push that arrives after later ones
	"old-proposal",  // the controller accepts an ISR that rests on old metadata
	"early-shrink",  // a leader commits with a smaller ISR before the controller has agreed
	"early-read",    // a new leader reads before its high watermark has reached its own epoch
	"early-join",    // a follower joins the ISR before it has reached the leader's epoch
	"skipped-epoch", // a follower keeps entries of an epoch that its leader never saw
}

//go:embed isr.yaml
var isrExperiment []byte

// BuildISR is like Build for that store.
func BuildISR(ctx context.Context, dir string) (string, error) {
	return install(ctx, "isr", filepath.Join(dir, "isr-server"), filepath.Join(dir, "isr.yaml"), isrExperiment)
}
