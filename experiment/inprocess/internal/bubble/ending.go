package bubble

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual"
	"github.com/stalemate-io/stalemate/internal/machine/crash"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/internal/runs"
)

// This file explains why a worker has ended during a run.

// workerCrash is the end of a worker that a node has caused.
type workerCrash struct {
	// start is zero if it is not known which node did.
	start virtual.IncarnationID
	// line says why in one line, and text has the stack too.
	line, text string
}

// fatalStart matches the first line of what the runtime prints when it ends a program.
var fatalStart = regexp.MustCompile(`(?m)^(panic: |fatal error: |WARNING: DATA RACE)`)

func (a *requestOutcome) causeOfDeath() workerCrash {
	printed := string(a.printed)
	if found := fatalStart.FindAllStringIndex(printed, -1); found != nil {
		text := printed[found[len(found)-1][0]:]
		line, _, _ := strings.Cut(text, "\n")
		const maxLines = 80
		lines := strings.SplitAfterN(strings.TrimSpace(text), "\n", maxLines+1)
		return workerCrash{parseGoroutine(text).start, line, strings.Join(lines[:min(len(lines), maxLines)], "")}
	}
	if a.exiting != nil {
		return workerCrash{a.exiting.IncarnationID, a.exiting.Line, a.exiting.Text}
	}
	return workerCrash{line: crash.Line(printed, crash.Status(a.exit)), text: a.outputTail()}
}

func (a *requestOutcome) outputTail() string {
	const maxLines = 40
	return crash.Tail(string(a.printed), maxLines)
}

// fatalCall returns the call whose injected error may have led to a death, or "".
func (a *requestOutcome) fatalCall(d workerCrash) string {
	for _, e := range slices.Backward(a.erred) {
		if e.IncarnationID == d.start || (d.start == virtual.IncarnationID{} && !a.crashed[e.IncarnationID]) {
			return e.Call
		}
	}
	return ""
}

// endedAfterEarlyCrash reports whether a worker that has died did so between an early crash and the load.
func (a *requestOutcome) endedAfterEarlyCrash() bool { return a.earlyCrash != nil && !a.loadBegan }

// gaveUpOnCrashedPeer reports whether a node has exited while another was down from an early crash, as one does that
// cannot join it.
func (a *requestOutcome) gaveUpOnCrashedPeer() bool {
	return a.endedAfterEarlyCrash() && a.exiting != nil && !a.exiting.IsCrash && a.exiting.Node != a.earlyCrash.Node
}

// unknownNode stands for the node of a goroutine without labels, such as one started by time.AfterFunc.
const unknownNode = "a node"

// completeRunFolder completes the folder of a run that a worker's crash has cut off, so that it looks
// like the folder of any run in which a node ended by itself. It returns the run and its failure.
func (a *requestOutcome) completeRunFolder(d workerCrash, schedule string) (*runs.Run, error) {
	run, err := runs.Open(a.dir)
	if err != nil {
		return nil, err
	}
	exit := cmp.Or(a.exit, errors.New("exit status 0"))
	died := &local.DiedError{Node: cmp.Or(d.start.Node, "(unknown)"), Exit: exit, Line: d.line, Log: "its output", Tail: d.text}
	var failure error = died
	if a.earlyCrash != nil { // the run may have no history, and so no verdict that could warn of it
		failure = fmt.Errorf("%w\n(%s)", died, a.earlyCrash.Story)
	}
	if d.start.Node != "" && a.exiting == nil { // which has logged its line
		err = appendLog(run, d)
	}
	if schedule != "" { // the run's own lacks the faults that were in force
		text, unread := os.ReadFile(schedule)
		err = errors.Join(err, unread, run.WriteFile(runs.ScheduleFile, text))
	}
	run.Info.HistoryBegan = time.Time{} // it is in virtual time
	run.Info.Crashes = []runs.Crash{{Node: cmp.Or(d.start.Node, unknownNode), Exit: exit.Error(), Line: d.line}}
	return run, errors.Join(failure, err, run.End(runs.Broken, failure))
}

// appendLog adds the stack of a death to its node's log and to the merged one.
func appendLog(run *runs.Run, d workerCrash) error {
	var last time.Duration
	if h, err := run.History(); err == nil && len(h.Operations) > 0 { // without one, the load had not begun
		last = time.Duration(h.Operations[len(h.Operations)-1].Call)
	}
	err := serverlog.In(os.DirFS(run.Dir), run.Dir).Each(func(l serverlog.Line) bool {
		last = max(last, l.At)
		return true
	})
	var merged []byte
	indent := "" // makes the stack belong to its first line
	for line := range strings.Lines(d.text) {
		merged = serverlog.Line{At: last, Node: d.start.Node, Text: indent + strings.TrimRight(line, "\n")}.Append(merged)
		indent = "  "
	}
	own := virtual.LogPath(run.Path(runs.NodesDir), d.start.Node)
	return errors.Join(err, appendFile(run.Path(runs.ServersFile), merged), appendFile(own, []byte(d.text+"\n")))
}

func appendFile(name string, text []byte) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o666)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Close())
}
