package nats

import (
	"context"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster"
)

// replicaCount returns how many servers should have a copy of the bucket. NATS allows five.
func (c *cluster) replicaCount() int { return max(1, min(5, len(c.Nodes())-c.storeless)) }

// createBucket creates the bucket. On an existing cluster it may get fewer copies, since a server that
// is down cannot have one. Faults on containers would then miss it, so there it is refused.
func (r *registers) createBucket(ctx context.Context, js jetstream.JetStream) error {
	create := func(ctx context.Context, copies int) error {
		_, err := js.CreateOrUpdateKeyValue(ctx, jetstream.KeyValueConfig{Bucket: r.bucket, Replicas: copies})
		return err
	}
	wanted := r.replicaCount()
	var err error
	if r.adopted { // a new leader does not know at once how much room the servers have
		err = roster.Await(ctx, r.Hosts, "the bucket", func(ctx context.Context) error { return create(ctx, wanted) })
	} else {
		err = create(ctx, wanted)
	}
	refusal, refused := errors.AsType[*jetstream.APIError](err)
	switch {
	case err == nil && wanted == 1 && js.Conn().ConnectedClusterName() != "" && !r.adopted:
		r.remark = "the bucket had 1 copy, although the server belongs to a cluster; it gets one for each address in --addr"
		return nil
	case !refused || !r.foreign:
		return err
	case r.adopted:
		return &systems.DeniedError{
			Err:    fmt.Errorf("the servers refuse a bucket with a copy on %d of them: %w", wanted, refusal),
			Advice: "raise the limits on storage and streams of JetStream and of this account, and check its unique_tag",
		}
	}
	for copies := wanted - 1; copies > 0; copies-- {
		if err = create(ctx, copies); err == nil {
			r.remark = fmt.Sprintf("only %d of %d servers had a copy of the bucket, since more were refused: %v", copies, wanted, refusal)
		}
		if _, refused := errors.AsType[*jetstream.APIError](err); !refused {
			break
		}
	}
	return err
}

// Remarks implements systems.DataAbilities.Remarks.
func (r *registers) Remarks() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.remark == "" {
		return nil
	}
	return []string{r.remark}
}
