package main

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/reports/html"
	"github.com/stalemate-io/stalemate/runs"
)

// reportFormat is one format of reports.
type reportFormat struct {
	File  string // its name in a run's folder
	about string
	// Several reports whether one report can contain several histories, including those
	// that could not be judged.
	Several bool
	write   func([]*reported) ([]byte, error)
}

// reportFormats are the formats by name.
var reportFormats = map[string]reportFormat{
	"html":     {File: "report.html", about: "one self-contained page to look at", write: one((*reported).HTML)},
	"json":     {File: runs.VerdictFile, about: "the verdict, for programs", write: one((*reported).json)},
	"svg":      {File: "incident.svg", about: "a picture of the incident, such as for a bug report", write: one((*reported).svg)},
	"junit":    {File: "junit.xml", about: "test results, as Jenkins and GitLab read them", Several: true, write: junitReport},
	"markdown": {File: "report.md", about: "text for an issue, or a job summary for GitHub", Several: true, write: markdown},
	"sarif":    {File: "report.sarif", about: "results for code scanning", Several: true, write: sarif},
}

// formatNamed returns the format with a name.
func formatNamed(name string) (reportFormat, error) {
	f, ok := reportFormats[name]
	if !ok {
		return f, fmt.Errorf("no format %q; %s", name, suggest.Among(name, slices.Sorted(maps.Keys(reportFormats))))
	}
	return f, nil
}

// formatOfFile returns the name of the format that a file's extension stands for, or "".
func formatOfFile(file string) string {
	return formatsByExtension[strings.ToLower(filepath.Ext(file))]
}

var formatsByExtension = map[string]string{
	".html": "html", ".htm": "html", ".json": "json", ".svg": "svg",
	".xml": "junit", ".md": "markdown", ".markdown": "markdown", ".sarif": "sarif",
}

func formatNames() string { return strings.Join(slices.Sorted(maps.Keys(reportFormats)), ", ") }

// Of returns a report on what was judged.
func (f reportFormat) Of(all []*reported) ([]byte, error) {
	if !f.Several && len(all) != 1 {
		return nil, fmt.Errorf("this format supports only one history, found %d", len(all))
	}
	return f.write(all)
}

// formatTable lists what each format is for and the name of its file.
func formatTable() string {
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(reportFormats)) {
		fmt.Fprintf(&b, "  %-10s%-14s%s\n", name, reportFormats[name].File, reportFormats[name].about)
	}
	return b.String()
}

// one turns a function for one history into a format's function.
func one(write func(*reported) ([]byte, error)) func([]*reported) ([]byte, error) {
	return func(all []*reported) ([]byte, error) {
		if all[0].Err != nil {
			return nil, all[0].Err
		}
		return write(all[0])
	}
}

func junitReport(all []*reported) ([]byte, error) { return text(all, reports.JUnit) }

func markdown(all []*reported) ([]byte, error) { return text(all, reports.Markdown) }

func sarif(all []*reported) ([]byte, error) {
	return text(all, func(w io.Writer, j []reports.Judged) error { return reports.SARIF(w, j, experiment.Version()) })
}

// text returns what a report writes.
func text(all []*reported, write func(io.Writer, []reports.Judged) error) ([]byte, error) {
	var out bytes.Buffer
	var judged []reports.Judged
	for _, r := range all {
		judged = append(judged, r.judged())
	}
	err := write(&out, judged)
	return out.Bytes(), err
}

func (r *reported) json() ([]byte, error) {
	text, err := experiment.VerdictJSON(r.Verdict)
	return inert.JSON(text), err
}

func (r *reported) HTML() ([]byte, error) { return r.Render(html.Write) }

func (r *reported) svg() ([]byte, error) { return r.Render(html.WriteSVG) }
