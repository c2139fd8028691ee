// Package serverlog puts what the nodes of a run print on the clock of its history, and finds the
// lines that matter.
//
// A Follower watches the nodes' log files, and copies each line into one merged log as it arrives.
// So no format of time has to be understood, and a node's wrong clock does no harm. The nodes still
// write to their own files: a slow reader cannot block them, and a kill of this program loses nothing.
//
// The merged log is text, sorted by time. A line has four fields with tabs between them: the seconds
// since the load began, the node, a mark or nothing, and what was printed.
package serverlog

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Probe marks a line that only our own polling and reconnecting cause. No quote is of this kind.
const Probe verdicts.QuoteKind = "probe"

// Line is a line that a node printed.
type Line struct {
	// At is when it arrived. It is negative while the nodes start.
	At   time.Duration
	Node string
	// Mark is set if the line has one of the system's phrases. Key is the partition of which the phrase
	// speaks; it is empty for the whole cluster.
	Mark verdicts.QuoteKind
	Key  string
	Text string
}

// isContinuation reports whether a line belongs to the one before it, as the lines of a stack trace
// do.
func (l Line) isContinuation() bool { return l.Text == "" || l.Text[0] == ' ' || l.Text[0] == '\t' }

// changesRole reports whether a line says that its node begins or ceases to lead.
func (l Line) changesRole() bool { return l.Mark != "" && l.Mark != Probe }

// mayBeQuoted reports whether a line can explain a finding.
func (l Line) mayBeQuoted() bool { return l.At >= 0 && !l.isContinuation() && l.Mark != Probe }

// Append appends the line as the merged log has it.
func (l Line) Append(b []byte) []byte {
	b = strconv.AppendFloat(b, l.At.Seconds(), 'f', 3, 64)
	for _, field := range [...]string{l.Node, strings.TrimSpace(string(l.Mark) + " " + l.Key), l.Text} {
		b = append(append(b, '\t'), field...)
	}
	return append(b, '\n')
}

// Log is a merged log that can be read several times.
type Log struct {
	// Name is for errors.
	Name string
	Open func() (io.ReadCloser, error)
}

// In returns the merged log among the files of a run's folder. If there is none, reading it fails with
// fs.ErrNotExist.
func In(files fs.FS, folder string) Log {
	return Log{Name: filepath.Join(folder, runs.ServersFile), Open: func() (io.ReadCloser, error) { return files.Open(runs.ServersFile) }}
}

// Each calls f for each line, until f returns false. A last line that a kill cut off is left out.
func (g Log) Each(f func(Line) bool) error {
	r, err := g.Open()
	if err != nil {
		return err
	}
	defer r.Close()
	lines := bufio.NewReaderSize(r, 4*maxLineBytes)
	for number := 1; ; number++ {
		text, err := lines.ReadSlice('\n')
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return &histories.InputError{File: g.Name, Line: number, Message: err.Error()}
		}
		line, err := parseLine(text)
		if err != nil {
			return &histories.InputError{File: g.Name, Line: number, Message: err.Error()}
		}
		if !f(line) {
			return nil
		}
	}
}

// maxSeconds keeps a time within the range of a Duration.
const maxSeconds = 1e9

func parseLine(text []byte) (Line, error) {
	rest := strings.TrimRight(string(text), "\r\n")
	var fields [3]string
	for i := range fields {
		var found bool
		if fields[i], rest, found = strings.Cut(rest, "\t"); !found {
			return Line{}, errors.New("expected a time, a node, a mark and a text, with tabs between them")
		}
	}
	seconds, err := strconv.ParseFloat(fields[0], 64)
	if err != nil || !(math.Abs(seconds) < maxSeconds) {
		return Line{}, fmt.Errorf("expected a time in seconds, found %.40q", fields[0])
	}
	at := time.Duration(math.Round(seconds*1000)) * time.Millisecond
	mark, key, _ := strings.Cut(fields[2], " ")
	return Line{At: at, Node: fields[1], Mark: verdicts.QuoteKind(mark), Key: key, Text: rest}, nil
}

func toMilliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

func durationFromMS(ms float64) time.Duration { return time.Duration(ms * float64(time.Millisecond)) }
