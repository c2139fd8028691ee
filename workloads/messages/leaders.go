package messages

import (
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/workloads/internal/keyleaders"
)

// followLeaders records who leads each log, whenever that changes, if the system can
// report it.
func (w *Workload) followLeaders() (end func()) {
	led, ok := w.logs.(systems.Led)
	if !ok {
		return func() {}
	}
	logs := make([]histories.Value, led.Count())
	for i := range logs {
		logs[i] = histories.Int(int64(i))
	}
	dating, _ := led.(systems.Dating)
	return keyleaders.Follow(w.load.Recorder, logs, led.Leaders, dating)
}
