package register

import (
	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/workloads"
)

// followLeaders records in the history which node leads each register, until end is called. It does
// nothing unless the system has a separate leader for each key, as a sharded store does.
func (w *Workload) followLeaders() (end func()) {
	names := make([]string, w.options.Keys)
	keys := make([]histories.Value, len(names))
	for i := range keys {
		names[i] = workloads.KeyName(i)
		keys[i] = histories.String(names[i])
	}
	return roles.FollowKeys(w.load.Recorder, keys, roles.OfKeys(w.system.DataAbilities(), names))
}
