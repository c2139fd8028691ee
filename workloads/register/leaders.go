package register

import (
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// followLeaders records who leads each register, if they have leaders of their own.
func (w *Workload) followLeaders() (end func()) {
	names := make([]string, w.options.Keys)
	keys := make([]histories.Value, len(names))
	for i := range keys {
		names[i] = workloads.KeyName(i)
		keys[i] = histories.String(names[i])
	}
	return roles.FollowKeys(w.load.Recorder, keys, roles.OfKeys(systems.DataAbilitiesOf(w.system), names))
}
