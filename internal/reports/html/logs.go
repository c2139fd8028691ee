package html

import (
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// maxLogBytes is how much of the servers' logs a page contains, before compression.
const maxLogBytes = 6 << 20

// pageLogs are the servers' logs in the form that the script shows. Times are microseconds.
type pageLogs struct {
	Entries []logEntry
	// LeftOut counts the lines that the page lacks, by the second in which they arrived.
	LeftOut map[int]int
	// Quotes has the lines that matter for each listed episode.
	Quotes [][]verdicts.Quote
}

type logEntry struct {
	At   int64              `json:"at"`
	Node string             `json:"node"`
	Text string             `json:"text"`
	More []string           `json:"more,omitempty"`
	Kind verdicts.QuoteKind `json:"kind,omitempty"`
	// Probe is set for a line that stalemate itself caused, which is hidden at first.
	Probe bool `json:"probe,omitempty"`
}

// newLogs returns the logs for a page, and a sentence about what it lacks of them.
func newLogs(in Input, episodes []verdicts.Episode, moments []time.Duration) (logs pageLogs, note string) {
	logs = pageLogs{Entries: []logEntry{}, LeftOut: map[int]int{}, Quotes: make([][]verdicts.Quote, len(episodes))}
	if in.Files == nil {
		return logs, ""
	}
	request := serverlog.Request{Bytes: maxLogBytes, Moments: moments}
	for _, e := range episodes {
		focus, _ := serverlog.FocusOn(e) // a run has times
		request.Focuses = append(request.Focuses, focus)
		request.Moments = append(request.Moments, focus.From, focus.To)
	}
	x, err := serverlog.In(in.Files, "").Excerpt(request)
	if errors.Is(err, fs.ErrNotExist) {
		return logs, "This run has no logs of servers on its clock."
	}
	if err != nil {
		return logs, fmt.Sprintf("The servers' logs are left out: %v.", err)
	}
	for _, e := range x.Entries {
		entry := logEntry{At: e.At.Microseconds(), Node: e.Node, Text: e.Text, More: e.More, Kind: e.Mark, Probe: e.Folded}
		if e.Mark == serverlog.Probe {
			entry.Kind = ""
		} else if e.Mark == "" && e.Rare {
			entry.Kind = verdicts.QuoteRare
		}
		logs.Entries = append(logs.Entries, entry)
	}
	logs.Quotes = x.Quotes
	logs.LeftOut = x.LeftOut
	leftOut := 0
	for _, n := range x.LeftOut {
		leftOut += n
	}
	if leftOut > 0 {
		note = fmt.Sprintf("The servers logged %d lines, of which this page leaves out %d: those that are repeated most, or are far from any finding or fault. "+
			"%s in the run's folder has all, and \"stalemate logs\" prints them.", x.Lines, leftOut, runs.ServersFile)
	}
	return logs, note
}

// timesOfInterest returns the times around which the logs matter, besides the times of episodes.
func (p *picture) timesOfInterest(anomalies []*anomaly) (all []time.Duration) {
	add := func(microseconds ...float64) {
		for _, us := range microseconds {
			all = append(all, time.Duration(us)*time.Microsecond)
		}
	}
	for _, f := range p.faults() {
		add(f.From, f.To)
	}
	for _, a := range anomalies {
		add(a.from, a.to)
	}
	for _, change := range p.leaderChanges() {
		add(change.At)
	}
	return all
}
