package workloads

import (
	"context"

	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// FollowLeaders records in the history which node leads each of the keys, such as Kafka's
// partitions. It does so now and whenever a leader changes, until end is called.
//
// currentLeaders is polled. It returns the leaders in the order of keys, with "" for a key that has
// none. It must not name a leader that has already been replaced: if it names n1 at 5 s, the run
// concludes that n1's successor took over after 5 s.
//
// The recorded leaders are used to aim faults and to explain a verdict, but do not decide it. So an
// error from currentLeaders only leaves a gap in the record.
func FollowLeaders(rec *histories.Recorder, keys []histories.Value, currentLeaders func(context.Context) ([]string, error)) (end func()) {
	return roles.FollowKeys(rec, keys, systems.Leadership{Leaders: roles.FromNames(currentLeaders)})
}
