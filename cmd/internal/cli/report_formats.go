package cli

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/reports/html"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// reportFormat is one format of reports.
type reportFormat struct {
	File  string // its name in a run's folder
	about string
	// Several reports whether one report can contain several histories, including those
	// that could not be judged.
	Several bool
	write   func([]*Reported) ([]byte, error)
	// isOurs reports whether the content of a file is a report in this format that stalemate wrote.
	isOurs func(content []byte) bool
}

// ReportFormats are the formats by name.
var ReportFormats = map[string]reportFormat{
	"html":     {File: "report.html", about: "one self-contained page to look at", write: one((*Reported).HTML), isOurs: isOurPage},
	"json":     {File: runs.VerdictFile, about: "the verdict, for programs", write: one((*Reported).json), isOurs: isOurVerdict},
	"svg":      {File: "incident.svg", about: "a picture of the incident, such as for a bug report", write: one((*Reported).svg), isOurs: isOurPicture},
	"junit":    {File: "junit.xml", about: "test results, as Jenkins and GitLab read them", Several: true, write: several(reports.JUnit), isOurs: isOurJUnit},
	"markdown": {File: "report.md", about: "text for an issue, or a job summary for GitHub", Several: true, write: several(reports.Markdown), isOurs: isOurMarkdown},
	"sarif":    {File: "report.sarif", about: "results for code scanning", Several: true, write: several(sarif), isOurs: isOurSARIF},
}

// FormatNamed returns the format with a name.
func FormatNamed(name string) (reportFormat, error) {
	f, ok := ReportFormats[name]
	if !ok {
		return f, fmt.Errorf("no format %q; %s", name, suggest.Among(name, slices.Sorted(maps.Keys(ReportFormats))))
	}
	return f, nil
}

func FormatNames() string { return strings.Join(slices.Sorted(maps.Keys(ReportFormats)), ", ") }

// Of returns a report on what was judged.
func (f reportFormat) Of(all []*Reported) ([]byte, error) {
	if !f.Several && len(all) != 1 {
		return nil, fmt.Errorf("this format supports only one history, found %d", len(all))
	}
	return f.write(all)
}

// UnnamedFile returns a file for a report in this format, at a path that the user did not name.
func (f reportFormat) UnnamedFile(path string, inputs outfile.Inputs) outfile.File {
	return outfile.Unnamed(path, inputs, f.isOurs)
}

// FormatTable lists what each format is for and the name of its file.
func FormatTable() string {
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(ReportFormats)) {
		fmt.Fprintf(&b, "  %-10s%-14s%s\n", name, ReportFormats[name].File, ReportFormats[name].about)
	}
	return b.String()
}

// one turns a function for one history into a format's function.
func one(write func(*Reported) ([]byte, error)) func([]*Reported) ([]byte, error) {
	return func(all []*Reported) ([]byte, error) {
		if all[0].Err != nil {
			return nil, all[0].Err
		}
		return write(all[0])
	}
}

func sarif(w io.Writer, all []reports.Judged) error {
	return reports.SARIF(w, all, experiment.Version())
}

// several turns a function for any number of histories into a format's function.
func several(write func(io.Writer, []reports.Judged) error) func([]*Reported) ([]byte, error) {
	return func(all []*Reported) ([]byte, error) {
		var out bytes.Buffer
		judged := xslices.ConvertAll(all, (*Reported).judged)
		err := write(&out, judged)
		return out.Bytes(), err
	}
}

func (r *Reported) json() ([]byte, error) {
	text, err := runcheck.VerdictJSON(r.Verdict)
	return inert.JSON(text), err
}

func (r *Reported) HTML() ([]byte, error) { return r.Render(html.Write) }

func (r *Reported) svg() ([]byte, error) { return r.Render(html.WriteSVG) }
