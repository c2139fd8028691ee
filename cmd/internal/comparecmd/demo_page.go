package comparecmd

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/reports/html"
	"github.com/stalemate-io/stalemate/internal/runs"
)

// This file ends the demo with the table of troubles, and saves the page that tells their stories.

// validateReportFlags returns an error if --report has an unsupported format, or if none of the
// scenes produces the table of troubles that the report shows. It also refuses a store in which
// another file has the name of the page.
func (d *demo) validateReportFlags(scenes []string) error {
	if err := pageFormats.Validate(d.c, "demo does"); err != nil {
		return err
	}
	hasTroubles := func(scene string) bool {
		return scene == leadersScene || scene == divergenceScene || scene == kafkaScene
	}
	if slices.ContainsFunc(scenes, hasTroubles) {
		return d.pageInStore().Check()
	}
	if len(cli.ReportsOf(d.c)) > 0 {
		return errors.New("--report needs one of the scenes stale-leaders, divergence and kafka; the others leave report.html in the folder of each run")
	}
	return nil
}

const tableIntroduction = "Each row below is a race, called a trouble. A guard is a protection that Kafka has against it."

// printTroubleTable prints the demo's notes and the table of troubles, if a scene had troubles. It
// writes the reports that --report names, and also saves the page in the store.
func (d *demo) printTroubleTable() error {
	r := &reports.Comparison{Troubles: d.table.cells(), Notes: slices.Clone(d.notes), StaleLeaders: d.staleLeaders}
	r.Dirs = xslices.ConvertAll(d.runs, func(run *runs.Run) string { return run.Dir })
	if len(r.Troubles) == 0 {
		return nil
	}
	for _, text := range d.missing {
		r.Notes = append(r.Notes, "The demo did not show what it should: "+text)
	}
	d.print("\n")
	d.tell(tableIntroduction + " " + strings.Join(d.notes, " "))
	out := d.c.OutOrStdout()
	if err := reports.CompareTroubles(out, r, cli.TextStyle(out)); err != nil {
		return cli.ExitWith(cli.ExitFailed, err)
	}
	unsaved := d.savePage(r)
	unreported := finishReports(d.c, pageFormats, r, cli.ExitHolds) // writes the files of --report
	if err := errors.Join(unsaved, unreported); err != nil {
		return cli.ExitWith(cli.ExitFailed, err)
	}
	pages := cli.ReportsOf(d.c)
	if len(pages) == 0 {
		pages = cli.ReportTargets{{Format: "html", File: d.pageInStore().Path()}}
	}
	for _, t := range pages {
		d.print("\nThe story of each trouble, with pictures: %s", t.File)
	}
	return nil
}

// pageInStore returns the file in which every demo with troubles saves its page.
func (d *demo) pageInStore() outfile.File {
	return cli.ReportFormats["html"].UnnamedFile(filepath.Join(d.store, runfolder.DemoPage), outfile.Inputs{})
}

// savePage writes the page, and marks the demo's runs so that "stalemate serve" lists the page in their place.
func (d *demo) savePage(r *reports.Comparison) error {
	r.PageDir = d.store
	err := d.pageInStore().WriteWith(func(w io.Writer) error { return html.WriteComparison(w, r) })
	if err != nil {
		return fmt.Errorf("%w: %w", cli.ErrReport, err)
	}
	for _, run := range d.runs {
		if err := run.WriteFile(runfolder.DemoMark, nil); err != nil {
			return err
		}
	}
	return nil
}
