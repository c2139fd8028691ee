package html

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"io/fs"
	"sync"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Input is the data for a report.
type Input struct {
	// Name of the run or file, for the title.
	Name    string
	History *histories.History
	Verdict *verdicts.Verdict
	// Ruling compares the verdict with a policy. If it is nil, the verdict's own promises count.
	Ruling *policy.Ruling
	// Options are the options of the verdict.
	Options checker.Options
	// Info is run.json; nil for a history that does not belong to a run.
	Info *runs.Info
	// Files is the folder of the run, from which the page gets the servers' logs and messages. It may be nil.
	Files fs.FS
	// Version of the stalemate that writes the report.
	Version string
	// InGo is as in [reports.Judged].
	InGo bool
}

func (in Input) judged() *reports.Judged {
	j := &reports.Judged{Name: in.Name, Verdict: in.Verdict, Ruling: in.Ruling}
	if in.Ruling == nil {
		j = reports.ByPromises(in.Name, in.Verdict)
	}
	if in.Info != nil {
		j.System = in.Info.System
	}
	j.Run = in.Info
	j.InGo = in.InGo
	return j
}

// MaxDrawn is the maximum number of operations in a page. For a longer history, the
// inner ones of long runs of equal reads are left out, evenly. Operations are never
// left out if they are stale for the first or last time in a row, change what a node
// shows, or are part of an anomaly.
const MaxDrawn = 200_000

//go:embed assets/page.tmpl
var pageText string

// Parsed only when needed, so that other commands do not wait for it.
var pageTemplate = sync.OnceValue(func() *template.Template { return template.Must(template.New("page").Parse(pageText)) })

// Write writes the page. It fails if the options do not fit the history, or if w
// fails.
func Write(w io.Writer, in Input) error {
	return write(w, in, MaxDrawn)
}

func newTimeline(in Input) (*checker.Timeline, error) {
	line, err := checker.NewTimeline(in.History, in.Options)
	if err != nil {
		return nil, fmt.Errorf("the history does not fit the options of its verdict: %w", err)
	}
	return line, nil
}

func write(w io.Writer, in Input, limit int) error {
	line, err := newTimeline(in)
	if err != nil {
		return err
	}
	p, err := newPage(in, line, limit)
	if err != nil {
		return err
	}
	var out bytes.Buffer
	if err := pageTemplate().Execute(&out, p); err != nil {
		return err
	}
	_, err = w.Write(inert.HTML(out.Bytes()))
	return err
}
