package bubble

import (
	"fmt"
	"io"
	"os"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/stalemate-io/stalemate/experiment/internal/place/virtual"
	"github.com/stalemate-io/stalemate/experiment/internal/place/virtual/memdisk"
	"github.com/stalemate-io/stalemate/experiment/internal/seeded"
)

// This file tells the test's own process what it needs to know if a node ends the worker.

func (w *worker) DiskWaits() *atomic.Int64 { return &w.diskWaits }

func (w *worker) Crashed(s virtual.Start) {
	w.mu.Lock()
	delete(w.running, s)
	w.mu.Unlock()
	if !seeded.Active() { // there it cannot end the worker any more
		sendNote(note{Crashed: &s})
	}
}

func (w *worker) Exited(e virtual.Exit) {
	stopDebugger(e.Node + " ends: " + e.Line)
	_ = w.messages.save() // the exit matters more
	w.kernel.KillPrograms()
	sendNote(note{Exiting: &e})
	os.Exit(e.Status)
}

func (*worker) StackOfStart(s virtual.Start) string {
	starter := reflect.TypeFor[seeded.Process]().PkgPath()
	place := reflect.TypeFor[virtual.Place]().PkgPath()
	for _, g := range allGoroutines() {
		ours := slices.IndexFunc(g.frames, func(frame string) bool { return seeded.PackageOf(frame) == place })
		if g.start == s && seeded.PackageOf(g.creator()) == starter && ours > 1 {
			g.frames = g.frames[:ours-1] // the one before is Store.StartNode
			return "  " + g.String()
		}
	}
	return ""
}

func (w *worker) Began(s virtual.Start, log io.Writer) io.Writer {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.running[s] = true
	if seeded.Active() { // which notices an exit by itself
		return log
	}
	w.outputs[s] = nodeOutput{s, log}
	return w.outputs[s]
}

func (w *worker) MayFail(s virtual.Start) bool {
	if seeded.Active() { // there a node can end alone
		return true
	}
	call := callerOfDisk()
	w.mu.Lock()
	defer w.mu.Unlock()
	if slices.Contains(w.fatalCalls, call) {
		return false
	}
	sendNote(note{Erred: &erredCall{s, call}})
	return true
}

// callerOfDisk returns the lines that lead to a call of the disk. The innermost may be in a library, such as
// bufio, whose other callers treat an error differently.
func callerOfDisk() string {
	const mostLines = 3
	diskPackage := reflect.TypeFor[memdisk.Disk]().PkgPath()
	var lines []string
	for frame := range seeded.CallerFrames(20) {
		if seeded.PackageOf(frame.Function) == diskPackage {
			lines = nil
		} else {
			lines = append(lines, fmt.Sprintf("%s:%d", frame.File, frame.Line))
		}
	}
	return strings.Join(lines[:min(len(lines), mostLines)], " ")
}

// nodeOutput is what a node logs to. It notices a line after which package log exits.
type nodeOutput struct {
	start virtual.Start
	log   io.Writer
}

var exitsAfterLogging = []string{
	"log.Fatal", "log.Fatalf", "log.Fatalln", "log.(*Logger).Fatal", "log.(*Logger).Fatalf", "log.(*Logger).Fatalln",
}

func (o nodeOutput) Write(b []byte) (int, error) {
	for frame := range seeded.CallerFrames(5) {
		if slices.Contains(exitsAfterLogging, frame.Function) {
			line := strings.TrimSpace(string(b))
			sendNote(note{Exiting: &virtual.Exit{Start: o.start, Line: line, Text: line}})
		}
	}
	return o.log.Write(b)
}

// standardLog gives each line of the standard logger to the node whose goroutine prints it.
type standardLog struct{ w *worker }

func (l standardLog) Write(b []byte) (int, error) {
	header := make([]byte, 512)
	self := parseGoroutine(string(header[:runtime.Stack(header, false)]))
	l.w.mu.Lock()
	output := l.w.outputs[self.start]
	l.w.mu.Unlock()
	if output == nil {
		return os.Stderr.Write(b)
	}
	return output.Write(b)
}
