package run

import (
	"bufio"
	"errors"
	"os"
	"path/filepath"
	"regexp"

	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// logLines is how much of its log is kept of a node that did not restart: enough for the line
// above a stack trace.
const logLines = 30

// logOf returns the path of a node's output.
func (r *activeRun) logOf(node string) string {
	if r.cluster.Can.LogFile != nil {
		return r.cluster.Can.LogFile(node)
	}
	return filepath.Join(r.nodes.Path, node, runfolder.ServerLog)
}

// readServerLogs adds to run.json the crashes, including the crashes in failure, and the counts of logged events.
// Call it after the nodes have stopped, or the last lines of containers may be missing.
func (r *activeRun) readServerLogs(failure error) error {
	info := r.run.Info
	info.Crashes = crashedNodes(errors.Join(r.died, failure), r.notRestarted)
	mask := r.maskError
	for i := range info.Crashes {
		info.Crashes[i].Line = mask(info.Crashes[i].Line)
	}
	info.Activity = map[string]int{}
	if terms := len(r.elections.Leaders()); terms > 0 {
		info.Activity["election"] = terms - 1
	}
	signs := map[string]*regexp.Regexp{}
	for event, sign := range r.Signs() {
		if re, err := regexp.Compile(sign); err == nil && event != systems.CatchUp { // a node logs a catch-up at every start
			signs[event] = re
		}
	}
	for _, node := range r.cluster.Nodes() {
		countLines(r.logOf(node), signs, info.Activity)
	}
	for _, down := range r.notRestarted {
		down.Log = mask(local.Tail(r.logOf(down.Node), logLines))
		down.Why = mask(down.Why)
		info.NotRestarted = append(info.NotRestarted, down)
	}
	return r.run.SetInfo(info)
}

// countLines adds to counts the lines of a file that match each sign. An event without a match gets an
// entry of 0. A missing or empty log adds no entries, since its counts are unknown.
func countLines(path string, signs map[string]*regexp.Regexp, counts map[string]int) {
	f, err := os.Open(path)
	if err != nil {
		return
	}
	defer f.Close()
	for lines := bufio.NewReaderSize(f, 64<<10); len(signs) > 0; {
		line, _, err := lines.ReadLine()
		if err != nil {
			return
		}
		for event, sign := range signs {
			n := counts[event]
			if sign.Match(line) {
				n++
			}
			counts[event] = n
		}
	}
}
