package bubble

import (
	"fmt"
	"io"
	"log"
	"os"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/kernel"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memdisk"
)

// synctestTime is virtual time without the seeded runtime. A node that exits then ends the whole worker. So it tells the
// test's own process in advance what could explain that: a crash, an error of a disk, or a fatal line.
type synctestTime struct {
	// earlySockets counts the real ones from before the first run.
	earlySockets int

	mu         sync.Mutex
	outputs    map[virtual.IncarnationID]io.Writer
	fatalCalls []string
}

func (v *synctestTime) serveAll(w *worker, requests <-chan request) {
	log.SetOutput(standardLog{v})
	v.earlySockets = countRealSockets()
	go holdStack(startingStacks)
	now := time.Now()
	defer func() { _ = recover() }() // synctest panics if goroutines are left, which the runs have looked at
	synctest.Test(w.t, func(*testing.T) {
		time.Sleep(time.Until(now)) // from the year 2000, so that certificates are valid
		for r := range requests {
			w.kernel = kernel.New(sendRemark)
			w.serve(r)
		}
	})
}

func (v *synctestTime) beginRun(r request) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.outputs = map[virtual.IncarnationID]io.Writer{}
	v.fatalCalls = r.FatalCalls
}

func (v *synctestTime) outputOf(s virtual.IncarnationID, log io.Writer) io.Writer {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.outputs[s] = nodeOutput{s, log}
	return v.outputs[s]
}

func (*synctestTime) noteCrash(s virtual.IncarnationID) { sendNote(workerMessage{Crashed: &s}) }
func (*synctestTime) repeatsRuns() bool                 { return false }
func (*synctestTime) stopsForLocks() bool               { return true }
func (*synctestTime) minStalledChecks() int             { return diskLooks }

func (*synctestTime) awaitNodes(goroutines int) string {
	if awaitGoroutines(goroutines) {
		return ""
	}
	return whatDidNotStop(allGoroutines())
}

func (v *synctestTime) MayFail(s virtual.IncarnationID) bool {
	call := callerOfDisk()
	v.mu.Lock()
	defer v.mu.Unlock()
	if slices.Contains(v.fatalCalls, call) {
		return false
	}
	sendNote(workerMessage{Erred: &erredCall{s, call}})
	return true
}

// callerOfDisk returns the lines that lead to a call of the disk. The innermost may be in a library, such as
// bufio, whose other callers treat an error differently.
func callerOfDisk() string {
	const maxLines = 3
	diskPackage := reflect.TypeFor[memdisk.Disk]().PkgPath()
	var lines []string
	for frame := range seeded.CallerFrames(20) {
		if seeded.PackageOf(frame.Function) == diskPackage {
			lines = nil
		} else {
			lines = append(lines, fmt.Sprintf("%s:%d", frame.File, frame.Line))
		}
	}
	return strings.Join(lines[:min(len(lines), maxLines)], " ")
}

// nodeOutput is what a node logs to. It notices a line after which package log exits.
type nodeOutput struct {
	start virtual.IncarnationID
	log   io.Writer
}

var exitsAfterLogging = []string{
	"log.Fatal", "log.Fatalf", "log.Fatalln", "log.(*Logger).Fatal", "log.(*Logger).Fatalf", "log.(*Logger).Fatalln",
}

func (o nodeOutput) Write(b []byte) (int, error) {
	for frame := range seeded.CallerFrames(5) {
		if slices.Contains(exitsAfterLogging, frame.Function) {
			line := strings.TrimSpace(string(b))
			sendNote(workerMessage{Exiting: &virtual.Exit{IncarnationID: o.start, Line: line, Text: line}})
		}
	}
	return o.log.Write(b)
}

// standardLog gives each line of the standard logger to the node whose goroutine prints it.
type standardLog struct{ of *synctestTime }

func (l standardLog) Write(b []byte) (int, error) {
	header := make([]byte, 512)
	self := parseGoroutine(string(header[:runtime.Stack(header, false)]))
	l.of.mu.Lock()
	output := l.of.outputs[self.start]
	l.of.mu.Unlock()
	if output == nil {
		return os.Stderr.Write(b)
	}
	return output.Write(b)
}
