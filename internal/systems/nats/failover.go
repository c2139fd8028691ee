package nats

import (
	"context"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// probeTimeout is how long Accepts waits. A request that meets no leader is never answered.
const probeTimeout = 150 * time.Millisecond

// Accepts implements systems.DataAbilities.Accepts. Every server passes writes on once it reaches a leader.
func (r *registers) Accepts(ctx context.Context, node string) bool {
	js, err := r.probeOf(node)
	if err != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	stream, err := js.Stream(ctx, r.stream())
	return err == nil && stream.CachedInfo().Cluster != nil && stream.CachedInfo().Cluster.Leader != ""
}

// probeOf returns the connection over which a server is asked about the leader.
func (r *registers) probeOf(node string) (jetstream.JetStream, error) {
	return r.probes.Get(node, func() (jetstream.JetStream, error) {
		_, js, err := r.dial(node)
		return js, err
	})
}
