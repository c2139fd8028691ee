package bubble

import (
	"io"
	"os"
	"reflect"
	"slices"
	"sync/atomic"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual"
)

// This file tells the test's own process what it needs to know if a node ends the worker.

func (w *worker) DiskWaits() *atomic.Int64 { return &w.diskWaits }

func (w *worker) Crashed(s virtual.IncarnationID) {
	w.mu.Lock()
	delete(w.running, s)
	w.mu.Unlock()
	w.remarkOnRealResources()
	w.noteCrash(s)
}

func (*worker) CrashedEarly(node, story string) {
	sendNote(workerMessage{EarlyCrash: &earlyCrash{node, story}})
}

func (w *worker) HasLoadBegun() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.historyBegan.IsZero()
}

func (w *worker) Exited(e virtual.Exit) {
	stopDebugger(e.Node + " ends: " + e.Line)
	_ = w.messages.saveMessages() // the exit matters more
	w.kernel.KillPrograms()
	sendNote(workerMessage{Exiting: &e})
	os.Exit(e.Status)
}

func (*worker) StackOfStart(s virtual.IncarnationID) string {
	starter := reflect.TypeFor[seeded.Process]().PkgPath()
	place := reflect.TypeFor[virtual.Deployment]().PkgPath()
	for _, g := range allGoroutines() {
		ours := slices.IndexFunc(g.frames, func(frame string) bool { return seeded.PackageOf(frame) == place })
		if g.start == s && seeded.PackageOf(g.creatorFrame()) == starter && ours > 1 {
			g.frames = g.frames[:ours-1] // the one before is System.StartNode
			return "  " + g.String()
		}
	}
	return ""
}

func (w *worker) Began(s virtual.IncarnationID, log io.Writer) io.Writer {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.running[s] = true
	return w.outputOf(s, log)
}
