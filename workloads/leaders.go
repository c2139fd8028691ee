package workloads

import (
	"context"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/systems"
)

// FollowLeaders records in the history which node leads each of the keys, such as Kafka's
// partitions. It does so now and whenever a leader changes, until end is called.
//
// ask is polled for the current leaders. It returns them in the order of keys, with "" for a key
// that has none. It must not name a leader that already has a successor, since each answer is taken
// as proof that the next takeover happened later.
//
// The recorded leaders are used to aim faults and to explain a verdict, but do not decide it. So an
// error from ask only leaves a gap in the record.
func FollowLeaders(rec *histories.Recorder, keys []histories.Value, ask func(context.Context) ([]string, error)) (end func()) {
	return roles.FollowKeys(rec, keys, systems.Leadership{Leaders: roles.FromNames(ask)})
}
