package messages

import (
	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// followLeaders records who leads each log, whenever that changes, if the system can
// report it.
func (w *Workload) followLeaders() (end func()) {
	logs := make([]histories.Value, w.logs.Count())
	for i := range logs {
		logs[i] = histories.Int(int64(i))
	}
	return roles.FollowKeys(w.load.Recorder, logs, roles.OfLogs(w.logs.DataAbilities()))
}
