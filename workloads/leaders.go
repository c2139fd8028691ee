package workloads

import (
	"context"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/systems"
)

// FollowLeaders records who leads each of some keys, now and whenever that changes, until end is
// called. ask returns their leaders in the same order, with "" for a key that has none. The leaders
// steer faults and explain a verdict. They decide nothing, so an error only leaves a gap. An answer
// must show that the leader has no successor yet, since it bounds the time of the next takeover.
func FollowLeaders(rec *histories.Recorder, keys []histories.Value, ask func(context.Context) ([]string, error)) (end func()) {
	return roles.FollowKeys(rec, keys, systems.Leadership{Leaders: roles.FromNames(ask)})
}
